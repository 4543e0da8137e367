//! How many customers each workspace has here, and what they take. Kept nowhere: everybody is looked
//! at in turn, in the background, and whoever is born meanwhile is counted at once.

use std::collections::{BTreeMap, VecDeque};

use journey_types::{CustomerKey, WorkspaceId};

use super::Replica;
use super::place::Place;
use super::reads::is_in_state;
use crate::core::limits::CUSTOMERS_LISTED_AT_ONCE;
use crate::error::PartitionError;

/// What the customers of a workspace take.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Usage {
    /// How many there are.
    pub n_customers: u64,
    /// About how many bytes their states take when encoded: of each as of the last look, or of their
    /// birth.
    pub size_bytes: u64,
}

/// By workspace.
pub type Usages = BTreeMap<WorkspaceId, Usage>;

/// # Invariants
/// `known` has every customer. `found` has those up to `last` but for `listed`: whoever is born among
/// these is not in that list, and counts at once.
#[derive(Debug, Default)]
pub(super) struct UsageLook {
    known: Option<Usages>,
    /// While a look is under way.
    found: Option<Usages>,
    /// The last place of those who were listed.
    last: Option<Place>,
    /// Listed, and not looked at yet.
    listed: VecDeque<Place>,
    /// Whether there is nobody behind them.
    is_listed: bool,
    /// Somebody had a turn since the last look began.
    has_changed: bool,
}

impl UsageLook {
    pub(super) const fn note_turn(&mut self) {
        self.has_changed = true;
    }

    fn note_birth(&mut self, place: &Place, size_bytes: u64) {
        let workspace = &place.customer.workspace;
        let is_passed = self.is_listed || self.last.as_ref().is_some_and(|last| place <= last);
        let found = self.found.as_mut().filter(|_| is_passed);
        for usages in self.known.iter_mut().chain(found) {
            let usage = usages.entry(workspace.clone()).or_default();
            usage.n_customers += 1;
            usage.size_bytes += size_bytes;
        }
    }
}

impl Replica {
    /// Looks at the next customers; answers whether there is more to look at.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn measure_on(&mut self, n_customers: usize) -> Result<bool, PartitionError> {
        self.check_running()?;
        // Until then some rows are ahead of what is told of them.
        if !self.is_exact() {
            return Ok(false);
        }
        let look = &mut self.usage;
        if look.found.is_none() {
            if look.known.is_some() && !look.has_changed {
                return Ok(false);
            }
            (look.found, look.last) = (Some(Usages::new()), None);
            look.has_changed = false;
        }
        if self.usage.listed.is_empty() {
            let listed = self.places_after(self.usage.last.as_ref(), CUSTOMERS_LISTED_AT_ONCE)?;
            let look = &mut self.usage;
            look.is_listed = listed.len() < CUSTOMERS_LISTED_AT_ONCE;
            look.last = listed.last().cloned().or_else(|| look.last.take());
            look.listed = listed.into();
        }
        for _ in 0..n_customers {
            let Some(place) = self.usage.listed.pop_front() else {
                break;
            };
            let state = self.state_as_it_lies(&place)?;
            let (Some(state), Some(found)) = (state, self.usage.found.as_mut()) else {
                continue;
            };
            if is_in_state(&state) && !state.key.is_address_record() {
                let workspace = place.customer.workspace.clone();
                let usage = found.entry(workspace).or_default();
                usage.n_customers += 1;
                usage.size_bytes += state.size_bytes() as u64;
            }
        }
        let look = &mut self.usage;
        if look.is_listed && look.listed.is_empty() {
            (look.known, look.last) = (look.found.take(), None);
            return Ok(false);
        }
        Ok(true)
    }

    /// What each workspace takes; `None` until everybody was looked at.
    #[must_use]
    pub const fn usage(&self) -> Option<&Usages> {
        self.usage.known.as_ref()
    }

    /// Counts somebody who was just born.
    pub(super) fn note_birth(&mut self, customer: &CustomerKey) {
        if self.usage.known.is_none() && self.usage.found.is_none() {
            return;
        }
        let place = Place::of(&self.cluster_key, customer);
        let state = self.state_as_it_lies(&place).ok().flatten();
        let size_bytes = state.map_or(0, |state| state.size_bytes() as u64);
        self.usage.note_birth(&place, size_bytes);
    }
}
