//! The audit log: records who requests each change before it is made, and lists the entries.

pub(crate) mod subjects;

use journey_consensus::AuditNote;
use journey_node::access::grant::Grant;
use journey_node::router::scope::RequestScope;
use journey_types::StoredFormat;
use std::sync::Arc;

use journey_consensus::AuditEntry;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_proto::v1::audit_service_server::AuditService;
use journey_types::Timestamp;
use journey_wire::timestamp_to_wire;
use tonic::{Request, Response, Status};

use crate::limits::AUDIT_ENTRIES_PER_PAGE;

use self::subjects::Audited;

/// Records a requested change in the audit log. The caller must not make the change if this fails.
/// A forwarded request is skipped, because the first node has recorded it.
pub(crate) async fn audit<M: Audited>(
    node: &Node,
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
    // Nodes of an earlier release cannot read audit entries.
    if node.metadata().current().stored_format() < StoredFormat::CALLERS {
        return Ok(());
    }
    let note = AuditNote {
        at_ms: node.now().unix_ms(),
        caller: grant.map_or_else(String::new, |grant| grant.name.clone()),
        call: call.to_owned(),
        subject,
    };
    node.record(note).await
}

/// Implements `AuditService`.
#[derive(Debug, Clone)]
pub(crate) struct AuditApi {
    node: Arc<Node>,
}

impl AuditApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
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
