//! Tests change-set parsing, operation storage, and how far each operation shifts a wait.

use journey_types::{TimeSpan, Timestamp, Verb};

use super::draft::OperationDraft;
use super::{Operation, read_change_set};
use crate::{Catalog, Instruction, Source};

const EVERY_VERB: &str = "
change_set: cold_week
changes:
  - { launch: help, segment: north, over: 2d }
  - { pause: upsell, timers: run }
  - { resume: upsell }
  - { stop: survey, end_running: true, step: ask }
  - { reschedule: visit, to: -2d, where: customer.traits.region == 'north' }
  - { reschedule: visit, to: '2026-03-01T09:00:00Z' }
  - { accelerate: reading, to: 0s }
  - { accelerate: reading, by: 50% }
  - { accelerate: reading, step: wait, skip_to: help }
  - { accelerate: reading, priority: 90 }
  - { migrate: bill }
";

#[test]
fn a_change_set_is_read_stored_and_read_back() {
    let changes = read_change_set(&Source::new("set.yaml", EVERY_VERB)).unwrap();
    let told: Vec<String> = changes.directives.iter().map(ToString::to_string).collect();
    assert_eq!(
        told,
        [
            "help: launch over 2d, where \"north\" in customer.segments",
            "upsell: pause with timers running",
            "upsell: resume",
            "survey: stop and end those inside, at step ask",
            "visit: wait 2d shorter, where customer.traits.region == 'north'",
            "visit: wait until 2026-03-01T09:00:00Z",
            "reading: wait 0s at most",
            "reading: wait 50% shorter",
            "reading: skip to help, at step wait",
            "reading: raise the priority to 90",
            "bill: migrate",
        ]
    );
    let catalog = Catalog::default();
    let mut draft = OperationDraft::new(
        &catalog,
        Instruction::new(Timestamp::from_unix_ms(5), "ops"),
    );
    for directive in changes.directives {
        draft.add(directive.try_into().unwrap()).unwrap();
    }
    let (text, _) = draft.operation.to_document();
    assert_eq!(Operation::read(&text), Ok(draft.operation));
    assert!(Operation::read(&text.replace("reason", "raisin")).is_err());
}

#[test]
fn no_mistake_in_a_change_set_selects_all_customers() {
    for (change, told) in [
        ("{ pause: a, wher: x }", "did you mean `where`?"),
        ("{ pause: a, where: '' }", "`where` is empty"),
        ("{ pause: a, where: }", "found nothing"),
        ("{ launch: a }", "a launch needs an audience"),
        ("{ pause: a, stop: b }", "exactly one of"),
        ("{ accelerate: a, to: 1h, by: 5% }", "exactly one of"),
        ("{ reschedule: a, to: 60d }", "write `+60d`"),
    ] {
        let text = format!("change_set: c\nchanges:\n  - {change}");
        let problems = read_change_set(&Source::new("set.yaml", text)).unwrap_err();
        let problem = problems[0].render();
        assert!(
            problem.contains(told) && problem.contains("set.yaml:3:"),
            "{problem}"
        );
    }
}

#[test]
fn each_verb_moves_a_wait_by_its_amount() {
    let at = |hours: i64| Timestamp::from_unix_ms(hours * 3_600_000);
    let moved = |verb: Verb| verb.moves(at(30), at(20)).ms() / 3_600_000;
    assert_eq!(moved(Verb::WaitLonger(TimeSpan::from_hours(5))), 5);
    assert_eq!(moved(Verb::WaitUntil(at(26))), -4);
    assert_eq!(moved(Verb::WaitAtMost(TimeSpan::from_hours(3))), -7);
    assert_eq!(moved(Verb::WaitAtMost(TimeSpan::from_hours(11))), 0);
    assert_eq!(moved(Verb::WaitShorter(50)), -5);
    assert_eq!(
        Verb::WaitShorter(100).moves(at(30), at(20)),
        TimeSpan::from_hours(-10)
    );
    assert_eq!(moved(Verb::Resume), 0);
}
