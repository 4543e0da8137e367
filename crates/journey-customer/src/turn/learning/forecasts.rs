//! `prediction`: what became of others who came to this step like her.

use std::collections::BTreeMap;

use journey_model::{Plan, PredictionRule, shape_of};
use journey_types::{StepId, Value};

use crate::learning::{FATES, Model, Trial};
use crate::limits::OPEN_TRIALS_MAX;
use crate::skip_reason::SkipReason;
use crate::turn::{ConditionPlace, EvaluationSubject, Position, Turn};

impl<'a> Turn<'a> {
    fn models_at(&self, plan: &Plan, rule: &PredictionRule, step: &StepId) -> [&'a Model; 3] {
        let (learned, workspace) = (self.context.learned, &self.state.key.workspace);
        let shape = shape_of(&rule.features, rule.within);
        FATES.map(|fate| {
            learned.model(
                workspace,
                &plan.journey,
                shape,
                &format!("{fate} at {step}"),
            )
        })
    }

    /// By the name of each field.
    pub(in crate::turn) fn prediction(
        &self,
        subject: EvaluationSubject<'_>,
    ) -> Option<BTreeMap<String, Value>> {
        let (plan, step) = (subject.plan?, subject.instance?.step);
        let rule = plan.prediction.as_ref()?;
        let (models, features) = (
            self.models_at(plan, rule, step),
            self.read_features(&rule.features, subject, drop),
        );
        let fields = FATES.into_iter().zip(models).flat_map(|(fate, model)| {
            ["", "_low", "_high"]
                .map(|end| format!("{fate}{end}"))
                .into_iter()
                .zip(model.chance(&features).map(Value::Double))
        });
        Some(
            fields
                .chain([("cases".to_owned(), Value::number(models[0].cases()))])
                .collect(),
        )
    }

    /// Notes what is foreseen at the first step, and at those that ask for it, to learn how it turned out.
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
        // Goals count once: who has reached them all would pass for one who gave up.
        let root = instance.and_then(|it| self.state.instances.get(&it));
        let is_done = !plan.goals.is_empty() && root.is_some_and(|it| it.open_goals.is_empty());
        if is_open
            || is_done
            || !is_asked
            || open.len() >= OPEN_TRIALS_MAX
            || self.must_be_finalized().is_err()
        {
            return;
        }
        let subject = EvaluationSubject::of(&at.instance, plan);
        let features = self.read_features(&rule.features, subject, |reason| {
            self.tell(
                subject,
                ConditionPlace::Step(&step.id),
                SkipReason::NotEvaluated(reason),
            )
        });
        let trial = Trial {
            id: format!("f{:016x}", self.next_trial()),
            subject: plan.journey.clone(),
            arm: step.id.to_string(),
            shape: shape_of(&rule.features, rule.within),
            foreseen: self
                .models_at(plan, rule, &step.id)
                .map(|it| it.chance(&features)[0])
                .into(),
            features,
            propensity: 1.0,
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
