//! Reads the quiet hours of policies and journeys, and the action for held messages.

use journey_expression::{WeekdaySet, Window, ZoneChoice};
use journey_types::{TimeSpan, Timestamp};

use super::purposes::read_purposes;
use super::{HoldAction, QuietHours};
use crate::limits::DEFER_SPAN_DEFAULT;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// The actions for a message that cannot be sent now.
const ACTIONS: [(&str, Then); 2] = [("defer", Then::Defer), ("skip", Then::Skip)];
/// The same for caps.
const CAP_ACTIONS: [(&str, Then); 3] = [ACTIONS[0], ACTIONS[1], ("digest", Then::Digest)];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Then {
    Defer,
    Skip,
    Digest,
}

/// Reads `{ zone: customer, from: "21:00", to: "08:00", then: defer, except: [service] }`.
pub(crate) fn read_quiet_hours(reader: &mut Reader<'_, '_>, node: &Node) -> Option<QuietHours> {
    let mut fields = Fields::of(node, "`quiet_hours`", reader.problems)?;
    let zone = fields.take("zone").map(|node| reader.zone_choice(node));
    let from = fields.require("from", reader.problems);
    let to = fields.require("to", reader.problems);
    let action = read_action(reader, &mut fields);
    let except = fields.take("except");
    let except = except.map(|node| read_purposes(reader, node));
    fields.finish(reader.problems);
    let from = from.and_then(|node| reader.daily_time(node));
    let to = to.and_then(|node| reader.daily_time(node));
    let (from, to) = (from?, to?);
    if from == to {
        let message = "quiet hours cannot start and end at the same time";
        let advice = "to stop all messages, pause the journeys: `journeyctl journey pause`";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    Some(QuietHours {
        zone: zone.unwrap_or(Some(ZoneChoice::Customer))?,
        from,
        to,
        action: action?,
        except: except.unwrap_or_default(),
    })
}

/// Reads `then` with the `for` that belongs to it.
pub(super) fn read_action(
    reader: &mut Reader<'_, '_>,
    fields: &mut Fields<'_>,
) -> Option<HoldAction> {
    read_one_of(reader, fields, &ACTIONS)
}

/// Reads the action of a cap, which can also be `digest`.
pub(super) fn read_cap_action(
    reader: &mut Reader<'_, '_>,
    fields: &mut Fields<'_>,
) -> Option<HoldAction> {
    read_one_of(reader, fields, &CAP_ACTIONS)
}

fn read_one_of(
    reader: &mut Reader<'_, '_>,
    fields: &mut Fields<'_>,
    actions: &[(&'static str, Then)],
) -> Option<HoldAction> {
    let then = fields.take("then");
    let span = fields.take_entry("for");
    let then = then.map_or(Some(Then::Defer), |node| reader.word(node, actions));
    let longest = span.map(|entry| reader.positive_duration(&entry.value));
    match (then?, span) {
        (Then::Defer, _) => Some(HoldAction::Defer(
            longest.unwrap_or(Some(DEFER_SPAN_DEFAULT))?,
        )),
        (Then::Skip, None) => Some(HoldAction::Skip),
        (Then::Digest, None) => Some(HoldAction::Digest),
        (Then::Skip | Then::Digest, Some(entry)) => {
            let message = "`for` limits how long a message is deferred, and requires `then: defer`";
            let advice = "remove `for`, or write `then: defer`";
            let span = entry.key.span.clone();
            reader.problems.error(span, message, advice);
            None
        }
    }
}

impl HoldAction {
    /// The keyword in documents.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Defer(_) => ACTIONS[0].0,
            Self::Skip => ACTIONS[1].0,
            Self::Digest => CAP_ACTIONS[2].0,
        }
    }

    /// How long a message waits at most.
    #[must_use]
    pub const fn defers_for(self) -> Option<TimeSpan> {
        match self {
            Self::Defer(span) => Some(span),
            Self::Skip | Self::Digest => None,
        }
    }
}

impl QuietHours {
    /// The first instant at or after `at` that is outside the quiet hours in `zone`.
    #[must_use]
    pub fn end_after(&self, at: Timestamp, zone: &str) -> Timestamp {
        let loud = Window {
            zone: self.zone.clone(),
            days: WeekdaySet::ALL,
            from: self.to,
            to: self.from,
        };
        loud.first_instant_at_or_after(at, zone)
    }

    /// The first instant at or after `at` that is inside the quiet hours in `zone`.
    #[must_use]
    pub fn start_after(&self, at: Timestamp, zone: &str) -> Timestamp {
        let quiet = Window {
            zone: self.zone.clone(),
            days: WeekdaySet::ALL,
            from: self.from,
            to: self.to,
        };
        quiet.first_instant_at_or_after(at, zone)
    }

    /// Whether the quiet hours apply to messages of this purpose.
    #[must_use]
    pub fn hold(&self, purpose: &str) -> bool {
        !self.except.iter().any(|except| except == purpose)
    }
}
