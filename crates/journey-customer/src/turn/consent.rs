//! Records the consent answers that an event carries.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::SERVICE_PURPOSE;
use journey_model::limits::PURPOSE_SIZE_BYTES_MAX;
use journey_types::report::Metric;
use journey_types::{CustomerEvent, Value};

use super::Turn;
use super::reports::reports_opt_out;
use crate::contact::fact::ContactFact;
use crate::contact::{ConsentAnswer, ConsentScope, ConsentStatement, Contact, spelling};
use crate::limits::CONSENT_NAMES_MAX;

impl Turn<'_> {
    /// Records the event's explicit and implicit answers. Returns whether any was new.
    pub(super) fn record_consent(&mut self, event: &CustomerEvent) -> bool {
        let statement = ConsentStatement::of(event, self.context.catalog);
        let is_new = statement.is_some_and(|it| self.record_statement(event, it));
        self.record_preferences(event) || is_new
    }

    /// Whether the event is an opt-out, which may exceed the customer's limits.
    pub(crate) fn is_opt_out(&self, event: &CustomerEvent) -> bool {
        // SDKs repeat the preferences on every event, which would use up the room for opt-outs. A
        // merged identifier stores no answers, so it cannot detect a repetition.
        let is_new_refusal = |(purpose, is_granted): (&str, bool)| {
            let stored = self.state.contact.answer(purpose, None);
            !is_granted && stored.is_none_or(|it| it.is_granted)
        };
        ConsentStatement::of(event, self.context.catalog).is_some_and(|it| !it.is_granted)
            || reports_opt_out(event)
            || (self.state.merged_into().is_none() && preferences(event).any(is_new_refusal))
    }

    /// Applies an opt-out to the addresses of a merged identifier that forwards the event. A merge
    /// does not move the address book, so the surviving customer may not know these addresses.
    pub(crate) fn opt_out_member_addresses(&mut self, event: &CustomerEvent) {
        let statement = ConsentStatement::of(event, self.context.catalog);
        if let Some(statement) = statement.filter(|it| !it.is_granted) {
            let answer = self.answer_of(event, false);
            self.opt_out_addresses(event, &statement.scopes, answer.answered_at);
        }
    }

    fn record_statement(&mut self, event: &CustomerEvent, statement: ConsentStatement) -> bool {
        let answer = self.answer_of(event, statement.is_granted);
        if !answer.is_granted && self.stores_messaging() {
            for warning in &statement.warnings {
                let warning = warning.to_string();
                self.record(ContactFact::OptOutWidened { warning });
            }
        }
        let mut is_new = false;
        for scope in &statement.scopes {
            is_new |= self.record_answer(scope.clone(), answer);
        }
        if is_new && !answer.is_granted {
            self.track_reaction(event, Metric::Unsubscribed);
        }
        if !answer.is_granted {
            self.opt_out_addresses(event, &statement.scopes, answer.answered_at);
        }
        is_new
    }

    /// Reads `context.consent.categoryPreferences`, which consent platforms add to every event.
    fn record_preferences(&mut self, event: &CustomerEvent) -> bool {
        let mut is_new = false;
        for (purpose, is_granted) in preferences(event) {
            is_new |= self.record_preference(purpose, self.answer_of(event, is_granted));
        }
        is_new
    }

    fn record_preference(&mut self, purpose: &str, answer: ConsentAnswer) -> bool {
        let scope = ConsentScope {
            purpose: Some(purpose.to_owned()),
            channel: None,
            is_implicit: self.stores_messaging(),
        };
        // A repeated yes is no new answer. Earlier stored formats cannot mark an answer as
        // implicit, so there a yes counts only while the customer has given no other.
        let has_yes = |it: &Contact| it.consents.get(&scope).is_some_and(|it| it.is_granted);
        let is_redundant = match scope.is_implicit {
            true => has_yes(&self.state.contact) && self.speaker_contact().is_none_or(has_yes),
            false => self.state.contact.answer(purpose, None).is_some(),
        };
        !(answer.is_granted && is_redundant) && self.record_answer(scope, answer)
    }

    fn answer_of(&self, event: &CustomerEvent, is_granted: bool) -> ConsentAnswer {
        ConsentAnswer {
            is_granted,
            answered_at: event.occurred_at.min(self.stamp),
        }
    }

    fn record_answer(&mut self, scope: ConsentScope, answer: ConsentAnswer) -> bool {
        let is_new_to = |it: &Contact| {
            it.consents
                .get(&scope)
                .is_none_or(|it| it.rank() < answer.rank())
        };
        let is_new = is_new_to(&self.state.contact);
        if is_new {
            self.record(ContactFact::ConsentAnswered { scope, answer });
        } else if self.speaker_contact().is_some_and(is_new_to) && self.stores_messaging() {
            self.record(ContactFact::AnswerKeptForSplit { scope, answer });
        }
        is_new
    }

    /// The answers that a split would give to the identifier of the current event.
    fn speaker_contact(&self) -> Option<&Contact> {
        let identity = &self.state.identity;
        Some(&identity.merges.share(identity.speaker.as_ref())?.contact)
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

/// The event's valid implicit answers: each purpose, and whether it is granted.
fn preferences(event: &CustomerEvent) -> impl Iterator<Item = (&str, bool)> {
    crate::contact::category_preferences(event)
        .into_iter()
        .flatten()
        .take(CONSENT_NAMES_MAX)
        .filter(|(purpose, _)| purpose.len() <= PURPOSE_SIZE_BYTES_MAX)
        .filter_map(|(purpose, value)| Some((purpose.as_str(), spelling::boolean(value)?)))
}
