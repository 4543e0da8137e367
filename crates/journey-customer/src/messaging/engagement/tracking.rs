//! The rules of open and click tracking that depend on the customer: consent and timing. Also
//! counts each message once for each metric of reports.

use std::sync::Arc;

use journey_model::{StepKind, TrackingPolicy};
use journey_types::report::Metric;
use journey_types::{
    Channel, ContentId, CustomerEvent, EffectKey, InstanceNumber, MessageStatus, StepId,
    StoredFormat, Value,
};

use super::{EMAIL, MachineReason, SOURCE, is_email};
use crate::kernel::{CLICKED, MACHINE_OPENED, OPENED, Turn};
use crate::messaging::arbiter::is_granted;
use crate::messaging::contact::TrackedMessage;
use crate::messaging::contact::order::Touch;
use crate::messaging::effect::OutboxRow;
use crate::messaging::message;
use crate::messaging::orders::record_touch;

impl<'a> Turn<'a> {
    /// Whether a message that is dispatched now may be tracked. A digest may be tracked only if each
    /// of its items may.
    pub(in crate::messaging) fn may_track(&self, row: &OutboxRow) -> bool {
        self.granted_tracking().is_some_and(|policy| {
            // A tracked link is stored with its click, and this one may be a secret.
            !row.journey.is_transactional_service()
                && !row.is_for_other()
                && is_email(row, &self.context.catalog.policies)
                && policy.scope.covers(&row.purpose, &row.journey)
                && row.digest_items().all(|item| {
                    let purpose = self.purpose_of(&item.request());
                    policy.scope.covers(purpose, &item.instance.journey)
                })
        })
    }

    /// Completes an event from a tracked link, or returns `None` if the customer may not be tracked.
    /// Other events pass unchanged, and so do those that a merged identifier only forwards.
    pub(crate) fn screen_engagement(
        &self,
        event: &Arc<CustomerEvent>,
    ) -> Option<Arc<CustomerEvent>> {
        if event.source.as_str() != SOURCE || self.state.merged_into().is_some() {
            return Some(Arc::clone(event));
        }
        let policy = self.granted_tracking()?;
        let mut event = CustomerEvent::clone(event);
        let effect = message::effect_named_by(self, &event);
        if let Some(sent) = effect.and_then(|it| self.state.contact.messages.get(&it)) {
            // A delivery receipt that is processed late can be newer than the click.
            let distance_ms = event.occurred_at.since(sent.since).ms().abs();
            if distance_ms < policy.scanner_window.ms() {
                MachineReason::TooEarly.mark(&mut event);
            }
            // Attribution credits every event with these properties, so machines get none.
            if [OPENED, CLICKED].contains(&event.name.as_str()) {
                event.properties.extend([
                    ("journey".to_owned(), Value::text(sent.journey.as_str())),
                    ("content".to_owned(), Value::text(sent.content.as_str())),
                ]);
            }
        }
        Some(Arc::new(event))
    }

    /// Counts the event if it is the first open, click or machine open of a message.
    pub(in crate::messaging) fn track_open_or_click(&mut self, event: &CustomerEvent) {
        let (metric, touch) = match event.name.as_str() {
            OPENED => (Metric::Opened, Touch::Open),
            CLICKED => (Metric::Clicked, Touch::Click),
            MACHINE_OPENED if self.context.stored_format >= StoredFormat::ATTRIBUTION => {
                return self.track_reaction(event, Metric::MachineOpened);
            }
            _ => return,
        };
        self.record_tone_response(event, metric);
        // A click proves an open, also if the mail client has blocked the tracking pixel.
        self.track_reaction(event, Metric::Opened);
        if metric == Metric::Clicked {
            self.track_reaction(event, metric);
            self.track_link(event);
        }
        record_touch(self, event, touch);
    }

    /// Adds the message that the event names to a metric, unless the metric has counted it.
    pub(in crate::messaging) fn track_reaction(&mut self, event: &CustomerEvent, metric: Metric) {
        let Some(effect) = message::effect_named_by(self, event) else {
            return;
        };
        let known = self.state.contact.messages.get(&effect);
        if let Some(known) = known.filter(|it| it.metrics & metric.bit() == 0) {
            let message = TrackedMessage {
                metrics: metric.bit(),
                ..TrackedMessage::clone(known)
            };
            self.set_status(effect, message);
        }
    }

    /// Completes the arms, metrics and links of a message that is about to be recorded. Returns the bits
    /// of the metrics that have not counted the message yet.
    pub(in crate::messaging) fn update_metrics(
        &self,
        effect: EffectKey,
        message: &mut TrackedMessage,
    ) -> u32 {
        let known = self.state.contact.messages.get(&effect);
        let before = known.map_or(0, |it| it.metrics);
        message.metrics |= before;
        if known.is_none_or(|it| it.status != message.status) {
            message.metrics |= Metric::from(message.status).bit();
            // Rates are shares of the sent messages, and a mail server can bounce one at once.
            if matches!(
                message.status,
                MessageStatus::Delivered | MessageStatus::Bounced
            ) {
                message.metrics |= Metric::Sent.bit();
            }
        }
        message.arms = match known {
            Some(known) => known.arms.clone(),
            None => self.arms_of(&message.journey, message.instance),
        };
        let mut new_metrics = message.metrics & !before;
        let links_before = known.map_or(&[][..], |it| &it.clicked_links);
        if message.clicked_links.len() > links_before.len() {
            new_metrics |= Metric::LinkClicked.bit();
            message.metrics |= new_metrics;
        } else {
            message.clicked_links = links_before.to_vec();
        }
        new_metrics
    }

    /// The step of an instance if it sends this content. An instance may have moved on while its
    /// message waited for a digest.
    pub(in crate::messaging) fn message_step_of(
        &self,
        instance: InstanceNumber,
        content: &ContentId,
    ) -> Option<StepId> {
        let step = self.position(instance)?.step;
        matches!(&step.kind, StepKind::Message(it) if it.content == *content)
            .then(|| step.id.clone())
    }

    /// The tracking policy, if the customer has granted its purpose.
    fn granted_tracking(&self) -> Option<&'a TrackingPolicy> {
        let policy = self.context.catalog.policies.tracking.as_deref()?;
        is_granted(self, &policy.consent, &Channel::new(EMAIL).ok()?).then_some(policy)
    }
}
