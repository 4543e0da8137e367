//! Dry runs of operations, using the same code as the real run.

use std::collections::BTreeMap;

use journey_expression::{EvaluationError, Expression};
use journey_model::{Catalog, Plan};
use journey_types::{AddressId, Channel, ClusterKey, JourneyId};

use super::command::Command;
use super::decide::decide;
use super::decision::DecideContext;
use super::fact::{Fact, FactBody};
use super::projection::is_usable_unrecorded;
use super::state::CustomerState;
use super::turn::{EvaluationSubject, Turn};
use crate::journeys::{OperationCounts, OverrideFact, is_underway, may_apply};
use crate::messaging::message::proofread::review;
use crate::messaging::{Reach, Review, broadcast_reach, claimed_address};

impl CustomerState {
    /// Evaluates a condition on the customer as a turn would, and changes nothing.
    ///
    /// # Errors
    /// When the condition fails for this customer, for example because of a missing trait.
    pub fn satisfies(
        &self,
        condition: &Expression,
        context: &DecideContext<'_>,
    ) -> Result<bool, EvaluationError> {
        let context = DecideContext {
            stamp: context.stamp.max(self.stamp),
            ..*context
        };
        let mut turn = Turn::open(self, &context);
        // A turn would first update the aggregates and segments that were just published.
        turn.backfill_sent_messages();
        if condition.dependencies().segments && context.may_be_behind {
            turn.store_conditions_not_due();
        }
        let (holds, _) = turn.read(EvaluationSubject::default(), |it| condition.holds(it));
        holds
    }

    /// The customer with the memberships that a running sweep may not have recorded yet.
    #[must_use]
    pub fn with_new_segments(&self, catalog: &Catalog, cluster_key: &ClusterKey) -> Self {
        self.inspect(catalog, cluster_key, None, |turn| {
            let mut turn = Turn::open(self, turn.context);
            if self.is_person() {
                turn.store_conditions(|turn, id| {
                    let standing = turn.context.catalog.conditions.get(id);
                    standing.is_some_and(|it| is_usable_unrecorded(&it.condition))
                });
            }
            Self {
                conditions: turn.state().conditions.clone(),
                ..self.clone()
            }
        })
    }

    /// Whether a broadcast with this purpose would reach the customer on one of the channels.
    #[must_use]
    pub fn reach(&self, purpose: &str, channels: &[Channel], context: &DecideContext<'_>) -> Reach {
        let context = DecideContext {
            stamp: context.stamp.max(self.stamp),
            ..*context
        };
        broadcast_reach(&Turn::open(self, &context), purpose, channels)
    }

    /// Reviews the first message of a journey with one trigger. Returns `None` for a customer outside
    /// the audience, which is the `where` of the trigger.
    ///
    /// # Errors
    /// When that condition fails for this customer.
    pub fn review(
        &self,
        plan: &Plan,
        context: &DecideContext<'_>,
    ) -> Result<Option<Review>, EvaluationError> {
        if let Some(audience) = plan.entry.first().and_then(|rule| rule.condition.as_ref())
            && !is_underway(self, plan, context.catalog)
            && !self.satisfies(audience, context)?
        {
            return Ok(None);
        }
        let context = DecideContext {
            stamp: context.stamp.max(self.stamp),
            ..*context
        };
        let mut turn = Turn::open(self, &context);
        // A template can read `customer.segments`.
        if context.may_be_behind {
            turn.store_conditions_not_due();
        }
        Ok(review(&mut turn, plan))
    }

    /// The address for which this customer's copy of a broadcast would compete with others.
    #[must_use]
    pub fn broadcast_address(
        &self,
        purpose: &str,
        channels: &[Channel],
        catalog: &Catalog,
        cluster_key: &ClusterKey,
    ) -> Option<AddressId> {
        self.inspect(catalog, cluster_key, None, |turn| {
            claimed_address(turn, purpose, channels)
        })
    }
}

/// Adds what the newest operation of the catalog would do to a customer in the turn of this
/// command, which is decided on a copy. Returns the facts of that turn.
pub fn preview_operation(
    state: &CustomerState,
    command: &Command,
    context: &DecideContext<'_>,
    counts: &mut BTreeMap<JourneyId, OperationCounts>,
) -> Vec<Fact> {
    let is_asked = matches!(command, Command::Enroll(_))
        || may_apply(state, context.catalog, context.n_sweeps);
    if !is_asked || state.incidents.parked.is_some() || state.paused_turn.is_some() {
        return Vec::new();
    }
    let context = DecideContext {
        stamp: context.stamp.max(state.stamp),
        ..*context
    };
    let Ok(decision) = decide(state, command, &context) else {
        return Vec::new();
    };
    let newest = context.catalog.operations.keys().next_back();
    for fact in &decision.events {
        if let FactBody::Overrides(OverrideFact::Touched {
            instance,
            operation,
            step,
            change,
            is_first,
        }) = &fact.body
            && Some(operation) == newest
        {
            counts
                .entry(instance.journey.clone())
                .or_default()
                .count(step, *change, *is_first);
        }
    }
    decision.events
}
