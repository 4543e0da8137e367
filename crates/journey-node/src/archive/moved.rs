//! Reads the erasures of customers that have moved away from a partition in a resize.
//!
//! Their earlier events stay in the archives of the former partition, but only the partition that
//! owns their slot knows that they were erased.

use std::collections::BTreeSet;

use journey_archive::MovedSlots;
use journey_codec::Moves;
use journey_customer::identity::MergePeriod;
use journey_partition::{ErasedEvents, ErasedFacts, PartitionHandle};
use journey_proto::internal as wire;
use journey_proto::internal::partition_history_client::LIST_ERASURES;
use journey_types::{Lsn, N_SLOTS, PartitionId, Sequence, Slot, SlotRange, Timestamp};
use tonic::Status;

use crate::erasure_counts;
use crate::error::{ServerError, internal};
use crate::node::Node;
use crate::router::route::Routed;
use crate::router::scope::RequestScope;

/// Number of customers after which a response ends with the current slot. Each takes about 16 bytes.
const ERASED_PER_CALL_MAX: usize = 100_000;

/// The number of partitions that the cluster was founded with. Only later ones receive slots.
#[must_use]
pub fn n_founded_partitions(node: &Node) -> u32 {
    let founded = node
        .metadata()
        .current()
        .identity()
        .map(|it| it.n_partitions);
    founded.unwrap_or_else(|| node.n_partitions())
}

/// Whether any slot has changed its partition.
#[must_use]
pub fn was_resized(node: &Node) -> bool {
    node.n_partitions() > n_founded_partitions(node)
}

/// During a resize, waits until this node's layout has all moves so far.
///
/// # Errors
/// When the metadata group has no leader.
pub async fn refresh_layout(node: &Node) -> Result<(), ServerError> {
    if node.layout().resize.is_some() {
        node.metadata().latest().await?;
    }
    Ok(())
}

/// The slots of some ranges.
pub fn slots_of(ranges: &[SlotRange]) -> impl Iterator<Item = Slot> {
    let numbers = ranges.iter().flat_map(|it| it.first()..it.end());
    numbers.filter_map(Slot::new)
}

/// The slots that have moved away from a replica, and of which its files may still hold data.
#[must_use]
pub fn unfinished(node: &Node, handle: &PartitionHandle) -> Vec<MovedSlots> {
    let (partition, moves) = (handle.partition(), handle.moves());
    if moves.frozen_at == Lsn::default() {
        return Vec::new();
    }
    let left = left_ranges(&moves);
    let progress = node.archives().moved_erasures(partition);
    progress.unfinished(partition, slots_of(&left), &node.layout().slots)
}

/// The slots for which [`Moves::has_left`] is true.
fn left_ranges(moves: &Moves) -> Vec<SlotRange> {
    let mut left = moves.released.clone();
    left.extend(moves.leaving.as_ref().map(|it| it.slots));
    left
}

/// The last erasure step of each owner whose leader responds.
pub async fn last_steps(node: &Node, moved: &[MovedSlots]) -> wire::ErasureCounts {
    let owners: BTreeSet<String> = moved.iter().map(|it| it.owner.to_string()).collect();
    erasure_counts::poll(node, &owners).await
}

/// Whether the erasures in these slots were applied up to their owner's step in `last_steps`.
#[must_use]
pub fn has_reached(moved: &MovedSlots, last_steps: &wire::ErasureCounts) -> bool {
    let last_step = last_steps.erasures.get(&moved.owner.get());
    last_step.is_some_and(|step| moved.step >= *step)
}

/// Asks the owner for the erasures that follow `moved.step`. Also returns the step that they reach.
///
/// # Errors
/// When the owner has no leader, or the slots have moved again.
pub async fn erased_since(node: &Node, moved: &MovedSlots) -> Result<(ErasedEvents, u64), Status> {
    let mut request = wire::ListErasuresRequest {
        partition: moved.owner.get(),
        slots: moved.slots.iter().map(|it| it.get().into()).collect(),
        after_step: moved.step,
    };
    let (mut erased, mut step) = (ErasedEvents::none(*node.cluster_key()), u64::MAX);
    let scope = RequestScope::default();
    while !request.slots.is_empty() {
        let page = list_erasures(node, &scope, &request).await?;
        step = step.min(page.last_step);
        let is_left = |slot: &u32| page.last_slot.is_some_and(|last| *slot > last);
        request.slots.retain(is_left);
        for customer in page.customers {
            erased.by_hash.insert(customer.hash, from_wire(customer)?);
        }
    }
    Ok((erased, step))
}

/// Returns one page of erasures from a partition's leader.
///
/// # Errors
/// As [`erased_since`].
pub async fn list_erasures(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListErasuresRequest,
) -> Result<wire::ListErasuresResponse, Status> {
    let partition = PartitionId::new(request.partition);
    let attempt = move || async move {
        match node
            .route(scope, partition, LIST_ERASURES, || request.clone())
            .await?
        {
            Routed::Local(handle) => {
                let request = request.clone();
                let listed = tokio::task::spawn_blocking(move || list_here(&handle, &request));
                Ok(listed.await.map_err(internal)??)
            }
            Routed::Forwarded(response) => Ok(response),
        }
    };
    Box::pin(node.read(scope, attempt)).await
}

fn list_here(
    handle: &PartitionHandle,
    request: &wire::ListErasuresRequest,
) -> Result<wire::ListErasuresResponse, ServerError> {
    let slots = request.slots.iter();
    let slots = slots.map(|it| Slot::new(u16::try_from(*it).ok()?));
    let slots: BTreeSet<Slot> = slots
        .collect::<Option<_>>()
        .ok_or_else(|| ServerError::invalid("slots", format!("must be below {N_SLOTS}")))?;
    let found = handle.erasures_in_slots(&slots, request.after_step, ERASED_PER_CALL_MAX);
    let (erasures, last_slot) = found.map_err(internal)?;
    // Checked afterwards, because a release hides the customers from the search.
    if slots_of(&handle.moves().released).any(|slot| slots.contains(&slot)) {
        return Err(has_moved(handle.partition()));
    }
    let customers = erasures.events().by_hash.into_iter();
    Ok(wire::ListErasuresResponse {
        last_step: erasures.n,
        customers: customers.map(|(hash, it)| to_wire(hash, &it)).collect(),
        last_slot: last_slot.map(|it| it.get().into()),
    })
}

/// The error for slots that a partition has released, although the layout still names it.
pub(crate) fn has_moved(partition: PartitionId) -> ServerError {
    let reason = format!("slots have just moved away from partition {partition}");
    ServerError::Unavailable { reason }
}

fn to_wire(hash: u64, facts: &ErasedFacts) -> wire::ErasedFacts {
    let disowned = facts.disowned.iter();
    let disowned = disowned.map(|(pseudonym, stretch)| wire::DisownedFacts {
        pseudonym: pseudonym.to_string(),
        since_ms: stretch.since.unix_ms(),
        until_ms: stretch.until.unix_ms(),
        through: stretch.through.get(),
    });
    wire::ErasedFacts {
        hash,
        through: facts.through.map(Sequence::get),
        disowned: disowned.collect(),
    }
}

fn from_wire(facts: wire::ErasedFacts) -> Result<ErasedFacts, ServerError> {
    let mut disowned = Vec::new();
    for it in facts.disowned {
        let stretch = MergePeriod {
            since: Timestamp::from_unix_ms(it.since_ms),
            until: Timestamp::from_unix_ms(it.until_ms),
            through: Sequence::new(it.through),
        };
        disowned.push((it.pseudonym.parse().map_err(internal)?, stretch));
    }
    let through = facts.through.map(Sequence::new);
    Ok(ErasedFacts { through, disowned })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use journey_codec::{Arrival, Departure, ExportPosition, Swept};

    use super::*;

    #[test]
    fn left_ranges_are_the_frozen_and_released_slots() {
        let range = |first, end| SlotRange::new(first, end).unwrap();
        let moves = Moves {
            released: vec![range(2, 4), range(4_000, N_SLOTS)],
            leaving: Some(Departure {
                number: 3,
                slots: range(10, 12),
                swept: Swept::default(),
            }),
            arriving: Some(Arrival {
                slots: range(20, 21),
                next: ExportPosition::default(),
                id_segments: BTreeMap::new(),
            }),
            ..Moves::default()
        };
        let left: BTreeSet<Slot> = slots_of(&left_ranges(&moves)).collect();
        for slot in (0..N_SLOTS).filter_map(Slot::new) {
            assert_eq!(left.contains(&slot), moves.has_left(slot), "{slot:?}");
        }
    }

    #[test]
    fn erased_facts_round_trip() {
        let stretch = MergePeriod {
            since: Timestamp::from_unix_ms(1),
            until: Timestamp::from_unix_ms(2),
            through: Sequence::new(3),
        };
        let pseudonym = format!("erased:{:035x}", 7).parse().unwrap();
        let facts = ErasedFacts {
            through: Some(Sequence::new(4)),
            disowned: vec![(pseudonym, stretch)],
        };
        for facts in [facts, ErasedFacts::default()] {
            assert_eq!(from_wire(to_wire(9, &facts)).unwrap(), facts);
        }
    }
}
