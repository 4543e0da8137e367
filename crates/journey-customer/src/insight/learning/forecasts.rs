//! `prediction`: the outcomes of similar customers who reached the same step.

use std::collections::BTreeMap;

use journey_model::{Plan, PredictionRule, shape_of};
use journey_types::{StepId, Value};

use super::{ModelKey, OUTCOMES, StepPrediction, Trial};
use crate::kernel::limits::OPEN_TRIALS_MAX;
use crate::kernel::{ConditionPlace, EvaluationSubject, Position, SkipReason, Turn};

impl<'a> Turn<'a> {
    fn predict_at(
        &self,
        plan: &Plan,
        rule: &PredictionRule,
        step: &StepId,
        features: &[f64],
    ) -> StepPrediction {
        let step = ModelKey {
            workspace: self.state.key.workspace.clone(),
            shape: shape_of(&rule.features, rule.within),
            name: step.to_string(),
        };
        self.context
            .learned
            .predict_at(&plan.journey, step, features)
    }

    /// The fields of `prediction`, by name.
    pub(crate) fn prediction(
        &self,
        subject: EvaluationSubject<'_>,
    ) -> Option<BTreeMap<String, Value>> {
        let (plan, step) = (subject.plan?, subject.instance?.step);
        let rule = plan.prediction.as_ref()?;
        let features = self.read_features(&rule.features, subject, drop);
        let predicted = self.predict_at(plan, rule, step, &features);
        let chances = OUTCOMES.into_iter().zip(predicted.chances);
        let fields = chances.flat_map(|(fate, chance)| {
            ["", "_low", "_high"]
                .map(|end| format!("{fate}{end}"))
                .into_iter()
                .zip(chance.map(Value::Double))
        });
        Some(
            fields
                .chain([("cases".to_owned(), Value::number(predicted.cases))])
                .collect(),
        )
    }

    /// Records a forecast at the first step and at steps that read `prediction`, to learn from its outcome.
    pub(crate) fn forecast(&mut self, at: &Position<'a>) {
        let Position { plan, step, .. } = at;
        let Some(rule) = &plan.prediction else { return };
        let (instance, open) = (
            Some(self.root_of(at.instance.number)),
            &self.state.learning.open,
        );
        let is_open = open
            .iter()
            .any(|it| it.is_forecast() && it.instance == instance && it.arm == step.id.as_str());
        let is_asked = step.id == plan.step(plan.start).id || step.reads_prediction();
        // Goals count once, so a customer who has reached them all would appear to give up.
        let root = instance.and_then(|it| self.state.instances.get(&it));
        let is_done = !plan.goals.is_empty() && root.is_some_and(|it| it.open_goals.is_empty());
        if is_open || is_done || !is_asked || open.len() >= OPEN_TRIALS_MAX {
            return;
        }
        let subject = EvaluationSubject::of(&at.instance, plan);
        let features = self.read_features(&rule.features, subject, |reason| {
            self.report_skip(
                subject,
                ConditionPlace::Step(&step.id),
                SkipReason::NotEvaluated(reason),
            )
        });
        let predicted = self.predict_at(plan, rule, &step.id, &features);
        let [chances, lows, highs] = [0, 1, 2].map(|at| predicted.chances.map(|it| it[at]));
        let foreseen = match predicted.scores {
            Some(scores) => [chances, scores, lows, highs].concat(),
            None => chances.to_vec(),
        };
        let trial = Trial {
            id: format!("f{:016x}", self.next_trial()),
            subject: plan.journey.clone(),
            arm: step.id.to_string(),
            shape: shape_of(&rule.features, rule.within),
            foreseen,
            features,
            propensity: 1.0,
            signals: Vec::new(),
            inputs: BTreeMap::new(),
            instance,
            rewarded_by: None,
            closes_at: self.stamp.plus(rule.within),
            reward: None,
            is_harmed: false,
        };
        self.open_trial(trial, String::new());
    }
}
