//! The order of simultaneous events, with every kind of id.

use journey_types::{CustomerEvent, draw};
use rand::SeedableRng as _;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom as _;

use super::map::options;
use super::{analysis, event};
use crate::MapStudy;

/// The events of each customer with their second. Three and two of them are simultaneous.
const STEPS: [(&str, i64); 6] = [("a", 0), ("b", 0), ("c", 0), ("d", 5), ("e", 9), ("f", 9)];

/// 200 customers who take the same steps. `id_of` gets the position in the file and a hash of it.
fn file(id_of: fn(usize, u64) -> String) -> Vec<CustomerEvent> {
    let events = (0..200 * STEPS.len()).map(|row| {
        let (name, second) = STEPS[row % STEPS.len()];
        let id = id_of(row, draw([row.to_string().as_str()]));
        CustomerEvent {
            id: id.parse().unwrap(),
            ..event(&format!("c{}", row / STEPS.len()), 0, name, second)
        }
    });
    events.collect()
}

fn transitions(events: &[CustomerEvent]) -> String {
    let map = analysis(MapStudy::new(options("")), events);
    let transitions = map.transitions.iter();
    let mut names: Vec<_> = transitions.map(|it| it.from.clone() + &it.to).collect();
    names.sort();
    names.join(" ")
}

#[test]
fn simultaneous_events_keep_the_order_of_the_file_with_any_ids() {
    let kinds: [fn(usize, u64) -> String; 7] = [
        |_, hash| format!("{hash:016x}"),
        |_, hash| hash.to_string(),
        |_, hash| format!("{:06x}", hash >> 40),
        |_, hash| format!("order-{}", hash >> 32),
        |row, _| (9_999 - row).to_string(),
        |row, _| format!("{}-{}", ["web", "app"][row % 2], row % 2 * 5_000 + row),
        // Rises with time, but not within an instant.
        |row, _| [3, 1, 2, 4, 6, 5][row % 6].to_string(),
    ];
    for (kind, id_of) in kinds.into_iter().enumerate() {
        assert_eq!(transitions(&file(id_of)), "ab bc cd de ef", "kind {kind}");
    }
}

#[test]
fn late_events_do_not_make_random_ids_pass_as_counters() {
    let mut events = file(|_, hash| hash.to_string());
    events.sort_by_key(|it| it.name.as_str() == "d");
    assert_eq!(transitions(&events), "ab bc cd de ef");
}

#[test]
fn counters_restore_the_order_of_a_reversed_or_shuffled_file() {
    let mut events = file(|row, _| format!("order-{row}"));
    events.reverse();
    assert_eq!(transitions(&events), "ab bc cd de ef");
    events.shuffle(&mut SmallRng::seed_from_u64(1));
    assert_eq!(transitions(&events), "ab bc cd de ef");
}
