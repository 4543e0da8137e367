//! Validates the IDs of effects that were emitted before a restore. These effects keep their IDs,
//! so that workers can deduplicate them.

use journey_partition::PartitionError;
use journey_types::EffectId;

use crate::node::Node;

/// Why an id names nothing here.
const ELSEWHERE: &str =
    "the effect belongs to another cluster, or to this cluster before a restore";

/// Checks that an effect ID can belong to this cluster.
///
/// # Errors
/// When the ID is from another cluster or from an incarnation that this one does not descend from.
pub fn check_origin(node: &Node, id: &EffectId) -> Result<(), String> {
    let known = node.incarnations();
    let is_here = id.origin.cluster_id == known.origin().cluster_id;
    if is_here && known.numbers().any(|it| it == id.origin.incarnation) {
        Ok(())
    } else {
        Err(ELSEWHERE.to_owned())
    }
}

/// The same, but of an id of a former incarnation only where this node holds the effect and it is
/// of that incarnation: what came behind the backup then may have the same number as another effect
/// now. Whoever leads the customer's partition knows.
pub(crate) fn check_effect(node: &Node, id: &EffectId) -> Result<(), String> {
    check_origin(node, id)?;
    if id.origin == node.origin() {
        return Ok(());
    }
    let partition = node.partition_of(&id.customer);
    let handle = node.hosted().all().get(&partition).cloned();
    let Some(handle) = handle.filter(|handle| handle.leads()) else {
        return Ok(());
    };
    let state = match handle.customer(&id.customer) {
        // This partition rejects the outcome too, and the target repeats the check.
        Err(PartitionError::SlotMoving { .. }) => return Ok(()),
        read => read.map_err(|error| error.to_string())?,
    };
    if state.as_ref().is_some_and(|it| {
        it.effect_moved_to(&id.customer.customer, id.sequence)
            .is_some()
    }) {
        return Ok(());
    }
    let row = state
        .as_ref()
        .and_then(|state| state.outbox.get(&id.key()))
        .filter(|row| row.generation == id.generation);
    match row {
        Some(row) if node.origin_at(row.created_at) == id.origin => Ok(()),
        Some(_) | None => Err(ELSEWHERE.to_owned()),
    }
}
