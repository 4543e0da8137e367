//! A broadcast's settings and state in words.

use journey_client::broadcast::State;
use journey_edit::broadcast::Broadcast;
use journey_edit::condition::message_name;
use maud::{Html, html};

use super::address_of;
use crate::editors::message_editor::variants::channel_name;
use crate::operations::bulk::Names;
use crate::widgets::condition::describe;
use crate::widgets::graph::duration_words;

pub(super) fn facts(broadcast: &Broadcast, names: &Names) -> Html {
    let audience = &broadcast.audience;
    let original = audience.resent_broadcast();
    let channels: Vec<&str> = broadcast
        .channels
        .iter()
        .map(|it| channel_name(it))
        .collect();
    html! { dl.facts {
        dt { "Audience" }
        dd {
            @if let Some(id) = original {
                "Customers who were sent " a href=(address_of(id)) { (message_name(id)) }
                " and did not open or click it"
            } @else if audience.segments.is_empty() {
                @if audience.condition.is_empty() { "All customers" } @else { "Customers" }
            } @else { "Members of " }
            @for (idx, segment) in audience.segments.iter().enumerate() {
                @if idx > 0 { " or " }
                (names.segment_link(segment))
            }
            @if original.is_none() && !audience.condition.is_empty() { " who match: " (describe(&audience.condition)) }
        }
        @if broadcast.workspace != "default" { dt { "Workspace" } dd { (broadcast.workspace) } }
        dt { "Purpose" } dd { (broadcast.purpose) }
        dt { "Channel" } dd { (channels.join(", or else ")) }
        dt { "Time" }
        dd {
            @match &broadcast.schedule {
                Some(schedule) => {
                    (schedule)
                    @if schedule.is_local { " (" (schedule.zone) " if unknown)" }
                }
                None => { "Immediately" }
            }
            @if broadcast.spread.ms() > 0 { ", spread over " (duration_words(&broadcast.spread.to_string())) }
        }
        @if let Some(schedule) = broadcast.schedule.as_ref().filter(|schedule| schedule.is_local) {
            dt { "If passed" }
            dd { "Customers whose time has already passed " (schedule.passed_outcome()) }
        }
        @if !broadcast.excluded.is_empty() {
            dt { "Excluded copies" }
            dd { (Vec::from_iter(broadcast.excluded.iter().map(|it| it.label())).join(", ")) }
        }
        dt { "Goal" }
        dd { @match &broadcast.goal {
            Some(goal) => {
                (goal.event) " within " (duration_words(&goal.within))
                @if !goal.revenue.is_empty() { ", with revenue from " (goal.revenue) }
            }
            None => { "None" }
        } }
    } }
}

pub(super) fn tag(state: State) -> Html {
    let (label, tone) = match state {
        State::Ready => ("Not started", "warn"),
        State::Scheduled => ("Scheduled", ""),
        State::Sending => ("Sending", "good"),
        State::Paused => ("Paused", "warn"),
        State::Sent => ("Sent", "good"),
        State::Cancelled => ("Cancelled", ""),
        State::Stopped => ("Stopped", "bad"),
        State::Unknown => ("Unknown", "warn"),
    };
    html! { span class={ "tag " (tone) } { (label) } }
}
