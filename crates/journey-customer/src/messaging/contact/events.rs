//! Records the consent answers that an event carries.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::limits::PURPOSE_SIZE_BYTES_MAX;
use journey_model::{MARKETING_PURPOSE, SERVICE_PURPOSE};
use journey_types::report::Metric;
use journey_types::{CustomerEvent, Timestamp, Value, find_trait};

use super::fact::ContactFact;
use super::{ConsentAnswer, ConsentScope, ConsentStatement, Contact, spelling, trait_opt_outs};
use crate::kernel::Turn;
use crate::kernel::limits::CONSENT_NAMES_MAX;
use crate::messaging::arbiter::counted_until;
use crate::messaging::effect::OutboxRow;
use crate::messaging::effect::request::Request;
use crate::messaging::receipts::reports_opt_out;
use crate::messaging::{contact, message};
use crate::profile::IngestMode;

impl<'a> Turn<'a> {
    /// Records the event's explicit and implicit answers. Returns whether any was new.
    fn record_consent(&mut self, event: &CustomerEvent) -> bool {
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
            || (self.state.merged_into().is_none()
                && (preferences(event).any(is_new_refusal)
                    || !self.new_trait_opt_outs(event).is_empty()))
    }

    /// The opt-outs in the traits of an event that is not yet applied. A backend repeats its traits
    /// in every call, so an unchanged trait whose opt-out is recorded must not undo a later opt-in.
    ///
    /// A browser can only renew a recorded opt-out. Its value would otherwise make the backend's
    /// next call look like a repetition.
    pub(crate) fn new_trait_opt_outs(&self, event: &CustomerEvent) -> Vec<ConsentScope> {
        let is_new = |name: &str, scope: &ConsentScope| {
            let has_it = |it: &Contact| it.consents.get(scope).is_some_and(|it| !it.is_granted);
            if has_it(&self.state.contact) && self.source_contact().is_none_or(has_it) {
                find_trait(&self.state.profile.traits, name) != event.properties.get(name)
            } else {
                !event.source.is_browser()
            }
        };
        let all = trait_opt_outs::of(event, self.context.catalog).into_iter();
        let new = all.filter(|(name, scope)| is_new(name, scope));
        new.map(|(_, scope)| scope).collect()
    }

    fn record_trait_opt_outs(&mut self, event: &CustomerEvent, scopes: Vec<ConsentScope>) -> bool {
        if scopes.is_empty() {
            return false;
        }
        // Traits such as `address` do not mean what the properties of an opt-out mean.
        let mut event = event.clone();
        event.properties.clear();
        let statement = ConsentStatement {
            scopes,
            is_granted: false,
            warnings: Vec::new(),
        };
        self.record_statement(&event, statement)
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
        if !answer.is_granted {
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
            is_implicit: true,
        };
        // A repeated yes is no new answer.
        let has_yes = |it: &Contact| it.consents.get(&scope).is_some_and(|it| it.is_granted);
        let is_redundant =
            has_yes(&self.state.contact) && self.source_contact().is_none_or(has_yes);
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
        } else if self.source_contact().is_some_and(is_new_to) {
            self.record(ContactFact::AnswerKeptForSplit { scope, answer });
        }
        is_new
    }

    /// `customer.consent`: whether each purpose is granted as a whole or on any channel.
    pub(crate) fn consent_by_purpose(&self) -> BTreeMap<String, Value> {
        let policies = &self.context.catalog.policies;
        let contact = &self.state.contact;
        let answered = contact.consents.keys();
        let answered = answered.filter_map(|scope| scope.purpose.as_deref());
        let declared = policies.purposes.keys().map(String::as_str);
        let purposes = declared
            .chain(answered)
            .chain([SERVICE_PURPOSE, MARKETING_PURPOSE]);
        let purposes: BTreeSet<&str> = purposes.collect();
        let granted = purposes.into_iter().map(|purpose| {
            let answer = contact.answer(purpose, None);
            let by_default = policies.grants_by_default(purpose);
            let mut channels = contact.consents.keys().flat_map(|scope| &scope.channel);
            let is_granted = answer.map_or(by_default, |answer| answer.is_granted)
                || channels
                    .any(|channel| contact.allows(purpose, policies.resolve(channel), false));
            (purpose.to_owned(), Value::Bool(is_granted))
        });
        granted.collect()
    }

    /// Applies the event's consent and address changes, also to waiting messages. `opt_outs` are
    /// from [`Self::new_trait_opt_outs`].
    pub(crate) fn record_contact(
        &mut self,
        event: &CustomerEvent,
        mode: IngestMode,
        opt_outs: Vec<ConsentScope>,
    ) {
        let has_suppressed = self.record_report(event, mode);
        self.track_open_or_click(event);
        self.mark_inbox_message(event);
        self.record_external_send(event);
        let has_opted_out = self.record_trait_opt_outs(event, opt_outs);
        if self.record_consent(event) || has_suppressed || has_opted_out {
            self.withdraw_ineligible();
        }
    }

    /// Withdraws the waiting messages that lack consent or a usable address.
    pub(crate) fn withdraw_ineligible(&mut self) {
        message::withdraw_ineligible(self);
    }

    /// The consent purpose of a request's journey.
    pub(in crate::messaging) fn purpose_of(&self, request: &Request<'_>) -> &'a str {
        let plan = request.plan(self.context.catalog);
        plan.map_or(SERVICE_PURPOSE, |plan| &plan.policy.purpose)
    }

    /// Counts a message toward the frequency caps that cover it.
    pub(crate) fn count_for_caps(&mut self, row: &OutboxRow) {
        if let Some(until) = counted_until(self, row) {
            self.count_for_caps_until(row, until);
        }
    }

    /// Stops counting a dead letter toward the frequency caps if all its attempts have failed.
    pub(in crate::messaging) fn uncount_dead_letter(&mut self, row: &OutboxRow) {
        let is_counted = self.state.contact.counted.contains_key(&row.effect);
        if is_counted && !row.may_have_been_sent() {
            self.count_for_caps_until(row, self.stamp);
        }
    }

    fn count_for_caps_until(&mut self, row: &OutboxRow, until: Timestamp) {
        if let Some(channel) = row.destination.channel() {
            self.record(ContactFact::MessageCounted {
                effect: row.effect,
                until,
                journey: row.journey.clone(),
                purpose: row.purpose.clone(),
                channel: channel.clone(),
            });
        }
    }
}

/// The event's valid implicit answers: each purpose, and whether it is granted.
fn preferences(event: &CustomerEvent) -> impl Iterator<Item = (&str, bool)> {
    contact::category_preferences(event)
        .into_iter()
        .flatten()
        .take(CONSENT_NAMES_MAX)
        .filter(|(purpose, _)| purpose.len() <= PURPOSE_SIZE_BYTES_MAX)
        .filter_map(|(purpose, value)| Some((purpose.as_str(), spelling::boolean(value)?)))
}
