//! The nodes that a client knows: their connections, the cached table, and who did not answer
//! lately.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use journey_proto::v1 as wire;
use journey_transport::Dialer;
use parking_lot::Mutex;
use tokio::time::{Duration, Instant, sleep, timeout};
use tonic::transport::Uri;

use super::table::{PartitionNumber, PartitionRule, Table};
use crate::client::Client;
use crate::error::ClientError;
use crate::limits::{
    CLUSTER_NODES_MAX, REPLACED_PATIENCE, RETRY_PAUSE_MAX, SUSPECT_SPAN, TABLE_ANSWER_MAX,
    TABLE_PAUSE_MIN, TABLE_REFRESH_INTERVAL,
};

/// The nodes and how to reach them. Shared by everything that one [`super::ClusterClient`] does.
#[derive(Debug)]
pub(super) struct Nodes {
    dialer: Dialer,
    seeds: Vec<String>,
    known: Mutex<KnownNodes>,
    /// Held by the one that reads the table.
    reading: tokio::sync::Mutex<()>,
    /// Whether a task reads the table now and then.
    is_followed: AtomicBool,
}

#[derive(Debug, Default)]
struct KnownNodes {
    table: Option<Table>,
    /// When a table was last read, or tried to be.
    read_at: Option<Instant>,
    /// Nobody answered then.
    is_unanswered: bool,
    /// Whether slots may have moved since then.
    is_rule_doubted: bool,
    clients: BTreeMap<String, Client>,
    /// Who did not answer, and until when somebody else is asked first.
    suspects: BTreeMap<String, Instant>,
    /// Which of the nodes is asked first when any will do.
    turn: usize,
}

/// A node to ask.
#[derive(Debug, Clone)]
pub(super) struct NodeClient {
    pub(super) address: String,
    pub(super) client: Client,
}

impl Nodes {
    pub(super) fn new(dialer: Dialer, seeds: Vec<String>) -> Self {
        Self {
            dialer,
            seeds,
            known: Mutex::default(),
            reading: tokio::sync::Mutex::default(),
            is_followed: AtomicBool::new(false),
        }
    }

    /// The connection to a node; made when it is first used.
    ///
    /// # Errors
    /// [`ClientError::Address`].
    pub(super) fn at(&self, address: &str) -> Result<NodeClient, ClientError> {
        let mut known = self.known.lock();
        let address = address.to_owned();
        if let Some(client) = known.clients.get(&address) {
            let client = client.clone();
            return Ok(NodeClient { address, client });
        }
        let client = Client::lazy_by(&self.dialer_of(&address), &self.with_scheme(&address))?;
        if known.clients.len() >= CLUSTER_NODES_MAX {
            // Nodes that left, mostly: whoever is still needed is connected again.
            known.clients.clear();
        }
        known.clients.insert(address.clone(), client.clone());
        Ok(NodeClient { address, client })
    }

    /// Nodes that were heard of may be called as the first seed is.
    fn dialer_of(&self, address: &str) -> Dialer {
        let dialer = self.dialer.clone();
        let seed = self.seeds.first().and_then(|seed| seed.parse::<Uri>().ok());
        match seed.as_ref().and_then(Uri::host) {
            Some(host) if !self.seeds.iter().any(|seed| seed == address) => dialer.told_of_by(host),
            Some(_) | None => dialer,
        }
    }

    /// Nodes tell their addresses without a scheme: they have that of the seeds.
    fn with_scheme(&self, address: &str) -> String {
        let seed = self.seeds.first().and_then(|seed| seed.split_once("://"));
        match seed {
            Some((scheme, _)) if !address.contains("://") => format!("{scheme}://{address}"),
            Some(_) | None => address.to_owned(),
        }
    }

    /// Any node, rather one that answered lately.
    ///
    /// # Errors
    /// [`ClientError::Address`].
    pub(super) fn any(&self) -> Result<NodeClient, ClientError> {
        let address = {
            let mut known = self.known.lock();
            let all = self.addresses(&known);
            let now = Instant::now();
            let turn = known.turn;
            let order = (0..all.len()).map(|at| (turn + at) % all.len());
            let is_fine = |at: &usize| !known.is_suspect(&all[*at], now);
            let at = order.clone().find(is_fine).unwrap_or(turn % all.len());
            known.turn = at;
            all[at].clone()
        };
        self.at(&address)
    }

    /// Seeds first: they are what the user can reach, whatever nodes say of themselves.
    fn addresses(&self, known: &KnownNodes) -> Vec<String> {
        let mut all = self.seeds.clone();
        let told = known.table.iter().flat_map(|table| &table.addresses);
        for address in told {
            if !all.contains(address) && all.len() < CLUSTER_NODES_MAX {
                all.push(address.clone());
            }
        }
        all
    }

    /// The rule of the last table. It stays the same `Arc` until the slot map changes.
    pub(super) fn rule(&self) -> Option<Arc<PartitionRule>> {
        let known = self.known.lock();
        known.table.as_ref().map(|table| Arc::clone(&table.rule))
    }

    /// Notes a sign that slots have moved, so that the table is read again soon.
    pub(super) fn doubt_rule(&self) {
        self.known.lock().is_rule_doubted = true;
    }

    /// Who leads a partition, unless nobody is known to or it did not answer lately.
    pub(super) fn leader_of(&self, partition: PartitionNumber) -> Option<String> {
        let known = self.known.lock();
        let leader = known.table.as_ref()?.leader_of(partition)?;
        (!known.is_suspect(leader, Instant::now())).then(|| leader.to_owned())
    }

    /// A node did not answer: others are asked first for a while, and the next one when any will
    /// do.
    pub(super) fn suspect(&self, address: &str) {
        let mut known = self.known.lock();
        let until = Instant::now() + SUSPECT_SPAN;
        if known.suspects.len() >= CLUSTER_NODES_MAX {
            known.suspects.clear();
        }
        known.suspects.insert(address.to_owned(), until);
        known.turn += 1;
    }

    /// A node answered that it does not lead a partition, and perhaps who does.
    pub(super) fn redirected(&self, partition: PartitionNumber, from: &str, to: &str) {
        let mut known = self.known.lock();
        let Some(table) = &mut known.table else {
            return;
        };
        table.unlearn(partition, from);
        if !to.is_empty() && to != from {
            table.learn(partition, to.to_owned());
            known.suspects.remove(to);
        }
    }

    /// Completes when others say that a node which has not answered for a while does not lead one
    /// of these partitions any more: it may be frozen or cut off. Answers for how long it was
    /// waited for.
    ///
    /// # Cancel safety
    /// Safe.
    pub(super) async fn replaced(
        self: &Arc<Self>,
        address: &str,
        partitions: &[PartitionNumber],
    ) -> Duration {
        let begun = Instant::now();
        sleep(REPLACED_PATIENCE).await;
        loop {
            self.read_table().await;
            let is_replaced = {
                let known = self.known.lock();
                let leader = |partition: &PartitionNumber| {
                    let table = known.table.as_ref()?;
                    table.leader_of(*partition)
                };
                partitions
                    .iter()
                    .any(|partition| leader(partition).is_some_and(|leader| leader != address))
            };
            if is_replaced {
                return begun.elapsed();
            }
            sleep(RETRY_PAUSE_MAX).await;
        }
    }

    /// Whether the table is so old, or a partition so unknown, that it is worth reading again.
    pub(super) fn is_stale(&self, partitions: impl IntoIterator<Item = PartitionNumber>) -> bool {
        let known = self.known.lock();
        let Some(read_at) = known.read_at else {
            return true;
        };
        let age = read_at.elapsed();
        if age >= TABLE_REFRESH_INTERVAL || (known.is_unanswered && age >= RETRY_PAUSE_MAX) {
            return true;
        }
        let now = Instant::now();
        let is_known = |partition| {
            let leader = known.table.as_ref()?.leader_of(partition)?;
            (!known.is_suspect(leader, now)).then_some(())
        };
        age >= TABLE_PAUSE_MIN
            && known.table.is_some()
            && (known.is_rule_doubted
                || partitions
                    .into_iter()
                    .any(|partition| is_known(partition).is_none()))
    }

    /// Reads the table now and from then on, for as long as the client is used: whoever waits on a
    /// stream learns in no other way of nodes that it can go on at.
    pub(super) fn follow_table(self: &Arc<Self>) {
        if !self.is_followed.swap(true, Ordering::Relaxed) {
            tokio::spawn(follow_table(Arc::downgrade(self)));
        }
    }

    /// Reads the table from whoever answers; leaves the old one where nobody does. One reads for
    /// all, in a task of its own: requests read it too, and whoever sends them waits here without
    /// letting them go on.
    ///
    /// # Cancel safety
    /// Safe.
    pub(super) async fn read_table(self: &Arc<Self>) {
        let nodes = Arc::clone(self);
        let read = tokio::spawn(async move { nodes.read_table_in_turn().await });
        // It fails only where the runtime ends.
        drop(read.await);
    }

    async fn read_table_in_turn(&self) {
        let _one_reads = self.reading.lock().await;
        let n_nodes = {
            let mut known = self.known.lock();
            let is_fresh = known
                .read_at
                .is_some_and(|at| at.elapsed() < TABLE_PAUSE_MIN);
            if is_fresh {
                return;
            }
            known.read_at = Some(Instant::now());
            (known.is_unanswered, known.is_rule_doubted) = (false, false);
            self.addresses(&known).len()
        };
        for _ in 0..n_nodes {
            let Ok(asked) = self.any() else { return };
            let request = wire::GetTableRequest {};
            match within(TABLE_ANSWER_MAX, asked.client.get_table(request)).await {
                Ok(told) => {
                    if let Some(table) = Table::of(told) {
                        self.known.lock().replace_table(table);
                    }
                    return;
                }
                Err(error) if error.is_retryable() => self.suspect(&asked.address),
                // A node that has no table to tell: then any node is as good as another.
                Err(_) => return,
            }
        }
        self.known.lock().is_unanswered = true;
    }
}

async fn follow_table(nodes: Weak<Nodes>) {
    while let Some(nodes) = nodes.upgrade() {
        if nodes.is_stale([]) {
            nodes.read_table().await;
        }
        drop(nodes);
        sleep(TABLE_REFRESH_INTERVAL).await;
    }
}

impl KnownNodes {
    fn replace_table(&mut self, mut table: Table) {
        if let Some(old) = self.table.take().filter(|old| old.rule == table.rule) {
            table.rule = old.rule;
        }
        self.table = Some(table);
    }

    fn is_suspect(&self, address: &str, now: Instant) -> bool {
        self.suspects.get(address).is_some_and(|until| *until > now)
    }
}

/// A call with a bound on how long it is waited for.
pub(super) async fn within<R>(
    bound: Duration,
    call: impl Future<Output = Result<R, ClientError>>,
) -> Result<R, ClientError> {
    let answered = timeout(bound, call).await;
    answered.unwrap_or(Err(ClientError::NoAnswer { within: bound }))
}
