//! Fair queue of customers that wait for a turn: round-robin across workspaces, and FIFO within
//! each. Push and pop take constant time.

use std::collections::{HashMap, VecDeque};

use journey_types::WorkspaceId;

/// Identifies a workspace while it has active customers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct WorkspaceIdx(usize);

/// The workspaces of the active customers.
///
/// # Invariants
/// A workspace has an index exactly while it has active customers. Freed indexes are reused.
#[derive(Debug, Default)]
pub(crate) struct Workspaces {
    by_id: HashMap<WorkspaceId, usize>,
    n_customers: Vec<usize>,
    free: Vec<usize>,
}

impl Workspaces {
    /// Increments the workspace's count of active customers.
    pub(crate) fn enter(&mut self, workspace: &WorkspaceId) -> WorkspaceIdx {
        let idx = match self.by_id.get(workspace) {
            Some(idx) => *idx,
            None => {
                let idx = self.free.pop().unwrap_or(self.n_customers.len());
                if idx == self.n_customers.len() {
                    self.n_customers.push(0);
                }
                self.by_id.insert(workspace.clone(), idx);
                idx
            }
        };
        self.n_customers[idx] += 1;
        WorkspaceIdx(idx)
    }

    /// Decrements the count, and frees the index at zero.
    pub(crate) fn leave(&mut self, workspace: &WorkspaceId, WorkspaceIdx(idx): WorkspaceIdx) {
        self.n_customers[idx] -= 1;
        if self.n_customers[idx] == 0 {
            self.by_id.remove(workspace);
            self.free.push(idx);
        }
    }
}

/// A queue of customer indexes.
///
/// # Invariants
/// Every workspace with a non-empty queue is in `turns`. No workspace appears twice.
#[derive(Debug, Default)]
pub(crate) struct FairQueue {
    by_workspace: Vec<Waiting>,
    turns: VecDeque<usize>,
    n_waiting: usize,
}

#[derive(Debug, Default)]
struct Waiting {
    places: VecDeque<usize>,
    has_turn: bool,
}

impl FairQueue {
    pub(crate) const fn is_empty(&self) -> bool {
        self.n_waiting == 0
    }

    pub(crate) const fn len(&self) -> usize {
        self.n_waiting
    }

    /// The queued customers of the next workspace, in order.
    pub(crate) fn next_in_turn(&self) -> impl Iterator<Item = usize> + Clone {
        let workspace = self.turns.front().into_iter();
        workspace.flat_map(|workspace| self.by_workspace[*workspace].places.iter().copied())
    }

    /// Puts a customer at the end of its workspace's queue.
    pub(crate) fn push(&mut self, WorkspaceIdx(workspace): WorkspaceIdx, place: usize) {
        if self.by_workspace.len() <= workspace {
            self.by_workspace
                .resize_with(workspace + 1, Waiting::default);
        }
        let waiting = &mut self.by_workspace[workspace];
        waiting.places.push_back(place);
        self.n_waiting += 1;
        if !std::mem::replace(&mut waiting.has_turn, true) {
            self.turns.push_back(workspace);
        }
    }

    /// Dequeues the first customer of the next workspace.
    pub(crate) fn pop(&mut self) -> Option<usize> {
        while let Some(workspace) = self.turns.pop_front() {
            let waiting = &mut self.by_workspace[workspace];
            let place = waiting.places.pop_front();
            waiting.has_turn = !waiting.places.is_empty();
            if waiting.has_turn {
                self.turns.push_back(workspace);
            }
            if place.is_some() {
                self.n_waiting -= 1;
                return place;
            }
        }
        None
    }

    /// Removes a customer from any position, with a linear scan of its workspace's queue.
    pub(crate) fn remove(&mut self, WorkspaceIdx(workspace): WorkspaceIdx, place: usize) {
        if let Some(waiting) = self.by_workspace.get_mut(workspace) {
            let n_before = waiting.places.len();
            waiting.places.retain(|queued| *queued != place);
            self.n_waiting -= n_before - waiting.places.len();
        }
    }
}

#[cfg(test)]
mod tests;
