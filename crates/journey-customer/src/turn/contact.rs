//! What events say of consent and of addresses (JOURNEYS section 7), and what follows for messages
//! that wait already.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_model::limits::PURPOSE_SIZE_BYTES_MAX;
use journey_model::{SERVICE_PURPOSE, SuppressionCause};
use journey_types::{Channel, CustomerEvent, Value};

use super::Turn;
use crate::arbiter::{HandOverRuling, address_on, counted_until, rule_on_wishes};
use crate::contact::{ConsentAnswer, ConsentScope, ContactFact};
use crate::effect::OutboxRow;
use crate::step::message;

/// `{ purpose, granted, channel? }`.
const CONSENT: &str = "consent";
/// `{ channel?, purpose? }`.
const UNSUBSCRIBED: &str = "unsubscribed";
/// `{ channel }`: the address is used again.
const SUPPRESSION_LIFTED: &str = "suppression_lifted";
/// Categories of one event that are read: consent platforms have a handful.
const PREFERENCES_MAX: usize = 32;
/// Events by which channels tell that an address is no use, with what a policy calls them.
const REPORTS: [(&str, SuppressionCause); 2] = [
    ("message_bounced", SuppressionCause::Bounced),
    ("message_complained", SuppressionCause::Complained),
];

impl Turn<'_> {
    /// Takes in what an event says of what may be said to the customer. One that does not fit the
    /// form is an event like any other.
    pub(super) fn record_contact(&mut self, event: &CustomerEvent) {
        let changes_something = match event.name.as_str() {
            CONSENT => self.record_consent(event),
            UNSUBSCRIBED => self.record_unsubscription(event),
            SUPPRESSION_LIFTED => self.lift_suppression(event),
            name => match REPORTS.iter().find(|(report, _)| *report == name) {
                Some((_, cause)) => self.record_report(event, *cause),
                None => false,
            },
        };
        if self.record_preferences(event) || changes_something {
            self.withdraw_unwanted();
        }
    }

    fn record_consent(&mut self, event: &CustomerEvent) -> bool {
        let is_granted = match event.properties.get("granted") {
            Some(Value::Bool(is_granted)) => *is_granted,
            Some(Value::Text(text)) if text == "true" => true,
            Some(Value::Text(text)) if text == "false" => false,
            _ => return false,
        };
        match (purpose_of(event), channel_of(event)) {
            (Some(Some(purpose)), Some(channel)) => {
                self.record_answer(event, (Some(purpose), channel), is_granted)
            }
            _ => false,
        }
    }

    fn record_unsubscription(&mut self, event: &CustomerEvent) -> bool {
        match (purpose_of(event), channel_of(event)) {
            (Some(purpose), Some(channel)) => self.record_answer(event, (purpose, channel), false),
            _ => false,
        }
    }

    /// Preferences that consent platforms send along with everything, as Segment's SDKs do: in
    /// `context.consent.categoryPreferences`.
    fn record_preferences(&mut self, event: &CustomerEvent) -> bool {
        let context = event.properties.get("context");
        let consent = context.and_then(|context| context.field("consent"));
        let preferences = consent.and_then(|consent| consent.field("categoryPreferences"));
        let Some(Value::Map(preferences)) = preferences else {
            return false;
        };
        let mut changes_something = false;
        for (purpose, is_granted) in preferences.iter().take(PREFERENCES_MAX) {
            if let Value::Bool(is_granted) = is_granted
                && purpose.len() <= PURPOSE_SIZE_BYTES_MAX
            {
                let scope = (Some(purpose.clone()), None);
                changes_something |= self.record_answer(event, scope, *is_granted);
            }
        }
        changes_something
    }

    /// Remembers an answer unless a newer one is known, or it says what is known.
    fn record_answer(
        &mut self,
        event: &CustomerEvent,
        (purpose, channel): (Option<String>, Option<Channel>),
        is_granted: bool,
    ) -> bool {
        let scope = ConsentScope { purpose, channel };
        let answer = ConsentAnswer {
            is_granted,
            answered_at: event.occurred_at.min(self.stamp),
        };
        let known = self.state.contact.consents.get(&scope);
        let is_news = known.is_none_or(|known| {
            known.is_granted != is_granted && known.answered_at <= answer.answered_at
        });
        // Refused once more after it was granted elsewhere: what covers both has to be the newest.
        // So has an explicit answer that a merge may hold against another one.
        let may_be_merged =
            !self.context.catalog.identity.is_empty() || self.state.identity.merges.own.is_some();
        let is_repeated = (!is_granted || (may_be_merged && event.name.as_str() == CONSENT))
            && known.is_some_and(|known| known.answered_at < answer.answered_at);
        if is_news || is_repeated {
            self.record(ContactFact::ConsentAnswered { scope, answer });
        }
        is_news || is_repeated
    }

    /// An address that does not take messages, or whose owner does not want them, where a policy
    /// asks for that.
    fn record_report(&mut self, event: &CustomerEvent, cause: SuppressionCause) -> bool {
        let Some(Some(channel)) = channel_of(event) else {
            return false;
        };
        let rule = self.context.catalog.policies.channels.get(&channel);
        let is_temporary = event.properties.get("permanent") == Some(&Value::Bool(false));
        let is_asked = rule.is_some_and(|rule| rule.suppress_on.contains(&cause));
        if !is_asked || is_temporary {
            return false;
        }
        let named = event.properties.get("address").and_then(Value::as_text);
        let address = named.map(|address| address.trim().to_owned());
        let address = address.or_else(|| address_on(self, &channel));
        let known = self.state.contact.suppressed.get(&channel);
        if known.is_some_and(|known| known.address == address) {
            return false;
        }
        self.record(ContactFact::AddressSuppressed {
            channel,
            address,
            cause: cause.word().to_owned(),
        });
        true
    }

    fn lift_suppression(&mut self, event: &CustomerEvent) -> bool {
        if let Some(Some(channel)) = channel_of(event)
            && self.state.contact.suppressed.contains_key(&channel)
        {
            self.record(ContactFact::SuppressionLifted { channel });
        }
        false
    }

    /// Lets no message go out that the customer does not want any more, nor one to an address that
    /// is no use.
    pub(super) fn withdraw_unwanted(&mut self) {
        let messages = self.state.outbox.values();
        let messages = messages.filter(|row| row.message().is_some() && row.withdrawn.is_none());
        for row in messages.cloned().collect::<Vec<Arc<OutboxRow>>>() {
            match rule_on_wishes(self, &row) {
                HandOverRuling::Withdraw(reason) => message::refuse_granted(self, &row, &reason),
                HandOverRuling::TryOther => message::redirect(self, &row),
                HandOverRuling::Go | HandOverRuling::Hold(..) => {}
            }
        }
    }

    /// Lets the caps that cover a message count it from now on.
    pub(crate) fn count_for_caps(&mut self, row: &OutboxRow) {
        if let Some(until) = counted_until(self, row)
            && let Some(channel) = row.destination.channel()
        {
            self.record(ContactFact::MessageCounted {
                effect: row.effect,
                until,
                journey: row.journey.clone(),
                purpose: row.purpose.clone(),
                channel: channel.clone(),
            });
        }
    }

    /// `customer.consent`: every purpose that a policy or the customer has named, as a whole.
    pub(super) fn consent_by_purpose(&self) -> BTreeMap<String, Value> {
        let policies = &self.context.catalog.policies;
        let contact = &self.state.contact;
        let answered = contact.consents.keys();
        let answered = answered.filter_map(|scope| scope.purpose.as_deref());
        let declared = policies.purposes.keys().map(String::as_str);
        let purposes = declared.chain(answered).chain([SERVICE_PURPOSE]);
        let purposes: BTreeSet<&str> = purposes.collect();
        let granted = purposes.into_iter().map(|purpose| {
            let answer = contact.answer(purpose, None);
            let by_default = policies.grants_by_default(purpose);
            let is_granted = answer.map_or(by_default, |answer| answer.is_granted);
            (purpose.to_owned(), Value::Bool(is_granted))
        });
        granted.collect()
    }
}

/// The purpose that an event names, if it does; `None` where it names none that could be one.
fn purpose_of(event: &CustomerEvent) -> Option<Option<String>> {
    match event.properties.get("purpose") {
        None | Some(Value::Null) => Some(None),
        Some(Value::Text(text)) => {
            let text = text.trim();
            let is_name = !text.is_empty() && text.len() <= PURPOSE_SIZE_BYTES_MAX;
            is_name.then(|| Some(text.to_owned()))
        }
        Some(_) => None,
    }
}

/// The channel that an event names, likewise: as a property, or as where it came from.
fn channel_of(event: &CustomerEvent) -> Option<Option<Channel>> {
    match event.properties.get("channel") {
        None | Some(Value::Null) => Some(None),
        Some(Value::Text(text)) => text.trim().parse().ok().map(Some),
        Some(_) => None,
    }
}
