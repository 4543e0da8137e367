//! The list of segments, and the page with a segment's size, condition and members.

use axum::Router;
use journey_client::wire::{ListSegmentsRequest, Segment};
use journey_client::{Client, ClientError, Pages};
use maud::{Html, ToHtml as _, html};

use crate::editors::drafts::edit_button;
use crate::editors::segment_builder::EVERYONE;
use crate::marketing::customers::{self, CustomerFilter};
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::LISTED_AT_ONCE;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::condition::describe;
use crate::widgets::format::{count, instant};
use crate::widgets::table::Table;
use crate::widgets::ui::{Icon, empty, heading, icon};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::SEGMENTS, view(list))
        .route(routes::SEGMENT, view(one))
}

async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = ListSegmentsRequest {
        page_size: 0,
        page_token: visit.query("from").to_owned(),
        ..Default::default()
    };
    let response = app.client.list_segments(request).await?;
    let names = Names::load(&app).await;
    let next = with_query(routes::SEGMENTS, &[("from", &response.next_page_token)]);
    let new =
        html! { a.button.first href=(routes::NEW_SEGMENT) { (icon(Icon::Plus)) "New segment" } };
    let subtitle =
        "Groups of customers that update themselves. Use them in journeys and broadcasts.";
    let example = "Define a group by traits and behavior, such as customers on the Pro plan who \
                   have not ordered for 30 days.";
    let main = html! {
        @if response.segments.is_empty() {
            (heading("Segments", subtitle, &html! {}))
            (empty("No segments yet", example, &new))
        } @else {
            (heading("Segments", subtitle, &new))
            (table(&response.segments, &names))
        }
        @if !response.next_page_token.is_empty() { p { a href=(next) { "Next page" } } }
    };
    Ok(Page::new(Section::Segments, "Segments", main).live())
}

fn table(segments: &[Segment], names: &Names) -> Html {
    Table::of(segments)
        .key("Segment", |it| names.segment_link(&it.id))
        .number("Customers", |it| {
            html! {
                (count(it.members))
                @if it.partitions_behind > 0 { br; span.warn { "backfilling" } }
            }
        })
        .plain("Condition", in_words)
        .text("Published", |it| instant(it.published_at.as_ref()))
        .to_html()
}

fn in_words(segment: &Segment) -> String {
    match segment.when.as_str() {
        EVERYONE => "all customers".to_owned(),
        when => describe(when),
    }
}

async fn one(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id");
    let filter = CustomerFilter {
        segment: id.to_owned(),
        ..CustomerFilter::from_query(&visit)
    };
    let segment = find(&app.client, id).await?.ok_or_else(|| {
        Fault::not_found(format!(
            "Segment `{id}` was not found. The Segments page lists all segments."
        ))
    })?;
    let url = with_query(routes::segment(id), &[("workspace", &filter.workspace)]);
    let names = Names::load(&app).await;
    let members = customers::table_if_available(&app, &filter, &visit, |page| {
        customers::table(page, &url, &names)
    });
    let members = if visit.may_get(routes::CUSTOMERS) {
        Some(members.await?)
    } else {
        None
    };
    let actions = html! {
        a.button href=(routes::archive_document("segment", id)) { "Archive · Delete" }
        (edit_button("segment", id))
    };
    let main = html! {
        (heading(&names.segment(id), "", &actions))
        div.panel { (facts(&segment)) }
        @if let Some(members) = members {
            h2 { "Members" }
            form.inline {
                label { "Workspace " input name="workspace" value=(filter.workspace_name()); }
                button { "Show" }
            }
            (members)
        }
    };
    Ok(Page::new(Section::Segments, names.segment(id), main))
}

/// Reads the list of segments, because no other call returns their sizes.
async fn find(client: &Client, id: &str) -> Result<Option<Segment>, ClientError> {
    let request = ListSegmentsRequest {
        page_size: LISTED_AT_ONCE,
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.list_segments(it));
    let listed = pages
        .until(|all| all.segments.iter().any(|it| it.id == id))
        .await?;
    Ok(listed.segments.into_iter().find(|it| it.id == id))
}

fn facts(segment: &Segment) -> Html {
    html! {
        dl.facts {
            dt { "Customers" }
            dd {
                b { (count(segment.members)) } " across all workspaces"
                @if segment.partitions_behind > 0 {
                    span.warn { ", backfilling: the count may be incomplete" }
                }
            }
            dt { "Condition" } dd { (in_words(segment)) }
            dt { "ID" } dd { (segment.id) }
            dt { "Published" }
            dd {
                "version " (segment.version) ", " (instant(segment.published_at.as_ref()))
            }
        }
    }
}

#[cfg(test)]
mod tests;
