//! Starts one replica: log and state are checked against each other before anything runs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::{Config, LogIdOptionExt as _, Raft};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;

use super::heartbeats::Heartbeats;
use super::leadership::LeaderContact;
use super::quiescence::Quiescence;
use super::readmission::{Admission, Readmission};
use super::running::Running;
use super::{GroupHandle, GroupOptions, GroupStart, Leadership, leadership, timers};
use crate::adapter::RaftGroup;
use crate::adapter::{Adapter, Progress, position_of};
use crate::applier::Applier;
use crate::holdings::Holding;
use crate::log_storage::{GroupLog, LogPlace, LogStorage, RaftLog};
use crate::options::silence_max;
use crate::outcome::InFlight;
use crate::peers::{Connections, PeerTimeouts, Peers};
use crate::record::Position;
use crate::{ConsensusError, GroupId, ReplicaId, StateMachine};

/// Everything a replica is started from.
pub(crate) struct Start {
    pub(crate) group: GroupId,
    pub(crate) replica: ReplicaId,
    pub(crate) options: GroupOptions,
    pub(crate) config: Arc<Config>,
    pub(crate) storage: LogStorage,
    pub(crate) runtime: Handle,
    pub(crate) peers: Peers,
    pub(crate) timeouts: PeerTimeouts,
    /// The instant from which all groups of the node count their heartbeat intervals.
    pub(crate) heartbeat_origin: Instant,
}

/// Starts the replica; runs on consensus' own runtime.
///
/// Boxed by a plain function, so that openraft is compiled in this crate: what an `async fn` awaits
/// is compiled in whichever crate polls it.
pub(crate) fn start(
    start: Start,
    state_machine: Box<dyn StateMachine>,
) -> BoxFuture<'static, Result<GroupHandle, ConsensusError>> {
    Box::pin(async move {
        let (group, replica) = (start.group, start.replica);
        let log = match start.options.start {
            GroupStart::Resume => start.storage.reopen_group(group, replica).await?,
            GroupStart::Found | GroupStart::Join => {
                start.storage.open_group(group, replica).await?
            }
        };
        let started = start_on(&start, &log, state_machine).await;
        if started.is_err() {
            start.storage.release_group(group, &log);
        }
        Ok(GroupHandle {
            group,
            replica,
            core: Arc::new(started?),
        })
    })
}

async fn start_on(
    start: &Start,
    log: &Arc<GroupLog>,
    state_machine: Box<dyn StateMachine>,
) -> Result<Running, ConsensusError> {
    let group = start.group;
    let (applier, applier_ended) = spawn_applier(start, state_machine);
    let checkpoint_index = applier.checkpoint_index().await;
    let position = checkpoint_index
        .and_then(position_of)
        .map_err(|reason| ConsensusError::StateMachine { group, reason })?;
    check_state_meets_log(&position, log)?;
    check_vote_meets_log(log)?;
    if start.options.keeps_committed {
        log.keep_committed();
    }
    let weak_applier = applier.downgrade();
    let named = peers_on_disk(start, log, &position);
    // A replica with an empty log may be a former member whose directory was rolled back.
    let joins = is_pristine(log) && start.options.start != GroupStart::Found;
    let has_peers = joins || !named.is_empty();
    let held = Holding::by(log.vote(), log.last());
    let connections = connections(start, log);
    let adapter = Adapter::new(applier, Arc::clone(log), position);
    let (raft, progress) = start_raft(start, adapter, connections.clone()).await?;

    let election_max = Duration::from_millis(start.config.election_timeout_max);
    let leader_contact = Arc::new(LeaderContact::at_most(silence_max(election_max)));
    let quiescence = Arc::new(Quiescence::default());
    let admission = Arc::new(Admission::of(has_peers));
    let leadership = spawn_timers(start, &raft, &leader_contact, &quiescence, &admission);
    if has_peers {
        let coming_back = Readmission {
            group,
            own: start.replica,
            named,
            raft: raft.clone(),
            log: Arc::clone(log),
            held,
            peers: start.peers.clone(),
            admission: Arc::clone(&admission),
            ask_max: election_max,
        };
        start.runtime.spawn(coming_back.run(leadership.clone()));
    }
    Ok(Running {
        group,
        replica: start.replica,
        raft,
        leader_contact,
        quiescence,
        admission,
        heard: connections.heard,
        peers: start.peers.clone(),
        changing: Arc::default(),
        transferred_in: Arc::default(),
        applier: weak_applier,
        receiving: Arc::new(Semaphore::new(1)),
        log: Arc::clone(log),
        storage: start.storage.clone(),
        progress,
        leadership,
        applier_ended,
        runtime: start.runtime.clone(),
        in_flight: InFlight::default(),
        faults: start.options.faults.clone(),
    })
}

fn connections(start: &Start, log: &Arc<GroupLog>) -> Connections {
    Connections {
        group: start.group,
        peers: start.peers.clone(),
        timeouts: start.timeouts,
        heard: Arc::default(),
        log: Arc::clone(log),
    }
}

/// Spawns the tasks that send heartbeats and track the leadership.
fn spawn_timers(
    start: &Start,
    raft: &RaftGroup,
    contact: &Arc<LeaderContact>,
    quiescence: &Arc<Quiescence>,
    admission: &Arc<Admission>,
) -> watch::Receiver<Leadership> {
    let (tell, leadership) = watch::channel(leadership::unknown());
    start.runtime.spawn(leadership::follow(
        raft.clone(),
        Arc::clone(contact),
        Arc::clone(quiescence),
        start.storage.watch_failure(),
        tell,
    ));
    let heartbeats = Heartbeats {
        group: start.group,
        raft: raft.clone(),
        peers: start.peers.clone(),
        quiescence: Arc::clone(quiescence),
        origin: start.heartbeat_origin,
    };
    tokio::spawn(timers::run(
        heartbeats,
        Arc::clone(contact),
        Arc::clone(admission),
    ));
    leadership
}

/// Only a simulation runs consensus on a single-threaded runtime.
fn spawn_applier(
    start: &Start,
    state_machine: Box<dyn StateMachine>,
) -> (Applier, watch::Receiver<bool>) {
    if start.runtime.runtime_flavor() == RuntimeFlavor::CurrentThread {
        return Applier::spawn_task(state_machine);
    }
    Applier::spawn(start.group, state_machine)
}

/// Starts the openraft instance.
async fn start_raft(
    start: &Start,
    adapter: Adapter,
    connections: Connections,
) -> Result<(RaftGroup, Arc<Progress>), ConsensusError> {
    let (group, log) = (start.group, Arc::clone(&connections.log));
    let is_pristine = is_pristine(&log);
    let progress = adapter.progress();
    let (id, log) = (start.replica.get(), RaftLog(log));
    let raft: RaftGroup = Raft::new(id, Arc::clone(&start.config), connections, log, adapter)
        .await
        .map_err(|error| stopped(group, &error))?;
    progress.has_started();
    if let Err(error) = take_part(&raft, start, is_pristine).await {
        if raft.shutdown().await.is_err() {
            tracing::warn!(group_id = %group, "group task panicked");
        }
        return Err(error);
    }
    Ok((raft, progress))
}

fn is_pristine(log: &GroupLog) -> bool {
    log.last().is_none() && log.vote().is_none()
}

/// The other voters according to the stored membership.
fn peers_on_disk(start: &Start, log: &GroupLog, position: &Position) -> BTreeSet<ReplicaId> {
    let logged = log.recovered_voters();
    let logged = logged.map(|sets| sets.iter().flatten().copied().collect());
    let voters: BTreeSet<u64> = logged.unwrap_or_else(|| {
        let membership = position.membership.membership();
        membership.voter_ids().collect()
    });
    let voters = voters.into_iter().map(ReplicaId::new);
    voters.filter(|voter| *voter != start.replica).collect()
}

/// Bootstraps a new group with this replica as the only voter, or resumes an existing replica.
async fn take_part(
    raft: &RaftGroup,
    start: &Start,
    is_pristine: bool,
) -> Result<(), ConsensusError> {
    let group = start.group;
    let replica = start.replica.get();
    if is_pristine {
        if start.options.start != GroupStart::Found {
            // The group's leader finds it and brings it up to date.
            return Ok(());
        }
        let voters = BTreeSet::from([replica]);
        return raft
            .initialize(voters)
            .await
            .map_err(|error| stopped(group, &error));
    }
    // Query the Raft core, because its metrics are empty until it first runs.
    let voters = raft.with_raft_state(|state| {
        let membership = state.membership_state.effective();
        membership.membership().voter_ids().collect::<Vec<u64>>()
    });
    let voters = voters.await.map_err(|fatal| stopped(group, &fatal))?;
    if voters != [replica] {
        // Either a leader makes contact or the election timeout expires.
        return Ok(());
    }
    // The only voter need not wait for an election timeout.
    let elected = raft.trigger().elect(false).await;
    elected.map_err(|fatal| stopped(group, &fatal))
}

/// State may lag behind the log, since entries above its checkpoint index are applied again; any
/// other mismatch means data loss.
fn check_state_meets_log(position: &Position, log: &GroupLog) -> Result<(), ConsensusError> {
    let LogPlace { log: path, group } = log.place().clone();
    let checkpoint_index = position.applied.index();
    let last = log.last().index();
    // A crash came between a snapshot installation and the log purge. openraft completes the purge.
    let was_installed =
        position.applied.is_some() && position.applied == log.recovered_installing();
    if checkpoint_index > last && !was_installed {
        return Err(ConsensusError::LogMissing {
            log: path.to_string(),
            group,
            checkpoint_index: checkpoint_index.unwrap_or(0),
            last: last.map_or_else(|| "is empty".to_owned(), |last| format!("ends at {last}")),
        });
    }
    let purged = log.purged().index();
    if purged > checkpoint_index {
        return Err(ConsensusError::StateBehindLog {
            log: path.to_string(),
            group,
            checkpoint_index: checkpoint_index.unwrap_or(0),
            purged: purged.unwrap_or(0),
        });
    }
    Ok(())
}

/// An entry of a term is written only after a vote for that term was saved.
fn check_vote_meets_log(log: &GroupLog) -> Result<(), ConsensusError> {
    let Some(last) = log.last() else {
        return Ok(());
    };
    let vote_term = log.vote().map_or(0, |vote| vote.leader_id.term);
    let entry_term = last.committed_leader_id().term;
    if vote_term >= entry_term {
        return Ok(());
    }
    let place = log.place();
    Err(ConsensusError::VoteBehindLog {
        log: place.log.to_string(),
        group: place.group,
        vote_term,
        entry_term,
        index: last.index(),
    })
}

fn stopped(group: GroupId, error: &dyn std::error::Error) -> ConsensusError {
    ConsensusError::Stopped {
        group,
        reason: error.to_string(),
    }
}
