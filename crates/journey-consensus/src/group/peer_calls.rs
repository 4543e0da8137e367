//! Handles requests from other replicas.

use futures::FutureExt as _;
use futures::future::BoxFuture;
use journey_proto::internal as wire;
use tokio::sync::oneshot;
use wire::{peer_answer, peer_request, proposal_answer, read_index_answer};

use super::GroupCore as _;
use super::running::Running;
use crate::adapter::RaftGroup;
use crate::peers::{
    PeerRecollection, answer_to_append, answer_to_recall, answer_to_transfer, answer_to_vote,
    append_of, holding_of, transfer_of, vote_question_of,
};
use crate::raft_types::{LeaderId, Vote};
use crate::{LeadershipProof, Payload, ProposeOutcome, ReplicaId};

type PeerAnswer = Result<peer_answer::Body, String>;

impl Running {
    /// Handles a peer request. An error gives the reason why it was rejected unprocessed.
    pub(super) fn answer(&self, body: peer_request::Body) -> BoxFuture<'static, PeerAnswer> {
        if let Err(reason) = self.admits(&body) {
            return std::future::ready(Err(reason)).boxed();
        }
        if let peer_request::Body::Append(append) = &body {
            self.leader_contact.record(self.follows(append.vote));
            self.hear_of_others(append);
        }
        match body {
            peer_request::Body::Recall(recall) => {
                let replica = ReplicaId::new(recall.replica);
                std::future::ready(Ok(self.recall_of(replica))).boxed()
            }
            peer_request::Body::Keepalive(keepalive) => {
                std::future::ready(self.confirm(keepalive)).boxed()
            }
            peer_request::Body::Propose(proposal) => self.propose_for(proposal),
            peer_request::Body::ReadIndex(_) => self.read_index_for(),
            body @ (peer_request::Body::Append(_)
            | peer_request::Body::Vote(_)
            | peer_request::Body::PreVote(_)
            | peer_request::Body::Transfer(_)) => {
                answer_raft(self.raft.clone(), self.log.vote(), body).boxed()
            }
        }
    }

    /// Checks that the replica's admission state allows the request.
    fn admits(&self, body: &peer_request::Body) -> Result<(), String> {
        match body {
            peer_request::Body::Append(append) => self.admission.follows(append.vote),
            peer_request::Body::Keepalive(_)
            | peer_request::Body::Vote(_)
            | peer_request::Body::PreVote(_)
            | peer_request::Body::Transfer(_) => self.admission.votes(),
            peer_request::Body::Propose(_)
            | peer_request::Body::ReadIndex(_)
            | peer_request::Body::Recall(_) => Ok(()),
        }
    }

    /// Whether this replica's own vote is for that leader.
    fn follows(&self, vote: Option<wire::Vote>) -> bool {
        let followed = self.log.vote().map(|vote| vote.leader_id);
        let followed = followed.map(|leader| (leader.term, leader.node_id));
        vote.map(|vote| (vote.term, vote.leader)) == followed
    }

    /// Rejects a keepalive if a heartbeat could change this replica or inform the leader.
    fn confirm(&self, keepalive: wire::Keepalive) -> PeerAnswer {
        if !self.follows(keepalive.vote)
            || self.progress.applied() != keepalive.applied_index
            || self.leadership.borrow().stopped.is_some()
        {
            return Err("the replica needs heartbeats".to_owned());
        }
        self.leader_contact.record_keepalive();
        Ok(peer_answer::Body::Keepalive(true))
    }

    /// Records the durable entries of the other replicas. A leader that does not list itself has
    /// all committed entries.
    fn hear_of_others(&self, append: &wire::Append) {
        let is_unlisted =
            |vote: &wire::Vote| append.others.iter().all(|it| it.replica != vote.leader);
        let leader = append.vote.filter(is_unlisted).map(|vote| wire::Holding {
            replica: vote.leader,
            followed: Some(vote),
            last: append.committed,
        });
        let all = leader.into_iter().chain(append.others.iter().copied());
        for (replica, held) in all.filter_map(|holding| holding_of(holding).ok()) {
            self.heard.note(replica, held);
        }
    }

    fn recall_of(&self, replica: ReplicaId) -> peer_answer::Body {
        let vote = self.log.vote().map(|vote| vote.leader_id);
        let recalled = PeerRecollection {
            held: self.heard.of(replica),
            vote: vote.unwrap_or(LeaderId {
                term: 0,
                node_id: 0,
            }),
            voters: self.membership_now().voters.into_iter().collect(),
        };
        answer_to_recall(replica, &recalled)
    }

    fn propose_for(&self, proposal: wire::Proposal) -> BoxFuture<'static, PeerAnswer> {
        let (tell, outcome) = oneshot::channel();
        let payload = Payload {
            bytes: proposal.payload,
            decoded: None,
        };
        let done = Box::new(move |outcome| {
            if tell.send(outcome).is_err() {
                tracing::trace!("the peer has disconnected");
            }
        });
        self.propose(payload, done);
        async move {
            use proposal_answer::Outcome;
            let outcome = match outcome.await.unwrap_or(ProposeOutcome::Lost) {
                ProposeOutcome::Applied { index } => Outcome::Applied(index),
                ProposeOutcome::Superseded { index } => Outcome::Superseded(index),
                ProposeOutcome::Refused(reason) => Outcome::Refused(reason),
                ProposeOutcome::Lost => Outcome::Lost(true),
            };
            Ok(peer_answer::Body::Propose(wire::ProposalAnswer {
                outcome: Some(outcome),
            }))
        }
        .boxed()
    }

    fn read_index_for(&self) -> BoxFuture<'static, PeerAnswer> {
        let prover = self.prover();
        async move {
            use read_index_answer::Outcome;
            let outcome = match prover.prove_leadership().await {
                LeadershipProof::Confirmed { index } => Outcome::Index(index),
                LeadershipProof::Refused(reason) => Outcome::Refused(reason),
                LeadershipProof::Lost => Outcome::Refused("the group has stopped".to_owned()),
            };
            Ok(peer_answer::Body::ReadIndex(wire::ReadIndexAnswer {
                outcome: Some(outcome),
            }))
        }
        .boxed()
    }
}

async fn answer_raft(
    raft: RaftGroup,
    own_vote: Option<Vote>,
    body: peer_request::Body,
) -> PeerAnswer {
    let stopped = |fatal: &dyn std::error::Error| format!("the group has stopped: {fatal}");
    match body {
        peer_request::Body::Append(append) => {
            let response = raft.append_entries(append_of(append)?).await;
            response
                .map(|response| answer_to_append(&response))
                .map_err(|fatal| stopped(&fatal))
        }
        peer_request::Body::Vote(question) => {
            let response = raft.vote(vote_question_of(question, own_vote)?).await;
            response
                .map(|response| answer_to_vote(&response))
                .map_err(|fatal| stopped(&fatal))
        }
        peer_request::Body::PreVote(question) => {
            let response = raft.pre_vote(vote_question_of(question, own_vote)?).await;
            response
                .map(|response| answer_to_vote(&response))
                .map_err(|fatal| stopped(&fatal))
        }
        peer_request::Body::Transfer(transfer) => {
            let response = raft.handle_transfer_leader(transfer_of(transfer)?).await;
            response
                .map(answer_to_transfer)
                .map_err(|fatal| stopped(&fatal))
        }
        peer_request::Body::Propose(_)
        | peer_request::Body::ReadIndex(_)
        | peer_request::Body::Keepalive(_)
        | peer_request::Body::Recall(_) => Err("the request reached the wrong handler".to_owned()),
    }
}

#[cfg(test)]
mod tests;
