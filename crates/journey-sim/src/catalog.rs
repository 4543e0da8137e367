//! The journeys of the simulation. They are small, and together they cover every wake reason.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use journey_model::{Catalog, PublishedDocument, Source, check};
use journey_types::{CatalogRevision, StoredFormat};

const DOCUMENTS: &str = r#"
journey: carts
entry: [ { event: cart_added }, { api: enroll, where: input.cart < 3 } ]
key: "has(input.cart) ? input.cart : event.properties.cart"
reentry: { concurrent: 1, on_conflict: restart }
goals: [ { id: bought, event: purchase, match_key: true, within: 2h } ]
exit: [ { event: cart_emptied, match_key: true, reason: emptied } ]
steps:
  wait: { delay: 10m, next: remind }
  remind: { message: { content: reminder, channels: [push, email], await: sent }, next: think, on_error: give_up, timeout: { after: 3h, next: give_up } }
  think:
    wait_until:
      - { event: purchase, match_key: true, next: thanks }
      - { when: 'history.count("page_viewed", "30m") >= 3', next: thanks }
      - { after: 1h, next: give_up }
  thanks: { update: { traits.bought: "true", vars.n: 'history.count("purchase")' }, next: end }
  give_up: { emit: { event: gave_up, properties: { cart: instance.key } }, next: end }
---
journey: lapses
entry: [ { event: purchase } ]
reentry: { concurrent: 1, on_conflict: restart }
steps:
  quiet: { delay: 40m, next: tell }
  tell: { emit: { event: lapsed }, next: end }
---
journey: once
entry: [ { event: gave_up } ]
reentry: { again: never }
steps:
  hello: { message: { content: reminder, channels: [email] }, next: rest }
  rest: { wait_until: [ { event: lapsed, since: entry, next: end }, { after: 5h, next: end } ] }
---
journey: queued
entry: [ { event: page_viewed, where: event.properties.n > 5 } ]
reentry: { concurrent: 1, on_conflict: queue }
steps:
  rest: { delay: 7m, next: end }
---
journey: regulars
entry: [ { qualify: 'history.count("page_viewed", "20m") >= 2' }, { journey: lapses } ]
reentry: { again: while_qualified, min_gap: 1h, concurrent: 2 }
steps:
  rest: { delay: 15m, next: end }
---
journey: works
entry: [ { api: enroll }, { event: cart_added, where: event.properties.n > 5 } ]
reentry: { concurrent: 1, on_conflict: queue }
steps:
  score: { call: { worker: risk, input: { cart: "has(input.cart) ? input.cart : entry.properties.cart" } }, timeout: { after: 2h, next: visit }, on_error: end, next: note }
  note: { update: { vars.score: vars.score }, next: visit }
  visit: { task: { queue: care, sla: 20m, escalate: seniors }, timeout: { after: 5h, next: end }, on_error: end, next: end }
---
segment: browsers
when: history.count("page_viewed", "15m") >= 2
---
journey: readers
entry: [ { event: segment_entered }, { schedule: "2026-01-05 09:40", where: '!("browsers" in customer.segments)' } ]
reentry: { concurrent: 3 }
steps:
  rest: { wait_until: [ { event: segment_left, next: end }, { after: 25m, next: end } ] }
---
journey: tips
entry: [ { event: page_viewed, where: event.properties.n < 4 } ]
reentry: { concurrent: 2 }
policy: { purpose: tips, priority: 60 }
steps:
  tell: { message: { content: reminder, channels: [push, email] }, next: rest }
  rest: { delay: 50m, next: tell_more }
  tell_more: { message: { content: reminder, channels: [email] }, next: end }
---
journey: offers
entry: [ { event: consent }, { event: cart_added, where: event.properties.n < 4 } ]
policy: { purpose: offers, priority: 40 }
steps:
  offer: { message: { content: reminder, channels: [email, push], await: sent }, next: end, on_error: end }
---
# What it says is told once more by the invariants `consented`, `quiet_hours` and `caps`.
policy: house
purposes: { tips: { default: granted }, offers: { default: denied } }
caps:
  pushes: { max: 1, per: 2h, channels: [push], then: digest, content: reminder }
  letters: { max: 2, per: 3h, purposes: [tips, offers], scope: purpose, then: defer }
quiet_hours: { zone: customer, from: "21:00", to: "08:00", then: defer, except: [service] }
---
content: reminder
variants:
  - { channel: push, body: "Your cart {{ instance.key | default('') }}" }
  - { channel: email, subject: "Cart", body: "Still there {{ messages | length }}" }
"#;

/// Added to [`DOCUMENTS`] for a cluster.
const CLUSTER_DOCUMENTS: &str = r"
---
identity: house
verified: [sim]
---
policy: deliverability
channels: { email: { suppress_on: [complained] } }
---
journey: news
entry: [ { api: enroll } ]
reentry: { concurrent: 10 }
steps:
  tell: { message: { content: reminder, channels: [email] }, next: end }
---
journey: renewals
entry: [ { event: plan_started } ]
reentry: { concurrent: 1, on_conflict: restart }
steps:
  wait: { delay: 20d, next: end }
";

/// Each event starts one instance, whose message quotes the event's ID.
const RAFT_DOCUMENTS: &str = r#"
segment: regulars
when: history.count("seen") >= 3
---
journey: visit
entry: [ { event: seen } ]
key: event.id
steps:
  wait: { delay: 1s, next: tell }
  tell: { message: { content: receipt, channels: [push] }, next: end }
---
content: receipt
variants: [ { channel: push, body: "{{ instance.key }}" } ]
"#;

/// The journey that gets a second version.
pub(crate) const EDITED_JOURNEY: &str = "once";
/// The journey that customers enter only by a launch.
pub(crate) const LAUNCHED_JOURNEY: &str = "news";
/// The journey whose timer starts beyond the timer horizon.
pub(crate) const DISTANT_JOURNEY: &str = "renewals";

/// A set of published documents.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Documents {
    /// For one partition.
    Partition,
    /// For a cluster, with these versions of [`EDITED_JOURNEY`].
    Cluster(&'static [u32]),
    /// For the Raft simulation.
    Raft,
}

/// Returns the catalog of the documents at revision 1. Each is compiled once in a process, because
/// compiling takes longer than a short run.
pub(crate) fn catalog(documents: Documents) -> Arc<Catalog> {
    static COMPILED: Mutex<BTreeMap<Documents, Arc<Catalog>>> = Mutex::new(BTreeMap::new());
    let mut compiled = COMPILED.lock().unwrap_or_else(PoisonError::into_inner);
    let catalog = compiled
        .entry(documents)
        .or_insert_with(|| build(documents));
    Arc::clone(catalog)
}

fn build(documents: Documents) -> Arc<Catalog> {
    let (text, stored_format) = match documents {
        Documents::Partition => (DOCUMENTS.to_owned(), StoredFormat::BASE),
        Documents::Cluster(_) => (
            [DOCUMENTS, CLUSTER_DOCUMENTS].concat(),
            StoredFormat::NEWEST,
        ),
        Documents::Raft => (RAFT_DOCUMENTS.to_owned(), StoredFormat::NEWEST),
    };
    let report = check(&[Source::new("sim.yaml", text)], &Catalog::default());
    assert!(
        report.is_publishable(),
        "the simulation's journeys are wrong:\n{}",
        report.render()
    );
    let mut published = Vec::new();
    for document in report.documents {
        let versions: &[u32] = match documents {
            Documents::Cluster(versions) if document.id == EDITED_JOURNEY => versions,
            _ => &[1],
        };
        published.extend(versions.iter().map(|version| PublishedDocument {
            kind: document.kind,
            id: document.id.clone(),
            version: *version,
            hash: document.hash.clone(),
            source_name: document.source_name.clone(),
            source: document.source.clone(),
        }));
    }
    let catalog = Catalog::build(CatalogRevision::new(1), &published);
    Arc::new(Catalog {
        stored_format,
        ..catalog.expect("checked just now")
    })
}
