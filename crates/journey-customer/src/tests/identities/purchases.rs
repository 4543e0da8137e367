//! The purchase table stays exact through merges, splits, erasures and expiry.

use std::collections::BTreeMap;

use super::people::People;
use crate::ModelKey;
use crate::tests::purchases::POLICY;

const ANN: &str = "ann order total=10.1 @ago=40d; ann order total=7 @ago=3d";
const BOB: &str = "bob order total=0.3 @ago=20d; bob refund total=0.1";

/// The nonzero terms of the table, summed over all customers' partitions.
fn table(script: &str) -> BTreeMap<(ModelKey, usize), i128> {
    let retention = "retention: { old: { customers: all, inactive_for: 7d } }";
    let counts = People::after(&format!("{POLICY}{retention}"), script).counts();
    let terms = counts.learned.iter().flat_map(|(key, sums)| {
        let terms = sums.terms.iter().enumerate();
        terms.map(|(at, term)| ((key.clone(), at), *term))
    });
    terms.filter(|(_, term)| *term != 0).collect()
}

#[test]
fn the_table_depends_only_on_who_has_bought_what() {
    let both = format!("{ANN}; {BOB}");
    let (apart, as_one) = (table(&both), table(&both.replace("bob", "ann")));
    assert_ne!(apart, as_one);
    assert_eq!(table(&format!("{both}; ann merge bob")), as_one);
    assert_eq!(table(&format!("{both}; ann merge bob; ann split")), apart);
    assert_eq!(table(&format!("{both}; bob erase")), table(ANN));
    assert!(table(&format!("{both}; ann merge bob; bob erase")).is_empty());
    assert!(table(&format!("{ANN}; ann after 8d; ann expire")).is_empty());
}
