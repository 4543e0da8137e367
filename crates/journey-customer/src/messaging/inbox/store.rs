//! Stores delivered messages in the in-app inbox, marks them and deletes the expired ones.

use std::sync::Arc;

use journey_content::PUBLIC_REASON;
use journey_model::InboxRule;
use journey_types::{CustomerEvent, EffectKey, MessageStatus};

use super::{InboxMark, InboxMessage};
use crate::kernel::Turn;
use crate::messaging::contact::fact::ContactFact;
use crate::messaging::effect::OutboxRow;
use crate::messaging::{inbox, message};

impl Turn<'_> {
    /// Stores the message if its new status completes a delivery on an inbox channel.
    pub(in crate::messaging) fn store_in_inbox(&mut self, row: &OutboxRow, status: MessageStatus) {
        if !matches!(status, MessageStatus::Sent | MessageStatus::Delivered) {
            return;
        }
        // An erasure empties the messages that may quote the erased customer.
        let body = row.message().filter(|it| !it.rendered.is_empty());
        let Some((body, rule)) = body.zip(self.inbox_rule(row)) else {
            return;
        };
        let mut rendered = body.rendered.clone();
        rendered.retain(|name, _| name == PUBLIC_REASON || inbox::FIELDS.contains(&name.as_str()));
        let message = InboxMessage {
            generation: row.generation,
            created_at: row.created_at,
            delivered_at: self.stamp,
            expires_at: self.stamp.plus(rule.keep_for),
            purpose: row.purpose.clone(),
            rendered,
            read_at: None,
            archived_at: None,
        };
        self.set_inbox_message(row.effect, Some(message));
        for effect in inbox::overflow(&self.state.contact.inbox) {
            self.set_inbox_message(effect, None);
        }
    }

    /// Applies an event that reports an action on a message of the inbox.
    pub(in crate::messaging) fn mark_inbox_message(&mut self, event: &CustomerEvent) {
        if self.state.contact.inbox.is_empty() {
            return;
        }
        let Some(mark) = InboxMark::of_event(event.name.as_str()) else {
            return;
        };
        let effect = message::effect_named_by(self, event);
        let known = effect.and_then(|it| self.state.contact.inbox.get_key_value(&it));
        let Some((&effect, known)) = known else {
            return;
        };
        let mut message = InboxMessage::clone(known);
        let marked_at = match mark {
            InboxMark::Read | InboxMark::Clicked => &mut message.read_at,
            InboxMark::Archived => &mut message.archived_at,
        };
        if marked_at.is_none() {
            *marked_at = Some(self.stamp);
            self.set_inbox_message(effect, Some(message));
        }
    }

    /// Deletes the messages that have expired.
    pub(crate) fn expire_inbox(&mut self) {
        let messages = self.state.contact.inbox.iter();
        let expired = messages.filter(|(_, it)| it.expires_at < self.stamp);
        for effect in expired.map(|(effect, _)| *effect).collect::<Vec<_>>() {
            self.set_inbox_message(effect, None);
        }
    }

    /// The built-in connector follows the node's catalog, which can differ from the partition's for
    /// a moment. A message that it has claimed is therefore stored even without a rule.
    fn inbox_rule(&self, row: &OutboxRow) -> Option<InboxRule> {
        let channels = &self.context.catalog.policies.channels;
        let published = channels.get(row.destination.channel()?);
        let is_claimed = || {
            row.attempts
                .last()
                .is_some_and(|it| it.worker == inbox::WORKER)
        };
        published
            .and_then(|it| it.inbox)
            .or_else(|| is_claimed().then_some(InboxRule::DEFAULT))
    }

    fn set_inbox_message(&mut self, effect: EffectKey, message: Option<InboxMessage>) {
        let message = message.map(Arc::new);
        self.record(ContactFact::InboxChanged { effect, message });
    }
}
