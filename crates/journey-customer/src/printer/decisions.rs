//! Describes the facts about branches and learning.

use crate::instance::branch::BranchFact;
use crate::learning::fact::LearningFact;
use crate::phrases::{Phrase, Phrases};

pub(super) fn branch(fact: &BranchFact, out: &mut Phrases) {
    match fact {
        BranchFact::Forked {
            branch,
            parent,
            step,
        } => out.say(
            Phrase::Forked,
            &[
                &branch.number.to_string(),
                &parent.to_string(),
                step.as_str(),
            ]
            .map(Into::into),
        ),
        BranchFact::Joined { branch, .. } => {
            out.say(Phrase::Joined, &[branch.number.to_string().as_str().into()])
        }
    }
}

pub(super) fn learning(fact: &LearningFact, out: &mut Phrases) {
    let words = match fact {
        LearningFact::Opened { trial, reason } if !trial.is_forecast() => {
            let propensity = format!("{:.2}", trial.propensity);
            return out.say(
                Phrase::Chosen,
                &[
                    trial.arm.as_str(),
                    trial.subject.as_str(),
                    &propensity,
                    reason,
                ]
                .map(Into::into),
            );
        }
        // The remaining facts do not appear in timelines.
        LearningFact::Opened { trial, .. } => format!("a forecast at {}", trial.arm),
        LearningFact::Marked { .. } => "a trial has an outcome".to_owned(),
        LearningFact::Closed(trial) => format!(
            "{} learned: {} had the reward {}",
            trial.subject,
            trial.arm,
            trial.reward.unwrap_or_default()
        ),
        LearningFact::Unlearned(trial) => {
            format!("{} unlearned a trial of {}", trial.subject, trial.arm)
        }
        LearningFact::HabitSet { name, .. } => format!("habit updated: {name}"),
        LearningFact::Asked(name) => format!("asked for {name}"),
        LearningFact::PurchasesCounted { after, .. } => {
            let (count, total) = after.as_ref().map_or((0, 0.0), |it| (it.count, it.total));
            format!("purchases counted: {count}, value {total}")
        }
    };
    out.say(Phrase::Text, &[words.as_str().into()]);
}
