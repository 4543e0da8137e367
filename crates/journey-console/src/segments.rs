//! Segments: how many customers are in each, its condition, and who they are.

use axum::Router;
use futures::try_join;
use journey_client::wire::{ListSegmentsRequest, Segment};
use journey_client::{Client, ClientError};
use maud::{Markup, html};

use crate::address::{path, with_query};
use crate::app::App;
use crate::customers::{self, Choice};
use crate::download;
use crate::fault::Fault;
use crate::format::{count, instant};
use crate::limits::LISTED_AT_ONCE;
use crate::links;
use crate::live::view;
use crate::page::{Page, Section};
use crate::visit::Visit;
use crate::write;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/console/segments", view(list))
        .route("/console/segments/{id}", view(one))
}

async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = ListSegmentsRequest {
        page_size: 0,
        page_token: visit.asked("from").to_owned(),
        ..Default::default()
    };
    let answer = app.client.list_segments(request).await?;
    let next = with_query("/console/segments", &[("from", &answer.next_page_token)]);
    let main = html! {
        h1 { "Segments" }
        (table(&answer.segments))
        @if !answer.next_page_token.is_empty() { p { a href=(next) { "Next page" } } }
    };
    Ok(Page::new(Section::Segments, "Segments", main).live())
}

fn table(segments: &[Segment]) -> Markup {
    html! {
        p.quiet {
            "A segment is a named audience, defined by a condition. Journeys can check membership, "
            "and entering or leaving a segment raises an event."
        }
        @if segments.is_empty() {
            p { "No segments yet. " a href="/console/write" { "Create a segment" } ", such as:" }
            pre { "segment: vip\nwhen: history.sum(\"purchase\", \"value\", \"365d\") > 1000" }
        } @else {
            div.scroll { table.stacked {
                thead { tr { th { "Segment" } th.n { "Customers" } th { "Condition" } th { "Published" } } }
                tbody { @for segment in segments { tr {
                    th scope="row" { (links::segment(&segment.id)) }
                    td.n data-label="Customers" { (count(segment.members)) (still_counting(segment)) }
                    td { code { (segment.when) } }
                    td data-label="Published" { (instant(segment.published_at.as_ref())) }
                } } }
            } }
        }
    }
}

fn still_counting(segment: &Segment) -> Markup {
    html! {
        @if segment.partitions_behind > 0 { br; span.warn { "backfilling" } }
    }
}

async fn one(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.part("id");
    let choice = Choice {
        segment: id.to_owned(),
        ..Choice::asked(&visit)
    };
    let members = customers::look(&app, &choice, &visit);
    let (segment, members) = try_join!(find(&app.client, id), members)?;
    let segment = segment.ok_or_else(|| {
        Fault::not_found(format!(
            "Segment `{id}` was not found. The Segments page lists all segments."
        ))
    })?;
    let address = path(&["console", "segments", id]);
    let address = with_query(address, &[("workspace", &choice.workspace)]);
    let main = html! {
        h1 { (id) }
        (facts(&segment))
        @if visit.may_change() {
            p { a href=(crate::archive::address_of("segment", id)) { "Archive · Delete" } }
        }
        h2 { "Members" }
        form.inline {
            label { "Workspace " input name="workspace" value=(choice.workspace_name()); }
            button { "Show" }
        }
        (customers::table(&members, &address))
        (download::links(&choice.download_address()))
    };
    Ok(Page::new(Section::Segments, id, main))
}

/// A segment with its count: only their list has counts.
async fn find(client: &Client, id: &str) -> Result<Option<Segment>, ClientError> {
    let mut request = ListSegmentsRequest {
        page_size: LISTED_AT_ONCE,
        page_token: String::new(),
        ..Default::default()
    };
    loop {
        let page = client.list_segments(request.clone()).await?;
        let found = page.segments.into_iter().find(|segment| segment.id == id);
        if found.is_some() || page.next_page_token.is_empty() {
            return Ok(found);
        }
        request.page_token = page.next_page_token;
    }
}

fn facts(segment: &Segment) -> Markup {
    html! {
        dl.facts {
            dt { "Customers" }
            dd {
                b { (count(segment.members)) } " across all workspaces"
                @if segment.partitions_behind > 0 {
                    span.warn { ", backfilling: the count may be incomplete" }
                }
            }
            dt { "Condition" } dd { code { (segment.when) } }
            dt { "Published" }
            dd {
                "version " (segment.version) ", " (instant(segment.published_at.as_ref())) " "
                a href=(write::address_of("segment", &segment.id)) { "Edit" }
            }
        }
    }
}

#[cfg(test)]
mod tests;
