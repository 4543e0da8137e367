//! The metadata of a forwarded request: how it is written and read.

use std::collections::BTreeSet;

use journey_traces::traceparent;
use journey_types::PartitionId;
use tonic::Request;
use tonic::metadata::{MetadataMap, MetadataValue};

use crate::access::grant::Workspaces;
use crate::error::ServerError;
use crate::layout::Layout;
use crate::limits::FORWARD_ANSWER_MAX;

/// The header that marks a forwarded request, to limit further forwarding.
const FORWARDED: &str = "journey-hop";

/// The `FORWARDED` value from the node that the client called.
const FIRST: &str = "1";

/// Its value on a lane, and from a client that routes by slot ranges. The receiver rejects the events
/// of partitions that it does not lead.
const LAST: &str = "2";

/// The header that lists the target partitions of a forwarded request whose body names none.
const FORWARDED_PARTITIONS: &str = "journey-hop-partitions";

/// Request metadata that marks a node as the caller. Clients also send `journey-hop`, to prevent
/// forwarding.
pub const FROM_PEER: &str = "journey-peer";

/// A request's forwarding state and the workspaces that it may access.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RequestScope {
    /// Whether the request was forwarded. If so, it is rejected for partitions led elsewhere.
    pub is_forwarded: bool,
    /// The target partitions, or `None` for all.
    pub(crate) only: Option<BTreeSet<PartitionId>>,
    /// The workspaces that the request may access. A forwarding node has already checked them.
    pub workspaces: Workspaces,
}

impl RequestScope {
    /// Reads the scope from a request's metadata.
    ///
    /// # Errors
    /// When the list of workspaces or partitions is malformed.
    pub fn of(metadata: &MetadataMap) -> Result<Self, ServerError> {
        let workspaces = Workspaces::of(metadata)?;
        let is_forwarded = metadata.contains_key(FORWARDED);
        let Some(named) = metadata.get(FORWARDED_PARTITIONS).filter(|_| is_forwarded) else {
            return Ok(Self {
                is_forwarded,
                only: None,
                workspaces,
            });
        };
        let numbers = named.to_str().unwrap_or_default().split(',');
        let only: Result<BTreeSet<PartitionId>, _> = numbers
            .map(|number| number.parse().map(PartitionId::new))
            .collect();
        let only = only.map_err(|_| {
            ServerError::invalid(
                FORWARDED_PARTITIONS,
                "is not a list of partitions such as 0,3,5",
            )
        })?;
        let only = Some(only);
        Ok(Self {
            is_forwarded,
            only,
            workspaces,
        })
    }

    /// Like [`Self::of`], for events that a client may have sent directly to their leaders. They are
    /// forwarded all the same if the client's slot map may be wrong: during a resize, and after it
    /// unless the client routes by slot ranges.
    ///
    /// # Errors
    /// As [`Self::of`].
    pub fn of_ingest(metadata: &MetadataMap, layout: &Layout) -> Result<Self, ServerError> {
        let mut scope = Self::of(metadata)?;
        let ignores_ranges = metadata.get(FORWARDED).is_some_and(|hop| hop == FIRST);
        let may_be_stale = layout.resize.is_some() || (layout.n_moves > 0 && ignores_ranges);
        if may_be_stale && !metadata.contains_key(FROM_PEER) {
            scope.is_forwarded = false;
        }
        Ok(scope)
    }

    /// Whether the scope includes `partition`.
    pub fn means(&self, partition: PartitionId) -> bool {
        self.only
            .as_ref()
            .is_none_or(|only| only.contains(&partition))
    }
}

/// A forwarded request, with a deadline.
pub fn peer_request<M>(message: M, only: &[PartitionId]) -> Request<M> {
    let mut request = streamed_peer_request(message);
    request.set_timeout(FORWARD_ANSWER_MAX);
    if !only.is_empty() {
        let numbers: Vec<String> = only.iter().map(ToString::to_string).collect();
        let named = numbers.join(",").parse();
        let named = named.expect("digits and commas fit into metadata");
        request.metadata_mut().insert(FORWARDED_PARTITIONS, named);
    }
    request
}

/// A forwarded streaming request, without a deadline.
pub fn streamed_peer_request<M>(message: M) -> Request<M> {
    let mut request = Request::new(message);
    let first = MetadataValue::from_static(FIRST);
    request.metadata_mut().insert(FORWARDED, first);
    let yes = MetadataValue::from_static("1");
    request.metadata_mut().insert(FROM_PEER, yes);
    let trace = traceparent().and_then(|trace| trace.to_string().parse().ok());
    if let Some(trace) = trace {
        request.metadata_mut().insert(TRACE_PARENT, trace);
    }
    request
}

/// A stream whose receiver must not forward its events.
pub(crate) fn last_hop_request<M>(message: M) -> Request<M> {
    let mut request = streamed_peer_request(message);
    let last = MetadataValue::from_static(LAST);
    request.metadata_mut().insert(FORWARDED, last);
    request
}

/// The header that carries the caller's trace (W3C Trace Context).
pub const TRACE_PARENT: &str = "traceparent";
