//! Records who asks for a change before it is made, and tells of it.

mod subjects;

use std::sync::Arc;

use journey_consensus::{AuditEntry, AuditNote};
use journey_proto::v1 as wire;
use journey_proto::v1::audit_service_server::AuditService;
use journey_types::{StoredFormat, Timestamp};
use journey_wire::timestamp_to_wire;
use tonic::{Request, Response, Status};

pub(crate) use self::subjects::Audited;
use crate::access::Grant;
use crate::error::ServerError;
use crate::limits::AUDIT_ENTRIES_PER_PAGE;
use crate::node::{Node, within};
use crate::router::RequestScope;

impl Node {
    /// Records that the caller asks for this change; without that it is not made. What another node
    /// sends on was recorded there.
    pub(crate) async fn audit<M: Audited>(
        &self,
        call: &str,
        request: &Request<M>,
    ) -> Result<(), ServerError> {
        let grant = request.extensions().get::<Arc<Grant>>();
        let is_of_node = grant.is_none_or(|grant| grant.is_of_node());
        let Some(subject) = request.get_ref().subject() else {
            return Ok(());
        };
        if is_of_node && RequestScope::of(request.metadata())?.is_forwarded {
            return Ok(());
        }
        // Nodes of an earlier release could not read it; nor is it needed for the way back to them.
        if self.metadata().current().stored_format() < StoredFormat::CALLERS {
            return Ok(());
        }
        let note = AuditNote {
            at_ms: self.now().unix_ms(),
            caller: grant.map_or_else(String::new, |grant| grant.name.clone()),
            call: call.to_owned(),
            subject,
        };
        self.record(note).await
    }

    /// Adds an entry to the chain.
    pub(crate) async fn record(&self, note: AuditNote) -> Result<(), ServerError> {
        let recorded = within(self.answer_max(), self.metadata().audit(note)).await;
        match recorded {
            Some(Ok(())) => Ok(()),
            Some(Err(error)) => Err(unrecorded(&error.to_string())),
            None => Err(unrecorded("the metadata group does not answer")),
        }
    }
}

fn unrecorded(reason: &str) -> ServerError {
    ServerError::Unavailable {
        reason: format!(
            "the request was rejected because it cannot be recorded in the audit log: {reason}"
        ),
    }
}

/// The gRPC service.
#[derive(Debug, Clone)]
pub struct AuditApi {
    node: Arc<Node>,
}

impl AuditApi {
    /// The service of a node.
    #[must_use]
    pub const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }
}

#[tonic::async_trait]
impl AuditService for AuditApi {
    async fn list_audit(
        &self,
        request: Request<wire::ListAuditRequest>,
    ) -> Result<Response<wire::ListAuditResponse>, Status> {
        let after = request.into_inner().after;
        let latest = self.node.metadata().latest().await;
        let latest = latest.map_err(ServerError::from)?;
        let mut behind = latest.audit().entries().filter(|it| it.number > after);
        let entries = behind.by_ref().take(AUDIT_ENTRIES_PER_PAGE);
        let entries = entries.map(|entry| to_wire(entry)).collect();
        let more = behind.next().is_some();
        Ok(Response::new(wire::ListAuditResponse { entries, more }))
    }
}

fn to_wire(entry: &AuditEntry) -> wire::AuditEntry {
    wire::AuditEntry {
        number: entry.number,
        at: Some(timestamp_to_wire(Timestamp::from_unix_ms(entry.note.at_ms))),
        caller: entry.note.caller.clone(),
        call: entry.note.call.clone(),
        subject: entry.note.subject.clone(),
        before: entry.before.clone().into(),
        digest: entry.digest().to_vec().into(),
    }
}
