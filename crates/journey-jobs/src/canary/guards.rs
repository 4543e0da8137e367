//! Whether a canary harms: by failed steps, by emotions, and by goals. All guards may be asked at every look.

use journey_model::{Canary, CanarySize};
use journey_proto::v1 as wire;
use journey_proto::v1::arm_comparison::Verdict;
use journey_types::Timestamp;

use crate::limits::CANARY_PEOPLE_MIN;

/// How many times as often as the other side a harmful version may fail; each is weighed alike.
const FAILURE_RATIOS: [f64; 3] = [2.0, 10.0, 1_000.0];
/// How many times better that has to explain the failures than chance does. A harmless version gets there
/// in at most one of as many canaries, however often it is looked at (Ville's inequality).
const EVIDENCE_MIN: f64 = 100.0;

/// What the results say so far, with the reason for people.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Judgement {
    Harms(String),
    /// Its stage is over, and nothing speaks against the next.
    Holds(String),
    Open,
}

pub(super) fn judge(
    canary: &Canary,
    results: &[wire::ExperimentResults],
    now: Timestamp,
) -> Judgement {
    let stages = results
        .iter()
        .filter(|it| it.step == Canary::EXPERIMENT && canary.has_phase(it.phase));
    let mut n_tried = 0;
    for stage in stages {
        let [new, control] = &stage.arms[..] else {
            continue;
        };
        if has_more(new, control, |arm| arm.failed) {
            return Judgement::Harms(format!(
                "steps failed for {} of {} customers of the new version, and for {} of {} others",
                new.failed, new.people, control.failed, control.people
            ));
        }
        if has_more(new, control, |arm| arm.upset) {
            return Judgement::Harms(format!(
                "{} of {} customers of the new version struggled or were upset, and {} of {} others",
                new.upset, new.people, control.upset, control.people
            ));
        }
        let mut by_goal = stage.comparisons.iter();
        if let Some(worse) = by_goal.find(|it| it.verdict() == Verdict::Worse) {
            return Judgement::Harms(format!("goal {}: {}", worse.goal, worse.text));
        }
        if stage.phase == canary.phase() {
            n_tried = new.people;
        }
    }
    let n_needed = match canary.size() {
        CanarySize::Share(_) => CANARY_PEOPLE_MIN,
        CanarySize::People(n) => CANARY_PEOPLE_MIN.min(n.into()),
    };
    if n_tried < n_needed || now < canary.since.plus(canary.settings.bake) {
        return Judgement::Open;
    }
    Judgement::Holds(format!(
        "no guard was triggered in {} with {n_tried} customers",
        canary.settings.bake
    ))
}

/// If both versions are alike, a failure falls to the new one as often as a customer does.
#[expect(
    clippy::cast_precision_loss,
    reason = "no number of customers comes near what a double holds exactly"
)]
fn has_more(
    new: &wire::ArmResults,
    control: &wire::ArmResults,
    n: fn(&wire::ArmResults) -> u64,
) -> bool {
    let share = new.people as f64 / (new.people + control.people).max(1) as f64;
    let (n_new, n_all) = (n(new) as f64, (n(new) + n(control)) as f64);
    let evidence = FAILURE_RATIOS
        .map(|ratio| (n_new * ratio.ln() - n_all * (share * (ratio - 1.0)).ln_1p()).exp());
    evidence.iter().sum::<f64>() / evidence.len() as f64 >= EVIDENCE_MIN
}

#[cfg(test)]
mod tests;
