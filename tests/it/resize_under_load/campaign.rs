//! An SMS campaign under a frequency cap and a channel rate. The rate keeps messages queued while
//! their customers move.
//!
//! Each customer gets two offers before the resize and two after it. The cap allows three.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use journey_client::{ClusterClient, ClusterWorker, WorkerMessage, wire};
use parking_lot::Mutex;
use tests::wait_until;
use tokio::task::JoinSet;

use super::population::{send_to_all, wait_completed};
use crate::world::publish;

const JOURNEY: &str = "\
journey: offer
entry: [ { event: offered } ]
key: event.id
steps:
  text: { message: { content: offer, channels: [sms], await: sent }, next: end, on_error: end }
---
content: offer
variants: [ { channel: sms, body: '{{ instance.key }}' } ]
";
const POLICY: &str = "\
policy: house
caps: { texts: { max: 3, per: 24h, channels: [sms], then: skip } }
";
/// Customers for each message per second of the rate. The first two offers then last 80 seconds.
const CUSTOMERS_PER_RATE: u32 = 40;
/// The worker ignores this many dispatches. Their claims expire, and they are dispatched again.
const N_IGNORED: usize = 10;
/// The longest window in which the rate is checked. It is also observed for this long after the resize.
const WINDOW_SECONDS: u32 = 10;

pub(super) struct Campaign {
    rate: u32,
    dispatches: Arc<Mutex<Vec<wire::Effect>>>,
    /// Dropping the set stops the worker.
    _worker: JoinSet<()>,
}

impl Campaign {
    pub(super) async fn begin(nodes: &ClusterClient, rate: u32) -> anyhow::Result<Self> {
        let documents = format!("{JOURNEY}---\n{POLICY}channels: {{ sms: {{ rate: {rate}/s }} }}");
        publish(&nodes.client().await?, &documents).await?;
        let subscription = wire::Subscribe {
            channels: vec!["sms".to_owned()],
            ..Default::default()
        };
        let (dispatches, mut worker) = (Arc::default(), JoinSet::new());
        worker.spawn(work(nodes.work(subscription), Arc::clone(&dispatches)));
        let campaign = Self {
            rate,
            dispatches,
            _worker: worker,
        };
        campaign.offer(nodes, ["1", "2"]).await?;
        Ok(campaign)
    }

    const fn n_customers(&self) -> u32 {
        self.rate * CUSTOMERS_PER_RATE
    }

    async fn offer(&self, nodes: &ClusterClient, ids: [&str; 2]) -> anyhow::Result<()> {
        for id in ids {
            send_to_all(nodes, "capped", self.n_customers(), "offered", id).await?;
        }
        Ok(())
    }

    /// Sends the later offers, checks the rate from the start until now, and then removes the rate.
    pub(super) async fn check_rate(
        &self,
        nodes: &ClusterClient,
        n_partitions: u32,
    ) -> anyhow::Result<()> {
        let n_wanted = self.dispatches.lock().len() + (self.rate * WINDOW_SECONDS) as usize;
        self.offer(nodes, ["3", "4"]).await?;
        wait_until("messages after the resize", || async {
            (self.dispatches.lock().len() >= n_wanted).then_some(())
        })
        .await?;
        // All claims are equally long, so their deadlines show the pace without the network's delay.
        let deadlines: Option<Vec<_>> = self.dispatches.lock().iter().map(|it| it.until).collect();
        let deadlines = deadlines.context("a claim has no deadline")?.into_iter();
        let mut times_ms: Vec<i64> =
            (deadlines.map(|it| it.seconds * 1_000 + i64::from(it.nanos) / 1_000_000)).collect();
        times_ms.sort_unstable();
        let window_ms = i64::from(WINDOW_SECONDS) * 1_000;
        let in_window =
            |(idx, from): (usize, i64)| times_ms[idx..].partition_point(|it| it - from < window_ms);
        let n_most = times_ms.iter().copied().enumerate().map(in_window).max();
        // A partition sends one message at the start of a window, and one when its leader changes.
        let n_allowed = (self.rate * WINDOW_SECONDS + 2 * n_partitions) as usize;
        let n_most = n_most.context("no message was dispatched")?;
        eprintln!(
            "resize: at most {n_most} messages in {WINDOW_SECONDS} s at a rate of {}/s",
            self.rate
        );
        ensure!(n_most <= n_allowed, "the rate allows {n_allowed}");
        publish(&nodes.client().await?, POLICY).await?;
        Ok(())
    }

    /// Checks that each customer got the first three offers, each with one effect ID.
    pub(super) async fn check_messages(self, nodes: &ClusterClient) -> anyhow::Result<()> {
        let n_customers = self.n_customers();
        wait_completed(nodes, "offer", u64::from(n_customers) * 4).await?;
        let dispatches = self.dispatches.lock();
        let mut ids: BTreeMap<&str, BTreeMap<&str, BTreeSet<&str>>> = BTreeMap::new();
        for effect in dispatches.iter() {
            let offers = ids.entry(&effect.customer_id).or_default();
            let ids = offers.entry(&effect.rendered["body"]).or_default();
            ids.insert(&effect.effect_id);
        }
        ensure!(ids.len() == n_customers as usize, "{} customers", ids.len());
        for (customer, offers) in &ids {
            let is_exact = offers.keys().copied().eq(["1", "2", "3"])
                && offers.values().all(|ids| ids.len() == 1);
            ensure!(is_exact, "{customer} got {offers:?}");
        }
        let n_again = dispatches.iter().filter(|it| it.attempt > 1).count();
        ensure!(n_again >= N_IGNORED, "{n_again} were dispatched again");
        Ok(())
    }
}

async fn work(mut worker: ClusterWorker, dispatches: Arc<Mutex<Vec<wire::Effect>>>) {
    loop {
        let WorkerMessage::Effect(effect) = worker.next().await.unwrap() else {
            continue;
        };
        let outcome = wire::Outcome {
            effect_id: effect.effect_id.clone(),
            attempt: effect.attempt,
            result: wire::outcome::Result::Sent.into(),
            ..Default::default()
        };
        dispatches.lock().push(*effect);
        if dispatches.lock().len() > N_IGNORED {
            worker.settle(vec![outcome]).await;
        }
    }
}
