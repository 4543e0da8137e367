//! `RetryParked`: an operator retries the parked instances of a journey.

use std::sync::Arc;

use crate::command::{ParkedInstances, Reply};
use crate::instance::Instance;
use crate::instance::fact::InstanceFact;
use crate::turn::Turn;

/// Matching instances rerun their step. An instance that fails again is parked with the new reason.
pub(super) fn decide(turn: &mut Turn<'_>, parked: &ParkedInstances) -> Reply {
    let instances = turn.state().instances.values();
    let matching = instances.filter(|instance| parked.contains(instance));
    let matching: Vec<Arc<Instance>> = matching
        .take(turn.n_retried_max as usize)
        .cloned()
        .collect();
    let n_instances = u32::try_from(matching.len()).unwrap_or(u32::MAX);
    for instance in matching {
        turn.record(InstanceFact::Retried {
            instance: instance.to_ref(),
        });
        turn.make_ready(instance.number);
    }
    Reply::Retried { n_instances }
}
