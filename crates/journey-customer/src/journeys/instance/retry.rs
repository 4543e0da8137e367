//! `RetryParked`: an operator retries the parked instances of a journey.

use std::sync::Arc;

use super::Instance;
use super::fact::InstanceFact;
use crate::kernel::{ParkedInstances, Reply, Turn};

/// Matching instances rerun their step. An instance that fails again is parked with the new reason.
pub(crate) fn decide(turn: &mut Turn<'_>, parked: &ParkedInstances) -> Reply {
    let instances = turn.state().instances.values();
    let matching = instances.filter(|instance| parked.contains(instance));
    let matching: Vec<Arc<Instance>> = matching
        .take(turn.journeys.n_retried_max.unwrap_or(u32::MAX) as usize)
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
