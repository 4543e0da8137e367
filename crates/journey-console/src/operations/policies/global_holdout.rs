//! The global holdout: the lift of all journeys together, for each period.

use journey_client::wire::{GetGlobalHoldoutReportRequest, GlobalHoldoutPeriod};
use journey_model::{Catalog, DocumentKind};
use maud::{Html, html};

use crate::marketing::journeys::experiments;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{counted, instant};
use crate::widgets::links;
use crate::widgets::ui;

const TITLE: &str = "Global holdout";

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let workspace = visit.query("workspace");
    let request = GetGlobalHoldoutReportRequest {
        workspace: workspace.to_owned(),
        ..Default::default()
    };
    let report = app.client.get_global_holdout_report(request).await;
    let subtitle = "Compares the customers who get messages with a control group that gets none.";
    let main = html! {
        (ui::heading(TITLE, subtitle, &html! {}))
        form.inline action=(routes::GLOBAL_HOLDOUT) {
            label { "Workspace " input name="workspace" value=(workspace) placeholder="default"; }
            button { "Show" }
        }
        @match &report {
            Ok(report) => (periods(&report.periods)),
            Err(error) => p.trouble { (error) }
        }
    };
    Ok(Page::new(Section::Policies, TITLE, main)
        .help("docs/journeys/experiments.md#global-holdout")
        .live())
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

/// One line for each policy that defines a global holdout, with a link to its results.
pub(super) fn rules(catalog: &Catalog) -> Html {
    html! {
        @for (id, policy) in catalog.policy_documents.iter() {
            @if let Some(settings) = &policy.rules.global_holdout {
                @let workspace = catalog.owners.of(DocumentKind::Policy, id.as_str());
                p {
                    (TITLE) @if let Some(workspace) = workspace { " of " (workspace) } ": " (settings) ". "
                    a href=(links::global_holdout(workspace.map_or("", |it| it.as_str()))) { "View lift" }
                }
            }
        }
    }
}
