//! How fast customers are visited while events come in. All partitions of a node sweep at the same
//! time: without rest an event would wait behind a page of each.
//!
//! A page takes from its first visit until its turns are applied. A rest in proportion to that keeps
//! only some partitions at work at a time, on any machine, and without their knowing of one another.

use std::time::{Duration, Instant};

use crate::core::limits::{PARTITIONS_SWEEPING_AT_ONCE, SWEEP_REST_MAX, SWEEP_YIELDS_FOR};

/// The pace of one pass.
#[derive(Debug, Default)]
pub(crate) struct SweepPace {
    /// Whether memory is nearly full of what is not written: then events would wait for the disk.
    pub(crate) is_ahead_of_disk: bool,
    event_at: Option<Instant>,
    page: Page,
}

#[derive(Debug, Default, Clone, Copy)]
enum Page {
    #[default]
    Due,
    BegunAt(Instant),
    RestsUntil(Instant),
}

impl SweepPace {
    /// An event has come in.
    pub(crate) const fn note_event(&mut self, now: Instant) {
        self.event_at = Some(now);
    }

    /// Whether the next page begins now, given whether the turns of the last one are applied.
    pub(crate) fn begins_page(
        &mut self,
        now: Instant,
        is_applied: bool,
        n_partitions: u32,
    ) -> bool {
        if self.event_at.is_none_or(|at| now >= at + SWEEP_YIELDS_FOR) {
            self.page = Page::Due;
            return true;
        }
        if let Page::BegunAt(begun) = self.page {
            if !is_applied {
                return false;
            }
            let n_resting = n_partitions.saturating_sub(PARTITIONS_SWEEPING_AT_ONCE);
            let rest = (now - begun) * n_resting / PARTITIONS_SWEEPING_AT_ONCE;
            let rest = if std::mem::take(&mut self.is_ahead_of_disk) {
                SWEEP_REST_MAX
            } else {
                rest
            };
            self.page = Page::RestsUntil(now + rest.min(SWEEP_REST_MAX));
        }
        let begins = self.rest_left(now).is_none();
        if begins {
            self.page = Page::BegunAt(now);
        }
        begins
    }

    /// For how long it rests still.
    pub(crate) fn rest_left(&self, now: Instant) -> Option<Duration> {
        match self.page {
            Page::RestsUntil(until) if until > now => Some(until - now),
            Page::Due | Page::BegunAt(_) | Page::RestsUntil(_) => None,
        }
    }
}

#[cfg(test)]
mod tests;
