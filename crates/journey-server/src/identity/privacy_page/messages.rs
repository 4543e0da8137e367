//! The messages that a person got, each with why: from what was recorded then, not from what is published now.

use journey_customer::TimelineItem;
use journey_model::{Catalog, EntryTrigger, Plan};
use journey_proto::v1 as wire;
use journey_types::DefinitionVersion;
use journey_wire::timestamp_to_wire;

use super::titles::PublicJourney;
use crate::limits::OWN_MESSAGES_MAX;

/// The newest first. A message of an internal journey shows only its time, channel and purpose.
pub(super) fn messages(items: &[TimelineItem], catalog: &Catalog) -> Vec<wire::OwnMessage> {
    let granted = items.iter().enumerate().rev();
    let sent = granted.filter(|(idx, it)| it.kind == "sent" && went_out(it, &items[*idx..]));
    let messages = sent.take(OWN_MESSAGES_MAX).map(|(idx, sent)| {
        let journey = sent.journey.parse().ok();
        let public = journey.and_then(|journey| PublicJourney::of(catalog, &journey));
        let public = public.as_ref();
        let title = public.and_then(|it| it.message_title(sent.field("content")));
        let event = public.and_then(|_| began_with(sent, &items[..idx], catalog));
        wire::OwnMessage {
            at: Some(timestamp_to_wire(sent.stamp)),
            content: title.unwrap_or_default().to_owned(),
            channel: sent.field("channel").to_owned(),
            journey: public.map_or("", |it| it.title).to_owned(),
            event: event.unwrap_or_default(),
            purpose: sent.purpose().unwrap_or_default().to_owned(),
        }
    });
    messages.collect()
}

/// A message that was granted may still wait, be withdrawn or fail.
fn went_out(granted: &TimelineItem, later: &[TimelineItem]) -> bool {
    let effect = granted.sequence.to_string();
    later
        .iter()
        .any(|it| it.tells_of_success() && it.field("effect") == effect)
}

/// The event by which she entered. Its own line is not kept for long; then the version that she entered
/// tells, if it has no other entry.
fn began_with(sent: &TimelineItem, before: &[TimelineItem], catalog: &Catalog) -> Option<String> {
    let is_entry = |it: &TimelineItem| it.kind == "entered" && it.journey == sent.journey;
    let own = before
        .iter()
        .rposition(|it| is_entry(it) && it.instance == sent.instance);
    // A merge gives instances other numbers.
    let idx = own.or_else(|| before.iter().rposition(is_entry))?;
    let entered = &before[idx];
    let version = DefinitionVersion::new(entered.field("version").parse().ok()?);
    let plan = catalog.plan(&sent.journey.parse().ok()?, version)?;
    let of_turn = before[..idx].iter().rev();
    let mut of_turn = of_turn.take_while(|it| it.stamp == entered.stamp);
    let recorded = of_turn.find(|it| it.kind == "event");
    let event = match recorded {
        Some(recorded) => entry_events(plan).find(|name| *name == recorded.field("event")),
        None => entry_events(plan).next().filter(|_| plan.entry.len() == 1),
    };
    event
        .filter(|_| entered.field("enrollment").is_empty())
        .map(str::to_owned)
}

fn entry_events(plan: &Plan) -> impl Iterator<Item = &str> {
    plan.entry.iter().filter_map(|rule| {
        let EntryTrigger::Event { name, .. } = &rule.trigger else {
            return None;
        };
        Some(name.as_str())
    })
}
