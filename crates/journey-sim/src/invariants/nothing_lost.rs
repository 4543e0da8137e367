//! Every event that was answered `accepted` or `duplicate` has taken effect, also if a merged
//! identifier forwarded it. An event that was clearly rejected has not.

use std::collections::BTreeSet;

use crate::oracle::Oracle;
use crate::world::World;

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let enroll_calls: BTreeSet<_> = oracle.enrollments.values().collect();
    for id in oracle.accepted.union(&oracle.duplicates) {
        let customer = &oracle.sent_for[id];
        // An erasure drops forwarded events, and entry rules can reject a forwarded enroll call.
        let may_be_dropped = oracle.forwarded.contains(id)
            && (oracle.erased.contains(customer) || enroll_calls.contains(id));
        if !oracle.ingested.contains(id) && !may_be_dropped {
            return Err(format!(
                "event {id} of {customer} was acknowledged and has no effect"
            ));
        }
    }
    match oracle.ingested.difference(&oracle.possibly_done).next() {
        None => Ok(()),
        Some(id) => Err(format!(
            "event {id} took effect, although every submission was rejected"
        )),
    }
}
