//! The report of a simulation.

use std::collections::BTreeMap;

use journey_content::Rendered;
use journey_dry_run::{Entry, Findings, JourneyReport, SentMessage, compose_sample};
use journey_model::Catalog;
use journey_types::{Channel, ChannelKind};
use maud::{Html, html};

use super::messages;
use super::simulation::Simulated;
use crate::widgets::email::{self, Frames};
use crate::widgets::format::{count, counted};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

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
    let table = Table::of(
        steps
            .iter()
            .filter_map(|step| report.steps.get_key_value(step)),
    )
    .key("Step", |(step, _)| step)
    .number("Entered", |(_, counts)| count(counts.entered))
    .number("Left", |(_, counts)| count(counts.left))
    .number("Active", |(_, counts)| count(counts.now));
    html! {
        h3 { (journey) }
        div.cards { @for (label, n) in numbers {
            @if n > 0 || label == "entered" { div.card { b { (count(n)) } (label) } }
        } }
        @if let Some(why) = &report.why { (skip_reasons(why)) }
        (table)
        (by_name("Messages", &report.messages))
        (by_name("Messages not sent", &report.messages_not_sent))
        (by_name("Goals", &report.goals))
        (by_name("Exits", &report.exited))
        (by_name("A/B test variants", &report.arms))
    }
}

fn skip_reasons(why: &Findings) -> Html {
    html! {
        ul {
            @for entry in why.entries.iter().filter(|it| it.entered < it.came || it.came == 0) {
                li { (trigger_count(entry)) ", " (count(entry.entered)) " entered." }
            }
            @for reason in &why.obstacles {
                li {
                    strong.warn { (count(reason.count)) " ×" } " "
                    (reason.place) " " (reason.name) ": " (prose(&reason.text))
                    @if !reason.customer_id.is_empty() {
                        span.quiet { ", for example " (reason.customer_id) }
                    }
                }
            }
        }
    }
}

fn trigger_count(entry: &Entry) -> String {
    let n = count(entry.came);
    match entry.kind.as_str() {
        "event" => format!("`{}` events: {n}", entry.event),
        "journey" => format!("Ended instances of `{}`: {n}", entry.event),
        kind => format!("Triggered by {kind}: {n}"),
    }
}

fn by_name(label: &str, counts: &BTreeMap<String, u64>) -> Html {
    html! {
        @if !counts.is_empty() {
            p { (label) ": " @for (place, (name, n)) in counts.iter().enumerate() {
                @if place > 0 { ", " } (name) " " strong { (count(*n)) }
            } }
        }
    }
}

/// Shows the event names, so that a misspelled trigger is easy to find.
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
            // An email needs the whole width, so the messages are cards and not rows.
            div.letters { @for (idx, sent) in report.sent.iter().enumerate() { article.card {
                @let message = &sent.message;
                p {
                    span.tag { (message.channel) } " " (message.content) " to " (sent.customer_id) " "
                    time.quiet datetime=(message.at) { (message.at) }
                }
                @if simulated.catalog.policies.kind_of(&message.channel) == ChannelKind::Email {
                    @let fields = composed(message, &simulated.catalog);
                    (email::composed(&fields, frames, &format!("simulated-{idx}")))
                } @else { (messages::fields(message.rendered.iter())) }
            } } }
        }
        @if report.sent_not_shown > 0 {
            p.quiet { (counted(report.sent_not_shown, "more message")) " counted but not shown." }
        }
    }
}
