//! Removes the state of deleted journeys from a customer, so that their ids can be used again.

use journey_model::Catalog;
use journey_types::{InstanceNumber, JourneyId};

use crate::state::CustomerState;
use crate::steering::fact::SteeringFact;
use crate::step::message::{withdraw_items, withdraw_those};
use crate::turn::Turn;

/// Why the queued messages of a deleted journey are withdrawn.
const DELETED: &str = "its journey was deleted";

/// The deleted journeys of which the customer still has state.
pub(super) fn remembered<'s>(
    state: &'s CustomerState,
    catalog: &'s Catalog,
) -> impl Iterator<Item = &'s JourneyId> {
    let journeys = state.journeys.memories.keys();
    journeys.filter(|it| catalog.deleted_journeys.contains(*it))
}

impl Turn<'_> {
    /// Withdraws the queued messages of deleted journeys, and forgets the customer's part in them.
    pub(super) fn forget_deleted_journeys(&mut self) {
        let catalog = self.context.catalog;
        if catalog.deleted_journeys.is_empty() {
            return;
        }
        let deleted: Vec<JourneyId> = remembered(&self.state, catalog).cloned().collect();
        for journey in deleted {
            let items = self.state.digest_items().map(|it| &it.instance);
            let items = items.filter(|it| it.journey == journey);
            let instances: Vec<InstanceNumber> = items.map(|it| it.number).collect();
            for instance in instances {
                withdraw_items(self, instance, |_| true, DELETED);
            }
            withdraw_those(self, |row| row.journey == journey, DELETED);
            self.record(SteeringFact::JourneyForgotten { journey });
        }
    }
}
