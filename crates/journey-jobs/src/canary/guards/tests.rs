//! What the guards let pass, and what they do not.

use journey_model::CanarySettings;
use journey_types::{DefinitionVersion, TimeSpan, draw};

use super::*;

fn arm(people: u64, failed: u64) -> wire::ArmResults {
    wire::ArmResults {
        people,
        failed,
        ..Default::default()
    }
}

fn fails_more(new: &wire::ArmResults, control: &wire::ArmResults) -> bool {
    has_more(new, control, |arm| arm.failed)
}

#[test]
fn a_stage_ends_when_it_has_lasted_and_was_tried_and_no_goal_suffers() {
    let bake = TimeSpan::from_hours(1);
    let canary = Canary {
        operation: 3,
        baseline: DefinitionVersion::new(1),
        settings: CanarySettings {
            size: CanarySize::Share(500),
            bake,
        },
        stage: 0,
        since: Timestamp::EPOCH,
    };
    let judged = |people, verdict: Verdict, after| {
        let comparison = wire::ArmComparison {
            goal: "paid".to_owned(),
            verdict: verdict.into(),
            ..Default::default()
        };
        let stage = wire::ExperimentResults {
            step: Canary::EXPERIMENT.to_owned(),
            phase: canary.phase(),
            is_over: false,
            arms: vec![arm(people, 0), arm(400, 0)],
            comparisons: vec![comparison],
        };
        judge(&canary, &[stage], Timestamp::EPOCH.plus(after))
    };
    assert_eq!(judged(19, Verdict::Undecided, bake), Judgement::Open);
    assert_eq!(
        judged(20, Verdict::Undecided, TimeSpan::ZERO),
        Judgement::Open
    );
    assert!(matches!(
        judged(20, Verdict::Undecided, bake),
        Judgement::Holds(_)
    ));
    assert!(matches!(
        judged(20, Verdict::Worse, TimeSpan::ZERO),
        Judgement::Harms(_)
    ));
}

#[test]
fn a_broken_version_is_found_after_a_few_customers() {
    assert!(fails_more(&arm(2, 2), &arm(38, 0)));
    assert!(fails_more(&arm(8, 8), &arm(8, 0)));
    assert!(
        !fails_more(&arm(8, 8), &arm(8, 8)),
        "it is not the version that is broken"
    );
    assert!(!fails_more(&arm(0, 0), &arm(0, 0)));
}

#[test]
fn a_harmless_version_is_seldom_blamed_though_it_is_looked_at_after_every_customer() {
    let is_blamed = |run: &u32| {
        let mut arms = [arm(0, 0), arm(0, 0)];
        (0..1_000).any(|n: u32| {
            let drawn = draw(["guard", "test", &run.to_string(), &n.to_string()]);
            let arm = &mut arms[usize::from(drawn % 100 >= 5)];
            arm.people += 1;
            arm.failed += u64::from(drawn / 100 % 100 < 10);
            fails_more(&arms[0], &arms[1])
        })
    };
    assert!((0..300).filter(is_blamed).count() <= 3);
}
