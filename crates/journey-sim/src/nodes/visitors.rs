//! The visitors: their page views meet a frequency cap, a digest and a live edit.

use std::collections::BTreeSet;

use anyhow::ensure;
use futures::future::try_join_all;
use journey_client::wire;

use super::api::Api;

/// Each view enters all three journeys. Each message body lists the IDs of its views.
pub(super) const DOCUMENTS: &str = r#"
policy: visitors
purposes: { tips: { default: granted } }
caps:
  daily: { max: 1, per: 1d, journeys: [capped], then: skip }
  burst: { max: 1, per: 3s, journeys: [digested], then: digest, content: digest }
---
journey: capped
entry: [ { event: viewed } ]
key: event.id
policy: { purpose: tips }
steps: { send: { message: { content: view, channels: [push] } } }
---
journey: digested
entry: [ { event: viewed } ]
key: event.id
policy: { purpose: tips }
steps: { send: { message: { content: view, channels: [push] } } }
---
journey: edited
entry: [ { event: viewed } ]
key: event.id
policy: { purpose: tips }
steps: { rest: { delay: 30d } }
---
content: view
variants: [ { channel: push, body: '{{ instance.key }}' } ]
---
content: digest
variants: [ { channel: push, body: '{% for it in messages %}{{ it.body }} {% endfor %}' } ]
"#;

/// Only this version of `edited` sends a message, so an instance that misses the migration sends
/// none.
pub(super) const EDIT: &str = "
journey: edited
entry: [ { event: viewed } ]
key: event.id
policy: { purpose: tips }
migrate: { map: { rest: send } }
steps: { send: { message: { content: view, channels: [push] } } }
";

/// The journeys that send one message for each view, or list it in a digest.
pub(super) const UNCAPPED_JOURNEYS: [&str; 2] = ["digested", "edited"];
const N_VISITS: u32 = 2;
/// One view is sent at once, and a digest needs two more.
const N_VIEWS_PER_VISIT: u32 = 3;

/// Enough customers that most partitions have one.
pub(super) fn visitors() -> impl Iterator<Item = String> {
    (0..6).map(|n| format!("visitor{n}"))
}

/// The IDs of all views, sorted.
pub(super) fn view_ids() -> BTreeSet<String> {
    let views_of = |id: String| (0..N_VISITS).flat_map(move |visit| views(&id, visit));
    visitors().flat_map(views_of).map(|it| it.id).collect()
}

fn views(visitor: &str, visit: u32) -> Vec<wire::CustomerEvent> {
    let view = |n| wire::CustomerEvent {
        customer_id: visitor.to_owned(),
        id: format!("{visitor}-{visit}-{n}"),
        name: "viewed".to_owned(),
        ..Default::default()
    };
    (0..N_VIEWS_PER_VISIT).map(view).collect()
}

/// Sends the views of each visit together, and repeats one after a pause with faults and slot
/// moves.
pub(super) async fn browse(api: &Api, visitor: String) -> anyhow::Result<()> {
    for visit in 0..N_VISITS {
        let views = views(&visitor, visit);
        api.stagger(2 * N_VISITS).await;
        try_join_all(views.iter().map(|it| api.accept(it))).await?;
        api.stagger(2 * N_VISITS).await;
        let repeated = api.ingest(&views[0]).await;
        ensure!(
            repeated.status() == wire::event_result::Status::Duplicate,
            "invariant deduplication: {}: {repeated:?}",
            views[0].id
        );
    }
    Ok(())
}
