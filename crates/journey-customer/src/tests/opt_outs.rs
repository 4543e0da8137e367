//! Consent does not depend on the order of events, and no opt-out is ignored.

use std::collections::BTreeMap;

use journey_types::Value;

use super::script::World;
use crate::kernel::Command;
use crate::profile::IngestMode;

const NEWS: &str = "
policy: house
purposes: { marketing: { default: granted }, product_news: { default: granted } }
---
journey: news
entry: [ { event: start } ]
policy: { purpose: marketing }
steps: { say: { message: { content: note, channels: [email] } } }
---
content: note
variants: [ { channel: email, subject: Hi, body: Hi } ]
";

fn after(lines: &[&str]) -> World {
    let mut world = World::new(NEWS);
    lines
        .iter()
        .for_each(|line| world.script(&format!("event {line}")));
    world
}

fn is_mailed(world: &mut World) -> bool {
    let n_before = world.state.outbox.len();
    world.script("event start");
    world.state.outbox.len() > n_before
}

fn send(world: &mut World, name: &str, property: &str, value: Value) {
    let mut event = world.new_event(name);
    event.properties.insert(property.to_owned(), value);
    world.command(&Command::ingest(event, IngestMode::Live));
}

fn view_page(world: &mut World, is_granted: bool) {
    let nest = |name: &str, value| Value::Map(BTreeMap::from([(name.to_owned(), value)]));
    let preferences = nest(
        "categoryPreferences",
        nest("Marketing", Value::Bool(is_granted)),
    );
    world.script("advance 1m");
    send(
        world,
        "page_viewed",
        "context",
        nest("consent", preferences),
    );
}

#[test]
fn the_newest_explicit_answer_counts_in_every_order() {
    let yes = "consent purpose=marketing granted=true";
    for (answers, expected) in [
        ([(yes, 1), ("unsubscribed", 3), (yes, 5)], true),
        (
            [(yes, 1), ("unsubscribed purpose=marketing", 3), (yes, 5)],
            true,
        ),
        ([(yes, 1), (yes, 3), ("unsubscribed", 5)], false),
        (
            [(yes, 1), (yes, 5), ("unsubscribed purpose=marketing", 5)],
            false,
        ),
    ] {
        let lines =
            answers.map(|(line, hour)| format!("{line} @occurred=2026-01-05T0{hour}:00:00Z"));
        for order in [
            [0, 1, 2],
            [0, 2, 1],
            [1, 0, 2],
            [1, 2, 0],
            [2, 0, 1],
            [2, 1, 0],
        ] {
            let lines = order.map(|idx| lines[idx].as_str());
            assert_eq!(is_mailed(&mut after(&lines)), expected, "{lines:?}");
        }
    }
}

#[test]
fn a_cookie_banner_never_overrides_an_explicit_no() {
    for no in ["unsubscribed", "unsubscribed purpose=marketing"] {
        let mut world = World::new(NEWS);
        world.script(&format!("event {no}"));
        view_page(&mut world, true);
        assert!(!is_mailed(&mut world), "{no}");
    }
    let mut world = World::new(NEWS);
    view_page(&mut world, false);
    assert!(!is_mailed(&mut world));
    view_page(&mut world, true);
    assert!(is_mailed(&mut world));
    world.script("event unsubscribed @occurred=2026-01-01T00:00:00Z");
    assert!(!is_mailed(&mut world));
}

#[test]
fn usual_spellings_of_an_opt_out_count() {
    for line in [
        "Unsubscribed",
        "unsubscribed purpose= channel=",
        "unsubscribed channel=EMAIL",
        "unsubscribed channel=e-mail",
        "unsubscribed channel=sms,email",
        "unsubscribed Purpose=Marketing",
        "unsubscribed purpose=all",
        "consent granted=false",
        "consent purpose=marketing granted=0",
        "consent purpose=marketing granted=no",
        "consent purpose=marketing granted=FALSE",
        "consent purpose=marketing granted=",
    ] {
        let mut world = after(&[line]);
        assert!(!is_mailed(&mut world), "{line}");
        assert!(!world.journal().contains("widened"), "{line}");
    }
    let mut world = after(&[]);
    let list = ["Product News", "marketing"].map(Value::text);
    send(
        &mut world,
        "unsubscribed",
        "purpose",
        Value::List(list.into()),
    );
    assert!(!is_mailed(&mut world));
    assert!(world.journal().contains("opted out of product_news"));
}

#[test]
fn an_opt_out_that_is_not_understood_is_widened_and_reported() {
    for (line, warning) in [
        ("unsubscribed channel=web", r#"channel "web" is unknown"#),
        ("unsubscribed channel=7", r#"channel "7" is unknown"#),
        (
            "unsubscribed purpose=newsleter",
            r#"purpose "newsleter" is unknown"#,
        ),
        (
            "consent purpose=marketing granted=perhaps",
            r#"`granted` is "perhaps""#,
        ),
    ] {
        let mut world = after(&[line]);
        assert!(!is_mailed(&mut world), "{line}");
        assert!(world.journal().contains(warning), "{}", world.journal());
    }
}

#[test]
fn an_answer_about_something_else_stops_no_mail() {
    for line in [
        "unsubscribed channel=sms",
        "unsubscribed purpose=product_news",
        "consent purpose=analytics granted=false",
        "consent analytics=false",
    ] {
        assert!(is_mailed(&mut after(&[line])), "{line}");
    }
}

#[test]
fn the_channel_of_the_event_does_not_narrow_an_opt_out() {
    let mut world = after(&[]);
    let mut event = world.new_event("unsubscribed");
    event.channel = Some("sms".to_owned());
    world.command(&Command::ingest(event, IngestMode::Live));
    assert!(!is_mailed(&mut world));
}
