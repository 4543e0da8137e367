//! Usage is measured while customers are created: page by page at first, and immediately after the
//! first full scan.

use super::{AnsweredEffects, WorkspaceId, buy, solo};
use crate::replica::{Replica, Usage};

const N_CUSTOMERS: usize = 50;

#[test]
fn a_customer_created_during_a_count_counts_once() {
    for n_at_once in [1, 7, 100] {
        let mut solo = solo(AnsweredEffects::Nothing);
        let usage = |solo: &super::SoloPartition| {
            let usage = solo.replica().lock().usage().cloned();
            usage.map(|it| {
                it.get(&WorkspaceId::default_workspace())
                    .copied()
                    .unwrap_or_default()
            })
        };
        assert_eq!(usage(&solo), None);
        let mut n_created = 0;
        let mut has_more = true;
        while n_created < N_CUSTOMERS || has_more {
            if n_created < N_CUSTOMERS {
                buy(&mut solo, &format!("c{n_created}"), "1");
                n_created += 1;
            }
            has_more = Replica::measure_on(solo.replica(), n_at_once).unwrap();
            if let Some(usage) = usage(&solo) {
                assert_eq!(usage.n_customers, n_created as u64, "{n_at_once} at once");
            }
        }
        // The last scan may have started before the last customer was created.
        while Replica::measure_on(solo.replica(), n_at_once).unwrap() {}
        let Usage {
            n_customers,
            size_bytes,
        } = usage(&solo).unwrap();
        assert_eq!(n_customers, N_CUSTOMERS as u64);
        let mean = size_bytes / n_customers;
        assert!((20..5_000).contains(&mean), "{mean}");
        // No customer had a turn, so no row is read again.
        assert!(!Replica::measure_on(solo.replica(), 1).unwrap());
    }
}
