//! The messages and offers that a customer received, each with its reason as it was recorded.

use journey_content::PUBLIC_REASON;
use journey_customer::reporting::TimelineItem;
use journey_model::{Catalog, DefaultReasons, EntryTrigger, Plan};
use journey_proto::v1 as wire;
use journey_types::DefinitionVersion;
use journey_wire::timestamp_to_wire;

use super::estimates::is_inferred_event;
use super::titles::PublicJourney;
use crate::limits::OWN_MESSAGES_MAX;

/// The newest first. A message of an internal journey shows only its time, channel, purpose and
/// reason.
pub(super) fn messages(
    items: &[TimelineItem],
    catalog: &Catalog,
    defaults: &DefaultReasons,
) -> Vec<wire::OwnMessage> {
    let granted = items.iter().enumerate().rev();
    let sent = granted.filter(|(idx, it)| it.kind == "sent" && went_out(it, &items[*idx..]));
    let messages = sent.take(OWN_MESSAGES_MAX).map(|(idx, sent)| {
        let journey = sent.journey.parse().ok();
        let public = journey.and_then(|journey| PublicJourney::of(catalog, &journey));
        let public = public.as_ref();
        let title = public.and_then(|it| it.message_title(sent.field("content")));
        let event = public.and_then(|_| began_with(sent, &items[..idx], catalog));
        let purpose = sent.purpose().unwrap_or_default();
        let default = || defaults.message(purpose, public.map(|it| it.title));
        wire::OwnMessage {
            public_reason: recorded_reason(&items[idx..]).map_or_else(default, str::to_owned),
            at: Some(timestamp_to_wire(sent.stamp)),
            content: title.unwrap_or_default().to_owned(),
            channel: sent.field("channel").to_owned(),
            journey: public.map_or("", |it| it.title).to_owned(),
            event: event.unwrap_or_default(),
            purpose: purpose.to_owned(),
        }
    });
    messages.collect()
}

/// The stored decisions of placements, with the newest first. A `decide` step is not an offer.
pub(super) fn offers(items: &[TimelineItem], defaults: &DefaultReasons) -> Vec<wire::OwnOffer> {
    let chosen = items.iter().enumerate().rev();
    let chosen = chosen.filter(|(_, it)| it.kind == "decision" && it.instance.is_none());
    let offers = chosen.take(OWN_MESSAGES_MAX).map(|(idx, offer)| {
        let reason = recorded_reason(&items[idx..]).unwrap_or(defaults.offer);
        wire::OwnOffer {
            at: Some(timestamp_to_wire(offer.stamp)),
            public_reason: reason.to_owned(),
        }
    });
    offers.collect()
}

/// The author's reason for the first of these entries. The same turn has recorded it.
fn recorded_reason(items: &[TimelineItem]) -> Option<&str> {
    let (subject, later) = items.split_first()?;
    let sequence = subject.sequence.to_string();
    let mut of_turn = later.iter().take_while(|it| it.stamp == subject.stamp);
    let found = of_turn.find(|it| it.kind == PUBLIC_REASON && it.field("effect") == sequence)?;
    Some(found.field(PUBLIC_REASON))
}

/// A message that was granted may still wait, be withdrawn or fail.
fn went_out(granted: &TimelineItem, later: &[TimelineItem]) -> bool {
    let effect = granted.sequence.to_string();
    later
        .iter()
        .any(|it| it.is_success() && it.field("effect") == effect)
}

/// The triggering event. Once its timeline entry is gone, it is known only if the journey's version
/// has a single trigger.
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
        .filter(|name| entered.field("enrollment").is_empty() && !is_inferred_event(name))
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
