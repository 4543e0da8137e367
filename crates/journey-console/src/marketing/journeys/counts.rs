//! The counts beside a journey's diagram: triggers, skip reasons, goals, messages and exits.

use std::collections::BTreeSet;

use journey_client::wire::{EntryCounts, JourneyCounts, ObstacleCount};
use maud::{Html, html};

use crate::routes;
use crate::widgets::format::{count, instant, message_status, share};
use crate::widgets::graph::Diagram;
use crate::widgets::links::customer;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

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

fn entries(entries: &[EntryCounts]) -> Table<&EntryCounts> {
    Table::of(entries)
        .plain("Trigger", |it| entry_name(&it.kind, &it.event))
        .number("Triggered", |it| count(it.came))
        .number("Entered", |it| part_of(it.entered, it.came))
}

/// A number with its share.
fn part_of(part: u64, whole: u64) -> Html {
    html! { (count(part)) @if whole > 0 { " " span.quiet { "(" (share(part, whole)) ")" } } }
}

fn entry_name(kind: &str, name: &str) -> String {
    match kind {
        "enroll" => "launch or API".to_owned(),
        "qualify" => "condition skip".to_owned(),
        "schedule" => "schedule".to_owned(),
        "journey" => format!("end of journey {name}"),
        kind => format!("{kind} {name}"),
    }
}

fn skip_reasons(skip_reasons: &[ObstacleCount]) -> Html {
    let skip = skip_reasons.iter().filter(|skip| !is_about_message(skip));
    html! {
        @if skip_reasons.is_empty() {
            p.quiet { "No skips or failures yet." }
        } @else if skip.clone().next().is_none() {
            p.quiet { "Only messages were skipped or deferred. See “Messages”." }
        } @else {
            ul.plain { @for skip in skip { li { (skip_reason(skip)) } } }
        }
    }
}

/// Whether the skip reason is shown in the Messages panel.
fn is_about_message(skip: &ObstacleCount) -> bool {
    matches!(&*skip.code, "message_refused" | "message_deferred")
}

fn skip_reason(skip: &ObstacleCount) -> Html {
    let place = match &*skip.place {
        "step" | "exit" | "goal" => format!("{} {}", skip.place, skip.name),
        kind => entry_name(kind, &skip.name),
    };
    html! {
        b { (count(skip.count)) " ×" } " " (prose(&skip.text))
        br; span.quiet {
            (place)
            @if skip.today > 0 { " · " (count(skip.today)) " today" }
            @if !skip.customer_id.is_empty() {
                " · latest " (customer(&skip.workspace, &skip.customer_id))
                " " (instant(skip.last_at.as_ref()))
            }
        }
    }
}

fn goals(counts: &JourneyCounts) -> Html {
    let ids = counts.goals.keys().chain(counts.goal_values.keys());
    let ids: BTreeSet<&String> = ids.collect();
    let reached = |id: &String| counts.goals.get(id).copied().unwrap_or(0);
    let value = |id: &String| counts.goal_values.get(id).copied().map(amount);
    let table = Table::of(ids.iter().copied())
        .plain("Goal", |id| id)
        .number("Conversions", |id| part_of(reached(id), counts.entered))
        .number("Goal value", |id| value(id).unwrap_or_default());
    html! { @if ids.is_empty() { p.quiet { "No conversions yet." } } @else { (table) } }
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
    let table = Table::of(messages)
        .key("Message", |lines| {
            html! {
                a href=(routes::message(&lines[0].content)) { (subject(&lines[0].content)) }
            }
        })
        .plain("Channel", |lines| {
            html! {
                @if lines[0].channel.is_empty() { span.quiet { "none" } } (lines[0].channel)
            }
        })
        .plain("Status", |lines| {
            html! { div.statuses { @for line in lines {
                span { (message_status(line.status())) " " (count(line.count.unsigned_abs())) }
            } } }
        });
    html! { section.panel {
        h2 { "Messages" }
        @if lines.is_empty() { p.quiet { "No messages yet." } } @else { (table) }
        (held_back(counts, diagram))
    } }
}

fn held_back(counts: &JourneyCounts, diagram: &Diagram) -> Html {
    let reasons = counts
        .obstacles
        .iter()
        .filter(|skip| is_about_message(skip));
    let table = Table::of(reasons.clone())
        .plain("Step and reason", |it| {
            html! {
                (diagram.name_of(&it.name)) br; span.quiet { (prose(&it.text)) }
            }
        })
        .number("Total", |it| count(it.count))
        .number("Today", |it| count(it.today))
        .number("Latest", |it| {
            html! {
                @if !it.customer_id.is_empty() { (customer(&it.workspace, &it.customer_id)) }
            }
        });
    html! { @if reasons.count() > 0 { h3 { "Skipped or deferred" } (table) } }
}

fn exits(counts: &JourneyCounts) -> Table<(&String, &u64)> {
    Table::of(&counts.exited)
        .plain("Reason", |(reason, _)| reason)
        .number("Count", |(_, n)| part_of(*n, counts.entered))
}
