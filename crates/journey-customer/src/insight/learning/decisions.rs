//! Decision logic shared by `decide` steps and inbound requests.

use std::collections::BTreeMap;

use journey_expression::Expression;
use journey_model::{DecisionPoint, ValueSource, shape_of};
use journey_types::{InstanceNumber, Value};

use super::trials::amount;
use super::{Choice, ChoiceInputs, Trial, rank};
use crate::kernel::{ConditionPlace, EvaluationSubject, SkipReason, Turn};

impl Turn<'_> {
    /// Ranks the eligible arms, and returns the features used. Changes no state.
    pub(crate) fn choose(
        &self,
        point: &DecisionPoint,
        subject: EvaluationSubject<'_>,
    ) -> (Choice, Vec<f64>) {
        let mut choice = Choice::default();
        let fault = |reason: String| {
            if let Some(instance) = subject.instance {
                self.report_skip(
                    subject,
                    ConditionPlace::Step(instance.step),
                    SkipReason::NotEvaluated(reason.clone()),
                );
            }
            reason
        };
        let must_hold =
            |condition: &Expression| match self.read(subject, |scope| condition.holds(scope)).0 {
                Ok(true) => Ok(()),
                Ok(false) => Err(format!("`{}` does not hold", condition.source())),
                Err(error) => Err(fault(error.reason)),
            };
        if let Err(reason) = point.guard.iter().try_for_each(must_hold) {
            choice.remarks.push(format!("the guard: {reason}"));
            return (choice, Vec::new());
        }
        let features = self.read_features(&point.features, subject, |reason| {
            choice.remarks.push(fault(reason))
        });
        let mut offered = Vec::new();
        for (arm, conditions) in point.arms.iter().zip(
            self.context
                .learned
                .standings(&self.state.key.workspace, point),
        ) {
            let score = point
                .when
                .get(arm)
                .map_or(Ok(()), must_hold)
                .and_then(|()| match point.score.get(arm) {
                    _ if conditions.is_retired => Err(
                        "it is retired, since it upsets customers or fails more often than others"
                            .to_owned(),
                    ),
                    None => Ok(0.0),
                    Some(ValueSource::Literal(value)) => amount(value).map_err(fault),
                    Some(ValueSource::Expression(it)) => self
                        .evaluate(it, subject)
                        .map_err(|error| error.reason)
                        .and_then(|it| amount(&it))
                        .map_err(fault),
                });
            match score {
                Ok(score) => offered.push((arm.as_str(), score, conditions)),
                Err(reason) => choice.remarks.push(format!("not {arm}: {reason}")),
            }
        }
        choice.arms = rank(point, offered, &features, self.next_trial());
        (choice, features)
    }

    /// Records the choice of the first arm, and returns the id for reporting its outcome.
    pub(crate) fn log_choice(
        &mut self,
        point: &DecisionPoint,
        choice: &Choice,
        inputs: ChoiceInputs,
        instance: Option<InstanceNumber>,
    ) -> String {
        let ChoiceInputs { features, context } = inputs;
        let (id, chosen) = (format!("d{:016x}", self.next_trial()), &choice.arms[0]);
        let offered = point
            .arms
            .iter()
            .filter(|arm| choice.arms.iter().any(|it| it.arm == **arm));
        let named = point
            .features
            .keys()
            .cloned()
            .zip(features.iter().map(|it| Value::number(*it)));
        let inputs = [
            ("context", context),
            ("features", Value::Map(named.collect())),
            ("offered", Value::List(offered.map(Value::text).collect())),
        ];
        let trial = Trial {
            id: id.clone(),
            subject: point.placement.clone(),
            arm: chosen.arm.clone(),
            shape: shape_of(&point.features, point.window),
            features,
            propensity: chosen.propensity,
            foreseen: Vec::new(),
            signals: Vec::new(),
            inputs: BTreeMap::from(inputs.map(|(name, value)| (name.to_owned(), value))),
            instance,
            rewarded_by: point.reward.clone(),
            closes_at: self.stamp.plus(point.window),
            reward: None,
            is_harmed: false,
        };
        self.open_trial(trial, chosen.reason.clone());
        id
    }
}
