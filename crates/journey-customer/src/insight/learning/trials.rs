//! Records outcomes on open trials, and counts each trial when its window closes.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{DECISION_CLOSED, DECISION_OUTCOME, Features, OUTCOME_IGNORED};
use journey_types::{CustomerEvent, EventName, InstanceNumber, Timestamp, Value, draw};

use super::Trial;
use super::fact::LearningFact;
use crate::insight::experience::signals::number;
use crate::kernel::limits::{LEARNED_NUMBER_MAX, OPEN_TRIALS_MAX};
use crate::kernel::{EvaluationSubject, Incoming, NewEvent, Turn};
use crate::profile::IngestMode;

impl Turn<'_> {
    /// The id of the next trial, and its seed.
    pub(super) fn next_trial(&self) -> u64 {
        let (key, moment) = (
            &self.state.key,
            format!("{} {}", self.state.last_sequence, self.stamp.unix_ms()),
        );
        draw([key.workspace.as_str(), key.customer.as_str(), &moment])
    }

    /// Evaluates features. A feature that fails counts as 0, and `tell` receives the reason.
    pub(super) fn read_features(
        &self,
        features: &Features,
        subject: EvaluationSubject<'_>,
        mut tell: impl FnMut(String),
    ) -> Vec<f64> {
        let read = features.iter().map(|(name, it)| {
            let value = self
                .evaluate(it, subject)
                .map_err(|error| error.reason)
                .and_then(|it| amount(&it));
            value.unwrap_or_else(|reason| {
                tell(format!("feature `{name}` counts as 0: {reason}"));
                0.0
            })
        });
        read.collect()
    }

    pub(super) fn open_trial(&mut self, trial: Trial, reason: String) {
        let instance = trial.instance;
        if instance.is_some_and(|it| self.is_globally_held_out(it)) {
            return;
        }
        let open = &self.state.learning.open;
        if let Some(soonest) = open
            .iter()
            .min_by_key(|it| it.closes_at)
            .filter(|_| open.len() >= OPEN_TRIALS_MAX)
            .cloned()
        {
            self.close_trial(&soonest);
        }
        self.record(LearningFact::Opened {
            trial: Arc::new(trial),
            reason,
        });
    }

    pub(crate) fn learn_from(&mut self, Incoming { event, mode, .. }: &Incoming) {
        self.record_response(event);
        // Imported history is not an outcome of later decisions.
        if *mode == IngestMode::History {
            return;
        }
        self.mark(
            |it| it.rewarded_by.as_ref() == Some(&event.name),
            Some(1.0),
            false,
        );
        if event.name.as_str() == DECISION_OUTCOME
            && self.context.catalog.learns()
            && let Err(reason) = self.apply_outcome(event)
        {
            let properties = [
                ("event_id".to_owned(), Value::text(event.id.as_str())),
                ("reason".to_owned(), Value::Text(reason)),
            ];
            drop(self.raise_internal(OUTCOME_IGNORED, properties.into()));
        }
    }

    /// Applies a reported outcome, or returns the reason why it is ignored.
    fn apply_outcome(&mut self, event: &CustomerEvent) -> Result<(), String> {
        let said = |name: &str| event.properties.get(name).filter(|it| **it != Value::Null);
        let id = said("decision_id").and_then(Value::as_text);
        let id = id.ok_or("it has no `decision_id`")?;
        let mut open = self.state.learning.open.iter();
        if !open.any(|it| it.id == id && self.stamp <= it.closes_at) {
            return Err("this customer has no such decision, or its window has closed".to_owned());
        }
        let has_failed = said("failed").map_or(Some(false), truth);
        let has_failed = has_failed.ok_or("its `failed` is neither true nor false")?;
        let value = said("value").map(amount).transpose();
        let value = value.map_err(|reason| format!("its `value`: {reason}"))?;
        self.mark(
            |it| it.id == id,
            value.or((!has_failed).then_some(1.0)),
            has_failed,
        );
        Ok(())
    }

    /// The reward of a goal is its value, or 1 if it has none.
    pub(crate) fn reward_goal(&mut self, instance: InstanceNumber, value: Option<f64>) {
        let value = value.map_or(1.0, |it| it.clamp(-LEARNED_NUMBER_MAX, LEARNED_NUMBER_MAX));
        self.mark(
            |it| it.instance == Some(instance) && it.rewarded_by.is_none(),
            Some(value),
            false,
        );
    }

    /// Records harm: a failed step of the instance, or an upset customer if `instance` is `None`.
    pub(crate) fn record_harm(&mut self, instance: Option<InstanceNumber>) {
        let root = instance.map(|it| self.root_of(it));
        self.mark(
            |it| !it.is_forecast() && (root.is_none() || it.instance == root),
            None,
            true,
        );
    }

    pub(crate) fn record_ending(&mut self, instance: InstanceNumber, has_exited: bool) {
        self.mark(
            |it| it.is_forecast() && it.instance == Some(instance),
            None,
            has_exited,
        );
    }

    /// Of several rewards the greatest counts, so a second click adds nothing.
    fn mark(&mut self, is_meant: impl Fn(&Trial) -> bool, reward: Option<f64>, is_harmed: bool) {
        let meant = self
            .state
            .learning
            .open
            .iter()
            .filter(|it| self.stamp <= it.closes_at && is_meant(it));
        for trial in meant
            .filter(|it| reward > it.reward || (is_harmed && !it.is_harmed))
            .cloned()
            .collect::<Vec<_>>()
        {
            let reward = if reward > trial.reward {
                reward
            } else {
                trial.reward
            };
            self.record(LearningFact::Marked {
                id: trial.id.clone(),
                reward,
                is_harmed: is_harmed || trial.is_harmed,
            });
        }
    }

    pub(crate) fn close_trials(&mut self, due_at: Timestamp) {
        for trial in self
            .state
            .learning
            .open
            .clone()
            .iter()
            .filter(|it| it.closes_at == due_at)
        {
            self.close_trial(trial);
        }
    }

    fn close_trial(&mut self, trial: &Trial) {
        self.record(LearningFact::Closed(Arc::new(Trial {
            inputs: BTreeMap::new(),
            ..trial.clone()
        })));
        if trial.is_forecast() {
            return;
        }
        let mut properties = trial.inputs.clone();
        let outcome = [
            ("decision_id", Value::text(&trial.id)),
            ("placement", Value::text(trial.subject.as_str())),
            ("arm", Value::text(&trial.arm)),
            ("propensity", Value::number(trial.propensity)),
            ("reward", Value::number(trial.reward.unwrap_or_default())),
            ("harmed", Value::Bool(trial.is_harmed)),
        ];
        properties.extend(outcome.map(|(name, value)| (name.to_owned(), value)));
        // The queue is full only in a runaway turn. Dropping the event loses no recorded fact.
        drop(self.raise_internal(DECISION_CLOSED, properties));
    }

    pub(in crate::insight) fn raise_internal(
        &mut self,
        name: &str,
        properties: BTreeMap<String, Value>,
    ) -> Result<(), String> {
        let name = EventName::new(name).expect("a short name");

        self.raise(NewEvent {
            depth: self.depth_of_raised(),
            raised_by: None,
            name,
            about: "",
            properties,
        })
    }

    pub(crate) fn unlearn(&mut self) {
        for trial in self.state.learning.taught.clone() {
            self.record(LearningFact::Unlearned(trial));
        }
    }
}

/// Forms send true and false as text.
fn truth(value: &Value) -> Option<bool> {
    if let Value::Bool(it) = value {
        Some(*it)
    } else {
        value.as_text()?.parse().ok()
    }
}

pub(super) fn amount(value: &Value) -> Result<f64, String> {
    truth(value)
        .map(f64::from)
        .or_else(|| number(value))
        .map(|it| it.clamp(-LEARNED_NUMBER_MAX, LEARNED_NUMBER_MAX))
        .ok_or_else(|| format!("{} is not a number", value.kind()))
}
