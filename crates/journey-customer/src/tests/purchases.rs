//! Churn risk and lifetime value: what counts as a purchase, and how conditions follow predictions.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{TimeSpan, draw};

use super::script::World;
use crate::insight::{CustomerPrediction, Learned, NoPrediction, Purchases};

pub(super) const POLICY: &str = "
policy: shop
purchases: { event: order, value: total, refund: refund }
";

const WIN_BACK: &str = "
segment: at_risk
when: customer.churn_risk > 0.5
---
content: offer
variants: [ { channel: push, body: 'Value {{ customer.lifetime_value }}' } ]
---
journey: win_back
entry: [ { qualify: customer.churn_risk > 0.5 } ]
steps:
  tell: { message: { content: offer, channels: [push] } }
";

const WEEKLY_ORDERS: &str = "event order total=20\nadvance 7d\n";

fn shop() -> World {
    World::new(&format!("{POLICY}---{WIN_BACK}"))
}

/// The model of synthetic customers who buy every 5 to 30 days, and leave after one order in five.
fn model(world: &World, n_customers: u64) -> Arc<Learned> {
    let policy = world.catalog.policies.learning.purchases.as_ref().unwrap();
    let mut table = BTreeMap::new();
    for n in 0..n_customers {
        let random = |salt: u64, below: u64| draw([format!("{n} {salt}").as_str()]) % below;
        let (gap, age) = (5 + random(0, 26), 100 + random(1, 200));
        let stays = (2..).take_while(|it| random(*it, 5) > 0).count() as u64;
        let repeats = (stays + 1).min(age / gap);
        let days = |n: u64| TimeSpan::from_days(n.cast_signed());
        let (first, count) = (world.now.minus(days(age)), repeats + 1);
        // One customer has sent an absurd value, which must not affect the others.
        let value = if n == 7 {
            1e8
        } else {
            (10 + random(99, 40)) as f64
        };
        let purchases = Purchases {
            shape: policy.shape(),
            count,
            first,
            last: first.plus(days(repeats * gap)),
            total: count as f64 * value,
            squares: count as f64 * (value * value + 100.0),
            awaits_model_since: None,
        };
        purchases.add_to(&mut table, &world.state.key.workspace, 1);
    }
    let sums = table.into_iter();
    let parts = sums.map(|(key, sums)| ("journeyd/purchases".parse().unwrap(), key, sums));
    Arc::new(Learned::of(parts).with_purchase_models(&Learned::default()))
}

fn predict(world: &World) -> Result<CustomerPrediction, NoPrediction> {
    let policy = world.catalog.policies.learning.purchases.as_ref().unwrap();
    let (learned, state) = (&world.learned, &world.state);
    learned.predict_customer(&state.key.workspace, &state.history, policy, world.now)
}

fn counted(world: &World) -> Option<(u64, f64)> {
    let purchases = world.state.learning.purchases.as_ref();
    purchases.map(|it| (it.count, it.total))
}

fn n_entries(world: &World) -> u64 {
    world.counts().values().map(|it| it.entered).sum()
}

#[test]
fn close_orders_are_one_purchase_and_refunds_only_lower_the_value() {
    let mut world = World::new(POLICY);
    let mut after = |script: &str| {
        world.script(script);
        counted(&world)
    };
    assert_eq!(after("event refund total=5"), None);
    assert_eq!(after("event order total=30"), Some((1, 25.0)));
    assert_eq!(after("advance 3h\nevent order total=10"), Some((1, 35.0)));
    assert_eq!(after("advance 2d\nevent order total=-15"), Some((1, 20.0)));
    assert_eq!(after("event order"), Some((2, 20.0)));
    let earlier = "history order total=4 @occurred=2025-03-01T00:00:00Z";
    assert_eq!(after(earlier), Some((3, 24.0)));
    assert_eq!(after("event refund total=500"), Some((3, 0.0)));
}

#[test]
fn a_changed_policy_starts_anew_and_a_removed_one_leaves_nothing() {
    let mut world = World::new(POLICY);
    world.script("event order total=30 net=25\nadvance 2d");
    world.publish(&POLICY.replace("refund }", "refund, horizon: 30d }"));
    world.script("event seen");
    assert_eq!(counted(&world), Some((1, 30.0)));
    world.publish(&POLICY.replace("total", "net"));
    world.script("event order total=12 net=10");
    assert_eq!(counted(&world), Some((1, 10.0)));
    world.publish("policy: shop\nreport_retention: 100d");
    world.script("event seen");
    assert_eq!(counted(&world), None);
    assert!(world.counts().values().all(|it| it.learned.is_empty()));
}

#[test]
fn a_missing_prediction_has_a_reason() {
    let mut world = shop();
    assert_eq!(predict(&world), Err(NoPrediction::NoPurchase));
    world.script("event order total=20");
    assert_eq!(predict(&world), Err(NoPrediction::NotLoaded));
    world.learned = model(&world, 49);
    let reason = predict(&world).unwrap_err().to_string();
    assert!(reason.contains("and has 49 and "), "{reason}");
    world.script("advance 100d");
    assert!(world.segments().is_empty());
}

#[test]
fn silence_alone_moves_a_customer_into_a_segment_and_a_journey() {
    let mut world = shop();
    world.learned = model(&world, 300);
    world.script(&WEEKLY_ORDERS.repeat(6));
    let mut before = predict(&world).unwrap();
    assert!(before.churn_risk < 0.5, "{before:?}");
    assert!((before.lifetime_value - before.expected_value - 120.0).abs() < 0.02);
    let mean_value = before.expected_value / before.expected_purchases;
    assert!((20.0..30.0).contains(&mean_value), "{before:?}");
    let mut n_days_late = 0;
    while world.segments().is_empty() {
        world.script("advance 1d");
        let now = predict(&world).unwrap();
        assert!(now.churn_risk > before.churn_risk && now.expected_value < before.expected_value);
        n_days_late += u32::from(before.churn_risk > 0.5);
        assert!(n_days_late <= 3, "{now:?}");
        before = now;
    }
    assert!(before.churn_risk > 0.5, "{before:?}");
    assert_eq!(n_entries(&world), 1);
    let outbox = format!("{:?}", world.texts());
    assert!(
        outbox.contains("Value 1") || outbox.contains("Value 2"),
        "{outbox}"
    );

    // A restarted node has no model at first.
    let loaded = std::mem::take(&mut world.learned);
    world.script("advance 3d");
    assert_eq!(world.segments(), ["at_risk"]);
    world.learned = loaded;
    world.script("advance 1d");
    assert_eq!(n_entries(&world), 1);

    world.script("event order total=20");
    assert!(world.segments().is_empty(), "{:?}", predict(&world));
}

#[test]
fn a_queued_message_waits_for_the_model_after_a_restart() {
    let mut world = shop();
    world.learned = model(&world, 300);
    world.script(&WEEKLY_ORDERS.repeat(6));
    while world.state.outbox.is_empty() {
        world.script("advance 1d");
    }
    let loaded = std::mem::take(&mut world.learned);
    assert_eq!(world.claim_text(), Err("deferred".to_owned()));
    world.learned = loaded;
    world.script("advance 5s");
    let text = world.claim_text().unwrap();
    assert!(text["body"].starts_with("Value 1"), "{text:?}");
}

#[test]
fn a_first_prediction_fills_segments_but_starts_no_journey() {
    let mut world = shop();
    for day in ["01", "08", "15"] {
        world.script(&format!(
            "history order total=9 @occurred=2025-02-{day}T00:00:00Z"
        ));
    }
    world.script("advance 30s");
    assert!(world.segments().is_empty());
    world.learned = model(&world, 300);
    world.script("advance 1m");
    assert_eq!(world.segments(), ["at_risk"]);
    world.script("advance 30d");
    assert_eq!(n_entries(&world), 0, "{}", world.journal());
}

#[test]
fn a_model_that_changes_during_an_import_starts_no_journey() {
    let mut world = shop();
    world.learned = model(&world, 300);
    world.script("history order total=9 @occurred=2026-01-01T00:00:00Z");
    assert!(world.segments().is_empty(), "{:?}", predict(&world));
    // A shorter period raises the risk as a new fit could, and evaluates nothing by itself.
    let shorter = World::new(&format!(
        "{}---{WIN_BACK}",
        POLICY.replace("refund }", "refund, churn_after: 1d }")
    ));
    world.adopt(&shorter);
    world.script("advance 2h");
    assert_eq!(world.segments(), ["at_risk"]);
    world.script("advance 30d");
    assert_eq!(n_entries(&world), 0, "{}", world.journal());
}
