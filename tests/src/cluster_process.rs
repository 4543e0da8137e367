//! Several journeyd processes of one cluster on loopback: killed, frozen, started again.

use anyhow::Context as _;
use journey_client::{Client, wire};
use journey_consensus::placement::REPLICATION_FACTOR;

use crate::fault_network::FaultNetwork;
use crate::free_address::free_address;
use crate::http::http_get;
use crate::node_process::{NodeProcess, Programs};
use crate::wait::wait_until;

/// Timings for a machine that runs much else beside: no election because a core was busy elsewhere.
const RAFT: [(&str, &str); 3] = [
    ("JOURNEY__RAFT__HEARTBEAT_INTERVAL", "100ms"),
    ("JOURNEY__RAFT__ELECTION_TIMEOUT_MIN", "500ms"),
    ("JOURNEY__RAFT__ELECTION_TIMEOUT_MAX", "1s"),
];

/// What a cluster is to be.
#[derive(Debug, Clone, Copy)]
pub struct ClusterPlan {
    /// Nodes to begin with.
    pub n_nodes: usize,
    /// Partitions.
    pub n_partitions: u32,
    /// Whether what nodes say to each other goes through a [`FaultNetwork`], and their disks can be
    /// let hang.
    pub with_faults: bool,
    /// Whether elections have the node's own timings, not those for a machine that is busy with
    /// other tests.
    pub with_own_timings: bool,
}

impl ClusterPlan {
    /// Nodes that reach each other straight, with calm timings.
    #[must_use]
    pub const fn of(n_nodes: usize, n_partitions: u32) -> Self {
        Self {
            n_nodes,
            n_partitions,
            with_faults: false,
            with_own_timings: false,
        }
    }
}

/// Where a node is for the others.
#[derive(Debug, Clone)]
struct Place {
    peer_listen: String,
    /// By others: the door in front of it, where there is one.
    reached: String,
    /// What tells the node so.
    arguments: Vec<String>,
}

/// A cluster of real processes. Dropping it kills them.
#[derive(Debug)]
pub struct ClusterProcess {
    programs: Programs,
    network: Option<FaultNetwork>,
    /// Where each node listens for the others.
    peers: Vec<String>,
    places: Vec<Place>,
    nodes: Vec<NodeProcess>,
    n_partitions: u32,
    /// The path of the configuration file of all nodes.
    config: Option<String>,
    directory: tempfile::TempDir,
}

impl ClusterProcess {
    /// Starts a cluster, and waits until every partition has its voters and every node has its
    /// share of the replicas.
    ///
    /// # Errors
    /// When a node ends before it serves, or the cluster is not whole in time.
    ///
    /// # Cancel safety
    /// Safe: dropping it kills the processes.
    pub async fn start(
        programs: &Programs,
        n_nodes: usize,
        n_partitions: u32,
    ) -> anyhow::Result<Self> {
        Self::start_as(programs, ClusterPlan::of(n_nodes, n_partitions)).await
    }

    /// [`Self::start`] as a plan says.
    ///
    /// # Errors
    /// As [`Self::start`].
    ///
    /// # Cancel safety
    /// As [`Self::start`].
    pub async fn start_as(programs: &Programs, plan: ClusterPlan) -> anyhow::Result<Self> {
        Self::start_with(programs, plan, None).await
    }

    /// [`Self::start_as`] with the text of a configuration file for all nodes.
    ///
    /// # Errors
    /// As [`Self::start`].
    ///
    /// # Cancel safety
    /// As [`Self::start`].
    pub async fn start_with(
        programs: &Programs,
        plan: ClusterPlan,
        config: Option<&str>,
    ) -> anyhow::Result<Self> {
        let programs = if plan.with_own_timings {
            programs.clone()
        } else {
            with_calm_timings(programs)
        };
        let directory = tempfile::tempdir()?;
        let path = directory.path().join("node.toml");
        config.map(|text| std::fs::write(&path, text)).transpose()?;
        let network = plan
            .with_faults
            .then(|| FaultNetwork::new(directory.path()));
        let mut cluster = Self {
            programs,
            network: network.transpose()?,
            peers: Vec::new(),
            places: Vec::new(),
            nodes: Vec::new(),
            n_partitions: plan.n_partitions,
            config: config.map(|_| path.display().to_string()),
            directory,
        };
        for _ in 0..plan.n_nodes {
            cluster.join()?;
        }
        cluster.wait_whole().await?;
        if plan.n_nodes > REPLICATION_FACTOR {
            cluster.wait_balanced().await?;
        }
        Ok(cluster)
    }

    /// Starts nodes at the same moment with one `--join` list of them all, on what lies in `node1`,
    /// `node2` … of that directory, and returns when all of them serve. They use the directory's
    /// `node.toml`, if it has one.
    ///
    /// # Errors
    /// When one ends before it serves: with its log.
    pub fn start_together(
        programs: &Programs,
        n_nodes: usize,
        n_partitions: u32,
        directory: tempfile::TempDir,
    ) -> anyhow::Result<Self> {
        let config = directory.path().join("node.toml");
        let mut cluster = Self {
            programs: with_calm_timings(programs),
            network: None,
            peers: Vec::new(),
            places: Vec::new(),
            nodes: Vec::new(),
            n_partitions,
            config: config.exists().then(|| config.display().to_string()),
            directory,
        };
        for at in 0..n_nodes {
            let place = cluster.place(at, "127.0.0.1:0")?;
            cluster.peers.push(place.peer_listen.clone());
            cluster.places.push(place);
        }
        let (list, partitions) = (cluster.peers.join(","), n_partitions.to_string());
        let started: anyhow::Result<Vec<NodeProcess>> = std::thread::scope(|scope| {
            let starts: Vec<_> = (1..)
                .zip(&cluster.places)
                .map(|(number, place)| {
                    let data_dir = cluster.directory.path().join(format!("node{number}"));
                    let mut arguments: Vec<&str> = Vec::new();
                    arguments.extend(place.arguments.iter().map(String::as_str));
                    arguments.extend(["--partitions", &partitions, "--join", &list]);
                    let programs = &cluster.programs;
                    scope.spawn(move || NodeProcess::start(programs, &data_dir, &arguments))
                })
                .collect();
            starts.into_iter().map(ended).collect()
        });
        cluster.nodes = started?;
        Ok(cluster)
    }

    /// Starts one more node, which joins the cluster; the first one founds it.
    ///
    /// # Errors
    /// When it ends before it serves: with its log.
    pub fn join(&mut self) -> anyhow::Result<()> {
        let at = self.nodes.len();
        let data_dir = self.directory.path().join(format!("node{}", at + 1));
        let listen = free_address()?;
        let place = self.place(at, &listen)?;
        let mut arguments = place.arguments.clone();
        if at == 0 {
            let partitions = self.n_partitions.to_string();
            arguments.extend(["--partitions".to_owned(), partitions]);
        } else {
            arguments.extend(["--join".to_owned(), self.places[0].reached.clone()]);
        }
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let start = if self.network.is_some() {
            NodeProcess::start_hanging
        } else {
            NodeProcess::start_at
        };
        let node = start(&self.programs, &data_dir, &listen, &arguments)?;
        self.nodes.push(node);
        self.peers.push(place.peer_listen.clone());
        self.places.push(place);
        Ok(())
    }

    /// A new address for the node of that number to listen at for others, behind a door where there
    /// is a network.
    fn place(&self, at: usize, listen: &str) -> anyhow::Result<Place> {
        let peer_listen = free_address()?;
        let mut arguments = vec!["--peer-listen".to_owned(), peer_listen.clone()];
        if let Some(config) = &self.config {
            arguments.extend(["--config".to_owned(), config.clone()]);
        }
        let mut reached = peer_listen.clone();
        if let Some(network) = &self.network {
            reached = network.open_door(at, &peer_listen)?;
            let api = network.open_door(at, listen)?;
            arguments.extend(["--peer-advertise".to_owned(), reached.clone()]);
            arguments.extend(["--advertise".to_owned(), api]);
        }
        Ok(Place {
            peer_listen,
            reached,
            arguments,
        })
    }

    /// Gives those nodes, which must be down, other addresses for their next start; each finds the
    /// others by a list of all of them as they will be then. Clients go on finding the nodes where
    /// they were.
    ///
    /// # Errors
    /// When no port is free.
    pub fn relocate(&mut self, nodes: &[usize]) -> anyhow::Result<()> {
        for at in nodes {
            let listen = self.nodes[*at].address().replace("http://", "");
            self.places[*at] = self.place(*at, &listen)?;
            self.peers[*at] = self.places[*at].peer_listen.clone();
        }
        let reached: Vec<&str> = self
            .places
            .iter()
            .map(|place| place.reached.as_str())
            .collect();
        let list = reached.join(",");
        for at in nodes {
            let listen = self.nodes[*at].address().replace("http://", "");
            let mut arguments: Vec<&str> = Vec::new();
            arguments.extend(self.places[*at].arguments.iter().map(String::as_str));
            arguments.extend(["--join", &list]);
            self.nodes[*at].relocate(&listen, &arguments);
        }
        Ok(())
    }

    /// Starts those nodes again at the same moment, and returns when all of them serve.
    ///
    /// # Errors
    /// When one ends before it serves: with its log.
    pub fn restart(&mut self, nodes: &[usize]) -> anyhow::Result<()> {
        std::thread::scope(|scope| {
            let chosen = self.nodes.iter_mut().enumerate();
            let chosen = chosen.filter(|(at, _)| nodes.contains(at));
            let starts: Vec<_> = chosen
                .map(|(_, node)| scope.spawn(|| node.restart()))
                .collect();
            starts.into_iter().try_for_each(ended)
        })
    }

    /// What lies between the nodes.
    ///
    /// # Panics
    /// In a cluster that was planned without.
    #[must_use]
    pub fn network(&self) -> &FaultNetwork {
        let network = self.network.as_ref();
        network.expect("the cluster's plan is one with faults")
    }

    /// Where each node answers other nodes, behind whatever lies between them.
    #[must_use]
    pub fn peers(&self) -> &[String] {
        &self.peers
    }

    /// The parent of the data directories `node1`, `node2` and so on.
    #[must_use]
    pub fn directory(&self) -> &std::path::Path {
        self.directory.path()
    }

    /// The nodes, in the order in which they joined.
    #[must_use]
    pub fn nodes(&self) -> &[NodeProcess] {
        &self.nodes
    }

    /// One node, to kill or restart it.
    ///
    /// # Panics
    /// When there is none of that number, from 0.
    pub fn node(&mut self, at: usize) -> &mut NodeProcess {
        &mut self.nodes[at]
    }

    /// Where clients reach them.
    #[must_use]
    pub fn addresses(&self) -> Vec<String> {
        let addresses = self.nodes.iter().map(|node| node.address().to_owned());
        addresses.collect()
    }

    /// The node that leads most partitions.
    ///
    /// # Errors
    /// When a node does not answer for its metrics.
    pub fn busiest(&self) -> anyhow::Result<usize> {
        let mut busiest = (0, -1.0);
        for (at, node) in self.nodes.iter().enumerate() {
            let n_led = metric(node, "raft_leader_partitions")?;
            if n_led > busiest.1 {
                busiest = (at, n_led);
            }
        }
        Ok(busiest.0)
    }

    /// Waits until three nodes (or all, where there are fewer) have a voting replica of each
    /// partition, and three of three vote on the metadata: from then on one may be lost.
    ///
    /// # Errors
    /// When they never do.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn wait_whole(&self) -> anyhow::Result<()> {
        let n_replicas = self.nodes.len().min(3);
        let wanted = f64::from(self.n_partitions) * u8::try_from(n_replicas).map(f64::from)?;
        // Nodes of another release may not tell.
        let is_told = n_replicas == 3 && !self.programs.is_of_a_release();
        let on_metadata = if is_told { 3.0 } else { 0.0 };
        let found = wait_until("every group to have its voters", || async {
            let is_whole = self.sum("raft_voting_replicas") >= wanted
                && self.sum("raft_metadata_voters") >= on_metadata;
            is_whole.then_some(())
        });
        found.await.with_context(|| self.logs())
    }

    /// Waits until the rebalancing after joins or a resize has finished. A healthy cluster without
    /// a moving replica is not enough, because replicas move in batches with pauses between them.
    ///
    /// # Errors
    /// If the rebalancing does not finish in time.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn wait_balanced(&self) -> anyhow::Result<()> {
        let found = wait_until("every node to have its share of the replicas", || async {
            let client = Client::connect(self.nodes.first()?.address()).await.ok()?;
            let status = client.get_status(wire::GetStatusRequest {}).await.ok()?;
            (status.nodes.len() == self.nodes.len() && is_balanced(&status)).then_some(())
        });
        found.await.with_context(|| self.logs())
    }

    /// A metric summed over the nodes that answer.
    #[must_use]
    pub fn sum(&self, name: &str) -> f64 {
        let values = self.nodes.iter().map(|node| metric(node, name));
        values.map(|value| value.unwrap_or(0.0)).sum()
    }

    /// The last lines of every node's log.
    #[must_use]
    pub fn logs(&self) -> String {
        let mut text = String::new();
        for (at, node) in self.nodes.iter().enumerate() {
            let lines = node.log_lines();
            let last = &lines[lines.len().saturating_sub(40)..];
            text.push_str(&format!("node {}:\n{}\n", at + 1, last.join("\n")));
        }
        text
    }
}

/// Whether the planner has nothing left to move between nodes of equal weight in one zone. The
/// oldest nodes get the remainder, and the planner tolerates a tenth of a node's share.
fn is_balanced(status: &wire::GetStatusResponse) -> bool {
    let sums = status.partitions.unwrap_or_default();
    let n_replicas = (sums.total * sums.replicas_wanted) as usize;
    let n_nodes = status.nodes.len();
    let has_share = |(at, node): (usize, &wire::ClusterNode)| {
        let share = n_replicas / n_nodes + usize::from(at < n_replicas % n_nodes);
        share.abs_diff(node.replicas as usize) <= share / 10
    };
    sums.moving == 0 && status.nodes.iter().enumerate().all(has_share)
}

fn with_calm_timings(programs: &Programs) -> Programs {
    RAFT.iter()
        .fold(programs.clone(), |programs, (name, value)| {
            programs.with_environment(name, value)
        })
}

/// What became of a start on a thread of its own.
fn ended<T>(start: std::thread::ScopedJoinHandle<'_, anyhow::Result<T>>) -> anyhow::Result<T> {
    let ended = start.join();
    ended.unwrap_or_else(|_| Err(anyhow::anyhow!("a start panicked")))
}

/// One metric of a node, by its name without labels.
///
/// # Errors
/// When the node does not answer or has none of that name.
pub fn metric(node: &NodeProcess, name: &str) -> anyhow::Result<f64> {
    let answer = http_get(node.http(), "/metrics")?;
    let value = answer.body.lines().find_map(|line| {
        let rest = line.strip_prefix(name)?;
        let rest = rest.split_once("} ").map_or(rest, |(_, value)| value);
        rest.trim().parse().ok()
    });
    value.with_context(|| format!("no metric {name}"))
}
