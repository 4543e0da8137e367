//! The bad outcomes of a workspace: their signals, and the accuracy of the risk.

use journey_client::wire::{BadOutcomeReport, GetLearnedRequest};
use journey_model::{BAD_OUTCOMES, Catalog, DocumentKind};
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, share};
use crate::widgets::links;
use crate::widgets::ui;

const TITLE: &str = "Bad outcomes";

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let workspace = visit.query("workspace");
    let request = GetLearnedRequest {
        workspace: workspace.to_owned(),
        name: BAD_OUTCOMES.to_owned(),
        ..Default::default()
    };
    let learned = app.client.get_learned(request).await;
    let subtitle = "Shows which events and detectors predict each bad outcome of a policy.";
    let main = html! {
        (ui::heading(TITLE, subtitle, &html! {}))
        form.inline action=(routes::BAD_OUTCOMES) {
            label { "Workspace " input name="workspace" value=(workspace) placeholder="default"; }
            button { "Show" }
        }
        @match &learned {
            Ok(learned) => { @for report in &learned.bad_outcomes { (outcome(report)) } }
            Err(error) => p.trouble { (error) }
        }
    };
    Ok(Page::new(Section::Policies, TITLE, main)
        .help("docs/analytics/predictions.md#risk-signals")
        .live())
}

fn outcome(report: &BadOutcomeReport) -> Html {
    let headings = html! { th.n { "Cases" } th.n { "Precision" } th.n { "Recall" } };
    let numbers = |cases: u64, precision: f64, recall: f64| {
        html! { td.n { (count(cases)) } td.n { (format!("{precision:.2}")) } td.n { (format!("{recall:.2}")) } }
    };
    html! { section {
        h2 { (report.name) }
        @if report.cases == 0 {
            p { "No closed cases yet. A case counts when its window ends." }
        } @else {
            p {
                (count(report.bad_cases)) " of " (count(report.cases)) " closed cases ended badly ("
                (share(report.bad_cases, report.cases)) ")."
            }
        }
        @if !report.thresholds.is_empty() {
            div.scroll tabindex="0" { table {
                thead { tr { th { "Condition" } (headings) } }
                tbody { @for it in &report.thresholds { tr {
                    td { code { "struggle.risk." (report.name) " >= " (it.threshold) } }
                    (numbers(it.cases, it.precision, it.recall))
                } } }
            } }
            p.quiet { "Measured on the risks that were estimated before each outcome was known." }
        }
        @if !report.signals.is_empty() {
            div.scroll tabindex="0" { table {
                thead { tr { th { "Signal" } th { "Kind" } (headings) } }
                tbody { @for it in &report.signals { tr {
                    td { (it.name) @if it.is_predictive { " " span.tag.warn { "predictive" } } }
                    td { (it.kind) }
                    (numbers(it.cases, it.precision, it.recall))
                } } }
            } }
        }
    } }
}

/// One line for each policy that has bad outcomes, with a link to their signals.
pub(super) fn rules(catalog: &Catalog) -> Html {
    html! {
        @for (id, policy) in catalog.policy_documents.iter() {
            @let names: Vec<&str> = policy.rules.care.bad_outcomes.keys().map(String::as_str).collect();
            @if !names.is_empty() {
                @let workspace = catalog.owners.of(DocumentKind::Policy, id.as_str());
                p {
                    (TITLE) @if let Some(workspace) = workspace { " of " (workspace) } ": " (names.join(", ")) ". "
                    a href=(links::bad_outcomes(workspace.map_or("", |it| it.as_str()))) { "View signals" }
                }
            }
        }
    }
}
