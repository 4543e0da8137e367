//! `Decide`: answers an inbound request for a placement, within consent and frequency caps.

use journey_model::{DefaultReasons, InboundPoint};
use journey_types::Value;

use super::arbiter::{Reason, rule_on_inbound};
use super::contact::fact::ContactFact;
use crate::insight::{Choice, ChoiceInputs, Question};
use crate::kernel::{EvaluationSubject, Rejection, Turn, describe_reason};

impl Turn<'_> {
    /// Answers a page or an app.
    pub(crate) fn answer(&mut self, question: &Question) -> Result<Choice, Rejection> {
        self.reject_erased(self.stamp)?;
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
            .get(&question.placement);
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
                    remarks: vec![describe_reason(&reason.code())],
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
            self.init_conditions();
            self.init_new_customer();
            self.schedule_first_review();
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

    /// Gives each arm its public reason. Returns that of the chosen arm if an author wrote it.
    fn explain_arms(&self, inbound: &InboundPoint, choice: &mut Choice) -> Option<String> {
        let locale = self.reason_locale();
        let authored = |arm: &str| Some(inbound.public_reasons.get(arm)?.text(locale));
        for arm in &mut choice.arms {
            let text = authored(&arm.arm).unwrap_or(DefaultReasons::of(locale).offer);
            text.clone_into(&mut arm.public_reason);
        }
        authored(&choice.arms.first()?.arm).map(str::to_owned)
    }
}
