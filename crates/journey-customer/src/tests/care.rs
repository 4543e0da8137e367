//! A customer's emotions and struggles change the decisions of journeys.

use super::script::{World, run};

const BANK: &str = "
policy: house
purposes: { marketing: { default: granted } }
detectors: { error_then_exit: false }
contagion: [ { struggle_in: reset, suspend: ['promo/*'], slow: [statement], for: 10h } ]
---
journey: reset
entry: [ { event: reset_asked } ]
goals: [ { id: done, event: reset_done, exit: true } ]
steps: { wait: { delay: 9d } }
---
content: hi
variants: [ { channel: push, body: Hi } ]
";

const FAILS_TWICE: &str = "event reset_asked\n09:20 event reset_failed\n09:30 event reset_failed";

/// A journey that sends a message an hour after `go`.
fn writer(id: &str, policy: &str) -> String {
    format!(
        "{BANK}---
journey: {id}
entry: [ {{ event: go }} ]
policy: {{ {policy} }}
steps:
  wait: {{ delay: 1h, next: say }}
  say: {{ message: {{ content: hi, channels: [push] }} }}
"
    )
}

/// The day and minute of each line that contains `words`.
pub(super) fn times(journal: &str, words: &str) -> String {
    let lines = journal.lines().filter(|line| line.contains(words));
    lines.map(|line| &line[..11]).collect::<Vec<_>>().join(", ")
}

/// The end time of a wait for `condition` that `go` started.
pub(super) fn met(policy: &str, condition: &str, script: &str) -> String {
    let yaml = format!(
        "policy: house
{policy}
---
journey: watch
entry: [ {{ event: go }} ]
steps:
  wait: {{ wait_until: [ {{ when: \"{condition}\", next: met }}, {{ after: 300d, next: end }} ] }}
  met: {{ delay: 300d }}
"
    );
    times(&run(&yaml, &script.replace("; ", "\n")), "wait -> met")
}

#[test]
fn a_struggle_suspends_slows_or_leaves_other_journeys_until_its_goal() {
    for (id, policy, sent) in [
        ("promo/loan", "", "01-05 12:30"),
        ("statement", "", "01-05 12:00"),
        ("news", "purpose: marketing", "01-05 12:00"),
        ("tips", "when_struggling_elsewhere: suspend", "01-05 12:30"),
        ("tips", "when_struggling_elsewhere: slow", "01-05 12:00"),
        ("receipt", "", "01-05 10:00"),
    ] {
        let journal = run(
            &writer(id, policy),
            &format!("event go\n{FAILS_TWICE}\n12:00 event reset_done\nadvance 5d"),
        );
        assert_eq!(
            times(
                &journal,
                "a struggle began: in reset the same thing failed again"
            ),
            "01-05 09:30"
        );
        assert_eq!(
            times(&journal, "a struggle ended: reset reached its goal"),
            "01-05 12:00"
        );
        assert_eq!(times(&journal, "hi granted"), sent, "{id} {policy}");
        assert_eq!(
            journal.contains("struggle: in reset"),
            sent == "01-05 12:00"
        );
    }
}

#[test]
fn a_cap_shrinks_for_who_is_unhappy_and_grows_as_that_fades() {
    let yaml = "
policy: house
caps: { pitches: { max: 3, shrinks_to: 1, per: 30d, for: 20d } }
---
journey: pitch
entry: [ { event: go } ]
reentry: { concurrent: 3 }
steps: { say: { message: { content: hi, channels: [push] } } }
";
    // From -0.6 to -0.25, where half a message of two is taken, are 72 h × log2(2.4) = 90 h 56 min.
    for (score, third) in [(5, "01-05 09:00"), (3, "01-05 09:00"), (1, "01-09 03:5")] {
        let journal = run(
            &format!("{yaml}{}", super::together::HI),
            &format!("event csat score={score}\nevent go\nevent go\nevent go\nadvance 9d"),
        );
        let sent = times(&journal, "hi granted");
        let expected = format!("01-05 09:00, 01-05 09:00, {third}");
        assert!(sent.starts_with(&expected), "{journal}");
    }
}

#[test]
fn surveys_are_counted_at_the_step_with_their_expectation_gap() {
    let mut world = World::new(BANK);
    world.script(
        "event csat score=5
event reset_asked
event csat score=2 expected=5
event csat score=4
event csat score=9
event nps score=10 expected=8",
    );
    let counts = world.counts().into_values().find_map(|it| it.care).unwrap();
    let told = counts.steps["wait"].surveys.iter();
    let told = told.map(|(name, it)| (&**name, it.n_answers, it.sum, it.n_expecting, it.gap_sum));
    assert_eq!(
        told.collect::<Vec<_>>(),
        [("csat", 2, 600, 1, -300), ("nps", 1, 1_000, 1, 200)]
    );
}

#[test]
fn without_a_goal_a_struggle_decays_and_contagion_expires() {
    // 0.75 has become 0.4 after 24 h × log2(0.75 / 0.4) = 21 h 46 min.
    for (id, policy, sent) in [
        ("news", "purpose: marketing", "01-06 07:16"),
        ("statement", "", "01-05 19:30"),
        ("promo/loan", "", "01-05 20:00"),
    ] {
        let journal = run(
            &writer(id, policy),
            &format!("event go\n{FAILS_TWICE}\nadvance 5d"),
        );
        assert_eq!(
            times(&journal, "a struggle ended: nothing more went wrong"),
            "01-06 07:16"
        );
        assert_eq!(times(&journal, "hi granted"), sent, "{id}");
    }
}

#[test]
fn a_message_that_was_granted_before_the_struggle_is_not_dispatched_in_it() {
    for (id, policy) in [("news", "purpose: marketing"), ("promo/loan", "")] {
        let mut world = World::new(&writer(id, policy).replace("1h", "1m"));
        world.script(&format!("event go\n{FAILS_TWICE}\nclaim"));
        assert!(!world.has_claimed(), "{}", world.journal());
        world.script("12:00 event reset_done\nadvance 1s\nclaim");
        assert!(world.has_claimed(), "{}", world.journal());
    }
}

#[test]
fn the_failure_that_begins_a_struggle_starts_no_sales_pitch() {
    let yaml = writer("news", "purpose: marketing").replace("delay: 1h, next: say", "wait_until: [ { when: \"history.count('reset_failed') == 2\", next: say }, { after: 9d, next: end } ]");
    let journal = run(
        &yaml,
        &format!("event go\n{FAILS_TWICE}\n12:00 event reset_done"),
    );
    assert_eq!(times(&journal, "hi granted"), "01-05 12:00");
}

#[test]
fn each_detector_finds_its_evidence_with_the_last_event_and_can_be_switched_off() {
    for (detector, setting, script) in [
        (
            "repeated_failure",
            "true",
            "event a_failed; 10:30 event a_failed; event b_failed; 11:00 event a_failed",
        ),
        (
            "rage_clicks",
            "{ times: 3 }",
            "event clicked target=a; event clicked target=b; event clicked target=a; 11:00 event clicked target=a; event clicked target=a; event clicked target=a",
        ),
        (
            "error_codes",
            "true",
            "event x status=404; event x error=null; event x error_code=0; 11:00 event x status=503",
        ),
        (
            "channel_hopping",
            "true",
            "event x topic=bill channel=web; event x topic=bill channel=chat; event x topic=bill channel=web; event x topic=move channel=call; 11:00 event x topic=bill channel=call",
        ),
        (
            "negative_text",
            "true",
            "event x sentiment=-0.4; 11:00 event x sentiment=-0.6",
        ),
        (
            "no_progress",
            "{ from: a, to: b, within: 30m }",
            "event a; 09:20 event b; 10:30 event a; advance 1d",
        ),
        (
            "back_and_forth",
            "true",
            "event a; event b; event a; 10:58 event a; event b; event a; 11:00 event b",
        ),
    ] {
        let (condition, script) = (
            format!("'{detector}' in struggle.reasons"),
            format!("event go; {script}"),
        );
        let found = |setting: &str| {
            met(
                &format!("detectors: {{ {detector}: {setting} }}"),
                &condition,
                &script,
            )
        };
        assert_eq!(
            [found(setting), found("false")],
            ["01-05 11:00", ""],
            "{detector}"
        );
    }
}

#[test]
fn signals_move_an_emotion_and_fading_alone_wakes_a_condition() {
    let policy = "signals: [ { event: cut_off, value: event.properties.hours / 10.0, weights: { valence: -1, urgency: 1 } } ]";
    assert_eq!(
        met(
            policy,
            "emotion.valence < -0.5",
            "event go; event cut_off hours=3; 10:00 event cut_off hours=3"
        ),
        "01-05 10:00"
    );
    assert_eq!(
        met(
            policy,
            "emotion.urgency < 0.2",
            "event cut_off hours=8; event go; advance 9d"
        ),
        "01-05 21:00"
    );
    assert_eq!(
        met(
            policy,
            "emotion.valence > -0.4",
            "event cut_off hours=8; event go; advance 9d"
        ),
        "01-08 09:00"
    );
}

#[test]
fn surveys_and_notes_count_by_their_confidence() {
    for (condition, event) in [
        ("emotion.valence == -0.6", "csat score=1"),
        ("emotion.trust == 0.5", "nps score=10"),
        ("emotion.effort == 0.6", "ces score=1"),
        (
            "emotion.valence == -0.2",
            "agent_note sentiment=-1 confidence=0.5",
        ),
    ] {
        assert_eq!(
            met(
                "detectors: {}",
                condition,
                &format!("event go; 10:00 event {event}")
            ),
            "01-05 10:00",
            "{event}"
        );
    }
}

#[test]
fn hesitation_and_intent_are_read_by_name_and_an_intent_expires() {
    let policy = "intents: { leave: { events: { terms_read: 0.4, renewed: -1 }, half_life: 1h } }";
    let pages = "event go; event x page=pay; 09:02 event x page=terms; 09:07 event x page=pay";
    assert_eq!(
        met(
            policy,
            "hesitation.page == 'pay' && hesitation.returns == 1 && hesitation.seconds == 420 && hesitation.dwell_seconds == 300",
            pages
        ),
        "01-05 09:07"
    );
    assert_eq!(
        met(
            policy,
            "intent.leave > 0.55",
            "event go; event terms_read; event renewed; event terms_read; 10:00 event terms_read"
        ),
        "01-05 10:00"
    );
    assert_eq!(
        met(
            policy,
            "intent.leave == 0",
            "event terms_read; event go; advance 1d"
        ),
        "01-05 14:19"
    );
}

#[test]
fn nothing_is_kept_of_who_has_no_trouble_nor_where_no_document_asks() {
    let unasked = BANK.split_once("---").unwrap().1;
    for (yaml, script) in [
        (BANK, "event seen page=home\nevent bought"),
        (
            unasked,
            "event a_failed\nevent a_failed\nevent csat score=1",
        ),
    ] {
        let mut world = World::new(yaml);
        world.script(script);
        assert_eq!(
            (&*world.state.care, world.state.next_wake_at()),
            (&crate::insight::Care::default(), None)
        );
    }
}

#[test]
fn a_goal_ends_a_struggle_unless_enough_evidence_remains() {
    // Two unhappy texts make 0.51, four 0.76.
    for (n_texts, sent) in [(2, "01-05 12:00"), (4, "")] {
        let texts = "event chat sentiment=-0.9\n".repeat(n_texts);
        let journal = run(
            &writer("news", "purpose: marketing"),
            &format!("event go\n{FAILS_TWICE}\n{texts}12:00 event reset_done"),
        );
        assert_eq!(times(&journal, "hi granted"), sent, "{journal}");
    }
}

#[test]
fn a_failure_belongs_to_a_journey_that_has_ended_and_waits_for_its_goal() {
    let yaml = writer("statement", "")
        .replace("delay: 9d", "delay: 1m")
        .replace("exit: true", "within: 1d");
    for failure in ["reset_failed", "resetFailed", "Reset.Failed"] {
        let fails = FAILS_TWICE.replace("reset_failed", failure);
        let journal = run(&yaml, &format!("event go\n{fails}\n12:00 event reset_done"));
        assert_eq!(times(&journal, "hi granted"), "01-05 12:00", "{journal}");
    }
}

#[test]
fn the_next_channel_waits_for_the_end_of_a_struggle_and_is_not_given_up() {
    let yaml = writer("news", "purpose: marketing")
        .replace("delay: 1h", "delay: 19m")
        .replace("channels: [push]", "channels: [push, sms]")
        .replace("body: Hi }", "body: Hi }, { channel: sms, body: Hi }");
    let mut world = World::new(&yaml);
    world.script("event go\nevent reset_asked\n09:20 event reset_failed\nclaim");
    world.script("event reset_failed\nfail\nclaim\n12:00 event reset_done\nadvance 1s\nclaim");
    let journal = world.journal();
    assert_eq!(
        times(&journal, "hi granted on sms"),
        "01-05 09:20",
        "{journal}"
    );
    assert_eq!(
        times(&journal, "claimed: attempt"),
        "01-05 09:20, 01-05 12:00",
        "{journal}"
    );
}

#[test]
fn a_digest_that_a_struggle_has_held_goes_out_when_it_ends() {
    let yaml = writer("news", "purpose: marketing")
        .replace("delay: 1h", "delay: 1m")
        .replace(
            "contagion:",
            "caps: { few: { max: 1, per: 1h, then: digest, content: hi } }\ncontagion:",
        );
    let journal = run(
        &yaml,
        &format!(
            "event go\n09:02 claim\nack\nevent go\n{FAILS_TWICE}\n12:00 event reset_done\nadvance 2d"
        ),
    );
    assert_eq!(
        times(&journal, "hi granted"),
        "01-05 09:01, 01-05 12:00",
        "{journal}"
    );
}

#[test]
fn a_suspension_names_which_of_two_struggles_caused_it() {
    let pay = "---\njourney: pay\nentry: [ { event: pay_asked } ]\nsteps: { wait: { delay: 9d } }";
    let journal = run(
        &(writer("promo/loan", "") + pay),
        &format!("event go\nevent pay_asked\nevent pay_failed\nevent pay_failed\n{FAILS_TWICE}"),
    );
    let told = "#1 pauses until a struggle ends: in reset the same thing failed again";
    assert_eq!(times(&journal, told), "01-05 09:30", "{journal}");
}

#[test]
fn a_click_is_evidence_once_and_the_report_of_a_gateway_never() {
    let clicks = |n| "; advance 1s; event clicked target=a".repeat(n);
    let bounces = "; event message_bounced status=550".repeat(4);
    for (events, condition, at) in [
        (clicks(4), "struggle.score >= 0.5", "01-05 09:00"),
        (clicks(7), "struggle.active", ""),
        (clicks(8), "struggle.active", "01-05 09:00"),
        (bounces, "struggle.score > 0", ""),
    ] {
        assert_eq!(
            met("detectors: {}", condition, &format!("event go{events}")),
            at,
            "{events}"
        );
    }
}

#[test]
fn a_click_on_a_page_is_no_move_and_a_visit_ends_by_time() {
    let visit = "event screen_viewed name=pay; 09:01 event clicked; 09:02 event screen_viewed name=terms; 09:03 event go";
    for (condition, at) in [
        (
            "hesitation.page == 'terms' && hesitation.dwell_seconds == 120",
            "01-05 09:03",
        ),
        ("hesitation.page == ''", "01-05 09:32"),
    ] {
        assert_eq!(
            met("detectors: {}", condition, &format!("{visit}; advance 1h")),
            at,
            "{condition}"
        );
    }
}

#[test]
fn the_happier_path_counts_customer_events_but_no_receipts() {
    let mut world = World::new(BANK);
    world.script(&format!(
        "{FAILS_TWICE}\nevent message_delivered\nevent help_read\nevent seen\nevent reset_done"
    ));
    let moves = world.facts.iter().filter_map(|fact| {
        let crate::kernel::FactBody::Care(crate::insight::CareFact::Counted { counts, .. }) =
            &fact.body
        else {
            return None;
        };
        counts.next_moves.first_key_value()
    });
    let moves: Vec<_> = moves
        .map(|(event, how)| (event.as_str(), how.n_recovered))
        .collect();
    assert_eq!(moves, [("help_read", 1)]);
}

#[test]
fn a_sentiment_on_another_scale_is_ignored_and_reported() {
    for sentiment in ["2", "-3", "negative"] {
        let mut world = World::new(BANK);
        world.script(&format!("event review sentiment={sentiment}"));
        let care = &world.state.care;
        assert_eq!(care.curve[0].signal, "review (its value does not read)");
        assert_eq!(care.emotion(world.now), crate::insight::Emotion::default());
        assert!(care.struggles.evidence.is_empty());
    }
}

#[test]
fn an_imported_survey_moves_the_emotion_and_counts_for_no_step() {
    let journal = run(
        BANK,
        "event reset_asked\n10:00 history csat score=1\n11:00 event csat score=5",
    );
    assert_eq!(
        times(&journal, "feels valence -0.60"),
        "01-05 10:00",
        "{journal}"
    );
    // Once as a signal, once as an answer.
    assert_eq!(
        times(&journal, "emotion counts updated for reset"),
        "01-05 11:00, 01-05 11:00"
    );
}
