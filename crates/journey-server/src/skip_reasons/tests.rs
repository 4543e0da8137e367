//! Codes and order.

use super::*;

const PROTO: &str = include_str!("../../../../proto/journey/v1/journeys.proto");

/// The words in backquotes in the comment above a field.
fn words_above(field: &str) -> Vec<&'static str> {
    let (before, _) = PROTO.split_once(field).unwrap();
    let comment = before.lines().rev().skip(1);
    let comment: Vec<&str> = comment
        .take_while(|line| line.trim_start().starts_with("//"))
        .collect();
    let mut words = Vec::new();
    for line in comment.into_iter().rev() {
        words.extend(line.split('`').skip(1).step_by(2));
    }
    words
}

#[test]
fn the_contract_names_every_code() {
    let mut codes = SkipReason::CODES.to_vec();
    codes.push(OTHER_SKIP_REASONS);
    assert_eq!(words_above("  string code = 3;"), codes);
}

#[test]
fn every_unknown_code_is_refused_by_its_place() {
    let codes = ["parked", "asleep", "others", "no_code"].map(str::to_owned);
    let Err(ServerError::Invalid { violations }) = check_codes(&codes) else {
        panic!("two codes are none");
    };
    let fields: Vec<&str> = violations.iter().map(|it| it.field.as_str()).collect();
    assert_eq!(fields, ["codes[1]", "codes[3]"]);
}

#[test]
fn what_was_most_frequent_today_comes_first() {
    let met = |name: &str, count, today| wire::ObstacleCount {
        name: name.to_owned(),
        count,
        today,
        ..Default::default()
    };
    let found = Found::from([
        ("a".to_owned(), vec![met("old", 900, 0), met("both", 9, 2)]),
        ("b".to_owned(), vec![met("new", 2, 2), met("older", 1, 0)]),
    ]);
    let first = most_frequent(found, 3);
    let names = first
        .iter()
        .map(|it| it.obstacle.as_ref().unwrap().name.as_str());
    assert_eq!(names.collect::<Vec<_>>(), ["both", "new", "old"]);
}

#[test]
fn the_absent_path_is_listed_unless_the_cause_is_redacted() {
    let mut skip_reasons = vec![wire::ObstacleCount {
        code: "not_evaluated".to_owned(),
        detail: "no field `plan` in `customer.traits`".to_owned(),
        ..Default::default()
    }];
    let listed = most_frequent(Found::from([("a".to_owned(), skip_reasons.clone())]), 1);
    assert_eq!(listed[0].absent_path, "customer.traits.plan");
    redact_skip_reasons(&mut skip_reasons);
    let listed = most_frequent(Found::from([("a".to_owned(), skip_reasons)]), 1);
    assert_eq!(listed[0].absent_path, "");
}
