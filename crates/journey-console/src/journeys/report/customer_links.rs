//! Links from the numbers of a report to their customers.

use journey_types::report::Dimension;

use crate::address::with_query;
use crate::links::RECIPIENTS;

/// Selects all journeys.
pub(super) const ALL: &str = "*";

/// The address of the customers behind a number. `customers::Choice` reads its parameters.
pub(super) fn customers_address(
    journey: &str,
    metric: &str,
    filter: &[(Dimension, &str)],
) -> String {
    let mut address = with_query(RECIPIENTS, &[("sent_by", journey), ("metric", metric)]);
    for (dimension, label) in filter {
        address = with_query(address, &[(&format!("sent_{dimension}"), label)]);
    }
    address
}
