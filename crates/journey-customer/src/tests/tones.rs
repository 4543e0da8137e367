//! Tone learning: what counts, what overrides it, and whether it finds each customer's tone.

use journey_model::{Catalog, Source, check};
use journey_types::draw;

use super::script::World;

const TONES: [&str; 3] = ["plain", "warm", "brief"];

const SHOP: &str = "
policy: house
detectors: {}
---
journey: weekly
entry: [ { event: go } ]
steps: { send: { message: { content: note, channels: [push] } } }
---
content: note
learn_tones: [warm, brief]
variants:
  - { channel: push, body: plain }
  - { channel: push, tone: warm, body: warm }
  - { channel: push, tone: brief, body: brief }
  - { channel: push, tone: calm, body: calm }
  - { channel: push, locale: de, body: de }
";

struct Sent {
    body: String,
    why: String,
    effect_id: String,
}

fn send(world: &mut World) -> Sent {
    world.script("event go");
    let (effect, row) = world.state.outbox.iter().next().unwrap();
    let (message, customer) = (row.message().unwrap(), &world.state.key.customer);
    let sent = Sent {
        body: world.texts()[0]["body"].clone(),
        why: message.why.clone(),
        effect_id: format!("e1~0000000000000001~1~default~{customer}~7~{effect}~0"),
    };
    world.script("claim\nack");
    sent
}

fn respond(world: &mut World, name: &str, sent: &Sent) {
    world.script(&format!("event {name} effect_id={}", sent.effect_id));
}

/// The messages and responses of a tone, rounded to tenths.
fn totals(world: &World, tone: &str) -> String {
    let habit = world.state.learning.habits[&format!("tone:{tone}")];
    format!("{:.1} {:.1}", habit.sent, habit.responses)
}

/// A customer who has clicked every warm message among twelve.
fn fond_of_warm() -> World {
    let mut world = World::new(SHOP);
    for _ in 0..12 {
        let sent = send(&mut world);
        if sent.body == "warm" {
            respond(&mut world, "message_clicked", &sent);
        }
    }
    world
}

#[test]
fn without_responses_the_listed_tones_and_the_plain_variant_take_turns() {
    let mut world = World::new(SHOP);
    for _ in 0..6 {
        let sent = send(&mut world);
        let expected = format!("tone {} is being tried (0.0 responses", sent.body);
        assert!(sent.why.contains(&expected), "{}", sent.why);
    }
    assert_eq!(TONES.map(|it| totals(&world, it)), ["2.0 0.0"; 3]);
    assert_eq!(world.state.learning.habits.len(), 3);
}

#[test]
fn only_the_strongest_response_counts_for_the_tone_of_its_message() {
    let mut world = World::new(SHOP);
    let (first, second) = (send(&mut world), send(&mut world));
    for (name, expected) in [
        ("message_machine_clicked", "1.0 0.0"),
        ("message_opened", "1.0 0.5"),
        ("message_opened", "1.0 0.5"),
        ("message_clicked", "1.0 1.0"),
        ("message_clicked", "1.0 1.0"),
    ] {
        respond(&mut world, name, &first);
        assert_eq!(totals(&world, &first.body), expected, "{name}");
    }
    assert_eq!(totals(&world, &second.body), "1.0 0.0");
    respond(&mut world, "message_clicked", &second);
    respond(&mut world, "message_opened", &second);
    assert_eq!(totals(&world, &second.body), "1.0 1.0");
}

#[test]
fn the_trait_a_struggle_and_the_locale_override_the_learned_tone_and_teach_nothing() {
    let sent = send(&mut fond_of_warm());
    assert_eq!(sent.body, "warm");
    assert!(
        sent.why.contains("tone warm has the best response rate"),
        "{}",
        sent.why
    );
    for (script, body, why) in [
        (
            "event identify tone=brief",
            "brief",
            "the trait `tone` overrides",
        ),
        (
            "event identify tone=plain",
            "plain",
            "the trait `tone` overrides",
        ),
        (
            "event a_failed\nevent a_failed",
            "calm",
            "a struggle overrides",
        ),
        ("event identify locale=de", "de", "locale de"),
    ] {
        let mut world = fond_of_warm();
        world.script(script);
        let before = world.state.learning.habits.clone();
        let sent = send(&mut world);
        respond(&mut world, "message_clicked", &sent);
        assert_eq!(sent.body, body);
        assert!(sent.why.contains(why), "{}", sent.why);
        assert_eq!(world.state.learning.habits, before, "{script}");
    }
}

#[test]
fn a_content_without_learn_tones_is_unaffected() {
    let mut world = fond_of_warm();
    let before = world.state.learning.habits.clone();
    world.publish(&SHOP.replace("learn_tones: [warm, brief]\n", ""));
    let sent = send(&mut world);
    respond(&mut world, "message_clicked", &sent);
    assert_eq!(sent.body, "plain");
    assert!(!sent.why.contains("tone"), "{}", sent.why);
    assert_eq!(world.state.learning.habits, before);
}

#[test]
fn a_variant_that_does_not_render_is_skipped() {
    let mut world = World::new(&SHOP.replace("body: warm", "body: '{{ customer.traits.name }}'"));
    let mut bodies = [0; 4].map(|_| send(&mut world).body);
    bodies.sort();
    assert_eq!(bodies, ["brief", "brief", "plain", "plain"]);
}

#[test]
fn a_merge_adds_the_totals_and_they_halve_in_a_year() {
    let mut world = World::new(SHOP);
    let sent = send(&mut world);
    respond(&mut world, "message_clicked", &sent);
    let mut merged = crate::insight::Learning::clone(&world.state.learning);
    merged.merge_from(merged.clone());
    let next_year = world.now.plus(journey_types::TimeSpan::from_days(365));
    let habit = merged.habit(&format!("tone:{}", sent.body), next_year);
    assert_eq!(
        format!("{:.2} {:.2}", habit.sent, habit.responses),
        "1.00 1.00"
    );
}

#[test]
fn learn_tones_is_checked() {
    let checked = |yaml: &str| check(&[Source::new("test.yaml", yaml)], &Catalog::default());
    let more = ["a", "b", "c"].map(|it| format!("  - {{ channel: push, tone: {it}, body: x }}\n"));
    for (tones, error) in [
        ("[warn]", "did you mean `warm`?"),
        ("[plain]", "always takes part"),
        ("[warm, brief, a, b, c]", "at most 4 tones"),
    ] {
        let report = checked(&(SHOP.replace("[warm, brief]", tones) + &more.concat()));
        let rendered = report.render();
        assert!(
            !report.is_publishable() && rendered.contains(error),
            "{rendered}"
        );
    }
}

/// Synthetic customers click 50% of the weekly messages in their own tone, and 10% of the others.
#[test]
fn a_simulation_finds_the_tone_of_each_customer() {
    const N_WEEKS: usize = 50;
    let n_customers = if journey_test_env::slow_tests_wanted() {
        300
    } else {
        30
    };
    let shop = World::new(SHOP);
    let (mut n_found, mut n_clicks, mut n_plain_clicks) = (0, 0, 0);
    let mut n_in_own_tone = [0_usize; N_WEEKS];
    for number in 0..n_customers {
        let (customer, own) = (format!("c{number}"), TONES[number % 3]);
        let mut world = shop.beside(&customer);
        for (week, n_own) in n_in_own_tone.iter_mut().enumerate() {
            let chance = draw([customer.as_str(), week.to_string().as_str()]) % 100;
            let clicks = |tone: &str| chance < if tone == own { 50 } else { 10 };
            let sent = send(&mut world);
            *n_own += usize::from(sent.body == own);
            n_plain_clicks += usize::from(clicks("plain"));
            if clicks(&sent.body) {
                n_clicks += 1;
                respond(&mut world, "message_clicked", &sent);
            }
            world.script("advance 7d");
        }
        let rate = |tone: &str| {
            let habit = world
                .state
                .learning
                .habit(&format!("tone:{tone}"), world.now);
            habit.response_rate()
        };
        n_found += usize::from(TONES.iter().all(|it| *it == own || rate(it) < rate(own)));
    }
    let percents = n_in_own_tone.chunks(10);
    let percents: Vec<_> = percents
        .map(|it| it.iter().sum::<usize>() * 10 / n_customers)
        .collect();
    eprintln!(
        "found the tone of {n_found} of {n_customers} customers; percent of messages in that tone, \
         per ten weeks: {percents:?}; {n_clicks} clicks, against {n_plain_clicks} without learning"
    );
    assert!(n_found * 10 >= n_customers * 9);
    assert!(percents[4] >= 85);
    assert!(n_clicks * 2 >= n_plain_clicks * 3);
}
