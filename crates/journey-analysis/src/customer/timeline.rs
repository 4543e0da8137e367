//! A customer's timeline: the latest entries, or pages of all retained entries filtered by journey,
//! time and kind.

use journey_customer::messaging::Messages;
use journey_customer::reporting::{TimelineItem, timeline_kinds};
use journey_model::Catalog;
use journey_node::error::ServerError;
use journey_node::paging::{Page, page_size, token_parts, token_text};
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_types::{EffectKey, InstanceNumber, Timestamp};
use journey_wire::{timestamp_from_wire, timestamp_to_wire};

use super::explain::messages::replaced_subject;
use crate::limits::TIMELINE_LATEST;

/// Builds the response from the customer's retained timeline.
pub fn answer(
    remembered: &Remembered,
    catalog: &Catalog,
    now: Timestamp,
    request: &wire::GetTimelineRequest,
) -> Result<wire::GetTimelineResponse, ServerError> {
    let messages = remembered.state.all_messages(catalog, now);
    let to_wire = |item: &TimelineItem| with_sent_subjects(item, &messages, catalog);
    let items = remembered.timeline_items();
    let complete_since = Some(timestamp_to_wire(remembered.complete_since()));
    if is_plain(request) {
        let n_older = items.len().saturating_sub(TIMELINE_LATEST);
        let latest = items[n_older..].iter();
        return Ok(wire::GetTimelineResponse {
            entries: latest.map(to_wire).collect(),
            next_page_token: String::new(),
            complete_since,
        });
    }
    let chosen = Choice::of(request)?;
    let after = token_parts(&request.page_token)?;
    let n_before = match after {
        None => 0,
        Some((nth, sequence)) => {
            let sequence: u64 = sequence.parse().map_err(|_| {
                ServerError::invalid("page_token", "is not a page token of this list")
            })?;
            let is_before = |it: &TimelineItem| it.sequence.get() < sequence;
            items.partition_point(is_before) + nth as usize + 1
        }
    };
    let mut page = Page::new(page_size(request.page_size)?);
    let mut last = None;
    let mut is_whole = true;
    for (idx, item) in items.iter().enumerate().skip(n_before) {
        if chosen.takes(item) {
            if !page.push(to_wire(item)) {
                is_whole = false;
                break;
            }
            last = Some(idx);
        }
    }
    let token = |idx: usize| {
        let sequence = items[idx].sequence;
        let first = items.partition_point(|it| it.sequence < sequence);
        let nth = u32::try_from(idx - first).unwrap_or(u32::MAX);
        token_text(nth, &sequence.to_string())
    };
    let next = last.filter(|_| !is_whole).map(token);
    Ok(wire::GetTimelineResponse {
        entries: page.into_items(),
        next_page_token: next.unwrap_or_default(),
        complete_since,
    })
}

/// Adds the subjects that the entry's message and steps had, where their content has changed since.
fn with_sent_subjects(
    item: &TimelineItem,
    messages: &Messages,
    catalog: &Catalog,
) -> wire::TimelineEntry {
    let mut entry = to_wire(item);
    // An effect has the number of the fact that decided on it.
    let effect = match item.kind {
        "sent" => item.sequence.to_string(),
        _ => item.field("effect").to_owned(),
    };
    let of_instance = messages
        .iter()
        .filter(|(_, message)| Some(message.instance) == item.instance);
    let of_step = |field: &str| {
        let at_step = of_instance.clone().filter(|(_, message)| {
            message
                .step
                .as_ref()
                .is_some_and(|step| step.as_str() == item.field(field))
        });
        // A loop passes a step several times.
        at_step.min_by_key(|(_, message)| message.created_at.since(item.stamp).ms().abs())
    };
    let named = effect.parse().ok().map(EffectKey::own);
    for (name, found) in [
        (
            "sent_subject",
            named.and_then(|key| messages.get_key_value(&key)),
        ),
        ("step_sent_subject", of_step("step")),
        ("next_sent_subject", of_step("next")),
    ] {
        if let Some(subject) = found.and_then(|(_, message)| replaced_subject(catalog, message)) {
            entry.fields.insert(name.to_owned(), subject);
        }
    }
    entry
}

/// Whether the request asks only for the latest entries.
fn is_plain(request: &wire::GetTimelineRequest) -> bool {
    request.journey.is_empty()
        && request.since.is_none()
        && request.kinds.is_empty()
        && request.page_size == 0
        && request.page_token.is_empty()
}

/// A timeline filter.
struct Choice<'r> {
    journey: &'r str,
    since: Timestamp,
    kinds: &'r [String],
}

impl<'r> Choice<'r> {
    fn of(request: &'r wire::GetTimelineRequest) -> Result<Self, ServerError> {
        let known = timeline_kinds();
        let unknown = request.kinds.iter();
        let mut unknown = unknown.filter(|kind| !known.contains(&kind.as_str()));
        if let Some(kind) = unknown.next() {
            let text = format!(
                "contains the unknown kind `{kind}`; the kinds are {}",
                known.join(", ")
            );
            return Err(ServerError::invalid("kinds", text));
        }
        let since = request.since.as_ref();
        Ok(Self {
            journey: &request.journey,
            since: since.map_or(Timestamp::EPOCH, timestamp_from_wire),
            kinds: &request.kinds,
        })
    }

    fn takes(&self, item: &TimelineItem) -> bool {
        item.stamp >= self.since
            && (self.journey.is_empty() || self.journey == item.journey)
            && (self.kinds.is_empty() || self.kinds.iter().any(|kind| kind == item.kind))
    }
}

pub(super) fn to_wire(item: &TimelineItem) -> wire::TimelineEntry {
    wire::TimelineEntry {
        at: Some(timestamp_to_wire(item.stamp)),
        sequence: item.sequence.get(),
        instance: item.instance.map_or(0, InstanceNumber::get),
        text: item.text.clone(),
        kind: item.kind.to_owned(),
        journey: item.journey.clone(),
        fields: item.fields.clone(),
    }
}
