//! Dispatch rate limits per channel. A policy sets the cluster-wide rate, and each partition
//! enforces its share without coordination.

use std::collections::BTreeMap;

use journey_model::Policies;
use journey_types::{Channel, Destination, Timestamp};

use crate::core::credit::Lane;

/// The channels that have a rate limit.
#[derive(Debug, Default)]
pub(crate) struct ChannelPaces {
    by_channel: BTreeMap<Channel, Pace>,
}

/// Spaces messages evenly. It uses microseconds, because the interval can be below a millisecond.
#[derive(Debug, Clone, Copy, Default)]
struct Pace {
    interval_us: i64,
    /// The earliest time of the next dispatch.
    next_us: i64,
    /// The time of the last claim.
    last_claim: Option<Timestamp>,
}

impl Pace {
    /// Changes the interval, and shortens a wait that a lower rate has caused. The longest wait is
    /// two intervals, which follows an early transactional message.
    fn with_interval(self, interval_us: i64) -> Self {
        let from_us = self.last_claim.map_or(0, |at| at.unix_ms() * 1_000);
        let latest_us = from_us.saturating_add(interval_us.saturating_mul(2));
        Self {
            interval_us,
            next_us: self.next_us.min(latest_us),
            ..self
        }
    }
}

impl ChannelPaces {
    pub(crate) const fn new() -> Self {
        Self {
            by_channel: BTreeMap::new(),
        }
    }

    /// Applies the rate limits in `policies`, divided equally among `n_partitions`.
    pub(crate) fn keep_to(&mut self, policies: &Policies, n_partitions: u32) {
        let channels = policies.channels.iter();
        let paces = channels.filter_map(|(channel, rule)| {
            let interval = rule.rate?.interval() * n_partitions.max(1);
            let interval_us = i64::try_from(interval.as_micros()).unwrap_or(i64::MAX);
            let before = self.by_channel.get(channel).copied().unwrap_or_default();
            Some((channel.clone(), before.with_interval(interval_us)))
        });
        self.by_channel = paces.collect();
    }

    /// The earliest time of the next dispatch. A transactional message uses the next turn early,
    /// because a partition's share of a low rate can mean seconds between two turns.
    pub(crate) fn opens_at(&self, destination: &Destination, lane: Lane) -> Option<Timestamp> {
        let pace = self.by_channel.get(destination.channel()?)?;
        let at_us = match lane {
            Lane::Transactional => pace.next_us.saturating_sub(pace.interval_us).max(0),
            Lane::Standard => pace.next_us,
        };
        Some(Timestamp::from_unix_ms(at_us / 1_000))
    }

    /// Reverts [`Self::went`] for a claim that dispatches nothing.
    pub(crate) fn refund(&mut self, channel: &Channel) {
        if let Some(pace) = self.by_channel.get_mut(channel) {
            pace.next_us = pace.next_us.saturating_sub(pace.interval_us).max(0);
        }
    }

    /// Counts one dispatch against the destination's rate limit.
    pub(crate) fn went(&mut self, destination: &Destination, stamp: Timestamp) {
        let channel = destination.channel();
        if let Some(pace) = channel.and_then(|channel| self.by_channel.get_mut(channel)) {
            let from_us = pace.next_us.max(stamp.unix_ms() * 1_000);
            pace.next_us = from_us.saturating_add(pace.interval_us);
            pace.last_claim = Some(stamp);
        }
    }
}
