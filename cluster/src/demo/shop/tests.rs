//! The shop keeps its pace and its weekly rhythm, and its customers are distinct.

use std::collections::BTreeSet;

use journey_types::{TimeSpan, Timestamp};

use super::people::traits_of;
use super::{Message, Shop};

fn monday() -> Timestamp {
    Timestamp::parse("2026-01-05T00:00:00Z").unwrap()
}

/// Takes all events that are due, and counts the visits among them.
fn visits_until(shop: &mut Shop, until: Timestamp) -> usize {
    let batches = std::iter::repeat_with(|| shop.take_due(until));
    let events = batches.take_while(|batch| !batch.is_empty()).flatten();
    events.filter(|event| event.name == "page_viewed").count()
}

#[test]
fn a_week_has_the_configured_visits_and_a_quiet_weekend() {
    let mut shop = Shop::new(monday(), 500);
    let days = (1..=7).map(|day| visits_until(&mut shop, monday().plus(TimeSpan::from_days(day))));
    let days: Vec<usize> = days.collect();
    assert!(
        (3_300..3_700).contains(&days.iter().sum::<usize>()),
        "{days:?}"
    );
    assert!(days[5] * 3 < days[0] * 2, "{days:?}");
}

#[test]
fn the_opening_rush_is_visible_but_smaller_than_a_day() {
    let mut shop = Shop::new(monday(), 500);
    shop.open_live(monday(), 1_000, Vec::new());
    let minute = |n: i64| monday().plus(TimeSpan::from_secs(60 * n));
    assert!(visits_until(&mut shop, minute(1)) >= 10);
    assert!(visits_until(&mut shop, minute(60)) < 250);
}

#[test]
fn a_fixed_rate_is_exact() {
    let mut shop = Shop::new(monday(), 500);
    let mut ids = BTreeSet::new();
    for _ in 0..10 {
        let events = shop.take_exactly(500, monday());
        assert_eq!(events.len(), 500);
        ids.extend(events.into_iter().map(|event| event.id));
    }
    assert_eq!(ids.len(), 5_000);
}

#[test]
fn no_two_customers_share_an_address() {
    let addresses = (1..=5_000).map(|number| traits_of(number)["email"].to_string());
    assert_eq!(addresses.collect::<BTreeSet<_>>().len(), 5_000);
}

#[test]
fn customers_that_the_user_has_added_do_not_react() {
    let mut shop = Shop::new(monday(), 500);
    let message = Message {
        customer: "ann",
        effect_id: "effect",
        content: "welcome_voucher",
        channel: "email",
    };
    for _ in 0..100 {
        shop.confirm_delivery(&message, monday());
        shop.receive(&message, monday());
    }
    assert!(shop.into_agenda().is_empty());
}
