//! The roles allowed for each RPC. This table is the source for authorization and for the manual.

use Reach::{Everything, Workspaces};
use journey_proto::v1::Role;

/// Whether a call concerns single workspaces.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// The call names its workspaces. A token for other workspaces is rejected.
    Workspaces,
    /// The call affects all workspaces and requires a token for all.
    Everything,
}

/// A call of the API.
#[derive(Debug, Clone, Copy)]
pub struct Call {
    /// Service and method, as in its path.
    pub name: &'static str,
    /// The allowed roles. An admin is always allowed.
    pub roles: &'static [Role],
    /// The call's workspace scope.
    pub reach: Reach,
}

/// All roles.
const ANY: &[Role] = &[
    Role::Ingest,
    Role::Worker,
    Role::Author,
    Role::Operator,
    Role::Care,
];
/// The roles of users who work with journeys.
const PEOPLE: &[Role] = &[Role::Author, Role::Operator, Role::Care];
const CARE: &[Role] = &[Role::Care];
const OPERATOR: &[Role] = &[Role::Operator];
const AUTHOR: &[Role] = &[Role::Author];
const WORKER: &[Role] = &[Role::Worker];
const SENDERS: &[Role] = &[Role::Ingest, Role::Care];
/// Includes operators, because a launch to a list uses enroll calls.
const ENROLLERS: &[Role] = &[Role::Ingest, Role::Operator, Role::Care];
const RUNNERS: &[Role] = &[Role::Author, Role::Operator];
const MENDERS: &[Role] = &[Role::Operator, Role::Care];
const ADMIN: &[Role] = &[];

const fn call(name: &'static str, roles: &'static [Role], reach: Reach) -> Call {
    Call { name, roles, reach }
}

/// Any call of the internal service. Nodes call it with the admin token.
const INTERNAL: Call = call("the internal service", ADMIN, Everything);

/// Every call, by service.
const CALLS: &[Call] = &[
    call("AccessService/CreateToken", ADMIN, Everything),
    call("AccessService/CreateWriteKey", ADMIN, Everything),
    call("AccessService/GetCaller", ANY, Workspaces),
    call("AccessService/ListTokens", ADMIN, Everything),
    call("AccessService/ListWriteKeys", ADMIN, Everything),
    call("AccessService/RevokeToken", ADMIN, Everything),
    call("AccessService/RevokeWriteKey", ADMIN, Everything),
    call("ArchiveService/AnalyzeArchive", CARE, Workspaces),
    call("ArchiveService/DescribeArchive", PEOPLE, Workspaces),
    call("ArchiveService/ReadArchive", CARE, Workspaces),
    call("AtlasService/GetAtlas", PEOPLE, Workspaces),
    call("AtlasService/GetTouchpointMap", PEOPLE, Workspaces),
    call("AudienceService/CountAudience", PEOPLE, Workspaces),
    call("AudienceService/ListFields", PEOPLE, Workspaces),
    call("AuditService/ListAudit", OPERATOR, Everything),
    call("BackupService/CreateBackup", OPERATOR, Everything),
    call("BackupService/GetBackupStatus", OPERATOR, Everything),
    call("BackupService/ListBackups", OPERATOR, Everything),
    call("BackupService/ReleaseRestore", OPERATOR, Everything),
    call("BackupService/ReviewRestore", OPERATOR, Everything),
    call("CareService/ClaimTask", CARE, Workspaces),
    call("CareService/CompleteTask", CARE, Workspaces),
    call("CareService/GetEmotion", CARE, Workspaces),
    call("CareService/ListQueues", CARE, Workspaces),
    call("CareService/ReleaseTask", CARE, Workspaces),
    call("ClusterService/AcceptClock", OPERATOR, Everything),
    call("ClusterService/DescribePartition", OPERATOR, Everything),
    call("ClusterService/DrainLeaders", OPERATOR, Everything),
    call("ClusterService/DrainNode", OPERATOR, Everything),
    call("ClusterService/FinalizeUpgrade", OPERATOR, Everything),
    call("ClusterService/GetStatus", OPERATOR, Everything),
    call("ClusterService/GetTable", ANY, Workspaces),
    call("ClusterService/GetUpgrade", OPERATOR, Everything),
    call("ClusterService/ListJobs", OPERATOR, Everything),
    call("ClusterService/ListNodes", OPERATOR, Everything),
    call("ClusterService/ListPartitions", OPERATOR, Everything),
    call("ClusterService/MoveReplica", OPERATOR, Everything),
    call("ClusterService/OpenConsole", PEOPLE, Workspaces),
    call("ClusterService/RebuildReplica", OPERATOR, Everything),
    call("ClusterService/RemoveNode", OPERATOR, Everything),
    call("ClusterService/ResizeCluster", ADMIN, Everything),
    call("ClusterService/TransferLeader", OPERATOR, Everything),
    call("ClusterService/UndrainNode", OPERATOR, Everything),
    call("ContactService/CheckContact", SENDERS, Workspaces),
    call("ContactService/ConfirmContact", SENDERS, Workspaces),
    call("ContactService/ReleaseContact", SENDERS, Workspaces),
    call("ContactService/ReserveContact", SENDERS, Workspaces),
    call("CustomerService/ExplainCustomer", CARE, Workspaces),
    call("CustomerService/FindCustomers", CARE, Workspaces),
    call("CustomerService/GetCustomer", CARE, Workspaces),
    call("CustomerService/GetCustomerJourneyMap", CARE, Workspaces),
    call("CustomerService/GetInbox", CARE, Workspaces),
    call("CustomerService/GetMessage", CARE, Workspaces),
    call("CustomerService/GetTimeline", CARE, Workspaces),
    call("CustomerService/ListCustomers", CARE, Workspaces),
    call("CustomerService/ListInstances", CARE, Workspaces),
    call("CustomerService/ListMessages", CARE, Workspaces),
    call("CustomerService/SearchCustomers", CARE, Workspaces),
    call("DeadLetterService/DiscardDeadLetters", OPERATOR, Workspaces),
    call("DeadLetterService/GetDeadLetter", MENDERS, Workspaces),
    call("DeadLetterService/ListDeadLetters", MENDERS, Workspaces),
    call("DeadLetterService/ReplayDeadLetters", OPERATOR, Workspaces),
    call("DecisionService/Decide", SENDERS, Workspaces),
    call("DecisionService/GetLearned", PEOPLE, Workspaces),
    call("DecisionService/GetSums", ADMIN, Everything),
    call("DiagnosticsService/Diagnose", OPERATOR, Everything),
    call("DiagnosticsService/GetDeliveryStatus", OPERATOR, Everything),
    call("DiagnosticsService/SetLogLevel", OPERATOR, Everything),
    call("DiagnosticsService/TestConnector", OPERATOR, Everything),
    call("DiscoveryService/GetEvidence", ADMIN, Everything),
    call("DiscoveryService/ListChanges", PEOPLE, Workspaces),
    call("DocumentService/ArchiveDocuments", AUTHOR, Workspaces),
    call("DocumentService/DeleteDocuments", AUTHOR, Workspaces),
    call("DocumentService/ListArchivedDocuments", PEOPLE, Workspaces),
    call("DocumentService/RestoreDocuments", AUTHOR, Workspaces),
    call("DraftService/CreateDraft", AUTHOR, Workspaces),
    call("DraftService/DeleteDraft", AUTHOR, Workspaces),
    call("DraftService/GetDraft", PEOPLE, Workspaces),
    call("DraftService/ListDrafts", PEOPLE, Workspaces),
    call("DraftService/RedoDraft", AUTHOR, Workspaces),
    call("DraftService/SaveDraft", AUTHOR, Workspaces),
    call("DraftService/UndoDraft", AUTHOR, Workspaces),
    call("ForecastService/Forecast", PEOPLE, Workspaces),
    call("IdentityService/CreateLink", CARE, Workspaces),
    call("IdentityService/Erase", CARE, Workspaces),
    call("IdentityService/Export", CARE, Workspaces),
    call("IdentityService/GetErasures", OPERATOR, Everything),
    call("IdentityService/Import", CARE, Workspaces),
    call("IdentityService/Merge", CARE, Workspaces),
    call("IdentityService/Readmit", CARE, Workspaces),
    call("IdentityService/Relay", ADMIN, Everything),
    call("IdentityService/Split", CARE, Workspaces),
    call("IngestService/Ingest", SENDERS, Workspaces),
    call("IngestService/IngestStream", SENDERS, Workspaces),
    call("JourneyService/ApproveJourneys", AUTHOR, Workspaces),
    call("JourneyService/AwaitRevision", PEOPLE, Workspaces),
    call("JourneyService/CheckJourneys", AUTHOR, Workspaces),
    call("JourneyService/Enroll", ENROLLERS, Workspaces),
    call("JourneyService/GetDocument", PEOPLE, Workspaces),
    call("JourneyService/GetJourney", PEOPLE, Workspaces),
    call("JourneyService/GetJourneyControl", PEOPLE, Workspaces),
    call("JourneyService/GetJourneyCounts", PEOPLE, Workspaces),
    call("JourneyService/GetJourneyResults", PEOPLE, Workspaces),
    call("JourneyService/ListContext", PEOPLE, Workspaces),
    call("JourneyService/ListDocuments", PEOPLE, Workspaces),
    call("JourneyService/ListJourneys", PEOPLE, Workspaces),
    call("JourneyService/ListObstacles", PEOPLE, Workspaces),
    call("JourneyService/ListSegments", PEOPLE, Workspaces),
    call("JourneyService/PauseJourney", RUNNERS, Workspaces),
    call("JourneyService/PublishJourneys", AUTHOR, Workspaces),
    call("JourneyService/ResumeJourney", RUNNERS, Workspaces),
    call("JourneyService/RetryJourney", OPERATOR, Workspaces),
    call("JourneyService/SetContext", OPERATOR, Workspaces),
    call("JourneyService/StopJourney", OPERATOR, Workspaces),
    call("MessageService/GetInboxEmail", CARE, Everything),
    call("MessageService/GetMessageStatus", SENDERS, Workspaces),
    call("MessageService/ListInboxEmails", CARE, Everything),
    call("MessageService/SendMessage", SENDERS, Workspaces),
    call("MessageService/SendTestMessage", RUNNERS, Workspaces),
    call("OperationService/CancelOperation", OPERATOR, Workspaces),
    call("OperationService/ListOperations", PEOPLE, Workspaces),
    call("OperationService/PlanEdit", AUTHOR, Workspaces),
    call("OperationService/PreviewOperation", OPERATOR, Workspaces),
    call("OperationService/PublishEdit", AUTHOR, Workspaces),
    call("OperationService/StartOperation", OPERATOR, Workspaces),
    call("ProducerService/Advance", ADMIN, Everything),
    call("ProducerService/ListProducers", ADMIN, Everything),
    call("ProducerService/Produce", ADMIN, Everything),
    call("QuarantineService/DiscardQuarantined", OPERATOR, Workspaces),
    call("QuarantineService/GetQuarantined", MENDERS, Workspaces),
    call("QuarantineService/ListQuarantined", MENDERS, Workspaces),
    call("QuarantineService/ReleaseCustomer", MENDERS, Workspaces),
    call("QuarantineService/ReplayQuarantined", OPERATOR, Workspaces),
    call(
        "ReceivedEventService/DiscardRejectedEvents",
        MENDERS,
        Workspaces,
    ),
    call("ReceivedEventService/GetRejectedEvent", CARE, Workspaces),
    call("ReceivedEventService/ListRejectedEvents", CARE, Workspaces),
    call(
        "ReceivedEventService/ReplayRejectedEvents",
        MENDERS,
        Workspaces,
    ),
    call("ReceivedEventService/TailEvents", CARE, Workspaces),
    call("ReportService/GetFunnel", PEOPLE, Workspaces),
    call("ReportService/GetGlobalHoldoutReport", PEOPLE, Workspaces),
    call("ReportService/GetReport", PEOPLE, Workspaces),
    call("SourceService/ForgetSource", OPERATOR, Everything),
    call("SourceService/ListSources", OPERATOR, Everything),
    call("SourceService/ReadSourceRecord", MENDERS, Everything),
    call("SourceService/ResumeSource", OPERATOR, Everything),
    call("StreamService/CommitStreamCursor", CARE, Workspaces),
    call("StreamService/CreateStreamConsumer", MENDERS, Workspaces),
    call("StreamService/DeleteStreamConsumer", MENDERS, Workspaces),
    call("StreamService/ListStreamConsumers", PEOPLE, Workspaces),
    call("StreamService/ReadStream", CARE, Workspaces),
    call("StreamService/ResetStreamConsumer", MENDERS, Workspaces),
    call("SuppressionService/AddSuppressions", MENDERS, Workspaces),
    call("SuppressionService/ListSuppressions", MENDERS, Workspaces),
    call("SuppressionService/RemoveSuppressions", MENDERS, Workspaces),
    call(
        "SuppressionService/ResolveMessageToken",
        SENDERS,
        Workspaces,
    ),
    call("WorkerService/Confirm", WORKER, Workspaces),
    call("WorkerService/Settle", WORKER, Workspaces),
    call("WorkerService/Work", WORKER, Workspaces),
    call("WorkspaceService/DeleteWorkspace", ADMIN, Everything),
    call(
        "WorkspaceService/GetWorkspaceDeletion",
        OPERATOR,
        Everything,
    ),
    call("WorkspaceService/ListWorkspaces", OPERATOR, Workspaces),
    call("WorkspaceService/PreviewRetention", RUNNERS, Workspaces),
    call("WorkspaceService/SetQuota", OPERATOR, Everything),
];

/// Every API call with its allowed roles.
#[must_use]
pub const fn calls() -> &'static [Call] {
    CALLS
}

/// The call of a path such as `/journey.v1.IngestService/Ingest`.
pub(super) fn call_of(path: &str) -> Option<&'static Call> {
    if path.starts_with("/journey.internal.") {
        return Some(&INTERNAL);
    }
    let name = path.strip_prefix("/journey.v1.")?;
    let at = CALLS.binary_search_by(|call| call.name.cmp(name)).ok()?;
    CALLS.get(at)
}

#[cfg(test)]
mod tests;
