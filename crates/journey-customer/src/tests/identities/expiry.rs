//! Inactive customers expire, keep their opt-outs and can return. Also the deletion of a workspace.

use std::sync::Arc;

use journey_model::WorkspaceDeletion;
use journey_types::{TimeSpan, WorkspaceId};

use super::people::People;
use super::{SHOP, all};
use crate::identity::{TombstoneData, UnfinishedWork};
use crate::kernel::{Command, Rejection, Reply};
use crate::tests::script::World;

const RULES: &str = "
---
policy: retention
retention:
  dormant: { customers: all, inactive_for: 90d, where: customer.traits.plan == 'free' }
  visitors: { customers: anonymous, inactive_for: 30d }
---
journey: long
entry: [ { event: trial } ]
steps: { rest: { delay: 365d } }
";

fn people(script: &str) -> People {
    People::after(&format!("{SHOP}{RULES}"), script)
}

/// The matching rule, and the work that postpones the expiry.
fn expire(people: &mut People, id: &str) -> Option<(String, Option<UnfinishedWork>)> {
    let Ok(Reply::Expiry(expiry)) = people.line(&format!("{id} expire")) else {
        panic!("an expiry is never rejected");
    };
    people.settle();
    expiry.map(|it| (it.rule, it.postponed_by))
}

#[test]
fn a_rule_is_evaluated_in_the_turn_that_expires() {
    let mut people = people(
        "anonymous:1 identify x=secret; anonymous:2 seen; ann identify plan=free; bob seen; \
         ann after 31d; anonymous:2 seen @ago=31d",
    );
    let visitors = Some(("visitors".to_owned(), None));
    assert_eq!(expire(&mut people, "anonymous:1"), visitors);
    assert_eq!(expire(&mut people, "anonymous:2"), None);
    assert_eq!(expire(&mut people, "ann"), None);
    people.script("ann after 60d");
    assert_eq!(
        expire(&mut people, "ann"),
        Some(("dormant".to_owned(), None))
    );
    // The condition fails without the trait.
    assert_eq!(expire(&mut people, "bob"), None);
    assert_eq!(expire(&mut people, "nobody"), None);
    people.states.remove("nobody");
    assert_eq!(
        people.summary(),
        "ann erased, anonymous:1 erased, anonymous:2 seen 2, bob seen 1"
    );
}

#[test]
fn unfinished_work_postpones_an_expiry() {
    let mut people = people("anonymous:1 trial; anonymous:1 after 31d");
    let postponed = |work| Some(("visitors".to_owned(), Some(work)));
    let found = expire(&mut people, "anonymous:1");
    assert_eq!(found, postponed(UnfinishedWork::Journey));
    assert_eq!(people.steps("anonymous:1"), ["rest"]);

    people.line("ann identify plan=free").unwrap();
    people.line("ann merge anonymous:3").unwrap();
    people.line("ann after 91d").unwrap();
    let Ok(Reply::Expiry(Some(expiry))) = people.line("ann expire") else {
        panic!("the rule matches");
    };
    assert_eq!(expiry.postponed_by, Some(UnfinishedWork::Relay));
}

#[test]
fn every_identifier_returns_with_the_opt_outs_and_nothing_else() {
    let mut people = people(
        "ann identify plan=free email=secret@example.org; a merge ann; \
         ann consent purpose=tips granted=true; ann consent purpose=news granted=false; \
         ann after 91d; ann expire",
    );
    assert_eq!(people.summary(), "a erased, ann erased");
    assert!(!format!("{:?}", people.records).contains("secret"));
    people.script("a seen; ann seen @ago=1d");
    assert_eq!(people.summary(), "a seen 1, ann seen 1");
    let push = "push".parse().unwrap();
    let push = journey_model::Policies::default().resolve(&push);
    for state in people.states.values() {
        assert!(!state.contact.allows("news", push, true));
        assert!(!state.contact.allows("tips", push, false));
    }
}

#[test]
fn an_event_for_a_merged_identifier_survives_a_concurrent_expiry() {
    let people = people("ann identify plan=free; a merge ann; ann after 91d");
    assert_eq!(
        people.endings(&[&["ann expire"], &["a seen"]]),
        all(&[
            "a erased, ann seen 1",
            "a seen 1, ann erased",
            "ann +a plan=free seen 1"
        ])
    );
}

#[test]
fn an_expired_customer_can_be_erased() {
    let mut people = people("anonymous:1 unsubscribed; anonymous:1 after 31d; anonymous:1 expire");
    people.script("anonymous:1 erase");
    let rejected = people.line("anonymous:1 seen");
    assert!(matches!(rejected, Err(Rejection::Erased { .. })));
    assert!(people.states["anonymous:1"].contact.consents.is_empty());
}

#[test]
fn the_erasure_of_an_expired_customer_reaches_the_address_records() {
    let mut people =
        people("ann identify plan=free email=ann@example.org; ann after 91d; ann expire");
    let tombstone = TombstoneData::of(&people.states["ann"]);
    let ann = people.states.get_mut("ann").unwrap();
    *ann = tombstone.tombstone(ann.key.clone(), ann.last_sequence, ann.stamp);
    let is_shredded = |people: &People| {
        let record = people.records.states.values().next().unwrap();
        !record.identity.disowned.is_empty()
    };
    assert!(!is_shredded(&people));
    people.script("ann erase");
    assert!(is_shredded(&people));
}

const NEWSLETTER: &str = "
journey: news
entry: [ { event: subscribed } ]
steps:
  rest: { delay: 1d, next: send }
  send: { message: { content: text, channels: [push] }, next: rest }
---
content: text
variants: [ { channel: push, body: Text } ]
---
policy: house
caps: { rare: { max: 1, per: 12d, then: skip } }
retention: { idle: { customers: all, inactive_for: 14d } }
";

/// A customer whose last event was 25 days ago, and whose last message was 11 days ago.
fn reader() -> World {
    let mut world = World::new(NEWSLETTER);
    world.script("event subscribed");
    for _ in 0..25 {
        world.script("advance 86401s");
        if !world.state.outbox.is_empty() {
            world.script("claim \n deliver");
        }
    }
    world
}

fn is_inactive(world: &World, after_days: i64) -> bool {
    let now = world.now.plus(TimeSpan::from_days(after_days));
    let mut rules = world.state.due_retention_rules(&world.catalog, now);
    rules.next().is_some()
}

#[test]
fn suppressed_messages_do_not_hide_the_last_sent_message() {
    let world = reader();
    assert!(!is_inactive(&world, 0), "{}", world.journal());
    assert!(is_inactive(&world, 4));
}

#[test]
fn a_customer_who_received_messages_before_the_upgrade_is_active() {
    let mut world = reader();
    // Data from before stored format 4 has no message statuses.
    world.state.contact.messages.clear();
    assert!(!is_inactive(&world, 0));
    assert!(is_inactive(&world, 15));
}

fn set_deletion(people: &mut People, deletion: WorkspaceDeletion) {
    let deletions = [(WorkspaceId::default_workspace(), deletion)];
    Arc::make_mut(&mut people.catalog).deletions = Arc::new(deletions.into());
    people.now = people.now.plus(TimeSpan::from_secs(1));
}

#[test]
fn a_deletion_stops_input_dispatch_and_merges_and_lifts_earlier_tombstones() {
    let rule = "---\npolicy: old\nretention: { old: { customers: all, inactive_for: 7d } }";
    let mut people = People::after(
        &format!("{SHOP}{rule}"),
        "expired unsubscribed; expired after 8d; expired expire; erased seen; erased erase; \
         c cart k=secret; c after 2h; a identify x=secret",
    );
    people.line("a merge b").unwrap();
    people.command("a", &Command::DeleteWithWorkspace).unwrap();
    assert!(!people.states["a"].identity.erasure.is_tombstone);
    let mut deletion = WorkspaceDeletion {
        started_at: people.now,
        ..WorkspaceDeletion::default()
    };
    set_deletion(&mut people, deletion.clone());

    let claim = Command::Claim {
        effect: *people.states["c"].outbox.keys().next().unwrap(),
        until: people.now.plus(TimeSpan::from_secs(30)),
        worker: String::new(),
    };
    for answer in [people.command("c", &claim), people.line("erased seen")] {
        assert!(matches!(answer, Err(Rejection::WorkspaceDeleting { .. })));
    }
    let merge = Arc::clone(&people.states["a"].identity.outgoing[0]);
    people.command("b", &Command::Receive(merge)).unwrap();
    assert_eq!(people.states.remove("b").unwrap().last_sequence.get(), 0);
    for id in ["a", "c", "erased", "expired"] {
        people.command(id, &Command::DeleteWithWorkspace).unwrap();
    }
    let summary = "a erased, c erased, erased erased, expired erased";
    assert_eq!(people.summary(), summary);

    deletion.finished_at = Some(people.now);
    set_deletion(&mut people, deletion);
    let mut readmitted = people.clone();
    readmitted.script("expired readmit");
    assert!(readmitted.states["expired"].contact.consents.is_empty());
    people.script("a seen @ago=1d; erased seen @ago=1d; expired seen; c seen; c erase");
    let summary = "a seen 1, c erased, erased seen 1, expired seen 1";
    assert_eq!(people.summary(), summary);
    assert!(people.states["expired"].contact.consents.is_empty());
    assert!(matches!(
        people.line("c seen"),
        Err(Rejection::Erased { .. })
    ));
}
