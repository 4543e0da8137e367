//! Milestones and public reasons: which instance gets them, and what is recorded.

use std::collections::BTreeMap;

use journey_content::PUBLIC_REASON;
use journey_model::{DefaultReasons, PUBLIC_REASON_SIZE_BYTES_MAX};

use super::script::World;
use crate::insight::{Choice, Question};
use crate::kernel::{Command, Reply};

const DELIVERY: &str = r#"
journey: delivery
entry: [ { event: placed } ]
key: event.properties.order
milestones:
  - { id: placed, public_title: Ordered, event: placed, match_key: true, eta: 5d }
  - { id: shipped, public_title: Shipped, event: shipped, match_key: true, eta: event.properties.eta }
  - { id: delivered, public_title: Delivered, event: delivered, match_key: true }
steps:
  pack: { wait_until: [ { event: shipped, match_key: true }, { after: 9d } ], next: tell }
  tell: { message: { content: note, channels: [push] }, next: rest }
  rest: { delay: 30d }
---
content: note
variants: [ { channel: push, body: "Due {{ vars.milestones.shipped.eta | default('soon') }}" } ]
"#;

const NEWS: &str = r#"
journey: news
entry: [ { event: published } ]
steps: { tell: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: "{{ public_reason }}", html: "<p>{{ public_reason }}</p>" } ]
"#;

/// For each instance: its key, its reached milestones and its ETA.
fn progress(world: &World) -> Vec<String> {
    let lines = world.state.instances.values().map(|instance| {
        let plan = world.catalog.plan(&instance.journey, instance.version);
        let reached = instance.reached_milestones(plan.unwrap());
        let ids: Vec<&str> = reached.iter().map(|it| it.milestone.id.as_str()).collect();
        let eta = reached.last().and_then(|it| it.eta);
        let eta = eta.map_or_else(|| "-".to_owned(), ToString::to_string);
        let day: String = eta
            .chars()
            .filter(|it| it.is_ascii_digit() || *it == '-')
            .take(10)
            .collect();
        format!(
            "{} {} {day}",
            instance.key.as_deref().unwrap(),
            ids.join(",")
        )
    });
    lines.collect()
}

fn rendered(world: &World) -> BTreeMap<String, String> {
    world.texts().pop().unwrap()
}

fn recorded_reasons(world: &World) -> Vec<String> {
    let items = world.state.timeline_items(&[]).into_iter();
    let reasons = items.filter(|it| it.kind == PUBLIC_REASON);
    reasons
        .map(|it| it.field(PUBLIC_REASON).to_owned())
        .collect()
}

#[test]
fn a_milestone_reaches_only_its_order_and_the_message_of_the_same_turn() {
    let mut world = World::new(DELIVERY);
    world.script("event placed order=a\nadvance 1d\nevent placed order=b\nadvance 1h");
    world.script("event shipped order=b eta=2026-01-08\nevent shipped order=c eta=2026-02-02");
    let expected = ["a placed 2026-01-10", "b placed,shipped 2026-01-08"];
    assert_eq!(progress(&world), expected, "{}", world.journal());
    assert_eq!(rendered(&world)["body"], "Due 2026-01-08");
}

#[test]
fn the_latest_event_decides_the_eta_in_any_order_of_arrival() {
    let mut world = World::new(DELIVERY);
    world.script("event placed order=a\nadvance 1d");
    for (line, expected) in [
        ("shipped eta=soon", "placed,shipped 2026-01-10"),
        (
            "shipped eta=2026-01-07T15:00:00Z",
            "placed,shipped 2026-01-07",
        ),
        ("shipped", "placed,shipped 2026-01-07"),
        (
            "shipped eta=2026-01-20 @occurred=2026-01-05T12:00:00Z",
            "placed,shipped 2026-01-07",
        ),
        ("delivered", "placed,shipped,delivered -"),
    ] {
        world.script(&format!("advance 1m\nevent {line} order=a"));
        assert_eq!(progress(&world), [format!("a {expected}")], "{line}");
    }
    let (journal, failure) = (
        world.journal(),
        "milestone `shipped`: the value is not a time",
    );
    assert!(journal.contains(failure), "{journal}");
}

#[test]
fn a_pause_loses_no_milestone_and_imported_history_reaches_none() {
    let mut world = World::new(DELIVERY);
    world.script("event placed order=a\nask { pause: delivery, queue_events: true }");
    world.script("event placed order=b\nadvance 1m");
    world.script("event delivered order=a\nevent delivered order=b\nhistory shipped order=a");
    assert_eq!(progress(&world), ["a placed,delivered -"]);
    world.script("ask { resume: delivery }\nvisit");
    let expected = ["a placed,delivered -", "b placed,delivered -"];
    assert_eq!(progress(&world), expected, "{}", world.journal());
}

#[test]
fn the_default_reason_is_rendered_but_stores_nothing() {
    let mut world = World::new(NEWS);
    world.script("event published");
    let service = DefaultReasons::of(["en"]).message("service", None);
    assert_eq!(rendered(&world)["subject"], service);
    world.publish(&NEWS.replace("entry:", "public_title: Neues\nentry:"));
    world.script("event identify locale=de-AT\nevent published");
    let subject = &rendered(&world)["subject"];
    assert!(
        subject.starts_with("Diese Nachricht gehört zu „Neues“."),
        "{subject}"
    );
    assert!(!rendered(&world).contains_key(PUBLIC_REASON));
    assert_eq!(recorded_reasons(&world), [""; 0]);
}

#[test]
fn an_authors_reason_is_recorded_whole_in_the_customers_language_and_stays_text() {
    let long = "ü".repeat(PUBLIC_REASON_SIZE_BYTES_MAX / 2);
    let reasons = format!("public_reason: {{ en: 'You <b>asked</b>.', de: {long} }}\nentry:");
    let yaml = NEWS.replace("entry:", &reasons);
    let mut world = World::new(&yaml);
    world.script("event identify locale=it\nevent published");
    let html = &rendered(&world)["html"];
    assert!(html.starts_with("<p>You &lt;b&gt;asked&lt;"), "{html}");
    world.script("event identify locale=de_CH\nevent published");
    world.publish(&yaml.replace("tell: {", "tell: { public_reason: Of the step.,"));
    world.script("event published");
    assert_eq!(rendered(&world)[PUBLIC_REASON], "Of the step.");
    let expected = ["You <b>asked</b>.", &long, "Of the step."];
    assert_eq!(recorded_reasons(&world), expected);
}

fn offer(world: &mut World, placement: &str) -> Choice {
    let question = Question {
        placement: placement.parse().unwrap(),
        context: BTreeMap::new(),
    };
    let Ok(Reply::Decided(choice)) = world.decide(&Command::Decide(question.into())) else {
        panic!("no answer")
    };
    *choice
}

#[test]
fn every_arm_has_a_reason_and_an_authors_reason_is_recorded_once() {
    let mut world = World::new(
        "
policy: house
placements:
  plain: { arms: [sale] }
  home:
    arms: [sale, news]
    score: { sale: 2, news: 1 }
    public_reason: You shop here.
    public_reasons: { sale: You like sales. }
",
    );
    let plain = offer(&mut world, "plain");
    assert_eq!(
        plain.arms[0].public_reason,
        DefaultReasons::of(["en"]).offer
    );
    assert_eq!(plain.id, "");
    for _ in 0..2 {
        let arms = offer(&mut world, "home").arms.into_iter();
        let reasons: Vec<String> = arms.map(|it| it.public_reason).collect();
        assert_eq!(reasons, ["You like sales.", "You shop here."]);
    }
    assert_eq!(recorded_reasons(&world), ["You like sales."]);
}
