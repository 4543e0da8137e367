//! The rules of open and click tracking that depend on the customer: consent and timing.

use std::sync::Arc;

use journey_model::TrackingPolicy;
use journey_types::{Channel, CustomerEvent, Value};

use super::Turn;
use crate::arbiter::is_granted;
use crate::effect::OutboxRow;
use crate::engagement::{CLICKED, EMAIL, MachineReason, OPENED, SOURCE, is_email};
use crate::step::message;

impl<'a> Turn<'a> {
    /// Whether a message that is dispatched now may be tracked. A digest may be tracked only if each
    /// of its items may.
    pub(crate) fn may_track(&self, row: &OutboxRow) -> bool {
        self.granted_tracking().is_some_and(|policy| {
            is_email(row)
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

    /// The tracking policy, if the customer has granted its purpose.
    fn granted_tracking(&self) -> Option<&'a TrackingPolicy> {
        let policy = self.context.catalog.policies.tracking.as_deref()?;
        is_granted(self, &policy.consent, &Channel::new(EMAIL).ok()?).then_some(policy)
    }
}
