//! The customers behind a number of a report, to export or to save as a segment.

use journey_customer::messaging::engagement::METRIC_PREFIX;
use journey_types::report::{Dimension, Metric};
use maud::{Html, html};

use super::customer_links::ALL;
use super::rates::{Labels, Rates};
use super::tables::metric_title;
use crate::marketing::customers::{self, CustomerFilter, table_if_available};
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::counted;
use crate::widgets::ui::{field, heading};

pub(crate) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let mut choice = CustomerFilter::from_query(&visit);
    let message = choice.message.clone().unwrap_or_default();
    if message.metric.is_empty() {
        let text = "The link names no metric. Select a number in a report.";
        return Err(Fault::bad_request(text));
    }
    let metric = message.metric.parse::<Metric>().ok();
    let of_message = metric.filter(|metric| Metric::OF_RECIPIENTS.contains(metric));
    let labels = message.filter.iter();
    let filter: Labels =
        (labels.filter_map(|it| Some((it.0.parse().ok()?, it.1.clone())))).collect();
    let journey = message.journey.as_str();
    let subtitle = match of_message.filter(|_| journey != ALL) {
        Some(metric) => {
            let rates = Rates::read(&app, journey, filter.clone()).await?;
            let total = counted(rates.total(metric), "message");
            format!("{total} on all dates and in all workspaces.")
        }
        None => "On all dates.".to_owned(),
    };
    let names = Names::load(&app).await;
    if choice.workspace.is_empty() {
        names.workspace(journey).clone_into(&mut choice.workspace);
    }
    let url = choice.with_query(routes::RECIPIENTS);
    let table = table_if_available(&app, &choice, &visit, |page| {
        html! { @if page.customers.is_empty() && page.next_page_token.is_empty() {
            p { "No customers found in workspace " (choice.workspace_name()) "." }
        } @else { (customers::table(page, &url, &names)) } }
    });
    // An author may save the segment without the right to read customers.
    let table = if visit.may_get(routes::CUSTOMERS) {
        (table.await).unwrap_or_else(|it| html! { p.callout.warn { (Fault::from(it).text()) } })
    } else {
        html! { p.callout { "The list has personal data, so it needs the role " code { "care" } "." } }
    };
    let label = metric.map_or_else(|| "Dropped off".to_owned(), metric_title);
    let (name, section, links) = context(journey, label, &names);
    let segment = of_message.filter(|_| journey != ALL);
    let main = html! {
        p.tools { (links) }
        (heading(&name, &subtitle, &html! {}))
        @if !filter.is_empty() { p.tools.labels { @for (dimension, label) in &filter {
            span.tag { (dimension) ": " (label) }
        } } }
        (forms(&choice, &visit, &name, segment.and_then(|metric| condition(journey, metric, &filter))))
        (table)
        p.hint {
            "The list can be shorter than the number. It covers one workspace, shows each customer "
            "once, and omits erased customers. A published segment keeps its members."
        }
    };
    Ok(Page::new(section, name, main).help("docs/journeys/reports.md#email-report"))
}

/// The title, the section and the links that lead back to the number.
fn context(journey: &str, label: String, names: &Names) -> (String, Section, Html) {
    if journey == ALL {
        let link = html! { a href=(routes::REPORTS) { "Back to Reports" } };
        return (label, Section::Reports, link);
    }
    let ((section, back), name) = (super::home_of(journey), names.journey(journey));
    let links = html! {
        a href=(back) { "Back to " (name) }
        a href=(routes::journey_report(journey)) { "Report" }
    };
    (format!("{label}: {name}"), section, links)
}

fn forms(choice: &CustomerFilter, visit: &Visit, name: &str, condition: Option<String>) -> Html {
    html! { div.recipient-forms {
        @if let Some(condition) = condition {
            form.inline method="post" action=(routes::NEW_SEGMENT) data-enhance {
                input type="hidden" name="when" value=(condition);
                (field("Segment name", "", &html! { input name="name" value=(name) required; }))
                button.first { "Save as segment" }
            }
        }
        @if visit.may_get(routes::CUSTOMERS) { form.inline action=(routes::RECIPIENTS) {
            @for (name, value) in choice.message_parameters() { input type="hidden" name=(name) value=(value); }
            (field("Workspace", "", &html! { input name="workspace" value=(choice.workspace_name()); }))
            button { "Show" }
        } }
    } }
}

/// The condition that selects the listed customers. `None` for a filter that no message can have.
fn condition(journey: &str, metric: Metric, filter: &Labels) -> Option<String> {
    let quoted = |text: &str| format!("'{}'", text.replace('\\', r"\\").replace('\'', r"\'"));
    let mut tests = vec![format!("event.properties.journey == {}", quoted(journey))];
    for (dimension, label) in filter {
        let path = match dimension {
            Dimension::Step => "properties.step",
            Dimension::Message => "properties.content",
            Dimension::Channel => "channel",
            Dimension::Link if metric == Metric::LinkClicked => "properties.link",
            Dimension::Experiment if filter.contains_key(&Dimension::Arm) => continue,
            Dimension::Arm => {
                let arm = format!("{}/{label}", filter.get(&Dimension::Experiment)?);
                tests.push(format!("{} in event.properties.arms", quoted(&arm)));
                continue;
            }
            Dimension::Link
            | Dimension::Experiment
            | Dimension::Goal
            | Dimension::Reason
            | Dimension::Currency
            | Dimension::Provider
            | Dimension::Journey => return None,
        };
        tests.push(format!("event.{path} == {}", quoted(label)));
    }
    let tests = serde_json::Value::from(tests.join(" && "));
    let name = format!("{METRIC_PREFIX}{metric}");
    Some(format!("history.last('{name}', {tests}) != null"))
}
