//! Changes in words, the comparison with published versions, and the `migrate` section.

use journey_client::wire;
use journey_edit::Value;

use super::changes::{between, list};
use super::choice::{Choice, LiveJourney, Rollout};
use super::compared::{Compared, Version};
use crate::shell::visit::Sent;
use crate::widgets::graph::Subjects;

const JOURNEY: &str = "\
journey: hello
entry: [{ event: signed_up }]
steps:
  rest: { delay: 2d, next: greet } # not too early
  greet: { message: { content: hi, channels: [email] }, next: end }
";

fn words(old: &str, new: &str) -> Vec<String> {
    let read = |text| journey_edit::documents(text).unwrap().pop();
    let (old, new) = (
        read(old).map_or(Value::Null, |it| it.value),
        read(new).unwrap(),
    );
    let changes = between(&new.kind, &old, &new.value, &Subjects::default());
    assert!(!list(&changes).into_string().contains("<script>"));
    let lines = changes
        .iter()
        .map(|it| format!("{}: {} -> {}", it.subject, it.before, it.after));
    lines.collect()
}

#[test]
fn each_change_of_a_journey_is_described_once() {
    for (from, to, expected) in [
        ("2d", "5d", "Step: Wait 2 days -> Wait 5 days"),
        (
            "signed_up",
            "paid",
            "Trigger: Event signed_up -> Event paid",
        ),
        (
            "next: greet",
            "next: end",
            "Step after “Wait 2 days”: Hi -> End",
        ),
        ("steps:", "title: <script>\nsteps:", "Title:  -> <script>"),
        (
            "signed_up",
            "signed_up, max_age: 1d",
            "Trigger “Event signed_up” › Max age:  -> 1 day",
        ),
        (
            "steps:",
            "policy: { holdout: 5% }\nsteps:",
            "Sending rules › Holdout:  -> 5%",
        ),
    ] {
        assert_eq!(words(JOURNEY, &JOURNEY.replace(from, to)), [expected]);
    }
    let new = [
        "Trigger:  -> Event signed_up",
        "Step:  -> Wait 2 days",
        "Step:  -> Email: Hi",
    ];
    assert_eq!(words("", JOURNEY), new);
}

#[test]
fn messages_are_compared_by_variant_and_segments_by_condition() {
    let old = "content: hi\nvariants: [{ channel: email, subject: Hi, body: Hello }]";
    let new = "content: hi\nvariants: [{ channel: email, locale: de, subject: Hallo }, \
               { channel: email, subject: Hey, body: Hello }]";
    let expected = [
        "Email, de › Subject:  -> Hallo",
        "Email › Subject: Hi -> Hey",
    ];
    assert_eq!(words(old, new), expected);
    let segment = "segment: gold\nwhen: has(customer.traits.plan)";
    let condition = crate::widgets::condition::describe("has(customer.traits.plan)");
    assert_eq!(words("", segment), [format!("Condition:  -> {condition}")]);
}

/// A draft that started from version 1.
fn compared(text: &str, base: Option<&str>, live: Option<(u32, &str)>) -> Compared {
    let base = base.map(|source| wire::DraftBase {
        kind: "journey".to_owned(),
        id: "hello".to_owned(),
        version: 1,
        source: source.to_owned(),
    });
    let draft = wire::Draft {
        text: text.to_owned(),
        bases: base.into_iter().collect(),
        ..Default::default()
    };
    let mut compared = Compared::of_draft(&draft).remove(0);
    compared.live = live.map(|(number, source)| Version::of(number, source));
    compared
}

#[test]
fn only_a_change_on_both_sides_is_a_conflict() {
    let (mine, theirs) = (&JOURNEY.replace("2d", "3d"), &JOURNEY.replace("2d", "4d"));
    let (mine, theirs, old) = (mine.as_str(), theirs.as_str(), JOURNEY);
    for (text, base, live, expected) in [
        (mine, Some(old), Some((1, old)), (true, false)),
        (mine, Some(old), Some((3, old)), (true, false)),
        (mine, Some(old), Some((2, theirs)), (true, true)),
        (mine, Some(old), Some((2, mine)), (false, false)),
        (old, Some(old), Some((2, theirs)), (false, false)),
        (mine, Some(old), None, (true, true)),
        (mine, None, Some((1, theirs)), (true, true)),
        (mine, None, None, (true, false)),
    ] {
        let it = compared(text, base, live);
        assert_eq!((it.is_changed(), it.has_conflict()), expected, "{it:?}");
    }
}

#[test]
fn the_choice_alone_decides_the_migration() {
    let earlier = format!("{JOURNEY}migrate: {{ map: {{ rest: exit }}, timers: restart }}\n");
    let journey = compared(
        &earlier.replace("2d", "3d"),
        Some(&earlier),
        Some((1, &earlier)),
    );
    let live = LiveJourney {
        idx: 0,
        inside: vec![("rest".to_owned(), 1), ("deleted".to_owned(), 1)],
        is_cosmetic: false,
        has_same_hash: false,
    };
    let fields = [("timers.hello", "recompute"), ("at.hello.deleted", "greet")];
    let fields = Sent::of(
        fields
            .map(|(name, value)| (name.into(), value.into()))
            .into(),
    );
    let published = |rollout| {
        let section = Choice(&fields).migration(rollout, &journey, &live);
        let source = journey.source_with(section).unwrap();
        assert!(source.contains("# not too early"), "{source}");
        let document = journey_edit::document(&source, "journey", "hello").unwrap();
        document.value.get("migrate").cloned()
    };
    assert_eq!(published(Rollout::NewCustomers), None);
    assert_eq!(published(Rollout::Canary), None);
    let section = published(Rollout::Everyone).unwrap();
    assert_eq!(section.get("timers"), Some(&"recompute".into()));
    let map = Value::map([("deleted", "greet".into())]);
    assert_eq!(section.get("map"), Some(&map));
}

#[test]
fn a_broadcast_cannot_be_published_for_a_past_time() {
    let at = |id: &str, time: &str| {
        let journey = JOURNEY.replace("hello", id);
        journey.replace(
            "event: signed_up",
            &format!("schedule: '{time}', zone: UTC"),
        )
    };
    let now = "2030-06-01T00:00:00Z".parse().unwrap();
    let check = |text: &str, live| compared(text, None, live).check_schedule(now);
    let past = at("broadcast/sale", "2030-05-01 09:00");
    let error = check(&past, None).unwrap_err().to_string();
    assert!(error.contains("in the past"), "{error}");
    check(&at("broadcast/sale", "2030-07-01 09:00"), None).unwrap();
    check(&at("broadcast/sale", "0 9 1 * *"), None).unwrap();
    check(&at("sale", "2030-05-01 09:00"), None).unwrap();
    // A broadcast that was sent can still be edited.
    check(&past.replace("2d", "3d"), Some((1, &past))).unwrap();
}
