//! What was counted of a journey, beside its picture: who came in, the skip reasons, goals,
//! messages and ends.

use std::collections::BTreeSet;

use journey_client::wire::{EntryCounts, JourneyCounts, ObstacleCount};
use maud::{Html, html};

use crate::routes;
use crate::widgets::format::{count, instant, message_status, share};
use crate::widgets::graph::Diagram;
use crate::widgets::links::customer;
use crate::widgets::prose::prose;

/// The numbers that say most.
pub(super) fn cards(counts: &JourneyCounts) -> Html {
    let JourneyCounts {
        entered,
        people,
        parked,
        completed,
        held_out,
        ..
    } = counts;
    let card = |title: &str, n: u64| html! { div.card { (title) b { (count(n)) } } };
    html! {
        div.cards {
            (card("Entered", *entered))
            (card("Active customers", *people))
            @if *parked > 0 { div.card.bad { "Parked" b { (count(*parked)) } } }
            (card("Completed", *completed))
            @if *held_out > 0 { (card("Holdout", *held_out)) }
        }
    }
}

/// Everything else that was counted.
pub(super) fn details(counts: &JourneyCounts) -> Html {
    html! {
        section { h2 { "Triggers" } (entries(&counts.entries)) }
        section { h2 { "Skip reasons" } (skip_reasons(&counts.obstacles)) }
        section { h2 { "Goals" } (goals(counts)) }
        @if !counts.exited.is_empty() {
            section { h2 { "Early exits" } (exits(counts)) }
        }
    }
}

fn entries(entries: &[EntryCounts]) -> Html {
    html! {
        table {
            thead { tr {
                th scope="col" { "Trigger" } th.n scope="col" { "Triggered" } th.n scope="col" { "Entered" }
            } }
            tbody { @for entry in entries { tr {
                td { (entry_name(&entry.kind, &entry.event)) }
                td.n { (count(entry.came)) }
                td.n { (part_of(entry.entered, entry.came)) }
            } } }
        }
    }
}

/// A number, and its share.
fn part_of(part: u64, whole: u64) -> Html {
    html! { (count(part)) @if whole > 0 { " " span.quiet { "(" (share(part, whole)) ")" } } }
}

/// An entry in words.
fn entry_name(kind: &str, name: &str) -> String {
    match kind {
        "enroll" => "launch or API".to_owned(),
        "qualify" => "condition met".to_owned(),
        "schedule" => "schedule".to_owned(),
        "journey" => format!("end of journey {name}"),
        kind => format!("{kind} {name}"),
    }
}

fn skip_reasons(skip_reasons: &[ObstacleCount]) -> Html {
    let met = skip_reasons.iter().filter(|met| !is_of_messages(met));
    html! {
        @if skip_reasons.is_empty() {
            p.quiet { "No skips or failures yet." }
        } @else if met.clone().next().is_none() {
            p.quiet { "Only messages were skipped or deferred. See “Messages”." }
        } @else {
            ul.plain { @for met in met { li { (skip_reason(met)) } } }
        }
    }
}

/// Whether it kept a message back, which is told beside the messages.
fn is_of_messages(met: &ObstacleCount) -> bool {
    matches!(&*met.code, "message_refused" | "message_deferred")
}

fn skip_reason(met: &ObstacleCount) -> Html {
    let place = match &*met.place {
        "step" | "exit" | "goal" => format!("{} {}", met.place, met.name),
        kind => entry_name(kind, &met.name),
    };
    html! {
        b { (count(met.count)) " ×" } " " (prose(&met.text))
        br; span.quiet {
            (place)
            @if met.today > 0 { " · " (count(met.today)) " today" }
            @if !met.customer_id.is_empty() {
                " · latest " (customer(&met.workspace, &met.customer_id))
                " " (instant(met.last_at.as_ref()))
            }
        }
    }
}

fn goals(counts: &JourneyCounts) -> Html {
    let ids = counts.goals.keys().chain(counts.goal_values.keys());
    let ids: BTreeSet<&String> = ids.collect();
    html! {
        @if ids.is_empty() {
            p.quiet { "No conversions yet." }
        } @else {
            table {
                thead { tr {
                    th scope="col" { "Goal" }
                    th.n scope="col" { "Conversions" }
                    th.n scope="col" { "Goal value" }
                } }
                tbody { @for id in ids {
                    @let reached = counts.goals.get(id).copied().unwrap_or(0);
                    tr {
                        td { (id) }
                        td.n { (part_of(reached, counts.entered)) }
                        td.n {
                            @if let Some(value) = counts.goal_values.get(id) {
                                (amount(*value))
                            }
                        }
                    }
                } }
            }
        }
    }
}

/// `47,997.00`.
fn amount(value: f64) -> String {
    let text = format!("{:.2}", value.abs());
    let (whole, cents) = text.split_once('.').unwrap_or((&text, ""));
    let whole = whole.parse().map_or_else(|_| whole.to_owned(), count);
    let sign = if value < 0.0 { "-" } else { "" };
    format!("{sign}{whole}.{cents}")
}

/// The journey's messages by status, and the reasons why messages were held back.
pub(super) fn messages(counts: &JourneyCounts, diagram: &Diagram) -> Html {
    let lines = &counts.message_statuses;
    let messages = lines.chunk_by(|a, b| (&a.content, &a.channel) == (&b.content, &b.channel));
    let subject = |content: &String| {
        let mut steps = diagram.steps.iter();
        let sender = steps.find(|step| step.content.as_ref() == Some(content));
        sender.map_or(content, |step| &step.title).clone()
    };
    html! { section.panel {
        h2 { "Messages" }
        @if lines.is_empty() {
            p.quiet { "No messages yet." }
        } @else {
            table.stacked {
                thead { tr {
                    th scope="col" { "Message" } th scope="col" { "Channel" } th scope="col" { "Status" }
                } }
                tbody { @for lines in messages { tr {
                    @let content = &lines[0].content;
                    th scope="row" {
                        a href=(routes::message(content)) { (subject(content)) }
                    }
                    td { @if lines[0].channel.is_empty() { span.quiet { "none" } } (lines[0].channel) }
                    td { div.statuses { @for line in lines {
                        span { (message_status(line.status())) " " (count(line.count.unsigned_abs())) }
                    } } }
                } } }
            }
        }
        (held_back(counts, diagram))
    } }
}

fn held_back(counts: &JourneyCounts, diagram: &Diagram) -> Html {
    let reasons = counts.obstacles.iter().filter(|met| is_of_messages(met));
    html! { @if reasons.clone().next().is_some() {
        h3 { "Skipped or deferred" }
        table.stacked {
            thead { tr {
                th scope="col" { "Step and reason" }
                th.n scope="col" { "Total" }
                th.n scope="col" { "Today" }
                th.n scope="col" { "Latest" }
            } }
            tbody { @for met in reasons { tr {
                td { (diagram.name_of(&met.name)) br; span.quiet { (prose(&met.text)) } }
                td.n data-label="Total" { (count(met.count)) }
                td.n data-label="Today" { (count(met.today)) }
                td.n data-label="Latest" {
                    @if !met.customer_id.is_empty() { (customer(&met.workspace, &met.customer_id)) }
                }
            } } }
        }
    } }
}

fn exits(counts: &JourneyCounts) -> Html {
    html! {
        table {
            thead { tr { th scope="col" { "Reason" } th.n scope="col" { "Count" } } }
            tbody { @for (reason, n) in &counts.exited { tr {
                td { (reason) }
                td.n { (part_of(*n, counts.entered)) }
            } } }
        }
    }
}
