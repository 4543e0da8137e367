//! Sums over nodes.

use super::*;

fn met(customer: &str, text: &str, count: u64, seconds: i64) -> wire::ObstacleCount {
    wire::ObstacleCount {
        place: "event".to_owned(),
        name: "paid".to_owned(),
        text: text.to_owned(),
        count,
        customer_id: customer.to_owned(),
        last_at: Some(pbjson_types::Timestamp { seconds, nanos: 0 }),
        ..Default::default()
    }
}

#[test]
fn counts_of_two_nodes_merge_with_the_later_example() {
    let mut sum = vec![met("ann", "false", 3, 10), met("ben", "too old", 4, 10)];
    merge(&mut sum, vec![met("cy", "false", 2, 20)]);
    let found: Vec<_> = sum
        .iter()
        .map(|it| (it.text.as_str(), it.count, it.customer_id.as_str()))
        .collect();
    assert_eq!(found, [("false", 5, "cy"), ("too old", 4, "ben")]);
}
