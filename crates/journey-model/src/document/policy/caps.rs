//! `caps: { news: { max: 3, per: 7d, purposes: [marketing], scope: customer, then: defer } }`.

use journey_expression::{CalendarPeriod, one_of, optional};
use journey_types::{CapId, TimeSpan, Timestamp};

use super::hours::read_cap_action;
use super::names::read_patterns;
use super::purposes::read_purposes;
use super::{Cap, CapScope, Coverage, HoldAction};
use crate::document::step::read_content;
use crate::limits::{CAP_MAX, CAP_SPAN_MAX};
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// The allowed values of `scope`.
const SCOPES: [(&str, CapScope); 4] = [
    ("customer", CapScope::Customer),
    ("purpose", CapScope::Purpose),
    ("journey", CapScope::Journey),
    ("channel", CapScope::Channel),
];

/// The most that a daylight saving change adds to a calendar period in any time zone.
const CLOCK_CHANGE_MAX: TimeSpan = TimeSpan::from_hours(2);

pub(super) fn read(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(CapId, Cap)> {
    let name = &entry.key.text;
    let mut fields = Fields::of(&entry.value, format!("cap `{name}`"), reader.problems)?;
    let max = fields.require("max", reader.problems);
    let shrinks_to = fields.take("shrinks_to");
    let per = fields.require("per", reader.problems);
    let coverage = read_coverage(reader, &mut fields);
    let scope = fields.take("scope");
    let scope = scope.map(|node| reader.word(node, &SCOPES));
    let action = read_cap_action(reader, &mut fields);
    let content = fields.take_entry("content");
    let opt_in = fields.take("opt_in").map(|node| reader.flag(node));
    fields.finish(reader.problems);
    let max = max.and_then(|node| reader.whole_number(node, 1, CAP_MAX));
    let shrinks_to = optional(shrinks_to, |node| read_least(reader, node, max));
    let per = per.and_then(|node| read_window(reader, node));
    let id = match name.parse() {
        Ok(id) => Some(id),
        Err(error) => {
            let message = journey_types::InvalidId::to_string(&error);
            reader.problems.error_only(entry.key.span.clone(), message);
            None
        }
    };
    let digest_content = optional(content, |entry| {
        if action == Some(HoldAction::Digest) {
            return read_content(reader, &entry.value);
        }
        let message = "`content` is the text of a digest, but this cap creates no digest";
        let advice = "remove it, or write `then: digest`";
        let span = entry.key.span.clone();
        reader.problems.error(span, message, advice);
        None
    });
    if action == Some(HoldAction::Digest) && content.is_none() {
        let message = format!("cap `{name}` creates a digest, but has no content for it");
        let advice = "add `content: …`, which reads `messages`";
        let span = entry.key.span.clone();
        reader.problems.error(span, message, advice);
    }
    let cap = Cap {
        max: u32::try_from(max?).ok()?,
        shrinks_to: shrinks_to?,
        per: per?.0,
        period: per?.1,
        coverage: coverage?,
        scope: scope.unwrap_or(Some(CapScope::Customer))?,
        action: action?,
        opt_in: opt_in.unwrap_or(Some(false))?,
        content: digest_content?,
        digest: None,
    };
    Some((id?, cap))
}

fn read_least(reader: &mut Reader<'_, '_>, node: &Node, max: Option<i64>) -> Option<u32> {
    let least = reader.whole_number(node, 1, CAP_MAX)?;
    if let Some(max) = max.filter(|max| least >= *max) {
        let message =
            format!("the reduced limit of a cap must be less than its `max`, which is {max}");
        reader.problems.error_only(node.span.clone(), message);
        return None;
    }
    u32::try_from(least).ok()
}

/// Reads `per`: a duration, or a calendar period with its nominal length.
fn read_window(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<(TimeSpan, Option<CalendarPeriod>)> {
    if let NodeValue::Text(text) = &node.value
        && text.starts_with("calendar")
    {
        reader.problems.note_as(node, || [Form::Text]);
        let period = CalendarPeriod::ALL.into_iter().find(|it| it.word() == text);
        if period.is_none() {
            let message = format!("`{text}` is not a calendar period");
            let periods = one_of(CalendarPeriod::ALL.map(CalendarPeriod::word));
            let advice = format!("write {periods}");
            reader.problems.error(node.span.clone(), message, advice);
        }
        return period.map(|period| (period.nominal_length(), Some(period)));
    }
    let span = reader.positive_duration(node)?;
    if span > CAP_SPAN_MAX {
        let message = format!("the window of a cap can be at most {CAP_SPAN_MAX}");
        reader.problems.error_only(node.span.clone(), message);
        return None;
    }
    Some((span, None))
}

fn read_coverage(reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>) -> Option<Coverage> {
    let purposes = fields.take("purposes");
    let channels = fields.take("channels");
    let journeys = fields.take("journeys");
    let n_errors = reader.problems.n_errors();
    let purposes = purposes.map(|node| read_purposes(reader, node));
    let channels = channels.map(|node| {
        let items = reader.items(node, "channels").iter();
        items.filter_map(|item| reader.id(item)).collect()
    });
    let journeys = journeys.map(|node| read_patterns(reader, node));
    (reader.problems.n_errors() == n_errors).then_some(Coverage {
        purposes,
        channels,
        journeys,
        ..Coverage::default()
    })
}

impl Cap {
    /// When a message sent at `sent_at` stops counting. Only a calendar cap calls `zone`.
    #[must_use]
    pub fn expiry<'z>(&self, sent_at: Timestamp, zone: impl FnOnce() -> &'z str) -> Timestamp {
        let reset = self.period.and_then(|it| it.next_start(sent_at, zone()));
        reset.unwrap_or_else(|| sent_at.plus(self.per))
    }

    /// The latest [`Cap::expiry`] in any time zone: the customer's zone can change after a send.
    #[must_use]
    pub fn latest_expiry(&self, sent_at: Timestamp) -> Timestamp {
        let slack = self.period.map_or(TimeSpan::ZERO, |_| CLOCK_CHANGE_MAX);
        sent_at.plus(self.per).plus(slack)
    }

    /// The limit for a customer with this valence: `max` at 0 and above, `shrinks_to` at −1.
    #[must_use]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "it lies between two counts"
    )]
    pub fn max_at(&self, valence: f64) -> u32 {
        let range = self.shrinks_to.map_or(0, |least| self.max - least);
        self.max - (f64::from(range) * -valence.clamp(-1.0, 0.0)).round() as u32
    }
}

impl CapScope {
    /// The keyword in documents.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Customer => "customer",
            Self::Purpose => "purpose",
            Self::Journey => "journey",
            Self::Channel => "channel",
        }
    }
}
