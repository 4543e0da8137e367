//! Decision logic shared by `decide` steps and inbound requests.

use std::collections::BTreeMap;

use journey_model::{DecisionPoint, Expression, InboundPoint, ValueSource, shape_of};
use journey_types::{InstanceNumber, Value};

use super::amount;
use crate::arbiter::{Reason, rule_on_inbound};
use crate::contact::fact::ContactFact;
use crate::learning::{Choice, ChoiceInputs, Question, Trial, rank};
use crate::rejection::Rejection;
use crate::skip_reason::SkipReason;
use crate::turn::{ConditionPlace, EvaluationSubject, Turn};
use crate::words_of_refusal;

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
                self.tell(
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
        for (arm, standing) in point.arms.iter().zip(
            self.context
                .learned
                .standings(&self.state.key.workspace, point),
        ) {
            let score = point
                .when
                .get(arm)
                .map_or(Ok(()), must_hold)
                .and_then(|()| match point.score.get(arm) {
                    _ if standing.is_retired => Err(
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
                Ok(score) => offered.push((arm.as_str(), score, standing)),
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

    /// Answers a page or an app.
    pub(crate) fn answer(&mut self, question: &Question) -> Result<Choice, Rejection> {
        self.refuse_erased(self.stamp)?;
        if let Some(person) = self.state.merged_into() {
            return Ok(Choice {
                merged_into: Some(person.clone()),
                ..Choice::default()
            });
        }
        let inbound = self
            .context
            .catalog
            .policies
            .learning
            .placements
            .get(&question.placement)
            .filter(|_| self.must_be_finalized().is_ok());
        let inbound = inbound.ok_or(Rejection::not_now(
            "its partition has not yet adopted the published documents",
        ))?;
        let subject = EvaluationSubject {
            input: Some(&question.context),
            ..EvaluationSubject::default()
        };
        let (mut choice, features) = self.choose(&inbound.point, subject);
        let context = Value::Map(question.context.clone());
        let is_repeat = self.repeat(inbound, &context, &mut choice);
        let reason = self.explain_arms(inbound, &mut choice);
        let ruling = rule_on_inbound(self, inbound, is_repeat);
        self.join_global_holdout_at(inbound, &choice, &ruling);
        let counted_until = match ruling {
            Ok(until) => until,
            Err(reason) => {
                return Ok(Choice {
                    remarks: vec![words_of_refusal(&reason.code())],
                    ..Choice::default()
                });
            }
        };
        let is_logged = inbound.point.is_logged() || counted_until.is_some() || reason.is_some();
        if is_repeat || choice.arms.is_empty() || !is_logged {
            return Ok(choice);
        }
        self.create_if_unknown();
        let inputs = ChoiceInputs { features, context };
        choice.id = self.log_choice(&inbound.point, &choice, inputs, None);
        let chosen = self.state.last_sequence;
        if let Some(until) = counted_until {
            let (journey, purpose, channel) = (
                question.placement.clone(),
                inbound.policy.purpose.clone(),
                inbound.channel.clone(),
            );
            self.record(ContactFact::MessageCounted {
                effect: chosen.into(),
                until,
                journey,
                purpose,
                channel,
            });
        }
        self.record_reason(chosen, reason);
        Ok(choice)
    }

    /// Prepares a new customer for a decision.
    fn create_if_unknown(&mut self) {
        if self.state.last_sequence == journey_types::Sequence::default() {
            self.meet_conditions();
            self.introduce_customer();
            self.review_new_customer();
        }
    }

    /// A placement that has consent and an arm to show starts the customer's measurement.
    fn join_global_holdout_at(
        &mut self,
        inbound: &InboundPoint,
        choice: &Choice,
        ruling: &Result<Option<journey_types::Timestamp>, Reason>,
    ) {
        let purpose = &inbound.policy.purpose;
        if self.would_join_global_holdout(purpose)
            && !choice.arms.is_empty()
            && *ruling != Err(Reason::NoConsent)
        {
            self.create_if_unknown();
            self.join_global_holdout(purpose);
        }
    }

    /// The same request gets the same arm until it has an outcome: a reload or a retry is not a new
    /// decision.
    fn repeat(&self, inbound: &InboundPoint, context: &Value, choice: &mut Choice) -> bool {
        let open = self
            .state
            .learning
            .open
            .iter()
            .filter(|it| it.reward.is_none() && !it.is_harmed && self.stamp <= it.closes_at);
        let mut alike = open.filter(|it| {
            it.subject == inbound.point.placement && it.inputs.get("context") == Some(context)
        });
        let Some((trial, at)) = alike.find_map(|trial| {
            Some((
                trial,
                choice.arms.iter().position(|it| it.arm == trial.arm)?,
            ))
        }) else {
            return false;
        };
        choice.arms[..=at].rotate_right(1);
        (choice.arms[0].propensity, choice.arms[0].reason) = (
            trial.propensity,
            "it was chosen before and has had no outcome yet".to_owned(),
        );
        choice.id.clone_from(&trial.id);
        true
    }
}
