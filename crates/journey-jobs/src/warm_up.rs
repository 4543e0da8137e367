//! Enforces the daily limits of warm-ups.
//!
//! A node takes a share of the day's limit by compare-and-set before its partitions dispatch it, so
//! neither a restart nor a failover can exceed the limit.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use journey_consensus::SettingKind;
use journey_customer::messaging::Feedback;
use journey_model::{Catalog, WarmUp, channels_of};
use journey_node::clock::monotonic_now;
use journey_node::feedback;
use journey_node::job::{Job, JobSpec, Next, next_change};
use journey_node::node::Node;
use journey_node::warm_up::Progress;
use journey_partition::Allowance;
use journey_types::Channel;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::Status;

/// Interval between checks for a spent allowance. A day's limit then takes two seconds at least.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Interval at which unchanged allowances are repeated, because a restarted partition has none.
const REPEAT_INTERVAL: Duration = Duration::from_secs(1);

/// Supplies the partitions of this node with allowances.
#[derive(Clone)]
pub(crate) struct WarmUps {
    node: Arc<Node>,
    catalogs: watch::Receiver<()>,
    /// Each allowance, with the day that it belongs to.
    allowances: BTreeMap<Channel, (i64, Allowance)>,
    repeat_at: Instant,
}

impl Job for WarmUps {
    fn spec(&self) -> JobSpec {
        JobSpec::new("warm-up")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.catalogs.mark_unchanged();
        let catalog = self.node.catalog();
        let rules = catalog.policies.channels.iter();
        let warm_ups: BTreeMap<_, _> = rules.filter_map(|it| Some((it.0, it.1.warm_up?))).collect();
        self.allowances.retain(|it, _| warm_ups.contains_key(it));
        let is_clean = self.remove_ended(&catalog).await;
        if warm_ups.is_empty() && is_clean {
            return Next::OnChange;
        }
        let mut has_grown = false;
        for (channel, warm_up) in warm_ups {
            match self.supply(&catalog, channel, &warm_up).await {
                Ok(is_supplied) => has_grown |= is_supplied,
                Err(status) => tracing::debug!(%channel, %status, "failed to renew an allowance"),
            }
        }
        if has_grown || monotonic_now() >= self.repeat_at {
            self.repeat_at = monotonic_now() + REPEAT_INTERVAL;
            let allowances = self.allowances.iter();
            let allowances = allowances.map(|(channel, (_, it))| (channel.clone(), it.clone()));
            for partition in self.node.partitions().values() {
                partition.set_allowances(allowances.clone().collect());
            }
        }
        Next::After(CHECK_INTERVAL)
    }

    async fn changed(&mut self) {
        next_change(&mut self.catalogs).await;
    }
}

impl WarmUps {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            catalogs: node.hosted().watch_catalog(),
            node,
            allowances: BTreeMap::new(),
            repeat_at: monotonic_now(),
        }
    }

    /// Begins a new day, and takes a share if the allowance is spent. Returns whether it has grown.
    async fn supply(
        &mut self,
        catalog: &Catalog,
        channel: &Channel,
        warm_up: &WarmUp,
    ) -> Result<bool, Status> {
        let (node, now) = (&self.node, self.node.now());
        let (stored, version) = Progress::read(&node.metadata().current(), channel, now);
        let mut progress = stored;
        let is_over = |it: &Progress| warm_up.limit(it.n_days).is_none();
        if progress.is_outdated(now) && !is_over(&progress) {
            let sum = feedback_of(node, catalog, channel, &progress).await?;
            let hold = warm_up.hold(sum.n_sent, sum.n_bounced, sum.n_complained);
            progress = progress.next_day(now, hold);
        }
        // A finished warm-up has a day of its own, so that its allowance ends if a policy extends it.
        let day = if is_over(&progress) {
            i64::MAX
        } else {
            progress.day
        };
        let entry = self.allowances.entry(channel.clone()).or_default();
        if entry.0 != day {
            *entry = (day, Allowance::default());
        }
        let allowance = &entry.1;
        let share = match allowance.left() {
            1.. => 0,
            _ if is_over(&progress) => u32::MAX,
            _ => progress.next_share(warm_up),
        };
        if !is_over(&progress) {
            progress.n_taken += share;
        }
        if progress != stored {
            let value = serde_json::to_string(&progress).ok();
            let set = (node.metadata()).set_setting(
                SettingKind::WarmUp,
                channel.as_str(),
                version,
                value,
            );
            set.await
                .map_err(|error| Status::unavailable(error.to_string()))?;
        }
        allowance.add(share);
        let limit = warm_up.limit(progress.n_days);
        match (version == 0 || progress.day != stored.day, progress.hold) {
            (true, Some(hold)) => {
                tracing::warn!(%channel, limit, reason = %hold, "warm-up holds its limit")
            }
            (true, None) => tracing::info!(%channel, limit, "warm-up begins a day"),
            (false, _) => {}
        }
        Ok(share > 0)
    }

    /// Deletes the progress of channels without a warm-up. Returns whether none is left.
    async fn remove_ended(&self, catalog: &Catalog) -> bool {
        let (handle, metadata) = (self.node.metadata(), self.node.metadata().current());
        let has_warm_up = |name: &str| {
            catalog
                .policies
                .channels
                .get(name)
                .is_some_and(|it| it.warm_up.is_some())
        };
        let ended =
            (metadata.settings()).find(|it| it.0 == SettingKind::WarmUp && !has_warm_up(it.1));
        let Some((kind, name, setting)) = ended else {
            return true;
        };
        // An outdated catalog may lack a warm-up that has just been published.
        if catalog.revision.get() == metadata.revision() {
            drop(handle.set_setting(kind, name, setting.version, None).await);
        }
        false
    }
}

/// The reports about the day's messages of the journeys that use the channel.
async fn feedback_of(
    node: &Node,
    catalog: &Catalog,
    channel: &Channel,
    progress: &Progress,
) -> Result<Feedback, Status> {
    let mut sum = Feedback::default();
    for journey in catalog.journeys.keys() {
        let plan = catalog.newest_plan(journey);
        if plan.is_some_and(|it| channels_of(it).any(|it| it == channel)) {
            sum.add(feedback::sum(node, journey, progress.day_start()).await?);
        }
    }
    Ok(sum)
}
