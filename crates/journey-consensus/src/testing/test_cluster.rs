//! Several nodes in one process, over real connections on loopback, each with one replica of group
//! 1.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use journey_storage::{CrashPoint, EncryptionKeys, MemoryEngine};
use parking_lot::Mutex;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::Server;

use super::{GatedEngine, TestMachine, memory, propose};
use crate::{
    Consensus, ConsensusOptions, GroupHandle, GroupId, GroupOptions, GroupStart, LogStorage,
    PeerAddress, ProposeOutcome, ReplicaDirectory, ReplicaId,
};

const GROUP: GroupId = GroupId::new(1);
/// Far above any expected wait, so reaching it fails the test.
const PATIENCE: Duration = Duration::from_secs(60);

/// The default timings, which several nodes on two busy cores need.
pub(crate) fn timings() -> ConsensusOptions {
    ConsensusOptions {
        heartbeat: Duration::from_millis(50),
        election_min: Duration::from_millis(200),
        election_max: Duration::from_millis(400),
        worker_threads: 2,
    }
}

/// The nodes' addresses and the blocked links.
#[derive(Debug, Default)]
pub(crate) struct TestNetwork {
    addresses: Mutex<BTreeMap<ReplicaId, PeerAddress>>,
    cut: Mutex<BTreeSet<(ReplicaId, ReplicaId)>>,
}

/// One node's view of the network.
#[derive(Debug)]
struct View {
    net: Arc<TestNetwork>,
    own: ReplicaId,
    cluster: u64,
}

impl ReplicaDirectory for View {
    fn address_of(&self, _group: GroupId, replica: ReplicaId) -> Option<PeerAddress> {
        if self.net.cut.lock().contains(&(self.own, replica)) {
            return None;
        }
        self.net.addresses.lock().get(&replica).cloned()
    }

    fn cluster(&self) -> Option<u64> {
        Some(self.cluster)
    }
}

/// A running node.
pub(crate) struct Node {
    pub(crate) consensus: Consensus,
    pub(crate) group: GroupHandle,
    pub(crate) machine: TestMachine,
    pub(crate) engine: MemoryEngine,
    /// Can block the flushes of `engine`.
    pub(crate) flushes: GatedEngine,
}

/// The nodes of a cluster; replica n lives on node n.
#[derive(Default)]
pub(crate) struct TestCluster {
    net: Arc<TestNetwork>,
    pub(crate) nodes: BTreeMap<u64, Node>,
}

/// The durable state of a node that is not running.
pub(crate) struct Disk {
    pub(crate) engine: MemoryEngine,
    pub(crate) machine: TestMachine,
}

impl TestCluster {
    /// Bootstraps the group on one node, and adds the other nodes as voters.
    pub(crate) async fn with_voters(n_voters: u64) -> Self {
        let mut cluster = Self::default();
        cluster.start(1, GroupStart::Found).await;
        let founder = &cluster.nodes[&1].group;
        super::led(founder).await;
        // The membership can change only after the bootstrap entry is committed.
        founder.catch_up().await.unwrap();
        for number in 2..=n_voters {
            cluster.start(number, GroupStart::Join).await;
            let founder = &cluster.nodes[&1].group;
            founder.add_learner(ReplicaId::new(number)).await.unwrap();
        }
        let voters = (1..=n_voters).map(ReplicaId::new).collect();
        let founder = &cluster.nodes[&1].group;
        founder.change_voters(voters).await.unwrap();
        cluster
    }

    /// A node with an empty disk.
    pub(crate) async fn start(&mut self, number: u64, start: GroupStart) {
        let engine = memory();
        self.start_on(number, start, engine, TestMachine::default())
            .await;
    }

    pub(crate) async fn start_on(
        &mut self,
        number: u64,
        start: GroupStart,
        engine: MemoryEngine,
        machine: TestMachine,
    ) {
        let disk = Disk { engine, machine };
        let node = self.node_on(number, start, 7, disk).await;
        self.nodes.insert(number, node);
    }

    /// Starts a node with the given cluster ID, without adding it to `nodes`.
    pub(crate) async fn node_on(
        &self,
        number: u64,
        start: GroupStart,
        cluster: u64,
        disk: Disk,
    ) -> Node {
        let Disk { engine, machine } = disk;
        let own = ReplicaId::new(number);
        let view = View {
            net: Arc::clone(&self.net),
            own,
            cluster,
        };
        let flushes = GatedEngine::over(engine.clone());
        let storage =
            LogStorage::open(Arc::new(flushes.clone()), EncryptionKeys::for_memory()).unwrap();
        let consensus = Consensus::start_among(&timings(), storage, Arc::new(view)).unwrap();
        let service = consensus.peer_service();
        let (tell, address) = tokio::sync::oneshot::channel();
        consensus.runtime().spawn(async move {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            tell.send(listener.local_addr().unwrap()).unwrap();
            let served = Server::builder().add_routes(service);
            served
                .serve_with_incoming(TcpListenerStream::new(listener))
                .await
                .unwrap();
        });
        let address = PeerAddress::new(address.await.unwrap().to_string());
        self.net.addresses.lock().insert(own, address);
        let options = GroupOptions {
            start,
            ..GroupOptions::default()
        };
        let group = consensus
            .start_group_with(GROUP, own, options, Box::new(machine.clone()))
            .await
            .unwrap();
        Node {
            consensus,
            group,
            machine,
            engine,
            flushes,
        }
    }

    /// Simulates `kill -9` with a power failure, and returns the node's durable state.
    pub(crate) fn kill(&mut self, number: u64) -> Disk {
        let node = self.nodes.remove(&number).unwrap();
        let (engine, machine) = (node.engine.clone(), node.machine.clone());
        // Nothing may be acknowledged after the disk is captured.
        drop(node);
        Disk {
            engine: engine.crash(CrashPoint::Seeded(number)),
            machine: machine.restarted(),
        }
    }

    pub(crate) async fn come_back(&mut self, number: u64, disk: Disk) {
        self.start_on(number, GroupStart::Resume, disk.engine, disk.machine)
            .await;
    }

    /// Isolates these nodes from all others, in both directions.
    pub(crate) fn cut_off(&self, numbers: &[u64]) {
        let all: Vec<ReplicaId> = self.net.addresses.lock().keys().copied().collect();
        let mut cut = self.net.cut.lock();
        for from in &all {
            for to in &all {
                if numbers.contains(&from.get()) != numbers.contains(&to.get()) {
                    cut.insert((*from, *to));
                }
            }
        }
    }

    /// Blocks requests in one direction.
    pub(crate) fn cut(&self, from: u64, to: u64) {
        let way = (ReplicaId::new(from), ReplicaId::new(to));
        self.net.cut.lock().insert(way);
    }

    pub(crate) fn heal(&self) {
        self.net.cut.lock().clear();
    }

    /// Waits until these nodes agree on one of them as the leader, and returns its number.
    pub(crate) async fn leader_among(&self, numbers: &[u64]) -> u64 {
        until(|| {
            let leaders: Vec<u64> = numbers
                .iter()
                .copied()
                .filter(|number| self.nodes[number].group.leadership().borrow().is_leader)
                .collect();
            let [leader] = leaders.as_slice() else {
                return None;
            };
            let all_agree = numbers.iter().all(|number| {
                let leadership = self.nodes[number].group.leadership();
                let seen = leadership.borrow().leader;
                seen == Some(ReplicaId::new(*leader))
            });
            all_agree.then_some(*leader)
        })
        .await
    }

    /// Proposes on the current leader among these nodes until the entry is applied. On a busy
    /// machine, the leader can change at any time. A rejected or superseded entry is safe to retry.
    pub(crate) async fn applied_among(&self, numbers: &[u64], bytes: &'static str) -> u64 {
        loop {
            let leader = self.leader_among(numbers).await;
            match propose(self.group(leader), bytes).await {
                ProposeOutcome::Applied { index } => return index,
                ProposeOutcome::Refused(_) | ProposeOutcome::Superseded { .. } => {}
                ProposeOutcome::Lost => panic!("nobody knows what became of it"),
            }
        }
    }

    pub(crate) fn group(&self, number: u64) -> &GroupHandle {
        &self.nodes[&number].group
    }

    /// Waits until that node has applied everything up to the index.
    pub(crate) async fn applied_on(&self, number: u64, index: u64) {
        let group = self.group(number);
        until(|| (group.applied_index() >= index).then_some(())).await;
    }

    /// Waits until all nodes have applied the same entries, and returns them.
    pub(crate) async fn same_everywhere(&self, index: u64) -> Vec<Bytes> {
        for number in self.nodes.keys() {
            self.applied_on(*number, index).await;
        }
        let mut all = self.nodes.values().map(|node| node.machine.values());
        let first = all.next().unwrap();
        for other in all {
            assert!(first == other, "replicas differ");
        }
        first
    }
}

/// Polls until `look` returns a value.
pub(crate) async fn until<T>(mut look: impl FnMut() -> Option<T>) -> T {
    let found = async {
        loop {
            if let Some(found) = look() {
                return found;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    let found = tokio::time::timeout(PATIENCE, found).await;
    found.expect("it never happened")
}

/// Proposes an entry and waits until it is applied. A leader on a busy machine can briefly reject
/// proposals. A rejected entry is in no log, so it is retried.
pub(crate) async fn applied(group: &GroupHandle, bytes: impl Into<Bytes>) -> u64 {
    let bytes = bytes.into();
    loop {
        match propose(group, bytes.clone()).await {
            ProposeOutcome::Applied { index } => return index,
            ProposeOutcome::Refused(_) if group.leadership().borrow().is_leader => {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            outcome @ (ProposeOutcome::Superseded { .. }
            | ProposeOutcome::Refused(_)
            | ProposeOutcome::Lost) => panic!("not applied: {outcome:?}"),
        }
    }
}
