//! The page of anomalies.

use journey_client::wire::{Change, ListChangesRequest};
use maud::{Html, html};

use super::heading;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, instant};
use crate::widgets::prose::prose;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let workspace = visit.query("workspace");
    let request = ListChangesRequest {
        workspace: workspace.to_owned(),
    };
    let listed = app.client.list_changes(request).await?;
    let main = html! {
        (heading(routes::ANOMALIES, workspace))
        form.question data-keep {
            label { "Workspace" input name="workspace" value=(workspace) placeholder="default"; }
            button { "Show" }
        }
        p.quiet {
            @if listed.looked_at.is_none() {
                "Anomaly detection has not run yet."
            } @else if listed.is_learning {
                "The baseline is still being learned. This takes one day of events."
            } @else {
                "Compares the last hour, day and week with the events since " (instant(listed.usual_since.as_ref())) "."
            }
            @if listed.looked_at.is_some() && listed.partitions_missing > 0 {
                " Excludes " (counted(listed.partitions_missing, "partition")) " with no results yet."
            }
        }
        @if listed.changes.is_empty() { p { "No anomalies." } } @else {
            div.scroll tabindex="0" { table.stacked {
                thead { tr { th { "Anomaly" } th.n { "Customers" } th { "Since" } th { "Until" } } }
                tbody { @for change in &listed.changes { (row(change)) } }
            } }
        }
    };
    Ok(Page::new(Section::Discovery, "Anomalies", main).live())
}

fn row(change: &Change) -> Html {
    html! { tr {
        th scope="row" { span.tag.bad[!change.is_over] { (change.kind) } " " (prose(&change.text)) }
        td.n data-label="Customers" { (count(change.people)) }
        td data-label="Since" { (instant(change.since.as_ref())) }
        td data-label="Until" { @if change.is_over { (instant(change.last_seen.as_ref())) } @else { "ongoing" } }
    } }
}
