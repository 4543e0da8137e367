//! What would have happened, as a page for people.

use std::collections::BTreeMap;

use journey_content::Rendered;
use journey_dry_run::{Entry, Findings, JourneyReport, SentMessage, StepReport, compose_sample};
use journey_model::Catalog;
use journey_types::{Channel, ChannelKind};
use maud::{Html, html};

use super::messages;
use super::simulation::Simulated;
use crate::widgets::email::{self, Frames};
use crate::widgets::format::{count, counted};
use crate::widgets::prose::prose;

/// The report of a simulation.
pub(super) fn report(simulated: &Simulated, frames: &Frames) -> Html {
    let report = &simulated.report;
    html! {
        p role="status" {
            strong { (simulated.file) } ": " (counted(report.lines.accepted, "event")) " replayed"
            @if report.lines.duplicate > 0 { ", " (count(report.lines.duplicate)) " duplicated" }
            @if report.lines.rejected > 0 {
                ", " strong.bad { (counted(report.lines.rejected, "line")) " rejected" }
            }
            ". Simulated until " time datetime=(report.virtual_end) { (report.virtual_end) } "."
        }
        @if !simulated.remarks.is_empty() {
            ul { @for remark in &simulated.remarks { li { (prose(remark)) } } }
        }
        @for (journey, steps) in &simulated.journeys {
            @if let Some(report) = report.journeys.get(journey) {
                (one_journey(journey, steps, report))
            }
        }
        @if let Some(names) = &report.event_names { (event_names(names)) }
        (sent(simulated, frames))
    }
}

fn one_journey(journey: &str, steps: &[String], report: &JourneyReport) -> Html {
    let exited: u64 = report.exited.values().sum();
    let numbers = [
        ("entered", report.entered),
        ("completed", report.completed),
        ("exited", exited),
        ("active", report.active),
        ("parked", report.parked),
        ("holdout", report.held_out),
    ];
    html! {
        h3 { (journey) }
        div.cards { @for (what, n) in numbers {
            @if n > 0 || what == "entered" { div.card { b { (count(n)) } (what) } }
        } }
        @if let Some(why) = &report.why { (in_the_way(why)) }
        div.scroll tabindex="0" { table {
            thead { tr { th { "Step" } th.n { "Entered" } th.n { "Left" } th.n { "Active" } } }
            tbody { @for step in steps {
                @if let Some(counts) = report.steps.get(step) { (one_step(step, *counts)) }
            } }
        } }
        (by_name("Messages", &report.messages))
        (by_name("Messages not sent", &report.messages_not_sent))
        (by_name("Goals", &report.goals))
        (by_name("Exits", &report.exited))
        (by_name("A/B test variants", &report.arms))
    }
}

fn one_step(step: &str, counts: StepReport) -> Html {
    html! { tr {
        td { (step) }
        td.n { (count(counts.entered)) }
        td.n { (count(counts.left)) }
        td.n { (count(counts.now)) }
    } }
}

fn in_the_way(why: &Findings) -> Html {
    html! {
        ul {
            @for entry in why.entries.iter().filter(|it| it.entered < it.came || it.came == 0) {
                li { (came(entry)) ", " (count(entry.entered)) " entered." }
            }
            @for met in &why.obstacles {
                li {
                    strong.warn { (count(met.count)) " ×" } " "
                    (met.place) " " (met.name) ": " (prose(&met.text))
                    @if !met.customer_id.is_empty() {
                        span.quiet { ", for example " (met.customer_id) }
                    }
                }
            }
        }
    }
}

fn came(entry: &Entry) -> String {
    let n = count(entry.came);
    match entry.kind.as_str() {
        "event" => format!("`{}` events: {n}", entry.event),
        "journey" => format!("Ended instances of `{}`: {n}", entry.event),
        kind => format!("Triggered by {kind}: {n}"),
    }
}

fn by_name(what: &str, counts: &BTreeMap<String, u64>) -> Html {
    html! {
        @if !counts.is_empty() {
            p { (what) ": " @for (place, (name, n)) in counts.iter().enumerate() {
                @if place > 0 { ", " } (name) " " strong { (count(*n)) }
            } }
        }
    }
}

/// A name that is written otherwise than in the journey is seen at once.
fn event_names(names: &BTreeMap<String, u64>) -> Html {
    html! {
        p { "A trigger's event never occurred. The file contains these events:" }
        ul { @for (name, n) in names { li { code { (name) } " " (count(*n)) } } }
    }
}

fn composed(message: &SentMessage, catalog: &Catalog) -> Rendered {
    match Channel::new(&message.channel) {
        Ok(channel) => compose_sample(catalog, &channel, &message.stored, &message.purpose),
        Err(_) => message.rendered.clone(),
    }
}

fn sent(simulated: &Simulated, frames: &Frames) -> Html {
    let report = &simulated.report;
    html! {
        @if !report.sent.is_empty() {
            h3 { "Simulated messages" }
            div.scroll tabindex="0" { table {
                thead { tr { th { "Time" } th { "Customer" } th { "Message" } } }
                tbody { @for (idx, sent) in report.sent.iter().enumerate() {
                    @let is_email = simulated.catalog.policies.kind_of(&sent.message.channel) == ChannelKind::Email;
                    tr {
                        td { time datetime=(sent.message.at) { (sent.message.at) } }
                        td { (sent.customer_id) }
                        td {
                            span.tag { (sent.message.channel) } " "
                            span.quiet { (sent.message.content) }
                            @if !is_email { (messages::fields(sent.message.rendered.iter())) }
                        }
                    }
                    @if is_email {
                        @let fields = composed(&sent.message, &simulated.catalog);
                        tr { td colspan="3" { (email::composed(&fields, frames, &format!("simulated-{idx}"))) } }
                    }
                } }
            } }
        }
        @if report.sent_not_shown > 0 {
            p.quiet { (counted(report.sent_not_shown, "more message")) " counted but not shown." }
        }
    }
}
