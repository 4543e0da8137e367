//! Describes the facts about emotions, struggles, learning and branches.

use crate::insight::{CareFact, LearningFact};
use crate::journeys::BranchFact;
use crate::reporting::phrases::{Phrase, Phrases};
use crate::reporting::printer;

pub(super) fn branch(fact: &BranchFact, out: &mut Phrases) {
    match fact {
        BranchFact::Forked {
            branch,
            parent,
            step,
        } => out.push(
            Phrase::Forked,
            &[
                &branch.number.to_string(),
                &parent.to_string(),
                step.as_str(),
            ]
            .map(Into::into),
        ),
        BranchFact::Joined { branch, .. } => {
            out.push(Phrase::Joined, &[branch.number.to_string().as_str().into()])
        }
    }
}

pub(super) fn learning(fact: &LearningFact, out: &mut Phrases) {
    let words = match fact {
        LearningFact::Opened { trial, reason } if !trial.is_forecast() => {
            let propensity = format!("{:.2}", trial.propensity);
            return out.push(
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
    out.push(Phrase::Text, &[words.as_str().into()]);
}

pub(super) fn care(fact: &CareFact, out: &mut Phrases) {
    let words = match fact {
        CareFact::StruggleReported {
            words,
            pauses: Some(instance),
            ..
        } => {
            return out.push(
                Phrase::PausedByStruggle,
                &[printer::number(*instance), words.as_str().into()],
            );
        }
        CareFact::StruggleReported {
            has_begun,
            words,
            pauses: None,
        } => {
            return out.push(
                if *has_begun {
                    Phrase::StruggleBegan
                } else {
                    Phrase::StruggleEnded
                },
                &[words.as_str().into()],
            );
        }
        // The remaining facts have no phrase of their own.
        CareFact::Felt(point) => format!("feels {} after {}", point.emotion, point.signal),
        CareFact::Sighted { detector, sighting } => {
            format!("{} counts {}", detector.word(), sighting.about)
        }
        CareFact::TextQueued { .. } => "text queued for scoring".to_owned(),
        CareFact::TextScored { .. } => "text scored".to_owned(),
        CareFact::TextUnscored { reason, detail, .. } => {
            let separator = if detail.is_empty() { "" } else { ": " };
            format!("text not scored ({}){separator}{detail}", reason.code())
        }
        CareFact::Dwelt { page, span } => format!("left {page} after {span}"),
        CareFact::StrugglesSet(struggles) => {
            format!("evidence of struggle: {}", struggles.evidence.len())
        }
        CareFact::IntentSet { name, intent } => format!(
            "intent {name} = {}",
            intent.as_ref().map(|it| it.score).unwrap_or_default()
        ),
        CareFact::Counted { journey, .. } => format!("emotion counts updated for {journey}"),
    };
    out.push(Phrase::Text, &[words.as_str().into()]);
}
