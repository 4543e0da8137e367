//! The requests of journey steps behind waiting messages. A digest has several; any other message
//! has one.

use std::sync::Arc;

use journey_model::{Catalog, MessageStep, Plan, StepKind};
use journey_types::{DefinitionVersion, InstanceNumber, JourneyId, StepId, Timestamp};

use super::{BatchedMessage, DigestItems, EffectBody, FallbackScope, OutboxRow};
use crate::journeys::TimerKind;
use crate::kernel::{CustomerState, InstanceRef};

/// A step's request for a message, a call or a task. Its instance may have ended.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Request<'r> {
    pub(crate) instance: InstanceNumber,
    pub(crate) journey: &'r JourneyId,
    pub(crate) version: DefinitionVersion,
    pub(crate) step: &'r StepId,
    /// The instance's key, entry and variables, if they were kept.
    pub(crate) scope: Option<&'r FallbackScope>,
}

impl Request<'_> {
    pub(in crate::messaging) fn plan<'c>(&self, catalog: &'c Catalog) -> Option<&'c Plan> {
        catalog.plan(self.journey, self.version).map(Arc::as_ref)
    }

    /// Whether the step has `keep: true`, so that no exit withdraws its message.
    pub(in crate::messaging) fn is_kept(&self, catalog: &Catalog) -> bool {
        self.message_step(catalog).is_some_and(|it| it.keep)
    }

    pub(in crate::messaging) fn message_step<'c>(
        &self,
        catalog: &'c Catalog,
    ) -> Option<&'c MessageStep> {
        let plan = self.plan(catalog)?;
        let StepKind::Message(message) = &plan.step(plan.step_idx(self.step)?).kind else {
            return None;
        };
        Some(message)
    }

    pub(in crate::messaging) fn instance_ref(&self) -> InstanceRef {
        InstanceRef {
            number: self.instance,
            journey: self.journey.clone(),
            version: self.version,
        }
    }
}

impl BatchedMessage {
    pub(in crate::messaging) fn request(&self) -> Request<'_> {
        Request {
            instance: self.instance.number,
            journey: &self.instance.journey,
            version: self.instance.version,
            step: &self.step,
            scope: Some(&self.scope),
        }
    }
}

impl OutboxRow {
    /// The request of the row's own step; for a digest, that of its first item.
    pub(crate) fn request(&self) -> Request<'_> {
        Request {
            instance: self.position.instance,
            journey: &self.journey,
            version: self.version,
            step: &self.step,
            scope: self
                .message()
                .and_then(|it| it.fallback.as_deref().or(it.scope.as_deref())),
        }
    }

    /// When the step ran. The row of a fallback or of a digest item is newer than that.
    pub(crate) fn requested_at(&self) -> Timestamp {
        let stored = self.request().scope.and_then(|it| it.requested_at);
        stored.unwrap_or(self.created_at)
    }

    /// The items of a digest; nothing for any other row.
    pub(crate) fn digest_items(&self) -> impl Iterator<Item = &Arc<BatchedMessage>> {
        let digest = self.message().and_then(|it| it.digest.as_ref());
        digest.into_iter().flat_map(|it| &it.messages)
    }

    pub(crate) const fn digest_mut(&mut self) -> Option<&mut DigestItems> {
        match &mut self.body {
            EffectBody::Message(body) => body.digest.as_mut(),
            EffectBody::Work(_) => None,
        }
    }

    /// Whether the row is a digest that lists its items.
    pub(crate) fn is_digest(&self) -> bool {
        self.message().is_some_and(|it| it.digest.is_some())
    }
}

impl CustomerState {
    /// The row's `send_by`. For an awaited effect it follows the step's timeout, which operations
    /// can change.
    #[must_use]
    pub fn send_deadline(&self, row: &OutboxRow) -> Option<Timestamp> {
        let stored = row.send_by?;
        let mut waits = self.instances.values().map(|it| &it.wait);
        match waits.find(|it| it.awaited_effect == Some(row.effect)) {
            // An erasure sets the deadline to the epoch.
            Some(wait) if stored != Timestamp::EPOCH => {
                let timeout = wait
                    .timers
                    .iter()
                    .find(|it| it.kind == TimerKind::StepTimeout);
                timeout.map(|it| it.due_at)
            }
            _ => Some(stored),
        }
    }

    /// Every digest item, whether it still waits for its cap or is part of an unsent digest.
    pub(crate) fn digest_items(&self) -> impl Iterator<Item = &Arc<BatchedMessage>> {
        let waiting = self.contact.digests.values().flat_map(|it| &it.messages);
        waiting.chain(self.unsent_rows().flat_map(OutboxRow::digest_items))
    }

    /// The items of the sent digests that would still fall back after a bounce.
    pub(in crate::messaging) fn sent_digest_items(
        &self,
        now: Timestamp,
    ) -> impl Iterator<Item = &Arc<BatchedMessage>> {
        let rows = self
            .contact
            .messages
            .values()
            .filter_map(move |it| it.fallback_at(now));
        rows.flat_map(|it| it.digest_items())
    }

    /// The rows of the outbox and of dead letters.
    pub(crate) fn unsent_rows(&self) -> impl Iterator<Item = &OutboxRow> {
        let letters = self.incidents.dead_letters.values().map(|it| &it.row);
        self.outbox.values().map(Arc::as_ref).chain(letters)
    }
}
