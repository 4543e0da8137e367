//! Applies an event's consent answers and delivery reports, and counts messages for caps.

use journey_model::SERVICE_PURPOSE;
use journey_types::{CustomerEvent, Timestamp};

use super::Turn;
use crate::arbiter::counted_until;
use crate::contact::fact::ContactFact;
use crate::effect::OutboxRow;
use crate::effect::request::Request;
use crate::history::IngestMode;
use crate::step::message;

impl<'a> Turn<'a> {
    /// Applies the event's consent and address changes, also to waiting messages.
    pub(super) fn record_contact(&mut self, event: &CustomerEvent, mode: IngestMode) {
        let has_suppressed = self.record_report(event, mode);
        self.track_open_or_click(event);
        self.mark_inbox_message(event);
        if self.record_consent(event) || has_suppressed {
            self.withdraw_unwanted();
        }
    }

    /// Withdraws the waiting messages that lack consent or a usable address.
    pub(super) fn withdraw_unwanted(&mut self) {
        message::withdraw_unwanted(self);
    }

    /// The consent purpose of a request's journey.
    pub(crate) fn purpose_of(&self, request: &Request<'_>) -> &'a str {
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
    pub(crate) fn uncount_dead_letter(&mut self, row: &OutboxRow) {
        let is_counted = self.state.contact.counted.contains_key(&row.effect);
        if is_counted && !row.may_have_gone_out() && self.stores_messaging() {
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
