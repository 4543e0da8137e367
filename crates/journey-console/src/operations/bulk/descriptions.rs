//! The descriptions of directives, of their consequences and of their effect.

use journey_client::wire;
use journey_model::limits::REVERTIBLE_FOR;
use journey_types::{DirectiveText, Verb};
use maud::{Html, html};

use super::{Action, Names};
use crate::widgets::condition::describe;
use crate::widgets::format::{count, counted, span};
use crate::widgets::prose::with_instants;
use crate::widgets::table::Table;

/// The name of the button that starts the verb.
pub(super) fn label(verb: &Verb) -> &'static str {
    match (Action::of(verb), verb) {
        (Some(action), _) => action.label(),
        (None, Verb::Revert(_)) => "Revert",
        (None, _) => "Publish",
    }
}

/// The verb as `journeyctl` prints it, with the names of steps.
pub(super) fn verb(directive: &DirectiveText, names: &Names) -> Html {
    let Verb::SkipTo(step) = &directive.verb else {
        return with_instants(&directive.verb.to_string());
    };
    html! { "skip to “" (names.step(&directive.journey, step.as_str())) "”" }
}

/// The verb with its filters.
pub(super) fn directive(directive: &DirectiveText, names: &Names) -> Html {
    html! {
        (verb(directive, names))
        @if let Some(step) = &directive.step { ", at step “" (names.step(&directive.journey, step)) "”" }
        @if let Some(condition) = &directive.condition { ", where " (describe(condition)) }
    }
}

/// The consequences of starting the operation.
pub(super) fn consequence(verb: &Verb) -> String {
    let text = match verb {
        Verb::Pause {
            timers_run,
            queue_events,
        } => {
            let timers = if *timers_run {
                "Timers keep running, and those that are due fire when you resume."
            } else {
                "Timers are shifted by the length of the pause."
            };
            let events = if *queue_events {
                "Entries by events wait too."
            } else {
                "Entries by events are rejected."
            };
            return format!(
                "No steps run and no messages are sent. Exit rules and goals still apply. {timers} \
                 Entries by conditions, segments and schedules wait for the resume. {events}"
            );
        }
        Verb::Resume => {
            "Held steps and messages continue, and the journey accepts entries. Timers are shifted \
             by the length of the pause, unless the pause let them run. Pending entries start if \
             their trigger's condition still holds."
        }
        Verb::Stop {
            ends_running: false,
        } => "New entries are rejected. Customers who are in the journey continue.",
        Verb::Stop { ends_running: true } => {
            "New entries are rejected, and the journey ends immediately for the customers in it. \
             Their pending messages are not sent."
        }
        Verb::WaitAtMost(_) | Verb::WaitShorter(_) | Verb::WaitLonger(_) | Verb::WaitUntil(_) => {
            "Only the current waits change. Customers whose wait ends continue immediately, and may \
             receive their next message."
        }
        Verb::SkipTo(_) => "The customers leave their step, and the target step runs immediately.",
        Verb::Prioritize(_) => {
            "The customers' messages take precedence in frequency caps and exclusive groups."
        }
        Verb::Launch { .. } => {
            "Matching customers enter the journey if its trigger and its re-entry rule allow it."
        }
        Verb::Migrate(_) => "Customers move to the newest version by its migration rules.",
        Verb::Promote | Verb::Publish { .. } => {
            "All customers enter the newest version from now on."
        }
        Verb::Revert(_) => "The revert is an operation of its own, and cannot be reverted.",
    };
    text.to_owned()
}

/// What a revert of the verb undoes, and what it does not.
fn undo(verb: &Verb) -> (String, &'static str) {
    const NOT_RESTORED: &str = "Customers who have since moved on because of an event, or have \
                                finished, are not restored.";
    let limit = span(REVERTIBLE_FOR.to_duration().as_secs());
    let (can, cannot) = match verb {
        Verb::Pause { .. }
        | Verb::Stop {
            ends_running: false,
        } => (
            "The pause or stop ends, unless another operation also requests it.",
            "Rejected entries are not repeated.",
        ),
        Verb::Resume => (
            "The pauses and stops that the resume removed apply again.",
            "Skipped pending entries are not restored.",
        ),
        Verb::WaitAtMost(_)
        | Verb::WaitShorter(_)
        | Verb::WaitLonger(_)
        | Verb::WaitUntil(_)
        | Verb::Prioritize(_) => (
            "The change is undone for customers who are still at the same step.",
            "Customers who have moved on stay where they are.",
        ),
        Verb::Launch { .. } => (
            "The journey ends for the launched customers, and their unsent messages are withdrawn.",
            "The customers still count as having entered, so a re-entry rule can keep them out of \
             a second launch.",
        ),
        Verb::SkipTo(_) | Verb::Migrate(_) | Verb::Stop { ends_running: true } => {
            let can = "customers return to their previous version, step and timers";
            return (format!("Within {limit}, {can}."), NOT_RESTORED);
        }
        Verb::Promote | Verb::Publish { .. } | Verb::Revert(_) => {
            let can = format!("Within {limit}, the previous version is published again.");
            return (can, "Customers who entered the new version stay in it.");
        }
    };
    (can.to_owned(), cannot)
}

/// Two lists: what a revert of these verbs undoes, and what it does not.
pub(super) fn revertibility<'v>(verbs: impl Iterator<Item = &'v Verb>) -> Html {
    let (mut can, mut cannot) = (Vec::new(), vec!["Sent messages are not recalled."]);
    for (undone, kept) in verbs.map(undo) {
        if !can.contains(&undone) {
            can.push(undone);
        }
        if !cannot.contains(&kept) {
            cannot.push(kept);
        }
    }
    html! {
        h3 { "Can be undone" }
        ul.undo.can { @for text in can { li { (text) } } }
        h3 { "Cannot be undone" }
        ul.undo { @for text in cannot { li { (text) } } }
    }
}

/// The label of a `ChangedInstances.change`.
fn change(code: &str) -> &str {
    match code {
        "entered" => "Entered the journey",
        "rescheduled" => "Wait changed",
        "skipped" => "Moved to another step",
        "prioritized" => "Priority changed",
        "paused" => "Paused",
        "resumed" => "Resumed",
        "exited" => "Journey ended",
        "kept" => "Kept on the current version",
        "migrated" => "Moved to the new version",
        "restarted" => "Restarted in the new version",
        "restored" => "Restored to the previous step",
        "not_revertible" => "Cannot be reverted: the customer's data is too large",
        "withdrawn" => "Unsent message withdrawn",
        unknown => unknown,
    }
}

/// The changes at each step.
pub(super) fn changes(effect: &wire::OperationEffect, names: &Names) -> Html {
    let first = effect.changes.first().map(|it| &it.journey);
    let has_several = effect.changes.iter().any(|it| Some(&it.journey) != first);
    let table = Table::of(&effect.changes)
        .key("Step", |it| {
            html! {
                @if has_several { (names.journey_link(&it.journey)) ": " }
                (names.step(&it.journey, &it.step))
            }
        })
        .plain("Change", |it| change(&it.change))
        .number("Instances", |it| count(it.instances));
    html! { @if first.is_some() { (table) } }
}

/// `1 customer`, `1,200 customers`.
pub(super) fn customers(n: u64) -> String {
    counted(n, "customer")
}
