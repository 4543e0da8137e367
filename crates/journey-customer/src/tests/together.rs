//! Branches, journeys that start, signal and await one another, questions, tones and habits.

use super::care::times;
use super::script::{World, run};

pub(super) const HI: &str =
    "---\ncontent: hi\nvariants: [ { channel: push, body: Hi }, { channel: sms, body: Hi } ]\n";

pub(super) const ORDER: &str = "
journey: order
entry: [ { event: ordered } ]
exit: [ { event: cancelled } ]
steps:
  both: { parallel: { branches: [pay, ship], join: all }, timeout: { after: 5h, next: end }, next: done }
  pay: { wait_until: [ { event: paid, since: entry, next: note }, { after: 9d, next: join } ] }
  note: { update: { vars.paid: true }, next: join }
  ship: { delay: 2h, next: tell }
  tell: { message: { content: hi, channels: [push] }, next: join }
  done: { update: { traits.paid: vars.?paid.orValue(false) } }
";

fn journal(yaml: &str, script: &str) -> String {
    run(&format!("{yaml}{HI}"), &script.replace("; ", "\n"))
}

#[test]
fn branches_join_when_all_or_the_first_have_ended_and_end_with_their_journey() {
    for (join, script, joined, sent) in [
        ("all", "10:00 event paid", "01-05 11:00", "01-05 11:00"),
        ("all", "12:00 event paid", "01-05 12:00", "01-05 11:00"),
        ("first", "10:00 event paid", "01-05 10:00", ""),
        ("all", "10:00 event cancelled; event paid", "", ""),
        ("all", "15:00 event paid", "", "01-05 11:00"),
        (
            "all",
            "10:00 pause order; event paid; 13:00 resume order; visit",
            "01-05 14:00",
            "01-05 14:00",
        ),
        (
            "all",
            "10:00 ask { stop: order, end_running: true }; visit; revert 1; visit",
            "",
            "",
        ),
    ] {
        let journal = journal(
            &ORDER.replace("join: all", &format!("join: {join}")),
            &format!("event ordered; event ordered; {script}; advance 30d"),
        );
        assert_eq!(
            [
                times(&journal, "both -> done"),
                times(&journal, "hi granted")
            ],
            [joined, sent],
            "{script}\n{journal}"
        );
        assert_eq!(
            journal.matches("is a branch of #1").count(),
            journal.matches("branch #").count(),
            "{journal}"
        );
    }
}

#[test]
fn of_two_messages_that_race_only_the_first_goes_out() {
    let yaml = "
journey: race
entry: [ { event: go } ]
steps:
  both: { parallel: { branches: [a, b], join: first } }
  a: { message: { content: hi, channels: [push] } }
  b: { message: { content: hi, channels: [sms] } }
";
    let journal = journal(yaml, "event go");
    assert_eq!(
        ["granted on push", "granted on sms"].map(|it| times(&journal, it)),
        ["01-05 09:00", ""]
    );
}

#[test]
fn an_instance_counts_once_however_many_branches_it_has() {
    let counted = |yaml: &str| {
        let mut world = World::new(&format!("{yaml}{HI}"));
        world.script("event ordered");
        let counts = world.counts().into_values().next().unwrap();
        (counts.active(), counts.parked(), counts.people())
    };
    assert_eq!(counted(ORDER), (1, 0, 1));
    let failing = ORDER.replace("delay: 2h", "update: { vars.x: 1 / 0 }");
    assert_eq!(counted(&failing), (0, 1, 1));
}

#[test]
fn branches_share_variables_and_an_exit_withdraws_messages_of_ended_branches() {
    let mut world = World::new(&format!("{ORDER}{HI}"));
    world.script("event ordered\n12:00 event cancelled\nclaim");
    assert!(
        !world.has_claimed() && world.state.instances.is_empty(),
        "{}",
        world.journal()
    );
    world.script("event ordered\nevent paid\nadvance 3h");
    assert_eq!(
        world.state.profile.traits["paid"],
        journey_types::Value::Bool(true)
    );
}

#[test]
fn branches_nest_and_a_second_round_waits_for_its_own_event() {
    let nested = ORDER.replace("ship: { delay: 2h, next: tell }", "ship: { parallel: { branches: [a, b], join: first }, next: tell }\n  a: { delay: 1h }\n  b: { delay: 2h }");
    let journal = journal(
        &nested.replace("(false) }", "(false) }, next: both"),
        "event ordered; event paid; 12:30 event paid; advance 30d",
    );
    assert_eq!(
        times(&journal, "both -> done"),
        "01-05 10:00, 01-05 12:30",
        "{journal}"
    );
}

#[test]
fn a_journey_starts_another_signals_it_alone_and_awaits_its_end() {
    let yaml = "
journey: loan
entry: [ { event: applied } ]
steps:
  begin: { start_journey: { journey: check, key: \"'k1'\", input: { id: 7 } }, next: rest }
  rest: { delay: 1h, next: hurry }
  hurry: { signal_journey: { journey: check, event: hurry }, next: wait }
  wait: { await_journey: { journey: check, outcomes: [completed] }, timeout: { after: 1d, next: end }, next: say }
  say: { message: { content: hi, channels: [push] } }
---
journey: check
entry: [ { api: enroll } ]
key: input.id
exit: [ { event: fraud, match_key: false } ]
steps:
  idle: { wait_until: [ { event: hurry, match_key: false, where: \"input.id == 7 && instance.key == 'k1'\", next: work }, { after: 9d } ] }
  work: { delay: 30m }
---
journey: other
entry: [ { event: hurry } ]
steps: { say: { message: { content: hi, channels: [sms] } } }
";
    assert_eq!(
        times(&journal(yaml, "event applied; advance 30d"), "hi granted"),
        "01-05 10:30"
    );
    assert_eq!(
        times(
            &journal(yaml, "event applied; 10:10 event fraud; advance 30d"),
            "hi granted"
        ),
        ""
    );
}

#[test]
fn a_journey_that_starts_itself_for_ever_parks() {
    let journal = journal(
        "journey: a\nentry: [ { api: enroll } ]\nsteps: { s: { start_journey: { journey: a } } }\n",
        "enroll a",
    );
    assert!(
        journal.contains("journeys start journeys more than 16 deep"),
        "{journal}"
    );
}

#[test]
fn each_missing_trait_is_asked_for_once_within_one_budget_for_all_journeys() {
    let asker = |id| {
        format!(
            "---\njourney: {id}\nentry: [ {{ event: seen }} ]\nsteps: {{ q: {{ ask: {{ traits: [size, city, age], content: hi, channels: [push] }} }} }}\n"
        )
    };
    let journal = journal(
        &(asker("a") + &asker("b")),
        "event identify city=Ulm; event seen; advance 1d; event seen; advance 7d; event seen; advance 8d; event seen",
    );
    assert_eq!(
        ["asked for size", "asked for age", "hi granted"].map(|it| times(&journal, it)),
        ["01-05 09:00", "01-13 09:00", "01-05 09:00, 01-13 09:00"],
        "{journal}"
    );
}

#[test]
fn the_best_placement_follows_responses_unless_a_preference_is_set() {
    let yaml = "journey: news\nentry: [ { event: go } ]\nsteps: { say: { message: { content: hi, channels: [push, sms], placement: best } } }\n";
    let clicks =
        "19:10 event message_clicked channel=sms; event message_opened channel=sms; day 2026-01-06";
    for (before, channel, sent) in [
        ("day 2026-01-06", "push", "01-06 08:00"),
        ("event go; day 2026-01-06", "sms", "01-06 08:00"),
        (clicks, "sms", "01-06 19:00"),
        (
            &format!("{clicks}; event identify preferred_channel=push preferred_hour=12"),
            "push",
            "01-06 12:00",
        ),
    ] {
        let journal = journal(yaml, &format!("{before}; 08:00 event go; advance 2d"));
        assert_eq!(
            times(&journal, &format!("granted on {channel}")),
            sent,
            "{journal}"
        );
    }
}

#[test]
fn content_goes_by_stage_then_tone_and_is_calm_in_a_struggle() {
    let yaml = "
policy: house
detectors: {}
---
journey: say
entry: [ { event: go } ]
steps:
  note: { update: { lifecycle: entry.properties.stage }, next: say }
  say: { message: { content: c, channels: [push] } }
---
content: c
variants:
  - { channel: push, tone: calm, body: calm }
  - { channel: push, body: 'plain {{ customer.segments | length }}' }
  - { channel: push, stage: new, body: new }
  - { channel: push, locale: de, body: de }
";
    for (before, stage, body) in [
        ("x", "old", "plain 0"),
        ("identify tone=calm", "old", "calm"),
        ("identify tone=calm", "new", "new"),
        ("identify tone=calm locale=de", "new", "de"),
        ("a_failed\nevent a_failed", "old", "calm"),
    ] {
        let mut world = World::new(yaml);
        world.script(&format!("event {before}\nevent go stage={stage}"));
        assert_eq!(world.texts()[0]["body"], body);
    }
}
