//! The event that ended a wait is `vars.<step>`: what the version reads of it, until the next
//! round.

use super::script::{World, run};

const PAID: &str = r#"
journey: order
entry: [{ event: start }]
steps:
  wait:
    wait_until:
      - { event: paid, next: note }
      - { event: refused, since: entry, next: note }
      - { after: 1d, next: again }
  note: { update: { traits.how: vars.wait.name, traits.total: vars.wait.properties.total }, next: rest }
  rest: { delay: 1h, next: wait }
  again: { split: [{ when: has(vars.wait), next: end }, { else: late }] }
  late: { emit: { event: late } }
"#;

/// The lines that write something.
fn written(yaml: &str, script: &str) -> String {
    let journal = run(yaml, script);
    let lines = journal.lines().filter_map(|line| {
        let told = line.split_once(' ')?.1.split_once(' ')?.1;
        let is_write = ["var ", "trait "].iter().any(|word| told.contains(word));
        (is_write || told.starts_with("event late")).then(|| told.to_owned())
    });
    lines.collect::<Vec<String>>().join("\n")
}

#[test]
fn only_referenced_event_fields_are_stored() {
    let script = "event start \n event paid total=12 code=x";
    insta::assert_snapshot!(written(PAID, script), @r#"
    #1 var wait = {"name":"paid","properties":{"total":12}}
    trait how = "paid"
    trait total = 12
    "#);
}

#[test]
fn an_event_foreseen_is_kept_for_its_wait_and_gone_when_the_next_begins() {
    let script = "
        event start
        event paid total=1
        event refused total=2
        event refused total=3
        advance 1h
        advance 2d";
    insta::assert_snapshot!(written(PAID, script), @r#"
    #1 var wait = {"name":"paid","properties":{"total":1}}
    trait how = "paid"
    trait total = 1
    #1 var wait removed
    #1 var wait = {"name":"refused","properties":{"total":2}}
    trait how = "refused"
    trait total = 2
    #1 var wait removed
    event late (raised by #1)
    "#);
}

#[test]
fn a_variable_that_the_journey_writes_is_its_own() {
    let yaml = PAID.replace(
        "late: { emit: { event: late } }",
        "late: { update: { vars.wait: 1 } }",
    );
    let mut world = World::new(&yaml);
    world.script("event start \n event paid total=12");
    let instance = world.state.instances.values().next().unwrap();
    assert!(instance.parked.is_some(), "{instance:?}");
    assert!(instance.vars.is_empty(), "{:?}", instance.vars);
}

#[test]
fn the_event_takes_nothing_of_the_room_for_variables() {
    let yaml = PAID.replace(
        "traits.total: vars.wait.properties.total",
        "vars.text: vars.wait.properties.text",
    );
    let text = "x".repeat(15_000);
    let mut world = World::new(&yaml);
    world.script(&format!("event start \n event paid text={text}"));
    let instance = world.state.instances.values().next().unwrap();
    assert_eq!(instance.parked, None);
    assert_eq!(instance.vars["text"].as_text(), Some(text.as_str()));
    assert_eq!(instance.vars.len(), 2);
}

#[test]
fn contents_read_it_too() {
    let yaml = r#"
journey: order
entry: [{ event: start }]
steps:
  wait: { wait_until: [{ event: paid, next: say }] }
  say: { message: { content: note, channels: [sms] } }
---
content: note
variants: [{ channel: sms, body: "{{ vars.wait.properties.total | number(2) }} by {{ vars.wait.name }}" }]
"#;
    let mut world = World::new(yaml);
    world.script("event start \n event paid total=12");
    assert_eq!(world.texts()[0]["body"], "12.00 by paid");
}
