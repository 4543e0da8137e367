//! Segments: membership, the events that it raises, and changes caused by time alone.

use insta::assert_snapshot;

use super::script::{World, run};

const SHOP: &str = r#"
segment: vip
when: history.sum("purchase", "value", "365d") > 1000
---
segment: lapsed
when: history.count("purchase") > 0 && history.absent("purchase", "30d")
---
journey: thanks
entry: [ { event: segment_entered, where: event.properties.segment == "vip" } ]
exit: [ { event: segment_left, reason: no_vip } ]
steps:
  ask: { split: [ { when: '"vip" in customer.segments', next: wait }, { else: end } ] }
  wait: { wait_until: [ { when: '!("vip" in customer.segments)', next: end }, { when: '"lapsed" in customer.segments', next: miss } ] }
  miss: { update: { traits.missed: true }, next: end }
"#;

/// The journal lines about segments, journeys and traits.
fn told(journal: &str) -> String {
    let is_told = |line: &&str| {
        ["segment_", " entered ", "ended", "trait"]
            .iter()
            .any(|word| line.contains(word))
    };
    let lines = journal.lines().filter(is_told);
    lines.fold(String::new(), |text, line| text + line + "\n")
}

#[test]
fn a_customer_comes_into_segments_and_leaves_them() {
    let script = "event purchase value=900
        advance 10d
        event purchase value=200
        event purchase value=1
        advance 31d
        event purchase value=5";
    assert_snapshot!(told(&run(SHOP, script)), @r#"
    01-15 09:00 event segment_entered segment="vip"
    01-15 09:00 #1 entered thanks v1 at ask
    02-14 09:00:00.001 event segment_entered segment="lapsed"
    02-14 09:00:00.001 trait missed = true
    02-14 09:00:00.001 #1 ended: completed
    02-14 09:00:00.001 no entry into thanks v1 by segment_entered (condition false)
    02-15 09:00 event segment_left segment="lapsed"
    "#);
}

#[test]
fn time_alone_takes_somebody_out() {
    let script = "event purchase value=1200 \n advance 364d \n advance 2d";
    assert_snapshot!(told(&run(SHOP, script)), @r#"
    01-05 09:00 event segment_entered segment="vip"
    01-05 09:00 #1 entered thanks v1 at ask
    02-04 09:00:00.001 event segment_entered segment="lapsed"
    02-04 09:00:00.001 trait missed = true
    02-04 09:00:00.001 #1 ended: completed
    02-04 09:00:00.001 no entry into thanks v1 by segment_entered (condition false)
    01-05 09:00:00.001 event segment_left segment="vip"
    "#);
}

#[test]
fn existing_members_raise_no_event_at_publish() {
    let mut world = World::new(
        "journey: other\nentry: [{ event: e }]\ngoals: [{ id: g, event: purchase }]\nsteps: { a: { split: [{ when: 'history.sum(\"purchase\", \"value\", \"365d\") > 1', next: end }, { else: end }] } }",
    );
    world.script("event purchase value=2000 \n advance 40d");
    world.publish(SHOP);
    world.script("visit");
    assert_eq!(world.segments(), ["lapsed", "vip"]);
    world.publish("segment: vip\nwhen: history.sum(\"purchase\", \"value\", \"365d\") > 3000");
    world.script("visit");
    assert_eq!(world.segments(), ["lapsed"]);
    assert!(!world.journal().contains("segment_"));
    world.script("event purchase value=2000");
    assert_eq!(world.segments(), ["vip"]);
    assert_eq!(world.journal().matches("event segment_entered").count(), 1);
}

#[test]
fn historical_events_fill_segments_and_wake_no_instance() {
    let mut world = World::new(SHOP);
    world.script("history purchase value=5000");
    assert_eq!(world.segments(), ["vip"]);
    assert!(!world.journal().contains("segment_"));
}

#[test]
fn hundreds_of_segments_change_at_once() {
    let segment = |n: usize| format!("segment: s{n}\nwhen: customer.traits.?x == optional.of(1)\n");
    let segments: Vec<String> = (0..700).map(segment).collect();
    let mut world = World::new(&segments.join("---\n"));
    world.script("event identify x=1");
    assert_eq!(world.segments().len(), 700);
    assert_eq!(
        world.journal().matches("event segment_entered").count(),
        700
    );
    world.script("event identify x=2");
    assert!(world.segments().is_empty());
    assert_eq!(world.journal().matches("event segment_left").count(), 700);
}

#[test]
fn segments_that_lead_back_to_themselves_come_to_an_end() {
    let yaml = r#"
segment: blue
when: customer.traits.?x == optional.of(1)
---
journey: flip
entry: [ { event: segment_entered } ]
steps: { tell: { update: { traits.x: 2 } } }
---
journey: flop
entry: [ { event: segment_left } ]
steps: { tell: { update: { traits.x: 1 } } }
"#;
    let journal = run(yaml, "event identify x=1");
    assert_eq!(journal.matches("event segment_").count(), 16, "{journal}");
}

const FANS: &str = r#"
segment: campers
when: customer.interests.?camping.orValue(0) >= 2
---
journey: shop
entry: [ { event: viewed } ]
reentry: { concurrent: 9 }
steps:
  tell: { update: { interests.camping: "customer.interests.?camping.orValue(0) + 1" } }
"#;

#[test]
fn an_interest_grows_with_activity_and_decays() {
    let script = "event viewed
        event viewed
        advance 1d
        event viewed
        advance 40d
        event viewed
        advance 301d";
    let lines = |journal: &str| {
        let is_told = |line: &&str| line.contains("segment_") || line.contains(" interest ");
        let lines = journal.lines().filter(is_told);
        lines.fold(String::new(), |text, line| text + line + "\n")
    };
    assert_snapshot!(lines(&run(FANS, script)), @r#"
    01-05 09:00 interest camping = 1
    01-05 09:00 interest camping = 2
    01-05 09:00 event segment_entered segment="campers"
    01-06 09:00:00.001 event segment_left segment="campers"
    01-06 09:00:00.001 interest camping = 2.95432
    01-06 09:00:00.001 event segment_entered segment="campers"
    01-23 09:00:00.002 event segment_left segment="campers"
    02-15 09:00:00.002 interest camping = 2.172423
    02-15 09:00:00.002 event segment_entered segment="campers"
    02-19 09:00:00.003 event segment_left segment="campers"
    "#);
}

const WORLD: &str = r#"
context: { call_centre_wait: { type: text, default: short } }
---
journey: help
entry: [ { event: failed, where: context.call_centre_wait != "closed" } ]
steps:
  wait: { wait_until: [ { when: 'context.call_centre_wait == "short"', next: call }, { after: 5d, next: end } ] }
  call: { task: { queue: care } }
"#;

#[test]
fn a_global_variable_wakes_waiting_instances() {
    let mut world = World::new(WORLD);
    world.script("set call_centre_wait long \n event failed \n advance 1d \n set call_centre_wait short \n visit");
    assert!(
        world.journal().contains("wait -> call"),
        "{}",
        world.journal()
    );
    // The expiry of a global variable also ends the wait.
    let mut world = World::new(WORLD);
    world.script("set call_centre_wait long 4h \n event failed \n advance 3h");
    assert!(!world.journal().contains("wait -> call"));
    world.script("advance 2h");
    assert!(
        world.journal().contains("wait -> call"),
        "{}",
        world.journal()
    );
    let mut world = World::new(WORLD);
    world.script("set call_centre_wait closed \n event failed");
    assert!(!world.journal().contains(" entered "));
}
