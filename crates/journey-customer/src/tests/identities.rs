//! Merges, splits and erasures: small models in every order, and their expected results.

mod address_joins;
mod address_orders;
mod assignees;
mod assignments;
mod catch_up;
mod devices;
mod ended_instances;
mod entries;
mod envelopes;
mod erasures;
mod expiry;
mod extended_windows;
mod global_holdout;
mod inboxes;
mod insight;
mod messaging;
mod operations;
mod people;
mod phone_numbers;
mod receipts;
mod spellings;
mod splits;
mod upgrade_backfill;

use std::collections::BTreeSet;

use journey_types::TimeSpan;

use self::people::People;
use crate::kernel::{Command, Rejection, Reply};
use crate::messaging::Outcome;

const SHOP: &str = "
identity: house
identifiers: [ { trait: email, normalise: email } ]
verified: [app]
---
policy: house
caps: { daily: { max: 1, per: 24h, then: skip } }
---
segment: regular
when: history.count('seen', '90d') >= 3
---
journey: cart
entry: [ { event: cart } ]
key: event.properties.k
goals: [ { id: bought, event: order, match_key: true, exit: true } ]
steps:
  wait: { delay: 1h, next: remind }
  remind: { message: { content: reminder, channels: [push], await: sent }, next: end }
---
content: reminder
variants: [ { channel: push, body: Your cart } ]
";

fn all(endings: &[&str]) -> BTreeSet<String> {
    endings.iter().map(|it| (*it).to_owned()).collect()
}

#[test]
fn opposite_merges_of_three_end_in_one_person_whatever_the_order() {
    let people = People::after(
        SHOP,
        "c identify x=old; a identify x=new; a cart k=1; b cart k=1; b cart k=2; a seen; c seen",
    );
    let one = all(&["c +a +b x=new seen 3 #1 #2"]);
    assert_eq!(
        people.endings(&[
            &["a merge b", "a seen @id=s"],
            &["b merge a"],
            &["b merge c"]
        ]),
        one
    );
    assert_eq!(
        people.endings(&[&["c merge a", "b seen @id=s"], &["a merge b"]]),
        one
    );
}

#[test]
fn a_split_among_merges_and_events_returns_data_to_its_owner() {
    let people = People::after(
        SHOP,
        "b identify x=b; a identify x=a; a cart k=1; b cart k=2; c seen; a merge b; a seen",
    );
    let endings = people.endings(&[
        &["a seen @id=s", "a split", "a seen @id=t"],
        &["b merge c"],
        &["b seen @id=u"],
    ]);
    assert_eq!(endings, all(&["a x=a seen 3 #1, c +b x=b seen 2 #2"]));

    let mut people = people;
    people.script("b merge c");
    let endings = people.endings(&[&["a seen @id=s", "a split"], &["b split"]]);
    assert_eq!(endings, all(&["a x=a seen 2 #1, b x=b #2, c seen 1"]));
}

#[test]
fn an_erasure_among_merges_and_splits_takes_whole_identifiers_and_leaves_none_behind() {
    let people = People::after(
        SHOP,
        "b identify x=secret; a cart k=1; b cart k=secret; c seen; a merge b",
    );
    let endings = people.endings(&[&["b merge c"], &["b erase"], &["a split"]]);
    let expected = [
        "a #1, b erased, c erased",
        "a #1, b erased, c seen 1",
        "a erased, b erased, c erased",
        "a erased, b erased, c seen 1",
    ];
    assert_eq!(endings, all(&expected));
}

#[test]
fn an_order_right_after_the_login_ends_the_visitors_journey() {
    let people = People::after(SHOP, "anonymous:1 cart k=1; anonymous:1 cart k=2");
    let endings = people.endings(&[&["ann login anonymous_id=1", "ann order k=1"]]);
    assert_eq!(endings, all(&["ann +anonymous:1 #2"]));
}

#[test]
fn a_repeat_stays_a_repeat_whichever_identifier_it_names() {
    let mut people = People::after(
        SHOP,
        "anonymous:1 seen @id=1; ann seen @id=2; ann identify anonymous_id=1",
    );
    people.script("ann seen @id=1; anonymous:1 seen @id=1; anonymous:1 seen @id=2; anonymous:1 seen @id=3; ann seen @id=3");
    assert_eq!(people.summary(), "ann +anonymous:1 seen 3");
    assert_eq!(
        people.states["ann"].conditions.met.len(),
        1,
        "both halves make her a regular"
    );
}

#[test]
fn a_shared_device_follows_the_last_login_and_merges_no_customers() {
    let mut people = People::after(
        SHOP,
        "anonymous:t seen; ann login anonymous_id=t; anonymous:t seen; bob login anonymous_id=t; anonymous:t seen",
    );
    assert_eq!(people.summary(), "ann seen 2, bob +anonymous:t seen 1");
    people.script("ann login anonymous_id=t @ago=1h; ann erase; anonymous:t seen");
    assert_eq!(people.summary(), "ann erased, bob +anonymous:t seen 2");
    assert!(
        people.states["anonymous:t"]
            .identity
            .erasure
            .forgotten
            .is_some(),
        "what she did on it goes"
    );
    people.script("bob erase; cy login anonymous_id=t; anonymous:t seen");
    assert_eq!(
        people.summary(),
        "ann erased, bob erased, cy +anonymous:t seen 1"
    );
}

#[test]
fn a_shared_address_or_an_unverified_claim_merges_no_customers() {
    let people = People::after(
        SHOP,
        "ann login email=We@x.org; bob login email=we@x.org; anonymous:v seen; cy identify anonymous_id=v @source=web",
    );
    assert_eq!(
        people.summary(),
        "ann +email:we@x.org, anonymous:v seen 1, bob also_known_as=[email:we@x.org], cy also_known_as=[anonymous:v]"
    );
}

#[test]
fn a_message_in_a_workers_hands_keeps_its_name_and_counts_for_the_persons_cap() {
    let mut people = People::after(SHOP, "a cart k=1; a after 30m; bob cart k=2; a after 31m");
    let row = people.states["a"].outbox.values().next().unwrap().clone();
    let until = people.now.plus(TimeSpan::from_hours(1));
    people
        .command(
            "a",
            &Command::Claim {
                effect: row.effect,
                until,
                worker: String::new(),
            },
        )
        .unwrap();
    people.script("a merge bob");
    let moved = people.states["bob"].outbox.values().next().unwrap();
    assert_eq!(
        (
            moved.emitter.clone().unwrap().as_str(),
            moved.generation,
            moved.effect.sequence
        ),
        ("a", row.generation, row.effect.sequence)
    );
    let settle = Command::Settle {
        generation: row.generation,
        effect: row.effect,
        attempt: 1,
        outcome: Outcome::Sent,
    };
    assert_eq!(people.command("a", &settle), Ok(Reply::Recorded));
    people.settle();
    people.script("bob after 30m");
    let counts = people.counts();
    assert_eq!(
        (
            counts.completed,
            counts.messages["reminder"],
            counts.refused["cap_reached: daily"]
        ),
        (2, 1, 1)
    );
}

#[test]
fn the_newest_explicit_answer_about_consent_holds_until_a_split() {
    let yes = "b consent purpose=news granted=true";
    let is_granted = |people: &People| {
        people.states["b"]
            .contact
            .answer("news", None)
            .unwrap()
            .is_granted
    };
    let mut people = People::after(
        SHOP,
        &format!("{yes}; a consent purpose=news granted=false; {yes}; a merge b"),
    );
    assert!(is_granted(&people));
    people.script("a consent purpose=news granted=false");
    assert!(!is_granted(&people));
    people.script("a split");
    assert!(is_granted(&people));
}

#[test]
fn a_merge_is_undone_for_thirty_days_and_takes_no_room_later() {
    let mut people = People::after(SHOP, "a seen; b seen; a merge b; b after 32d; b seen");
    assert!(matches!(
        people.line("a split"),
        Err(Rejection::IdentityRejected { .. })
    ));
    assert_eq!(
        (
            people.summary().as_str(),
            &people.states["b"].identity.merges.own
        ),
        ("b +a seen 3", &None)
    );
}

#[test]
fn late_events_restore_no_customer() {
    let mut people = People::after(
        SHOP,
        "a cart k=secret; b identify x=secret; a merge b; b after 2h; a erase",
    );
    assert_eq!(people.summary(), "a erased, b erased");
    assert_eq!(
        (
            people.counts().exited["erased"],
            people.counts().withdrawn["reminder"]
        ),
        (1, 1)
    );
    assert!(matches!(
        people.line("a seen"),
        Err(Rejection::Erased { .. })
    ));
    people.script("b readmit; b seen");
    assert!(matches!(
        people.line("b identify x=secret @ago=1h"),
        Err(Rejection::BeforeErasure { .. })
    ));
    assert_eq!(people.summary(), "a erased, b seen 1");
}

#[test]
fn a_customers_own_pause_holds_timers() {
    let marketing = SHOP
        .replace(
            "policy: house",
            "policy: house\npurposes: { marketing: { default: granted } }",
        )
        .replace(
            "journey: cart",
            "journey: cart\npolicy: { purpose: marketing }",
        );
    let mut people = People::after(
        &marketing,
        "a cart k=1; a after 30m; a consent purpose=all_journeys granted=false; a cart k=2; a after 9d",
    );
    people.script("a consent purpose=all_journeys granted=true; a after 29m");
    assert!(people.counts().messages.is_empty());
    people.script("a after 1m");
    assert_eq!(people.counts().steps["remind"].entered, 1);
}

#[test]
fn branches_go_with_their_journey_through_a_merge_and_a_split() {
    let yaml = format!(
        "{SHOP}---{}{}",
        super::together::ORDER
            .replace("join: all", "join: first")
            .replace("both:", "wait:"),
        super::together::HI
    );
    let mut people = People::after(&yaml, "a ordered; b seen; a merge b; a split; b paid");
    assert_eq!(people.summary(), "a #, b seen 1");
    people.script("b ordered; a merge b; a paid");
    assert_eq!(people.summary(), "b +a paid=true seen 1");
}

#[test]
fn an_event_for_another_customer_comes_once_whatever_is_merged_meanwhile() {
    let yaml = format!(
        "{SHOP}---\njourney: tell\nentry: [ {{ event: tell }} ]\nsteps: {{ wait: {{ emit: {{ event: seen, to: entry.properties.to }} }} }}"
    );
    let people = People::after(&yaml, "b seen; c seen");
    assert_eq!(
        people.endings(&[&["a tell to=b @id=t"], &["b merge c"]]),
        all(&["a, c +b seen 3"])
    );
}
