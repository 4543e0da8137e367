//! The data from which a message is rendered: that of its step or call, and the current profile.
//!
//! A journey can change the profile directly after a message step, for example to reset the points that
//! the message names. The grant therefore pins the values that the journey's `update` steps write.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use journey_expression::Scope;
use journey_model::{Place, StepKind};
use journey_types::{CustomerEvent, DEFAULT_TRAITS, Value};

use crate::kernel::{CustomerState, EvaluationSubject, Turn};
use crate::messaging::effect::FallbackScope;
use crate::messaging::intent::Intent;
use crate::profile::Profile;

/// The keys of [`FallbackScope::pinned`], which are stored.
const TRAIT_PREFIX: &str = "traits.";
const LIFECYCLE: &str = "lifecycle";

/// The scope that a queued message stores. It outlives a split, so it pins no value of an unproved
/// member.
pub(super) fn scope_at_grant(intent: &Intent<'_>, state: &CustomerState) -> Arc<FallbackScope> {
    let (mut scope, visible) = (
        Arc::clone(&intent.scope),
        LazyCell::new(|| state.without_unproved()),
    );
    for step in &intent.plan.steps {
        let StepKind::Update(assignments) = &step.kind else {
            continue;
        };
        for assignment in assignments {
            let pin_of = |state: &CustomerState| pin(&assignment.place, &state.profile);
            if let Some(own) = pin_of(state)
                && (*visible)
                    .as_ref()
                    .is_none_or(|visible| pin_of(visible).as_ref() == Some(&own))
            {
                Arc::make_mut(&mut scope).pinned.extend([own]);
            }
        }
    }
    scope
}

/// The key and the current value of a place in the profile.
fn pin(place: &Place, profile: &Profile) -> Option<(String, Value)> {
    let (key, value) = match place {
        Place::Trait(name) => (
            [TRAIT_PREFIX, name].concat(),
            profile.traits.get(name).cloned(),
        ),
        Place::Lifecycle => (
            LIFECYCLE.to_owned(),
            profile.lifecycle.as_deref().map(Value::text),
        ),
        Place::Var(_) | Place::Interest(_) => return None,
    };
    Some((key, value.unwrap_or_default()))
}

/// Pins the traits that a transactional call has set, which the next call can replace.
pub(in crate::messaging) fn pin_traits(
    identify: &CustomerEvent,
    profile: &Profile,
) -> BTreeMap<String, Value> {
    let set = identify.properties.keys();
    let set = set.filter_map(|name| profile.traits.get_key_value(name));
    set.map(|(name, value)| ([TRAIT_PREFIX, name].concat(), value.clone()))
        .collect()
}

/// Runs `read` with the scope of the intent's templates.
pub(super) fn read<R>(
    turn: &Turn<'_>,
    intent: &Intent<'_>,
    read: impl FnOnce(&Scope<'_>) -> R,
) -> R {
    let subject = EvaluationSubject::of_fallback(&intent.scope, &intent.step.id, intent.plan);
    let traits = traits_of(intent, &turn.state.profile.traits);
    let (value, _) = turn.read(subject, |scope| {
        let mut scope = *scope;
        scope.customer.traits = &traits;
        if let Some(lifecycle) = intent.scope.pinned.get(LIFECYCLE) {
            scope.customer.lifecycle = lifecycle.as_text();
        }
        read(&scope)
    });
    value
}

/// The customer's traits with the pinned values. A transactional request can have defaults for
/// the missing ones. A sign-up uses these, because it must not change a profile.
fn traits_of<'t>(
    intent: &Intent<'_>,
    own: &'t BTreeMap<String, Value>,
) -> Cow<'t, BTreeMap<String, Value>> {
    let mut traits = Cow::Borrowed(own);
    let input = intent.scope.entry.input();
    let input = input.filter(|_| intent.plan.journey.is_transactional());
    if let Some(Value::Map(defaults)) = input.and_then(|input| input.get(DEFAULT_TRAITS)) {
        traits = Cow::Owned(defaults.clone().into_iter().chain(own.clone()).collect());
    }
    for (key, value) in &intent.scope.pinned {
        let name = key.strip_prefix(TRAIT_PREFIX);
        let Some(name) = name.filter(|name| own.get(*name).unwrap_or(&Value::Null) != value) else {
            continue;
        };
        if *value == Value::Null {
            traits.to_mut().remove(name);
        } else {
            traits.to_mut().insert(name.to_owned(), value.clone());
        }
    }
    traits
}
