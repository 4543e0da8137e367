//! The reports that policies define: the lift over the global holdout, and the signals of bad outcomes.

use journey_client::wire::{
    BadOutcomeReport, GetGlobalHoldoutReportRequest, GetLearnedRequest, GlobalHoldoutPeriod,
};
use journey_model::{BAD_OUTCOMES, Catalog, DocumentKind};
use maud::{Html, html};

use crate::marketing::journeys::experiments;
use crate::operations::parts::or_error;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, instant, share};
use crate::widgets::table::Table;
use crate::widgets::{links, ui};

/// A link for each report that a policy defines.
pub(super) fn links(catalog: &Catalog) -> Html {
    html! { @for (id, policy) in catalog.policy_documents.iter() {
        @let owner = catalog.owners.of(DocumentKind::Policy, id.as_str());
        @let workspace = owner.map_or("", |it| it.as_str());
        @let scope = html! { @if owner.is_some() { " of " (workspace) } ": " };
        @if let Some(settings) = &policy.rules.global_holdout {
            p { "Global holdout" (scope) (settings) ". " a href=(links::global_holdout(workspace)) { "View lift" } }
        }
        @let names = Vec::from_iter(policy.rules.care.bad_outcomes.keys().map(String::as_str));
        @if !names.is_empty() {
            p { "Bad outcomes" (scope) (names.join(", ")) ". " a href=(links::bad_outcomes(workspace)) { "View signals" } }
        }
    } }
}

fn page(title: &str, subtitle: &str, visit: &Visit, report: Html) -> Page {
    let main = html! {
        (ui::heading(title, subtitle, &html! {}))
        form.inline {
            label { "Workspace " input name="workspace" value=(visit.query("workspace")) placeholder="default"; }
            button { "Show" }
        }
        (report)
    };
    Page::new(Section::Policies, title, main).live()
}

pub(super) async fn global_holdout(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = GetGlobalHoldoutReportRequest {
        workspace: visit.query("workspace").to_owned(),
        ..Default::default()
    };
    let report = app.client.get_global_holdout_report(request).await;
    let report = or_error(report, |it| periods(&it.periods));
    let subtitle = "Compares the customers who get messages with a control group that gets none.";
    let page = page("Global holdout", subtitle, &visit, report);
    Ok(page.help("docs/journeys/experiments.md#global-holdout"))
}

fn periods(periods: &[GlobalHoldoutPeriod]) -> Html {
    let hint = "Add global_holdout to a policy to measure the lift of all journeys and broadcasts.";
    html! {
        @if periods.is_empty() {
            (ui::empty("No global holdout", hint, &html! { a href=(routes::POLICIES) { "Policies" } }))
        }
        @for found in periods { (period(found)) }
    }
}

fn period(period: &GlobalHoldoutPeriod) -> Html {
    let results = period.results.clone().unwrap_or_default();
    html! { section.experiment {
        h2 {
            @if !period.name.is_empty() { "Period " (period.name) ": " }
            (period.share_percent) " % held out"
            @if results.is_over { " " span.tag { "ended" } }
        }
        @if period.started_at.is_some() {
            p.quiet { "Since " (instant(period.started_at.as_ref())) }
            (experiments::details(&results))
        } @else {
            p { "No customers yet. Counting starts with the first covered message." }
        }
        @if period.invalid_values > 0 {
            p.callout.warn {
                "For " (counted(period.invalid_values, "customer")) ", the value of a conversion was "
                "missing or not a number, and counted as 0."
            }
        }
    } }
}

pub(super) async fn bad_outcomes(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = GetLearnedRequest {
        workspace: visit.query("workspace").to_owned(),
        name: BAD_OUTCOMES.to_owned(),
        ..Default::default()
    };
    let learned = app.client.get_learned(request).await;
    let report = or_error(
        learned,
        |it| html! { @for report in &it.bad_outcomes { (outcome(report)) } },
    );
    let subtitle = "Shows which events and detectors predict each bad outcome of a policy.";
    let page = page("Bad outcomes", subtitle, &visit, report);
    Ok(page.help("docs/analytics/predictions.md#risk-signals"))
}

fn outcome(report: &BadOutcomeReport) -> Html {
    let thresholds = Table::of(&report.thresholds)
        .key(
            "Condition",
            |it| html! { code { "struggle.risk." (report.name) " >= " (it.threshold) } },
        )
        .number("Cases", |it| count(it.cases))
        .number("Precision", |it| format!("{:.2}", it.precision))
        .number("Recall", |it| format!("{:.2}", it.recall));
    let signals = Table::of(&report.signals)
        .key(
            "Signal",
            |it| html! { (it.name) @if it.is_predictive { " " span.tag.warn { "predictive" } } },
        )
        .text("Kind", |it| &it.kind)
        .number("Cases", |it| count(it.cases))
        .number("Precision", |it| format!("{:.2}", it.precision))
        .number("Recall", |it| format!("{:.2}", it.recall));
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
            (thresholds)
            p.quiet { "Measured on the risks that were estimated before each outcome was known." }
        }
        @if !report.signals.is_empty() { (signals) }
    } }
}
