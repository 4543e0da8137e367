//! Describes the facts about experiments and holdouts.

use super::number;
use crate::experiment::fact::ExperimentFact;
use crate::experiment::{ArmRef, ArmResults};
use crate::phrases::{Phrase, PhraseValue, Phrases};

pub(super) fn experiment(fact: &ExperimentFact, out: &mut Phrases) {
    match fact {
        ExperimentFact::ArmDrawn { instance, arm, .. } => {
            let (number, name) = (number(instance.number), arm.arm.as_str().into());
            if arm.is_of_holdout() {
                out.say(Phrase::HoldoutDrawn, &[number, name]);
            } else {
                let experiment = arm.experiment.as_str().into();
                out.say(Phrase::ArmDrawn, &[number, name, experiment]);
            }
        }
        ExperimentFact::ResultsCounted {
            journey,
            version,
            results,
        } => {
            let version = PhraseValue::Number(version.get().into());
            out.say(Phrase::ResultsCounted, &[journey.as_str().into(), version]);
            for (arm, results) in results {
                let (arm, results) = (arm_text(arm), results_text(results));
                let parts = [arm.as_str().into(), results.as_str().into()];
                out.say(Phrase::ArmResults, &parts);
            }
        }
        ExperimentFact::GlobalHoldoutRecorded(added) => {
            let text = match (added.goals.first(), added.is_held_out) {
                (Some(goal), _) => format!("global holdout: reached goal {goal}"),
                (None, true) => "global holdout: held out".to_owned(),
                (None, false) => "global holdout: treated".to_owned(),
            };
            out.say(Phrase::Text, &[text.as_str().into()]);
        }
        ExperimentFact::GlobalHoldoutCounted { .. } => {
            out.say(Phrase::Text, &["global holdout: results updated".into()]);
        }
    }
}

/// `b of greet`, or the side of the holdout.
fn arm_text(arm: &ArmRef) -> String {
    if arm.is_of_holdout() {
        arm.arm.clone()
    } else {
        format!("{} of {}", arm.arm, arm.experiment)
    }
}

fn results_text(results: &ArmResults) -> String {
    let goals = results.goals.keys().map(|goal| format!("goal {goal}"));
    let messages = [
        ("granted", results.messages),
        ("withdrawn", results.withdrawn),
    ];
    let messages = messages.into_iter().filter(|(_, n)| *n > 0);
    let messages = messages.map(|(how, n)| format!("messages {how}: {n}"));
    let failed = (results.failed > 0).then(|| "a failed step".to_owned());
    goals
        .chain(messages)
        .chain(failed)
        .collect::<Vec<_>>()
        .join(", ")
}
