//! Checks the resource limits after every input: mailboxes, hosted customers, timers, offers,
//! proposals, quarantined commands, entries, credit and the replica's cache.

use std::collections::BTreeSet;

use journey_partition::core::limits::{
    BATCH_SIZE_BYTES_TARGET, ENTRY_SIZE_BYTES_MAX, OFFERING_CUSTOMERS_MAX, PROPOSALS_IN_FLIGHT_MAX,
    QUARANTINED_COMMANDS_MAX, TIMERS_IN_MEMORY_MAX,
};
use journey_partition::{Lifecycle, PartitionStatus, Role};
use journey_types::CustomerKey;
use journey_types::limits::CUSTOMER_MAILBOX_MAX;

use super::{HOSTED_MAX, Partition, WORKER_CREDIT};

/// Maximum effects on offer for one customer. Each of two channels has its next message and its
/// next deferred message. The single instance of `works` adds a call or a task.
const N_OFFERS: usize = 5;
/// How far a batch may exceed its target size. The record that crosses the target closes the batch.
const BATCH_OVERSHOOT_BYTES: usize = BATCH_SIZE_BYTES_TARGET;

pub(super) fn check(partition: &Partition, status: &PartitionStatus) -> Result<(), String> {
    let n_customers = partition.watch.customers.len();
    let at_most = |what: &str, n: usize, n_max: usize| {
        if n <= n_max {
            return Ok(());
        }
        Err(format!("{n} {what}, at most {n_max} may be: {status:?}"))
    };
    let mailed_max = (CUSTOMER_MAILBOX_MAX + N_OFFERS) * n_customers;
    at_most("commands in mailboxes", status.n_mailed, mailed_max)?;
    // One unbatched proposal may exceed the limit. Callers limit their watermarks and move steps.
    let in_flight_max = PROPOSALS_IN_FLIGHT_MAX + 1 + partition.watch.requested.len();
    at_most("proposals in flight", status.n_in_flight, in_flight_max)?;
    let timers_max = TIMERS_IN_MEMORY_MAX.min(n_customers);
    at_most("timers in memory", status.n_timers_in_memory, timers_max)?;
    let offers_max = OFFERING_CUSTOMERS_MAX.min(n_customers) * N_OFFERS;
    at_most("effects offered", status.n_effects_offered, offers_max)?;
    let n_quarantined = partition.core.quarantined().count();
    at_most(
        "quarantined commands",
        n_quarantined,
        QUARANTINED_COMMANDS_MAX,
    )?;
    at_most(
        "effects of credit",
        partition.credit_left() as usize,
        WORKER_CREDIT as usize,
    )?;
    let stats = partition.replica.lock().stats();
    let (n_clean, clean) = (stats.n_clean, stats.clean_size_bytes);
    if n_clean > 1 {
        at_most(
            "bytes of customers kept beside those to be written",
            clean,
            partition.options.cache_size_bytes,
        )?;
    }
    let n_replica = stats.n_dirty + n_clean;
    at_most("customers in the replica's memory", n_replica, n_customers)?;
    if status.role == Role::Follower {
        at_most("proposals of a follower", status.n_in_flight, 0)?;
        at_most("commands of a follower", status.n_mailed, 0)?;
    }
    check_hosted(partition, status.n_hosted)
}

/// Checks that customers above the limit stay in memory only while they have pending work or a
/// recent panic.
fn check_hosted(partition: &Partition, n_hosted: usize) -> Result<(), String> {
    if n_hosted <= HOSTED_MAX {
        return Ok(());
    }
    let customers = &partition.watch.customers;
    let is_kept = |customer: &&CustomerKey| {
        !matches!(
            partition.core.lifecycle(customer),
            Lifecycle::Idle | Lifecycle::Passive
        )
    };
    let mut kept: BTreeSet<&CustomerKey> = customers.iter().filter(is_kept).collect();
    let stamp = partition.watch.stamp().max(partition.now);
    let is_struck = |customer: &&CustomerKey| partition.core.has_fresh_strikes(customer, stamp);
    kept.extend(customers.iter().filter(is_struck));
    if n_hosted <= HOSTED_MAX + kept.len() {
        return Ok(());
    }
    Err(format!(
        "{n_hosted} customers are in memory, {} of them with something to do, at most {HOSTED_MAX} others may be",
        kept.len()
    ))
}

/// Checks that no entry exceeds the size limit, and that a multi-record batch stays near its target
/// size.
pub(super) fn check_entry(n_records: usize, size_bytes: usize) {
    assert!(
        size_bytes <= ENTRY_SIZE_BYTES_MAX,
        "invariant 13 bounds: an entry of {size_bytes} bytes"
    );
    assert!(
        n_records == 1 || size_bytes <= BATCH_SIZE_BYTES_TARGET + BATCH_OVERSHOOT_BYTES,
        "invariant 13 bounds: a batch of {n_records} turns takes {size_bytes} bytes"
    );
}
