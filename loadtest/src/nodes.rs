//! The target of a run: a single node or a cluster.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::{Client, ClientError, Dialer};
use tokio::time::Instant;

use crate::limits::{CLUSTER_REPLICAS, CLUSTER_WAIT_MAX};
use crate::node::{
    Launch, NodeUnderTest, ProcessMetrics, Scrape, disk_bytes, free_address, scrape_all,
};
use crate::scenario::Ending;

/// Interval between health polls while a cluster forms.
const LOOK_PAUSE: Duration = Duration::from_millis(100);

/// The nodes under test, in the order in which they were named or started.
#[derive(Debug)]
pub(crate) struct NodesUnderTest {
    nodes: Vec<NodeUnderTest>,
    addresses: Vec<String>,
    dialer: Dialer,
}

impl NodesUnderTest {
    fn new(nodes: Vec<NodeUnderTest>) -> Self {
        let addresses = nodes.iter().map(|node| node.address().to_owned());
        Self {
            addresses: addresses.collect(),
            nodes,
            dialer: Dialer::default(),
        }
    }

    /// Refers to running nodes. `https` has their metrics addresses in the same order, or is empty.
    pub(crate) fn at(
        addresses: &[String],
        https: &[String],
        dialer: Dialer,
    ) -> anyhow::Result<Self> {
        anyhow::ensure!(
            https.is_empty() || https.len() == addresses.len(),
            "{} --address and {} --http: give --http for every node or for none",
            addresses.len(),
            https.len()
        );
        let nodes = addresses.iter().enumerate();
        let nodes = nodes.map(|(idx, address)| {
            let http = https.get(idx).map(String::as_str);
            NodeUnderTest::at(address, http)
        });
        Ok(Self {
            dialer,
            ..Self::new(nodes.collect())
        })
    }

    /// Connects to the first node.
    pub(crate) async fn connect(&self) -> Result<Client, ClientError> {
        Client::connect_by(&self.dialer, self.address()).await
    }

    /// Connects to the node that [`Self::address_of`] assigns to `number`.
    pub(crate) async fn connect_for(&self, number: u32) -> Result<Client, ClientError> {
        Client::connect_by(&self.dialer, self.address_of(number)).await
    }

    /// Starts one process.
    pub(crate) fn start_one(launch: Launch) -> anyhow::Result<Self> {
        Ok(Self::new(vec![NodeUnderTest::start(launch)?]))
    }

    /// Starts `n_nodes` nodes and waits until each partition has all its replicas. The first node
    /// creates the cluster, and the others join it.
    pub(crate) async fn start(launch: &Launch, n_nodes: u32) -> anyhow::Result<Self> {
        if n_nodes <= 1 {
            return Self::start_one(launch.clone());
        }
        let seed = free_address()?;
        let mut nodes = Vec::new();
        for number in 1..=n_nodes {
            let own = if nodes.is_empty() {
                seed.clone()
            } else {
                free_address()?
            };
            let mut more = vec!["--peer-listen".to_owned(), own];
            if !nodes.is_empty() {
                more.extend(["--join".to_owned(), seed.clone()]);
            }
            let data_dir = launch.data_dir.as_ref();
            let data_dir: Option<PathBuf> = data_dir.map(|dir| dir.join(format!("node{number}")));
            let launch = Launch {
                more,
                data_dir,
                ..launch.clone()
            };
            let node = NodeUnderTest::start(launch);
            nodes.push(node.with_context(|| format!("node {number} of {n_nodes}"))?);
        }
        let nodes = Self::new(nodes);
        nodes.wait_whole().await?;
        Ok(nodes)
    }

    async fn wait_whole(&self) -> anyhow::Result<()> {
        let n_replicas = self.nodes.len().min(CLUSTER_REPLICAS);
        let until = Instant::now() + CLUSTER_WAIT_MAX;
        loop {
            let found = scrape_all(&self.https()).await?;
            let of = |name| found.value(name).unwrap_or(0.0);
            let (n_led, n_voting) = (of("raft_leader_partitions"), of("raft_voting_replicas"));
            let n_leaderless = of("raft_leaderless_partitions");
            let has_metadata =
                n_replicas < CLUSTER_REPLICAS || of("raft_metadata_voters") >= n_replicas as f64;
            let has_replicas = n_led > 0.0 && n_voting >= n_led * n_replicas as f64;
            if has_metadata && has_replicas && n_leaderless == 0.0 {
                return Ok(());
            }
            anyhow::ensure!(
                Instant::now() < until,
                "the cluster is not healthy after {} s: {n_led} partitions with a leader, \
                 {n_voting} voting replicas",
                CLUSTER_WAIT_MAX.as_secs()
            );
            tokio::time::sleep(LOOK_PAUSE).await;
        }
    }

    pub(crate) const fn n_nodes(&self) -> usize {
        self.nodes.len()
    }

    /// The address of the first node. Any node serves requests for the whole cluster.
    pub(crate) fn address(&self) -> &str {
        &self.addresses[0]
    }

    /// The node address for a numbered connection or worker stream, assigned round-robin.
    pub(crate) fn address_of(&self, number: u32) -> &str {
        &self.addresses[number as usize % self.addresses.len()]
    }

    /// The public listener of the same node as [`Self::address_of`].
    pub(crate) fn public_of(&self, number: u32) -> anyhow::Result<&str> {
        let public = self.nodes[number as usize % self.nodes.len()].public();
        public.context("the form `http` needs nodes that the run starts; omit --address")
    }

    /// The metrics addresses of all nodes. Empty if any address is unknown.
    pub(crate) fn https(&self) -> Vec<String> {
        let https = self.nodes.iter().map(NodeUnderTest::http);
        let https: Option<Vec<String>> = https.map(|http| Some(http?.to_owned())).collect();
        https.unwrap_or_default()
    }

    /// Sums the metrics of all nodes. Returns `None` if an address is unknown or a scrape fails.
    pub(crate) async fn scrape(&self) -> Option<Scrape> {
        let https = self.https();
        if https.is_empty() {
            return None;
        }
        scrape_all(&https).await.ok()
    }

    /// The process IDs of the nodes that the harness started.
    pub(crate) fn ids(&self) -> Vec<u32> {
        self.nodes.iter().filter_map(NodeUnderTest::id).collect()
    }

    /// The data directories of the nodes that the harness started.
    pub(crate) fn data_dirs(&self) -> Vec<PathBuf> {
        let dirs = self.nodes.iter().filter_map(NodeUnderTest::data_dir);
        dirs.map(std::path::Path::to_path_buf).collect()
    }

    /// The total disk usage of the nodes that the harness started.
    pub(crate) fn disk_bytes(&self) -> Option<u64> {
        let dirs = self.data_dirs();
        (!dirs.is_empty()).then(|| dirs.iter().map(|dir| disk_bytes(dir)).sum())
    }

    /// The total resident memory of the nodes that the harness started.
    pub(crate) fn resident_bytes(&self) -> Option<u64> {
        let ids = self.ids();
        let of = |id: &u32| Some(ProcessMetrics::of(*id)?.resident_bytes);
        let all: Option<Vec<u64>> = ids.iter().map(of).collect();
        all.filter(|all| !all.is_empty())
            .map(|all| all.iter().sum())
    }

    /// Returns the only node, for a restart phase. Fails if there are several.
    pub(crate) fn only(&mut self) -> anyhow::Result<&mut NodeUnderTest> {
        let n_nodes = self.nodes.len();
        match &mut self.nodes[..] {
            [node] => Ok(node),
            _ => anyhow::bail!(
                "a restart phase requires a single node, but there are {n_nodes}: omit --nodes"
            ),
        }
    }

    /// Kills the nodes that the harness started, and removes their temporary directories.
    pub(crate) fn close(self) -> anyhow::Result<()> {
        for mut node in self.nodes {
            if node.id().is_some() {
                node.end(Ending::Kill)?;
            }
        }
        Ok(())
    }
}
