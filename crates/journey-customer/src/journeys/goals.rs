//! Conversions. An event counts once for a goal, however many instances it reaches.
//!
//! Every instance closes the goal, so that none counts the next event instead. The recent event lists
//! the goals that have counted it, which also covers a replay for a merge or for a late trigger.

use std::sync::Arc;

use journey_model::{Goal, OrderRule, Plan, StepKind};
use journey_types::{
    Amount, Currency, CustomerEvent, InstanceNumber, MessageStatus, StoredFormat, Timestamp, Value,
};

use super::instance::fact::InstanceFact;
use crate::kernel::limits::{ARRIVAL_ORDER_TOLERANCE, KEY_SIZE_BYTES_MAX};
use crate::kernel::stored_constants::FINISHED_MESSAGES_MAX;
use crate::kernel::{
    ConditionPlace, Conversion, CustomerState, EvaluationSubject, InstanceRef, SkipReason, Turn,
};
use crate::profile::CountedGoal;

/// Maximum absolute value of one conversion. In millionths, it fits in 64 bits.
const CONVERSION_VALUE_MAX: i128 = 1_000_000_000_000;

/// An open goal of a running or ended instance.
pub(super) struct OpenGoal<'g> {
    pub(super) instance: InstanceRef,
    /// The start of the goal's window.
    pub(super) opened_at: Timestamp,
    pub(super) goal: &'g Goal,
    pub(super) subject: EvaluationSubject<'g>,
}

impl OpenGoal<'_> {
    /// A value that cannot be evaluated counts as 0 and is recorded as a failure reason.
    pub(super) fn reach(self, turn: &mut Turn<'_>, event: &CustomerEvent) {
        let Self { goal, subject, .. } = self;
        let computed_micros = goal.value_expression().map(|expression| {
            let value = turn.evaluate(expression, subject.with_event(event));
            let micros = value.map_err(|it| it.reason).and_then(|it| micros_of(&it));
            micros.unwrap_or_else(|reason| {
                let place = ConditionPlace::Goal(&goal.id);
                turn.report_skip(subject, place, SkipReason::GoalValueInvalid(reason));
                0
            })
        });
        let computed = computed_micros.map(|it| Amount::from_micros(it.into()).to_f64());
        turn.reward_goal(
            self.instance.number,
            computed.or_else(|| goal.constant_value()),
        );
        let precedes = |plan| precedes_messages(&turn.state, event, plan, self.opened_at);
        let conversion = Conversion {
            occurred_at: event.occurred_at,
            value_micros: computed_micros.unwrap_or_else(|| goal.constant_value_micros()),
            is_before_message: subject.plan.is_some_and(precedes),
            ..self.compare_with_earlier(turn, event)
        };
        let journey = self.instance.journey.clone();
        turn.record(InstanceFact::GoalReached {
            arms: turn.arms_of(&journey, self.instance.number),
            instance: self.instance,
            goal: goal.id.clone(),
            conversion: Some(conversion),
        });
        turn.clear_evidence(&journey);
    }

    /// The fields of the conversion that stored format 6 has added.
    fn compare_with_earlier(&self, turn: &Turn<'_>, event: &CustomerEvent) -> Conversion {
        if turn.context.stored_format < StoredFormat::ATTRIBUTION {
            return Conversion::default();
        }
        let recent = &turn.state.identity.merges.recent;
        let copies = recent.iter().filter(|recent| recent.is_copy_of(event));
        let mut counted = copies.flat_map(|recent| &recent.goals);
        let position = recent.iter().rposition(|recent| recent.is_copy_of(event));
        let of_event = self
            .goal
            .value_expression()
            .and_then(|_| currency_of(event).or_else(|| currency_of_order(&turn.state, event)));
        Conversion {
            currency: of_event.or(turn.context.catalog.policies.currency),
            recent_idx: position.and_then(|idx| u32::try_from(idx).ok()),
            is_shared: counted.clone().next().is_some(),
            is_value_shared: counted.clone().any(|other| other.value_micros != 0),
            is_duplicate: counted
                .any(|other| other.journey == self.instance.journey && other.goal == self.goal.id),
            ..Conversion::default()
        }
    }
}

/// Starts the windows that wait for the first message of an instance or of one of its branches.
pub(crate) fn start_goal_windows(turn: &mut Turn<'_>, sender: InstanceNumber) {
    let Some(position) = turn.position(turn.root_of(sender)) else {
        return;
    };
    for goal in &position.plan.goals {
        if let Some(within) = goal.within
            && position.instance.open_goals.get(&goal.id) == Some(&Some(Goal::NOT_STARTED))
        {
            turn.record(InstanceFact::GoalWindowStarted {
                instance: position.instance.number,
                goal: goal.id.clone(),
                until: turn.stamp.plus(within),
            });
        }
    }
}

/// Whether the event occurred before the message that starts a window with this deadline.
pub(super) fn precedes_window(goal: &Goal, until: Timestamp, event: &CustomerEvent) -> bool {
    let started_at = until.minus(goal.within.unwrap_or_default());
    goal.starts_at_message
        && (until == Goal::NOT_STARTED
            || event.occurred_at.plus(ARRIVAL_ORDER_TOLERANCE) < started_at)
}

/// Whether an earlier event of the same name has reported this order. Such a repeat reaches no goal.
pub(super) fn is_repeated_order(turn: &Turn<'_>, event: &CustomerEvent) -> bool {
    let id = order_id_of(event);
    let mut orders = turn.state.contact.orders.iter();
    if id.is_empty() || !orders.any(|order| order.id == id) {
        return false;
    }
    let rules = turn.context.catalog.order_rules.get(&event.name);
    let is_this_order = |other: &CustomerEvent| {
        let amount = || order_amount(turn, rules?, other);
        other.name == event.name
            && order_id_of(other) == id
            && amount().is_some_and(|(micros, _)| micros >= 0)
    };
    let recent = turn.state.identity.merges.recent.iter();
    let mut earlier = recent.take_while(|recent| !recent.is_copy_of(event));
    is_this_order(event) && earlier.any(|recent| is_this_order(&recent.event))
}

/// The value of an order in millionths, with the currency that its event names for it.
pub(crate) fn order_amount(
    turn: &Turn<'_>,
    rules: &[OrderRule],
    event: &CustomerEvent,
) -> Option<(i64, Option<Currency>)> {
    let subject = EvaluationSubject::default().with_event(event);
    let by_rule = rules.iter().find_map(|rule| match rule {
        OrderRule::Property { path, is_refund } => {
            let mut names = path.split('.');
            let first = names.next().and_then(|name| event.properties.get(name));
            let value = names.fold(first, |value, name| value?.field(name));
            let micros = value.and_then(|value| micros_of(value).ok()).unwrap_or(0);
            let micros = if *is_refund { -micros.abs() } else { micros };
            (micros != 0 || !is_refund).then(|| (micros, currency_of(event)))
        }
        OrderRule::Goal(goal) if !turn.passes(goal.reached_by.condition.as_ref(), subject) => None,
        OrderRule::Goal(goal) => Some(match goal.value_expression() {
            Some(value) => (
                micros_of(&turn.evaluate(value, subject).ok()?).ok()?,
                currency_of(event),
            ),
            None => (goal.constant_value_micros(), None),
        }),
    });
    // A goal that reads its instance has a value only if the event has reached it.
    by_rule.or_else(|| {
        let recent = turn.state.identity.merges.recent.last();
        let reached = &recent.filter(|recent| recent.is_copy_of(event))?.goals;
        let valued = reached.iter().find(|goal| goal.value_micros != 0)?;
        let is_by_goals = matches!(rules, [OrderRule::Goal(_), ..]);
        is_by_goals.then(|| (valued.value_micros, currency_of(event)))
    })
}

/// The `order_id` of an event; empty if it has none.
pub(crate) fn order_id_of(event: &CustomerEvent) -> String {
    let value = event.properties.get("order_id");
    let of_number = || value?.as_integer().map(|number| number.to_string());
    let id = value
        .and_then(Value::as_text)
        .map(|text| text.trim().to_owned());
    let id = id.or_else(of_number);
    id.filter(|id| id.len() <= KEY_SIZE_BYTES_MAX)
        .unwrap_or_default()
}

/// The currency that an event names.
fn currency_of(event: &CustomerEvent) -> Option<Currency> {
    let value = event.properties.get("currency")?;
    let text = value.as_text();
    if matches!(value, Value::Null) || text.is_some_and(|text| text.trim().is_empty()) {
        return None;
    }
    Some(text.and_then(Currency::parse).unwrap_or(Currency::UNKNOWN))
}

/// The currency of the order that an event such as a refund names.
fn currency_of_order(state: &CustomerState, event: &CustomerEvent) -> Option<Currency> {
    let id = order_id_of(event);
    let mut orders = state.contact.orders.iter();
    orders
        .find(|order| !id.is_empty() && order.id == id)?
        .currency
}

/// Whether a journey with a message step had sent nothing between an entry and the event. If the
/// status of a message may have been evicted since the entry, the message counts as sent.
fn precedes_messages(
    state: &CustomerState,
    event: &CustomerEvent,
    plan: &Plan,
    entered_at: Timestamp,
) -> bool {
    use MessageStatus::{Bounced, Delivered, Dispatched, Sent};
    let messages = state.contact.messages.values();
    let mut recent = messages.filter(|it| it.since >= entered_at);
    let mut steps = plan.steps.iter();
    steps.any(|it| matches!(it.kind, StepKind::Message(_)))
        && recent.clone().count() < FINISHED_MESSAGES_MAX
        && !recent.any(|it| {
            it.journey == plan.journey
                && (entered_at..=event.occurred_at).contains(&it.created_at)
                && [Dispatched, Sent, Delivered, Bounced].contains(&it.status)
        })
}

/// The error does not quote the value, so that all such failures are counted as one reason.
pub(crate) fn micros_of(value: &Value) -> Result<i64, String> {
    let amount = Amount::of_value(value);
    if amount.is_none() && !matches!(value, Value::Double(_)) {
        return Err(format!("the value is not numeric (found {})", value.kind()));
    }
    amount
        .filter(|it| it.micros().abs() <= CONVERSION_VALUE_MAX * 1_000_000)
        .and_then(|it| i64::try_from(it.micros()).ok())
        .ok_or_else(|| format!("the value exceeds the limit of {CONVERSION_VALUE_MAX}"))
}

/// Closes a goal of a running or ended instance, and notes it with its event. Part of `apply`.
pub(super) fn apply_conversion(
    state: &mut CustomerState,
    instance: &InstanceRef,
    goal: &str,
    conversion: Option<Conversion>,
) {
    if state.instances.contains_key(&instance.number) {
        let running = state.instances.get_mut(&instance.number).map(Arc::make_mut);
        running.and_then(|running| running.open_goals.remove(goal));
    } else {
        let watched = &mut state.journeys.watched_goals;
        watched.retain(|watched| watched.instance != instance.number || watched.goal != goal);
    }
    if let Some(conversion) = conversion.filter(|conversion| !conversion.is_duplicate)
        && let Some(idx) = conversion.recent_idx
        && let Some(recent) = state.identity.merges.recent.get_mut(idx as usize)
    {
        recent.goals.push(CountedGoal {
            journey: instance.journey.clone(),
            goal: goal.to_owned(),
            value_micros: conversion.value_micros,
        });
        let record = state
            .journeys
            .memories
            .get_or_default(instance.journey.clone());
        record.reached_goals.insert(goal.to_owned());
    }
}
