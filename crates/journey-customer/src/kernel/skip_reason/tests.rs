//! Tests of reason descriptions and of merging repeated conditions.

use super::*;

fn unmet(event: &str, skip_reason: SkipReason) -> UnmetCondition {
    UnmetCondition {
        journey: "cart".parse().unwrap(),
        version: DefinitionVersion::new(1),
        place: JourneyPlace::Event(event.parse().unwrap()),
        skip_reason,
        n_more: 0,
    }
}

#[test]
fn reason_codes_are_described_with_their_details() {
    assert_eq!(describe_reason("paused"), "the journey was paused");
    let refused = SkipReason::EntryRefused("key_invalid: no field `id`".to_owned());
    let words = "`key` is not an int, a boolean or a text of 1 to 256 bytes: no field `id`";
    assert_eq!(refused.to_string(), words);
    assert_eq!(refused.code(), "entry_refused");
    assert_eq!(describe_reason("the gateway: busy"), "the gateway: busy");
}

#[test]
fn only_duplicate_conditions_are_summed() {
    let missing = || SkipReason::NotEvaluated("no field `plan`".to_owned());
    let summed = UnmetCondition::summed(vec![
        unmet("paid", missing()),
        unmet("asked", SkipReason::ConditionFalse),
        unmet("paid", missing()),
        unmet("paid", SkipReason::ConditionFalse),
        unmet("paid", missing()),
    ]);
    let numbers: Vec<_> = summed
        .iter()
        .map(|it| (it.place.name(), it.skip_reason.code(), it.n_more))
        .collect();
    assert_eq!(
        numbers,
        [
            ("asked", "condition_false", 0),
            ("paid", "condition_false", 0),
            ("paid", "not_evaluated", 2),
        ]
    );
}

#[test]
fn the_cause_of_parking_is_described_without_the_word_parked() {
    let cause = |it: SkipReason| describe_cause(it.code(), it.detail().unwrap(), &it.to_string());
    assert_eq!(
        cause(SkipReason::Parked("parked: a car".to_owned())),
        "parked: a car"
    );
    assert_eq!(
        cause(SkipReason::StepFailed("x".to_owned())),
        "the step failed: x"
    );
}
