//! Segments: how many customers are in each, its condition, and who they are.

use axum::Router;
use journey_client::wire::{ListSegmentsRequest, Segment};
use journey_client::{Client, ClientError, Pages};
use maud::{Html, html};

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
    let answer = app.client.list_segments(request).await?;
    let names = Names::load(&app).await;
    let next = with_query(routes::SEGMENTS, &[("from", &answer.next_page_token)]);
    let new = html! { @if visit.may_change() {
        a.button.first href=(routes::NEW_SEGMENT) { (icon(Icon::Plus)) "New segment" }
    } };
    let subtitle =
        "Groups of customers that update themselves. Use them in journeys and broadcasts.";
    let example = "Define a group by traits and behavior, such as customers on the Pro plan who \
                   have not ordered for 30 days.";
    let main = html! {
        @if answer.segments.is_empty() {
            (heading("Segments", subtitle, &html! {}))
            (empty("No segments yet", example, &new))
        } @else {
            (heading("Segments", subtitle, &new))
            (table(&answer.segments, &names))
        }
        @if !answer.next_page_token.is_empty() { p { a href=(next) { "Next page" } } }
    };
    Ok(Page::new(Section::Segments, "Segments", main).live())
}

fn table(segments: &[Segment], names: &Names) -> Html {
    html! { div.scroll tabindex="0" { table.stacked {
        thead { tr { th { "Segment" } th.n { "Customers" } th { "Condition" } th { "Published" } } }
        tbody { @for segment in segments { tr {
            th scope="row" { (names.segment_link(&segment.id)) }
            td.n data-label="Customers" { (count(segment.members)) (still_counting(segment)) }
            td { (in_words(segment)) }
            td data-label="Published" { (instant(segment.published_at.as_ref())) }
        } } }
    } } }
}

fn in_words(segment: &Segment) -> String {
    match segment.when.as_str() {
        EVERYONE => "all customers".to_owned(),
        when => describe(when),
    }
}

fn still_counting(segment: &Segment) -> Html {
    html! {
        @if segment.partitions_behind > 0 { br; span.warn { "backfilling" } }
    }
}

async fn one(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id");
    let choice = CustomerFilter {
        segment: id.to_owned(),
        ..CustomerFilter::from_query(&visit)
    };
    let segment = find(&app.client, id).await?.ok_or_else(|| {
        Fault::not_found(format!(
            "Segment `{id}` was not found. The Segments page lists all segments."
        ))
    })?;
    let address = routes::segment(id);
    let address = with_query(address, &[("workspace", &choice.workspace)]);
    let names = Names::load(&app).await;
    let members = customers::table_if_available(&app, &choice, &visit, |page| {
        customers::table(page, &address, &names)
    });
    let members = members.await?;
    let actions = html! { @if visit.may_change() {
        a.button href=(crate::marketing::archive::address_of("segment", id)) { "Archive · Delete" }
        (edit_button("segment", id))
    } };
    let main = html! {
        (heading(&names.segment(id), "", &actions))
        div.panel { (facts(&segment)) }
        h2 { "Members" }
        form.inline {
            label { "Workspace " input name="workspace" value=(choice.workspace_name()); }
            button { "Show" }
        }
        (members)
    };
    Ok(Page::new(Section::Segments, names.segment(id), main))
}

/// A segment with its count: only their list has counts.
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
