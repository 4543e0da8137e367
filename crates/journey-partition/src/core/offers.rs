//! A bounded index of the effects that wait for a worker, by subscribed destination.
//!
//! Lookups do not read customers. If the index is incomplete, a paged scan of the replica's
//! outboxes fills it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use journey_customer::kernel::CustomerState;
use journey_customer::messaging::DeliverySettings;
use journey_model::Policies;
use journey_storage::IndexPlace;
use journey_types::{CustomerKey, Destination, EffectKey, JourneyId, Timestamp, WorkspaceId};

use crate::core::api::Destinations;
use crate::core::channel_paces::ChannelPaces;
use crate::core::credit::Lane;
use crate::core::limits::OFFERING_CUSTOMERS_AMPLE;

/// An effect that can be claimed from a given time. Of a customer's messages on a channel, only the
/// oldest in each lane is offered. All calls and tasks are offered.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Offer {
    pub(crate) lane: Lane,
    pub(crate) from: Timestamp,
    pub(crate) customer: CustomerKey,
    pub(crate) effect: EffectKey,
}

/// Progress of the scan of the replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Paging {
    /// The index holds every offer.
    Complete,
    /// The next page begins after `customer`. `skipped` is set if a full index dropped offers
    /// during this pass.
    After {
        customer: Option<IndexPlace>,
        skipped: bool,
    },
}

/// The offers in memory.
///
/// # Invariants
/// `by_queue` and `by_customer` hold the same offers.
#[derive(Debug)]
pub(crate) struct Offers {
    by_queue: BTreeMap<WorkspaceId, BTreeMap<(Lane, Destination), BTreeSet<Offer>>>,
    by_customer: BTreeMap<CustomerKey, Vec<(Destination, Offer)>>,
    wanted: BTreeMap<WorkspaceId, Destinations>,
    /// Paused journeys, whose effects are not offered.
    paused: BTreeSet<JourneyId>,
    paging: Paging,
    /// Whether the replica may have transactional messages that the index lacks. Paging then
    /// continues although the index is full.
    may_lack_transactional: bool,
    /// The earliest start of the next page while the index has ample offers.
    rests_until: Option<Instant>,
    customers_max: usize,
    pub(crate) paces: ChannelPaces,
    /// The settings of the core's turns.
    pub(crate) delivery: DeliverySettings,
    /// The start of this leader's session.
    pub(crate) session_began_at: Timestamp,
    /// The customers with a connector's claim from an earlier session, which may be abandoned.
    pub(crate) inherited: BTreeSet<CustomerKey>,
}

impl Offers {
    pub(crate) fn with_cap(customers_max: usize) -> Self {
        Self {
            by_queue: BTreeMap::new(),
            by_customer: BTreeMap::new(),
            wanted: BTreeMap::new(),
            paused: BTreeSet::new(),
            paging: Paging::Complete,
            may_lack_transactional: false,
            rests_until: None,
            customers_max,
            paces: ChannelPaces::new(),
            delivery: DeliverySettings::default(),
            session_began_at: Timestamp::EPOCH,
            inherited: BTreeSet::new(),
        }
    }

    /// Applies the rate limits in `policies`.
    pub(crate) fn keep_to(&mut self, policies: &Policies, n_partitions: u32) {
        self.paces.keep_to(policies, n_partitions);
    }

    /// The earliest time at which an offer may be claimed, given its channel's rate limit.
    fn claimable_from(&self, destination: &Destination, offer: &Offer) -> Timestamp {
        let opens_at = self.paces.opens_at(destination, offer.lane);
        opens_at.map_or(offer.from, |at| at.max(offer.from))
    }

    /// Sets the subscribed destinations. Rescans the replica only if they changed.
    pub(crate) fn want(&mut self, wanted: BTreeMap<WorkspaceId, Destinations>) {
        if wanted != self.wanted {
            self.restart(wanted);
        }
    }

    /// Sets the paused journeys. Rescans the replica only if they changed.
    pub(crate) fn pause(&mut self, paused: BTreeSet<JourneyId>) {
        if paused != self.paused {
            self.paused = paused;
            let wanted = std::mem::take(&mut self.wanted);
            self.restart(wanted);
        }
    }

    /// Clears the index and restarts the scan, as at the start of a session.
    pub(crate) fn restart(&mut self, wanted: BTreeMap<WorkspaceId, Destinations>) {
        self.by_queue.clear();
        self.by_customer.clear();
        self.inherited.clear();
        self.paging = if wanted.is_empty() {
            Paging::Complete
        } else {
            Paging::After {
                customer: None,
                skipped: false,
            }
        };
        self.may_lack_transactional = !wanted.is_empty();
        self.wanted = wanted;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_customer.is_empty()
    }

    pub(crate) fn n_customers(&self) -> usize {
        self.by_customer.len()
    }

    pub(crate) fn has_transactional(&self) -> bool {
        let mut first_queues = self.by_queue.values().filter_map(|it| it.keys().next());
        first_queues.any(|(lane, _)| *lane == Lane::Transactional)
    }

    pub(crate) fn len(&self) -> usize {
        self.by_customer.values().map(Vec::len).sum()
    }

    /// Rebuilds a customer's offers from its head, excluding `claimed`. No offer is claimable
    /// before `not_before`.
    pub(crate) fn update(
        &mut self,
        state: &CustomerState,
        not_before: Timestamp,
        claimed: &[EffectKey],
    ) {
        self.remove(&state.key);
        let Some(wanted) = self.wanted.get(&state.key.workspace) else {
            return;
        };
        if state.outbox.is_empty() {
            return;
        }
        let rows = state
            .offerable_effects(|journey| self.paused.contains(journey))
            .filter(|(_, row)| wanted.contains(&row.destination) && !claimed.contains(&row.effect));
        let offers: Vec<(Destination, Offer)> = rows
            .map(|(mut from, row)| {
                let claimed_at = self.delivery.connector_claim_at(row);
                if self.delivery.is_abandoned(row) {
                    from = row.created_at;
                } else if claimed_at.is_some_and(|at| at < self.session_began_at) {
                    self.inherited.insert(state.key.clone());
                }
                let offer = Offer {
                    lane: Lane::of(row, state),
                    from: from.max(not_before),
                    customer: state.key.clone(),
                    effect: row.effect,
                };
                (row.destination.clone(), offer)
            })
            .collect();
        if offers.is_empty() {
            return;
        }
        // Each lane has room beyond the lanes after it, so that a backlog cannot crowd it out.
        let customers_max = match offers.iter().map(|(_, it)| it.lane).min() {
            Some(Lane::Transactional) => self.customers_max * 17 / 8,
            Some(Lane::Service) => self.customers_max * 9 / 8,
            Some(Lane::Standard) | None => self.customers_max,
        };
        if self.by_customer.len() >= customers_max {
            self.note_skipped();
            return;
        }
        for (destination, offer) in &offers {
            let queues = self
                .by_queue
                .entry(state.key.workspace.clone())
                .or_default();
            queues
                .entry((offer.lane, destination.clone()))
                .or_default()
                .insert(offer.clone());
        }
        self.by_customer.insert(state.key.clone(), offers);
    }

    /// Whether any offer of the customer is in memory.
    pub(crate) fn holds(&self, customer: &CustomerKey) -> bool {
        self.by_customer.contains_key(customer)
    }

    /// Removes a customer's offers.
    pub(crate) fn remove(&mut self, customer: &CustomerKey) {
        self.inherited.remove(customer);
        // Fast path for an empty index.
        if self.by_customer.is_empty() {
            return;
        }
        let Some(offers) = self.by_customer.remove(customer) else {
            return;
        };
        for (destination, offer) in offers {
            self.remove_from_queue(&destination, &offer);
        }
    }

    /// The oldest claimable offer in the first lane that has one for these destinations.
    pub(crate) fn first(
        &self,
        workspace: &WorkspaceId,
        destinations: &Destinations,
        stamp: Timestamp,
    ) -> Option<Offer> {
        let queues = self.by_queue.get(workspace)?.iter();
        let heads = queues
            .filter(|((_, destination), _)| destinations.contains(destination))
            .filter_map(|((_, destination), queue)| Some((destination, queue.first()?)));
        let open =
            heads.filter(|(destination, offer)| self.claimable_from(destination, offer) <= stamp);
        open.map(|(_, offer)| offer).min().cloned()
    }

    /// The customer's offers that are first in their queues and claimable at `stamp`.
    pub(crate) fn first_of(
        &self,
        customer: &CustomerKey,
        stamp: Timestamp,
    ) -> Vec<(Destination, Offer)> {
        let Some(queues) = self.by_queue.get(&customer.workspace) else {
            return Vec::new();
        };
        let offers = self.by_customer.get(customer).into_iter().flatten();
        let first = offers.filter(|(destination, offer)| {
            let queue = queues.get(&(offer.lane, destination.clone()));
            self.claimable_from(destination, offer) <= stamp
                && queue.and_then(BTreeSet::first) == Some(offer)
        });
        let mut first: Vec<(Destination, Offer)> = first.cloned().collect();
        first.sort_by_key(|(_, offer)| offer.lane);
        first
    }

    /// Removes an offer when its claim starts. Returns `false` if a warm-up forbids the claim.
    pub(crate) fn take(&mut self, offer: &Offer, stamp: Timestamp) -> bool {
        let Some(offers) = self.by_customer.get_mut(&offer.customer) else {
            return true;
        };
        let Some(position) = offers.iter().position(|(_, held)| held == offer) else {
            return true;
        };
        if !self.paces.take_allowance(&offers[position].0, offer.lane) {
            return false;
        }
        let (destination, taken) = offers.swap_remove(position);
        if offers.is_empty() {
            self.by_customer.remove(&offer.customer);
        }
        self.remove_from_queue(&destination, &taken);
        self.paces.went(&destination, stamp);
        true
    }

    /// The earliest time at which the head of any queue may be claimed.
    pub(crate) fn next_from(&self) -> Option<Timestamp> {
        let queues = self.by_queue.values().flatten();
        let heads = queues.filter_map(|((_, destination), queue)| {
            Some(self.claimable_from(destination, queue.first()?))
        });
        heads.min()
    }

    /// The cursor for the next page, if the scan is incomplete and the index has room.
    pub(crate) fn next_page(&self) -> Option<Option<&IndexPlace>> {
        let has_room =
            self.may_lack_transactional || self.by_customer.len() * 2 <= self.customers_max;
        match &self.paging {
            Paging::After { customer, .. } if has_room => Some(customer.as_ref()),
            Paging::After { .. } | Paging::Complete => None,
        }
    }

    /// Delays the next page, for as long as the index has ample offers.
    pub(crate) const fn rest_until(&mut self, until: Instant) {
        self.rests_until = Some(until);
    }

    /// The time until the next page, if there is one and it must wait.
    pub(crate) fn rest_left(&self, now: Instant) -> Option<Duration> {
        self.next_page()?;
        let is_ample = self.by_customer.len() >= OFFERING_CUSTOMERS_AMPLE;
        let until = self.rests_until.filter(|until| is_ample && *until > now)?;
        Some(until - now)
    }

    /// Advances the scan cursor to `last`. `None` ends the pass.
    pub(crate) fn page_done(&mut self, last: Option<IndexPlace>) {
        let Paging::After { customer, skipped } = &mut self.paging else {
            return;
        };
        self.may_lack_transactional &= last.is_some();
        match last {
            Some(last) => *customer = Some(last),
            None if *skipped => {
                let again = Paging::After {
                    customer: None,
                    skipped: false,
                };
                self.paging = again;
            }
            None => self.paging = Paging::Complete,
        }
    }

    fn note_skipped(&mut self) {
        match &mut self.paging {
            Paging::Complete => {
                self.paging = Paging::After {
                    customer: None,
                    skipped: false,
                };
            }
            Paging::After { skipped, .. } => *skipped = true,
        }
    }

    fn remove_from_queue(&mut self, destination: &Destination, offer: &Offer) {
        let workspace = &offer.customer.workspace;
        let Some(queues) = self.by_queue.get_mut(workspace) else {
            return;
        };
        let queue = (offer.lane, destination.clone());
        if let Some(offers) = queues.get_mut(&queue) {
            offers.remove(offer);
            if offers.is_empty() {
                queues.remove(&queue);
            }
        }
        if queues.is_empty() {
            self.by_queue.remove(workspace);
        }
    }
}

#[cfg(test)]
mod tests;
