//! Erased data in previously merged customers, and the ownership of archived events.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::Catalog;
use journey_types::{CatalogRevision, Sequence, TimeSpan};

use super::people::{KEY, People};
use super::{SHOP, all};
use crate::kernel::{Command, CustomerState, Reply};
use crate::profile::EarlierEvents;

/// The whole state as text, including the segments of its timeline.
fn text_of(state: &CustomerState) -> String {
    let segments = state.timeline.segments_to_write();
    let segments: Vec<_> = segments
        .map(|it| String::from_utf8_lossy(&it.packed))
        .collect();
    format!("{state:?} {segments:?}")
}

pub(super) fn expect_nowhere(people: &People, planted: &str) {
    for (id, state) in people
        .states
        .iter()
        .filter(|(_, it)| !it.identity.is_pseudonymized)
    {
        assert!(!text_of(state).contains(planted), "{id}: {state:?}");
    }
}

#[test]
fn an_erasure_after_a_split_reaches_all_recipients_of_the_events() {
    let mut people = People::after(
        SHOP,
        "b identify x=b; c seen; d seen; anonymous:secret seen; a login anonymous_id=secret; a merge b; a identify y=secret",
    );
    people.script("b merge c; anonymous:secret seen y=secret; c identify w=meanwhile; a split; a split; c identify z=own");
    let told = |people: &People, id: &str| format!("{:?}", people.states[id].timeline_items(&[]));
    assert!(told(&people, "b").contains("secret") && told(&people, "c").contains("secret"));
    let him = &people.states["c"];
    let his = format!("{:?}", him.timeline_items_for(him, &[]));
    assert!(
        !his.contains("secret") && his.contains("meanwhile"),
        "{his}"
    );

    assert_eq!(
        people.endings(&[&["a merge d"], &["c seen @id=s"]]),
        all(&["c +b w=meanwhile x=b z=own seen 2, d +a +anonymous:secret y=secret seen 3"])
    );
    people.script("a merge d");
    let erased = "a erased, anonymous:secret erased, c +b w=meanwhile x=b z=own seen 1, d erased";
    people.script("d erase");
    assert_eq!(people.summary(), erased);
    expect_nowhere(&people, "secret");
    assert!(told(&people, "b").contains("trait x") && told(&people, "c").contains("meanwhile"));
    assert_eq!(people.states["c"].identity.erasure.forgotten, None);
}

const GREETING: &str = "
identity: house
verified: [app]
---
journey: hello
entry: [ { event: hello } ]
key: event.properties.k
steps:
  wait: { message: { content: hello, channels: [push], await: sent }, next: forget }
  forget: { update: { traits.name: 'null' } }
---
content: hello
variants: [ { channel: push, body: \"Hello {{ customer.traits.name | default('there') }}\" } ]
";

#[test]
fn erasing_either_customer_redacts_ids_and_messages_of_the_other() {
    for (merge, erased, other) in [("asecret", "asecret", "b"), ("a", "bsecret", "a")] {
        let mut people = People::after(
            GREETING,
            &format!(
                "{other} hello k=before; {erased} identify name=secret; {erased} hello k=0; {erased} merge {other}"
            ),
        );
        // Enough for segments of the timeline.
        (0..12).for_each(|n| people.script(&format!("{erased} hello k=secret{n}")));
        people.script(&format!(
            "{other} hello k=own; {merge} split; z seen; {other} merge z"
        ));
        // The journey updates the name, so its queued messages have their own copy.
        assert!(people.texts("z").contains(&"Hello secret".to_owned()));
        people.script(&format!("{erased} erase"));
        expect_nowhere(&people, "secret");

        let rows: Vec<_> = people.states["z"].outbox.values().cloned().collect();
        let claims = rows.iter().map(|row| {
            let (effect, until) = (row.effect, people.now.plus(TimeSpan::from_secs(9)));
            let claim = Command::Claim {
                effect,
                until,
                worker: String::new(),
            };
            let reply = people.command("z", &claim).unwrap();
            if matches!(reply, Reply::Claimed { .. }) {
                let (generation, outcome) = (row.generation, crate::messaging::Outcome::Sent);
                let settle = Command::Settle {
                    generation,
                    effect,
                    attempt: 1,
                    outcome,
                };
                people.command("z", &settle).unwrap();
            }
            matches!(reply, Reply::Claimed { .. })
        });
        assert_eq!(
            claims.filter(|goes| *goes).count(),
            1,
            "only the one from before goes out"
        );
        assert_eq!(rows.len(), 2);
    }
}

#[test]
fn an_unanswered_message_counts_for_caps_after_the_erasure_of_a_former_member() {
    let documents =
        format!("{GREETING}---\npolicy: limits\ncaps: {{ few: {{ max: 1, per: 1d }} }}");
    let mut people = People::after(&documents, "a seen; b seen; a merge b; b hello k=first");
    let claim_all = |people: &mut People| {
        let effects: Vec<_> = people.states["b"].outbox.keys().copied().collect();
        let replies = effects.into_iter().map(|effect| {
            let claim = Command::Claim {
                effect,
                until: people.now.plus(TimeSpan::from_secs(9)),
                worker: String::new(),
            };
            people.command("b", &claim).unwrap()
        });
        let claimed = replies.filter(|it| matches!(it, Reply::Claimed { .. }));
        claimed.count()
    };
    assert_eq!(claim_all(&mut people), 1);
    people.script("a split; a erase");
    people.now = people.now.plus(TimeSpan::from_hours(1));
    assert_eq!(claim_all(&mut people), 0);
    assert!(people.states["b"].outbox.is_empty());

    people.script("b hello k=second");
    assert_eq!(claim_all(&mut people), 0, "the cap is full");
}

#[test]
fn a_copy_from_any_stage_of_a_merge_loses_only_the_erased_customer() {
    let mut people = People::after(
        SHOP,
        "b identify x=his; b cart k=his; b seen; c seen; asecret identify y=secret; asecret cart k=secret",
    );
    let mut copies = Vec::new();
    for line in [
        "asecret merge b",
        "asecret seen z=secret",
        "b merge c",
        "asecret split",
    ] {
        people.now = people.now.plus(TimeSpan::from_secs(1));
        people.line(line).unwrap();
        copies.extend(["b", "c"].map(|id| people.states[id].clone()));
        while let Some(next) = people.deliveries().pop() {
            people = next;
            copies.extend(["b", "c"].map(|id| people.states[id].clone()));
        }
    }
    people.script("asecret erase");
    let mut n_with_her = 0;
    for mut copy in copies {
        let disowned = &people.states[copy.key.customer.as_str()].identity.disowned;
        let erased = disowned
            .iter()
            .map(|(id, (_, it))| (id.clone(), it.unwrap().through));
        let his = |it: &CustomerState| {
            (
                it.profile.traits.contains_key("x"),
                it.instances
                    .values()
                    .any(|it| it.key.as_deref() == Some("his")),
            )
        };
        let before = his(&copy);
        n_with_her += usize::from(text_of(&copy).contains("secret"));
        copy.redact_copy(&KEY, &erased.collect());
        assert!(!text_of(&copy).contains("secret"), "{copy:?}");
        assert_eq!(his(&copy), before);
    }
    assert!(n_with_her > 8);
}

#[test]
fn archived_events_backfill_a_new_aggregate_once_for_their_current_owner() {
    let mut people = People::after("identity: house", "a hi; b hi; c hi");
    // Each event with the customer that accepted it and the id that it was sent for.
    let mut archive = Vec::new();
    for (taker, sent_for, then) in [
        ("a", "a", "a merge b"),
        ("b", "b", "b hi"),
        ("b", "a", "b merge c"),
        ("c", "b", "c hi"),
        ("c", "a", "a split"),
    ] {
        people.script(&format!("{sent_for} seen"));
        let sequence = Sequence::new(people.states[taker].last_sequence.get() - 1);
        archive.push((taker, (sequence, people.event(&[sent_for, "seen"]))));
        people.script(then);
    }
    let revision = CatalogRevision::new(people.catalog.revision.get() + 1);
    let published = People::after(SHOP, "x hi").catalog;
    people.catalog = Arc::new(Catalog {
        revision,
        ..Catalog::clone(&published)
    });
    let specs = published.aggregates.values().flatten();
    let aggregates: Arc<BTreeMap<_, _>> = Arc::new(specs.map(|it| (it.id, revision)).collect());
    // An interrupted backfill restarts.
    for (taker, event) in archive.iter().rev().cycle().take(8) {
        let (aggregates, events) = (Arc::clone(&aggregates), vec![event.clone()]);
        let backfill = Command::BackfillAggregates(Arc::new(EarlierEvents { aggregates, events }));
        people.command(taker, &backfill).unwrap();
        people.settle();
    }
    assert_eq!(people.summary(), "a seen 3, c +b seen 2");
    people.script("b split");
    assert_eq!(people.summary(), "a seen 3, b seen 2, c");
}
