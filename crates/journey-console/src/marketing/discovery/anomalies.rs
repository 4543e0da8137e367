//! The page of anomalies.

use journey_client::wire::ListChangesRequest;
use maud::html;

use super::heading;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, instant};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let workspace = visit.query("workspace");
    let request = ListChangesRequest {
        workspace: workspace.to_owned(),
    };
    let listed = app.client.list_changes(request).await?;
    let table = Table::of(&listed.changes)
        .key(
            "Anomaly",
            |it| html! { span.tag.bad[!it.is_over] { (it.kind) } " " (prose(&it.text)) },
        )
        .number("Customers", |it| count(it.people))
        .text("Since", |it| instant(it.since.as_ref()))
        .text(
            "Until",
            |it| html! { @if it.is_over { (instant(it.last_seen.as_ref())) } @else { "ongoing" } },
        );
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
        @if listed.changes.is_empty() { p { "No anomalies." } } @else { (table) }
    };
    Ok(Page::new(Section::Discovery, "Anomalies", main).live())
}
