//! The examples of skip reasons across a slot move.

use super::{Partition, moving};
use crate::Input;
use crate::core::tests::harness::catalog_of;

const PARKING: &str = "
journey: parking
entry: [{ event: paid }]
steps: { wait: { delay: { until: timestamp(customer.traits.missing) } } }
";

#[test]
fn a_moved_example_is_removed_but_not_reported_as_erased() {
    let mut source = Partition::new(0);
    source.input(Input::CatalogOffered(catalog_of(PARKING, 2)));
    for customer in &moving()[..2] {
        source.send(customer, "paid", "1").unwrap();
    }
    let (_, release) = source.export();
    source.steps(&[release]);

    let counts = source.counts();
    let lines = counts.skip_reason_lines();
    assert_eq!(lines.len(), 1, "{lines:?}");
    assert_eq!((lines[0].n, lines[0].detail), (2, "(removed by a resize)"));
    assert_eq!(lines[0].met.unwrap().customer.customer.as_str(), "(moved)");
}
