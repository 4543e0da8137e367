//! Converts openraft's requests and responses to and from the wire format.

use bytes::Bytes;
use journey_proto::internal as wire;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderError, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use wire::{append_answer, peer_answer, transfer_answer};

use crate::holdings::Holding;
use crate::raft_types::{LeaderId, LogId, Types, Vote};
use crate::{ReplicaId, record};

pub(crate) fn vote_to_wire(vote: &Vote) -> wire::Vote {
    wire::Vote {
        term: vote.leader_id.term,
        leader: vote.leader_id.node_id,
        committed: vote.committed,
    }
}

pub(crate) fn vote_of(vote: Option<wire::Vote>) -> Result<Vote, String> {
    let vote = vote.ok_or_else(|| "a message without a vote".to_owned())?;
    Ok(if vote.committed {
        Vote::new_committed(vote.term, vote.leader)
    } else {
        Vote::new(vote.term, vote.leader)
    })
}

fn position_to_wire(log_id: &LogId) -> wire::LogPosition {
    let leader = log_id.committed_leader_id();
    wire::LogPosition {
        term: leader.term,
        leader: leader.node_id,
        index: log_id.index(),
    }
}

fn position_of(position: wire::LogPosition) -> LogId {
    let leader = LeaderId {
        term: position.term,
        node_id: position.leader,
    };
    LogId::new(leader, position.index)
}

pub(super) fn append_to_wire(request: &AppendEntriesRequest<Types>) -> wire::Append {
    let entries = request.entries.iter();
    wire::Append {
        vote: Some(vote_to_wire(&request.vote)),
        previous: request.prev_log_id.as_ref().map(position_to_wire),
        committed: request.leader_commit.as_ref().map(position_to_wire),
        entries: entries
            .map(|entry| Bytes::from(record::encode_entry(entry)))
            .collect(),
        others: Vec::new(),
    }
}

/// Decodes an append. One undecodable entry rejects the whole request.
pub(crate) fn append_of(append: wire::Append) -> Result<AppendEntriesRequest<Types>, String> {
    let entries: Result<Vec<_>, _> = append
        .entries
        .into_iter()
        .map(record::decode_entry)
        .collect();
    Ok(AppendEntriesRequest {
        vote: vote_of(append.vote)?,
        prev_log_id: append.previous.map(position_of),
        leader_commit: append.committed.map(position_of),
        entries: entries.map_err(|fault| format!("an entry cannot be decoded: {fault}"))?,
    })
}

pub(crate) fn answer_to_append(result: &AppendResult<Types>) -> peer_answer::Body {
    use append_answer::Outcome;
    let outcome = match result {
        Ok(_) => Outcome::Stored(true),
        Err(AppendError::Conflict { .. }) => Outcome::Conflict(true),
        Err(AppendError::HigherVote(vote)) => Outcome::HigherVote(vote_to_wire(vote)),
    };
    peer_answer::Body::Append(wire::AppendAnswer {
        outcome: Some(outcome),
    })
}

/// Decodes the response to an append of the entries after `previous` through `last`.
pub(super) fn append_result_of(
    answer: peer_answer::Body,
    previous: Option<LogId>,
    last: Option<LogId>,
) -> Result<AppendResult<Types>, String> {
    use append_answer::Outcome;
    let peer_answer::Body::Append(answer) = answer else {
        return Err(unexpected("an append"));
    };
    Ok(match answer.outcome {
        Some(Outcome::Stored(_)) => Ok(last),
        Some(Outcome::Conflict(_)) => Err(AppendError::Conflict {
            log_id: previous.ok_or_else(|| unexpected("an append"))?,
            hint: None,
        }),
        Some(Outcome::HigherVote(vote)) => Err(AppendError::HigherVote(vote_of(Some(vote))?)),
        // A replica stores all entries of an append or none.
        Some(Outcome::PartlyStored(_)) | None => return Err(unexpected("an append")),
    })
}

pub(super) fn vote_question_to_wire(request: &VoteRequest<Types>) -> wire::VoteQuestion {
    wire::VoteQuestion {
        vote: Some(vote_to_wire(&request.vote)),
        last: request.last_log_id.as_ref().map(position_to_wire),
        leadership_transfer: request.leadership_transfer_from.is_some(),
    }
}

/// Decodes a vote request for a replica whose vote is `own_vote`.
///
/// The request does not name the leader that authorized a transfer, so every transfer overrides the
/// lease of the leader that this replica follows. A delayed transfer from an older leader still
/// cannot cause a stale read: a leader uses its lease only after its first entry is committed, and
/// a candidate without that entry cannot win.
pub(crate) fn vote_question_of(
    question: wire::VoteQuestion,
    own_vote: Option<Vote>,
) -> Result<VoteRequest<Types>, String> {
    let last = question.last.map(position_of);
    let mut request = VoteRequest::new(vote_of(question.vote)?, last);
    request.leadership_transfer_from = own_vote.filter(|_| question.leadership_transfer);
    Ok(request)
}

pub(crate) fn answer_to_vote(response: &VoteResponse<Types>) -> peer_answer::Body {
    peer_answer::Body::Vote(wire::VoteAnswer {
        vote: Some(vote_to_wire(&response.vote)),
        granted: response.vote_granted,
        last: response.last_log_id.as_ref().map(position_to_wire),
    })
}

pub(super) fn vote_response_of(answer: peer_answer::Body) -> Result<VoteResponse<Types>, String> {
    let peer_answer::Body::Vote(answer) = answer else {
        return Err(unexpected("a vote"));
    };
    let last = answer.last.map(position_of);
    Ok(VoteResponse::new(
        vote_of(answer.vote)?,
        last,
        answer.granted,
    ))
}

pub(super) fn transfer_to_wire(request: &TransferLeaderRequest<Types>) -> wire::TransferLeadership {
    wire::TransferLeadership {
        from: Some(vote_to_wire(request.from_leader())),
        to: *request.to_node_id(),
        last: request.last_log_id().map(position_to_wire),
    }
}

pub(crate) fn transfer_of(
    transfer: wire::TransferLeadership,
) -> Result<TransferLeaderRequest<Types>, String> {
    let last = transfer.last.map(position_of);
    Ok(TransferLeaderRequest::new(
        vote_of(transfer.from)?,
        transfer.to,
        last,
    ))
}

pub(crate) fn answer_to_transfer(response: TransferLeaderResponse<Types>) -> peer_answer::Body {
    use transfer_answer::Outcome;
    let outcome = match response {
        Ok(()) => Outcome::Accepted(true),
        Err(TransferLeaderError::VoteChanged { expected, actual }) => {
            Outcome::VoteChanged(wire::VoteChanged {
                expected: Some(vote_to_wire(&expected)),
                actual: Some(vote_to_wire(&actual)),
            })
        }
        Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
            Outcome::LogNotFlushed(wire::LogNotFlushed {
                expected: expected.as_ref().map(position_to_wire),
                actual: actual.as_ref().map(position_to_wire),
            })
        }
    };
    peer_answer::Body::Transfer(wire::TransferAnswer {
        outcome: Some(outcome),
    })
}

pub(super) fn transfer_response_of(
    answer: peer_answer::Body,
) -> Result<TransferLeaderResponse<Types>, String> {
    use transfer_answer::Outcome;
    let peer_answer::Body::Transfer(answer) = answer else {
        return Err(unexpected("a transfer"));
    };
    Ok(match answer.outcome {
        Some(Outcome::Accepted(_)) => Ok(()),
        Some(Outcome::VoteChanged(changed)) => Err(TransferLeaderError::VoteChanged {
            expected: vote_of(changed.expected)?,
            actual: vote_of(changed.actual)?,
        }),
        Some(Outcome::LogNotFlushed(behind)) => Err(TransferLeaderError::LogNotFlushed {
            expected: behind.expected.map(position_of),
            actual: behind.actual.map(position_of),
        }),
        None => return Err(unexpected("a transfer")),
    })
}

/// A peer's record of the requesting replica.
#[derive(Debug, Clone)]
pub(crate) struct PeerRecollection {
    /// The requester's last known position, if any.
    pub(crate) held: Option<Holding>,
    /// The responder's vote.
    pub(crate) vote: LeaderId,
    /// The voters according to the responder's log.
    pub(crate) voters: Vec<ReplicaId>,
}

pub(super) fn holding_to_wire(replica: ReplicaId, held: &Holding) -> wire::Holding {
    wire::Holding {
        replica: replica.get(),
        followed: Some(leader_to_wire(&held.leader)),
        last: held.last.as_ref().map(position_to_wire),
    }
}

pub(crate) fn holding_of(holding: wire::Holding) -> Result<(ReplicaId, Holding), String> {
    let held = Holding {
        leader: vote_of(holding.followed)?.leader_id,
        last: holding.last.map(position_of),
    };
    Ok((ReplicaId::new(holding.replica), held))
}

fn leader_to_wire(leader: &LeaderId) -> wire::Vote {
    vote_to_wire(&Vote::new(leader.term, leader.node_id))
}

pub(crate) fn answer_to_recall(
    asking: ReplicaId,
    recalled: &PeerRecollection,
) -> peer_answer::Body {
    let held = recalled.held.map(|held| (asking, held));
    peer_answer::Body::Recall(wire::RecallAnswer {
        held: held
            .as_ref()
            .map(|(replica, held)| holding_to_wire(*replica, held)),
        vote: Some(leader_to_wire(&recalled.vote)),
        voters: recalled.voters.iter().map(|voter| voter.get()).collect(),
    })
}

pub(crate) fn recalled_of(answer: peer_answer::Body) -> Result<PeerRecollection, String> {
    let peer_answer::Body::Recall(answer) = answer else {
        return Err(unexpected("a restarted replica"));
    };
    let held = answer.held.map(holding_of).transpose()?;
    Ok(PeerRecollection {
        held: held.map(|(_, held)| held),
        vote: vote_of(answer.vote)?.leader_id,
        voters: answer.voters.into_iter().map(ReplicaId::new).collect(),
    })
}

fn unexpected(to: &str) -> String {
    format!("this release does not support the response to {to}")
}
