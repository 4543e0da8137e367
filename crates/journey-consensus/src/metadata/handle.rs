//! Calls on the metadata group.

mod changes;

use std::sync::Arc;

use journey_storage::Engine;
use tokio::sync::watch;

use super::command::Command;
use super::known_nodes::{self, KnownNode};
use super::machine::MetadataMachine;
use super::nodes::{self, NewNode};
use super::publish::{self, Publication, PublishOutcome};
use super::state::{ClusterIdentity, MetadataState};
use crate::{
    Consensus, ConsensusError, GroupHandle, GroupId, GroupOptions, GroupStart, MetadataError,
    ProposeOutcome, ReplicaId,
};

/// Handle of this node's replica of the metadata group. Cheap to clone.
///
/// Every call works on every node. A call that needs the leader is forwarded, and waits a limited
/// time for an election.
#[derive(Debug, Clone)]
pub struct MetadataHandle {
    group: GroupHandle,
    state: watch::Receiver<Arc<MetadataState>>,
    placement: watch::Receiver<Arc<MetadataState>>,
    applied: watch::Receiver<u64>,
}

impl MetadataHandle {
    /// Starts this node's replica of group 0; its checkpoints go to the tree `metadata` of that
    /// database (the state database of the node).
    ///
    /// # Errors
    /// As [`Consensus::start_group_with`], or when the last checkpoint cannot be decoded.
    ///
    /// # Cancel safety
    /// As [`Consensus::start_group`].
    pub async fn start(
        consensus: &Consensus,
        replica: ReplicaId,
        start: GroupStart,
        state_engine: Arc<dyn Engine>,
    ) -> Result<Self, ConsensusError> {
        let opened = tokio::task::spawn_blocking(move || MetadataMachine::open(state_engine)).await;
        let opened = opened.map_err(|error| ConsensusError::StateMachine {
            group: GroupId::METADATA,
            reason: error.to_string(),
        })?;
        let (machine, watched) = opened.map_err(|source| ConsensusError::Storage {
            attempt: "reading the metadata checkpoint".to_owned(),
            source,
        })?;
        let options = GroupOptions {
            start,
            // Peer discovery depends on this state.
            keeps_committed: true,
            ..GroupOptions::default()
        };
        let group = consensus
            .start_group_with(GroupId::METADATA, replica, options, Box::new(machine))
            .await?;
        Ok(Self {
            group,
            state: watched.state,
            placement: watched.placement,
            applied: watched.applied,
        })
    }

    /// The group itself: leadership, metrics, purge, shutdown.
    #[must_use]
    pub fn group(&self) -> &GroupHandle {
        &self.group
    }

    /// The local state; right after a start that is the last checkpoint.
    #[must_use]
    pub fn current(&self) -> Arc<MetadataState> {
        Arc::clone(&self.state.borrow())
    }

    /// Possible peer addresses according to local entries that are not known to be committed. This
    /// is the only source in a directory from a release that persisted neither the commit index nor
    /// addresses.
    ///
    /// # Errors
    /// [`ConsensusError::LogFailed`] when the log is unreadable.
    ///
    /// # Cancel safety
    /// Changes nothing.
    pub async fn nodes_in_log(&self) -> Result<Vec<KnownNode>, ConsensusError> {
        let (group, applied) = (self.group.clone(), self.current());
        let from = *self.applied.borrow() + 1;
        let read = move || known_nodes::nodes_in_log(&group, &applied, from);
        let read = tokio::task::spawn_blocking(read).await;
        let read = read.map_err(std::io::Error::other).and_then(|read| read);
        read.map_err(|error| ConsensusError::LogFailed {
            reason: error.to_string(),
        })
    }

    /// Watches the local state until the group stops.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Arc<MetadataState>> {
        self.state.clone()
    }

    /// Like [`Self::watch`], but notifies only when a node or the partition table changes. Settings
    /// change many times per second during a resize.
    #[must_use]
    pub fn watch_placement(&self) -> watch::Receiver<Arc<MetadataState>> {
        self.placement.clone()
    }

    /// A linearizable read, confirmed by a quorum. Use it after startup.
    ///
    /// # Errors
    /// [`MetadataError::Refused`] when no leader can prove it in time.
    ///
    /// # Cancel safety
    /// Changes nothing.
    pub async fn latest(&self) -> Result<Arc<MetadataState>, MetadataError> {
        let caught_up = self.group.catch_up().await;
        let index = caught_up.map_err(|error| MetadataError::Refused {
            reason: error.to_string(),
        })?;
        self.applied(index).await?;
        Ok(self.current())
    }

    /// Bootstraps the cluster with that identity and that first node unless it already exists, and
    /// returns the identity it has. The first node holds the only voter of every partition.
    ///
    /// # Errors
    /// [`MetadataError::Refused`] or [`MetadataError::OutcomeUnknown`]; calling again is safe.
    ///
    /// # Cancel safety
    /// If the future is dropped, the cluster may be created with this identity.
    pub async fn bootstrap_if_empty(
        &self,
        identity: ClusterIdentity,
        founder: NewNode,
    ) -> Result<ClusterIdentity, MetadataError> {
        nodes::check_place(&founder.place)?;
        let latest = self.latest().await?;
        if let Some(identity) = latest.identity() {
            return Ok(*identity);
        }
        match self
            .propose(Command::Bootstrap { identity, founder })
            .await?
        {
            Applied::TookEffect(_) | Applied::Void => {
                let current = self.current();
                current
                    .identity()
                    .copied()
                    .ok_or(MetadataError::OutcomeUnknown)
            }
        }
    }

    /// Publishes documents on top of the expected revision. Each document with a changed hash gets
    /// a new version. One new revision adds them all and removes the retired versions. If no hash
    /// differs, nothing changes.
    ///
    /// # Errors
    /// [`MetadataError::RevisionConflict`] when the catalog is at another revision: read it and
    /// retry. Others name the document and the limit, or say that the outcome is unknown: then read
    /// the catalog; when the documents are in it the publish took effect.
    ///
    /// # Cancel safety
    /// If the future is dropped, the publish may take effect.
    pub async fn publish(
        &self,
        expected_revision: u64,
        publication: impl Into<Publication>,
        at_ms: i64,
    ) -> Result<PublishOutcome, MetadataError> {
        let mut publication = publication.into();
        publish::check(&publication.documents)?;
        publication.retired = publish::fitting(publication.retired);
        let latest = self.latest().await?;
        if latest.identity().is_none() {
            return Err(MetadataError::NotBootstrapped);
        }
        check_revision(&latest, expected_revision)?;
        let outcome = publish::expected_outcome(&latest, &publication)?;
        let command = Command::Publish {
            expected_revision,
            at_ms,
            publication,
        };
        match self.propose(command).await? {
            Applied::TookEffect(_) => Ok(outcome),
            Applied::Void => {
                check_revision(&self.current(), expected_revision)?;
                Err(MetadataError::OutcomeUnknown)
            }
        }
    }

    /// Allocates a cluster-wide unique ID for a replica or node: an index in the log of group 0.
    ///
    /// # Errors
    /// [`MetadataError::Refused`] or [`MetadataError::OutcomeUnknown`]; calling again is safe and
    /// gives another number.
    ///
    /// # Cancel safety
    /// If the future is dropped, a number may be used up.
    pub async fn allocate_id(&self) -> Result<u64, MetadataError> {
        match self.propose(Command::AllocateId).await? {
            Applied::TookEffect(index) => Ok(index),
            Applied::Void => Err(MetadataError::OutcomeUnknown),
        }
    }

    async fn propose(&self, command: Command) -> Result<Applied, MetadataError> {
        let outcome = self.group.propose_anywhere(command.into_payload()).await;
        let (index, applied) = match outcome {
            ProposeOutcome::Applied { index } => (index, Applied::TookEffect(index)),
            ProposeOutcome::Superseded { index } => (index, Applied::Void),
            ProposeOutcome::Refused(reason) => return Err(MetadataError::Refused { reason }),
            ProposeOutcome::Lost => return Err(MetadataError::OutcomeUnknown),
        };
        // Read-your-writes: the local state includes the change when the call returns.
        self.applied(index).await?;
        Ok(applied)
    }

    /// Waits until this node's copy holds that entry.
    async fn applied(&self, index: u64) -> Result<(), MetadataError> {
        let mut seen = self.applied.clone();
        let waited = seen.wait_for(|applied| *applied >= index).await;
        waited
            .map(|_| ())
            .map_err(|_| MetadataError::OutcomeUnknown)
    }
}

fn check_revision(state: &MetadataState, expected: u64) -> Result<(), MetadataError> {
    let current = state.revision();
    if current == expected {
        Ok(())
    } else {
        Err(MetadataError::RevisionConflict { expected, current })
    }
}

/// The result of applying a command.
enum Applied {
    /// It took effect, at that log index.
    TookEffect(u64),
    /// It changed nothing.
    Void,
}
