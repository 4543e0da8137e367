//! A node's context in memory, for tests of what other nodes see of it: consensus, and a cluster
//! founded in it.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use journey_consensus::limits::LOG_VALUE_SIZE_BYTES_MAX;
use journey_consensus::{
    ClusterIdentity, Consensus, ConsensusOptions, GroupStart, LogStorage, MetadataHandle, NewNode,
    NodePlace, ReplicaId,
};
use journey_node::clock::monotonic_now;
use journey_node::health::Health;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{EncryptionKeys, MemoryEngine};
use journey_types::{ClusterKey, EffectOrigin, Incarnation, StoredFormat};
use tokio::sync::watch;

use crate::directory::NodeDirectory;
use crate::local_member::LocalMember;

pub(crate) const CLUSTER: u64 = 0x00c1_0571;

/// What is open of it.
pub(crate) struct TestNode {
    pub(super) own: Arc<LocalMember>,
    pub(super) metadata: MetadataHandle,
}

pub(crate) fn new_node(key: u8) -> NewNode {
    NewNode {
        join_key: [key; 16],
        place: NodePlace {
            api_address: format!("node-{key}:7701"),
            peer_address: format!("node-{key}:7703"),
            zone: "a".to_owned(),
            weight: 100,
        },
    }
}

impl TestNode {
    /// With a cluster of one node.
    pub(super) async fn founded() -> Self {
        let options = ConsensusOptions {
            heartbeat: Duration::from_millis(20),
            election_min: Duration::from_millis(60),
            election_max: Duration::from_millis(120),
            worker_threads: 1,
        };
        let log = Arc::new(MemoryEngine::new(LOG_VALUE_SIZE_BYTES_MAX));
        let storage = LogStorage::open(log, EncryptionKeys::for_memory()).unwrap();
        let directory = Arc::new(NodeDirectory::default());
        let consensus =
            Consensus::start_among(&options, storage, Arc::clone(&directory) as Arc<_>).unwrap();
        let state = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
        let metadata =
            MetadataHandle::start(&consensus, ReplicaId::FIRST, GroupStart::Found, state)
                .await
                .unwrap();
        let identity = ClusterIdentity {
            origin: EffectOrigin {
                cluster_id: CLUSTER,
                incarnation: Incarnation::new(1),
            },
            key: ClusterKey::new([7; 16]),
            n_partitions: 4,
            founded_at_ms: 1_000,
        };
        while let Err(error) = metadata.bootstrap_if_empty(identity, new_node(1)).await {
            assert!(error.is_retryable(), "{error}");
        }
        metadata
            .initialize_gates(StoredFormat::NEWEST)
            .await
            .unwrap();
        let own = Arc::new(LocalMember {
            join_key: new_node(1).join_key,
            waits_to_join: AtomicBool::new(false),
            health: Arc::new(Health::new(watch::channel(None).1)),
            directory,
            consensus: Arc::new(consensus),
            metadata: OnceLock::new(),
            node: OnceLock::new(),
            partitions: OnceLock::new(),
            backup: OnceLock::new(),
            backup_source: OnceLock::new(),
            clock: Arc::default(),
            board: Arc::default(),
            newest_format: StoredFormat::NEWEST,
            holds_unencrypted: Arc::default(),
            drains_leaders: watch::Sender::new(false),
            started: monotonic_now(),
        });
        Self { own, metadata }
    }
}
