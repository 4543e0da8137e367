//! Which events are orders and refunds.

use std::collections::BTreeMap;

use journey_types::EventName;

use crate::document::policy::Policies;
use crate::plan::{Goal, Plan};

/// One way in which an event can be an order or a refund.
#[derive(Debug, Clone)]
pub enum OrderRule {
    /// The `purchases` of a policy name the event.
    Property {
        /// The path of the property with the amount.
        path: String,
        /// Whether the amount is refunded, whatever its sign.
        is_refund: bool,
    },
    /// A goal with a `value` names the event.
    Goal(Box<Goal>),
}

/// The rules by event. The first that applies decides.
pub(super) fn order_rules<'p>(
    policies: &'p Policies,
    newest: impl Iterator<Item = &'p Plan>,
) -> BTreeMap<EventName, Vec<OrderRule>> {
    let mut rules = BTreeMap::<_, Vec<_>>::new();
    if let Some(policy) = &policies.learning.purchases {
        for (need, is_refund) in policy.aggregates().zip([false, true]) {
            let path = need.property.clone().unwrap_or_default();
            rules.insert(
                need.event.clone(),
                vec![OrderRule::Property { path, is_refund }],
            );
        }
        return rules;
    }
    let of_policies = policies
        .global_holdout
        .iter()
        .flat_map(|holdout| &holdout.goals);
    let goals = of_policies.chain(newest.flat_map(|plan| &plan.goals));
    let mut goals = Vec::from_iter(goals.filter(|goal| goal.value.is_some()));
    // The event knows its value better than a constant does.
    goals.sort_by_key(|goal| goal.value_expression().is_none());
    for goal in goals {
        let of_event = rules.entry(goal.reached_by.event.clone()).or_default();
        of_event.push(OrderRule::Goal(Box::new(goal.clone())));
    }
    rules
}
