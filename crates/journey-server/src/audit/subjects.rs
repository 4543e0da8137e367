//! The subjects of audit log entries. They never name customers, because entries cannot be erased.

use journey_model::DocumentKind;
use journey_model::yaml::{self, NodeValue, YamlDocument};
use journey_proto::rpc::Decode as _;
use journey_proto::v1 as wire;
use tonic::Status;
use tonic::codegen::Bytes;

/// A request for a change, or for access to personal data.
pub(crate) trait Audited {
    /// The subject, or `None` if the request changes nothing or continues a recorded change.
    fn subject(&self) -> Option<String>;
}

macro_rules! define_subject_of {
    ($($path:literal => $request:ident,)*) => {
        /// Decodes the request of an RPC that is audited before its handler, and returns the subject.
        pub(super) fn subject_of(path: &str, request: Bytes) -> Result<Option<String>, Status> {
            match path {
                $($path => Ok(wire::$request::decode_from(request)?.subject()),)*
                _ => Err(Status::internal(format!("{path} is not audited before its handler"))),
            }
        }
    };
}

journey_proto::with_audited_rpcs!(define_subject_of);

macro_rules! audited {
    ($($request:ident: $this:ident => $subject:expr;)*) => {
        $(impl Audited for wire::$request {
            fn subject(&self) -> Option<String> {
                let $this = self;
                $subject
            }
        })*
    };
}

audited! {
    PublishJourneysRequest: it => Some(names_of(&it.files));
    ApproveJourneysRequest: it => {
        let how = if it.canary.is_empty() { "" } else { " as a canary" };
        Some(format!("{}{how}", names_of(&it.files)))
    };
    ChangeDocumentsRequest: it => {
        let approval = if it.approve { "approval for " } else { "" };
        Some(format!("{approval}{} {}", it.kind, it.ids.join(", ")))
    };
    ControlJourneyRequest: it => Some(with_reason(it.id.clone(), &it.reason));
    StopJourneyRequest: it => {
        let ends = if it.end_running { ", ending those inside" } else { "" };
        Some(with_reason(format!("{}{ends}", it.id), &it.reason))
    };
    RetryJourneyRequest: it => (it.page_token.is_empty() && !it.dry_run).then(|| it.id.clone());
    SetContextRequest: it => Some(in_workspace(&it.name, &it.workspace));
    StartOperationRequest: it => Some(with_reason(asked(&it.directives), &it.reason));
    PublishEditRequest: it => {
        let how = if it.canary.is_empty() { "" } else { " as a canary" };
        let prune = if it.prune_directories.is_empty() { "" } else { "pruning: " };
        Some(with_reason(format!("{prune}{}{how}", names_of(&it.files)), &it.reason))
    };
    DraftRevision: it => (!it.published).then(|| format!("draft {}", it.id));
    HideImageRequest: it => {
        Some(format!("image {}{}", it.id, if it.unhide { ", shown again" } else { "" }))
    };
    DeleteImageRequest: it => Some(format!("image {}", it.id));
    CancelOperationRequest: it => Some(format!("operation {}", it.number));
    ResumeSourceRequest: it => Some(format!("{} {}", it.name, it.from().as_str_name()));
    ForgetSourceRequest: it => Some(it.name.clone());
    MoveStreamConsumerRequest: it => Some(in_workspace(&it.consumer, &it.workspace));
    DeleteStreamConsumerRequest: it => Some(in_workspace(&it.consumer, &it.workspace));
    SetQuotaRequest: it => Some(it.workspace.clone());
    DeleteWorkspaceRequest: it => Some(it.workspace.clone());
    ChangeNodeRequest: it => Some(format!("node {}", it.node));
    TransferLeaderRequest: it => Some(format!("partition {} to node {}", it.partition, it.to_node));
    RebuildReplicaRequest: it => Some(format!("partition {} on node {}", it.partition, it.node));
    MoveReplicaRequest: it => {
        Some(format!("partition {} from node {} to node {}", it.partition, it.from_node, it.to_node))
    };
    ResizeClusterRequest: it => (!it.dry_run).then(|| format!("{} partitions", it.partitions));
    AcceptClockRequest: _it => Some(String::new());
    FinalizeUpgradeRequest: request => Some(choices_subject(request));
    CreateBackupRequest: it => Some(it.to.clone());
    ReviewRestoreRequest: it => {
        (it.skip_duplicates && it.page_token.is_empty()).then(|| "skip duplicates".to_owned())
    };
    ReleaseRestoreRequest: it => Some(if it.sources_only { "sources" } else { "" }.to_owned());
    SetLogLevelRequest: it => Some(it.level.clone());
    CreateTokenRequest: it => Some(it.name.clone());
    RevokeTokenRequest: it => {
        // The caller may have passed the whole token, so strip the secret.
        Some(it.id.trim_start_matches("jd_").split('_').next().unwrap_or_default().to_owned())
    };
    CreateWriteKeyRequest: it => Some(format!("{} of workspace {}", it.name, named(&it.workspace)));
    RevokeWriteKeyRequest: it => Some(it.id.clone());
    RotateLinkKeyRequest: _request => Some(String::new());
    ReleaseCustomerRequest: it => Some(format!("a customer of workspace {}", named(&it.workspace)));
    IdentifierRequest: it => Some(format!("a customer of workspace {}", named(&it.workspace)));
    CreateLinkRequest: it => Some(format!("a customer of workspace {}", named(&it.workspace)));
    ListCustomersRequest: it => (it.is_export && it.page_token.is_empty()).then(|| {
        let is_of_all = it.segment.is_empty() && it.journey.is_empty() && it.message.is_none();
        let selection = if is_of_all { "all" } else { "some" };
        format!("export of {selection} customers of workspace {}", named(&it.workspace))
    });
    ReadArchiveRequest: it => (it.is_export && it.partition == 0 && it.after_index == 0)
        .then(|| format!("export of events of workspace {}", named(&it.workspace)));
    ImportRequest: it => Some(format!("a customer of workspace {}", named(&it.workspace)));
    JoinByAddressRequest: it => it.apply.then(|| format!("{} profiles of workspace {}", it.customer_ids.len(), named(&it.workspace)));
    MergeRequest: it => Some(format!("two customers of workspace {}", named(&it.workspace)));
    ChangeRejectedEventsRequest: it => {
        (!it.dry_run).then(|| rejected_subject(it))
    };
    SetAsideRequest: it => (!it.dry_run).then(|| incidents_subject(it));
}

/// The number of journeys with each purpose choice, and the choice for all others.
fn choices_subject(request: &wire::FinalizeUpgradeRequest) -> String {
    let mut parts = Vec::new();
    for (choice, label) in [
        (wire::PurposeChoice::Service, "service"),
        (wire::PurposeChoice::RespectOptOuts, "respect opt-outs"),
    ] {
        let named = request.choices.iter();
        let n_named = named.filter(|named| named.choice() == choice).count();
        if n_named > 0 {
            parts.push(format!("{label}: {n_named}"));
        }
        if request.other_journeys() == choice {
            parts.push(format!("{label}: all other journeys"));
        }
    }
    parts.join("; ")
}

fn in_workspace(name: &str, workspace: &str) -> String {
    match workspace {
        "" => name.to_owned(),
        workspace => format!("{name} of workspace {workspace}"),
    }
}

/// The reason comes first, since a long subject is cut.
fn with_reason(subject: String, reason: &str) -> String {
    if reason.is_empty() {
        subject
    } else {
        format!("({reason}) {subject}")
    }
}

/// Without their conditions, which may name customers.
fn asked(directives: &[wire::Directive]) -> String {
    let read = directives
        .iter()
        .cloned()
        .flat_map(journey_wire::directive_from_wire);
    let texts = read.map(|mut directive| {
        directive.condition = directive.condition.map(|_| "…".to_owned());
        directive.to_string()
    });
    texts.collect::<Vec<_>>().join("; ")
}

fn names_of(files: &[wire::SourceFile]) -> String {
    let names: Vec<String> = files.iter().map(name_of).collect();
    names.join(", ")
}

/// The name of a file, such as `hello.yaml`. A text that is not from a file has only a label, such as
/// `console`, so it is described by its documents: `brand shop, policy caps`.
fn name_of(file: &wire::SourceFile) -> String {
    if file.name.contains('.') {
        return file.name.clone();
    }
    let documents = yaml::parse(&file.text).unwrap_or_default();
    let names: Vec<String> = documents.iter().filter_map(kind_and_id).collect();
    if names.is_empty() {
        file.name.clone()
    } else {
        names.join(", ")
    }
}

fn kind_and_id(document: &YamlDocument) -> Option<String> {
    let NodeValue::Map(entries) = &document.root.value else {
        return None;
    };
    let mut entries = entries.iter();
    let header = entries.find(|entry| DocumentKind::from_word(&entry.key.text).is_some())?;
    let NodeValue::Text(id) = &header.value.value else {
        return None;
    };
    Some(format!("{} {id}", header.key.text))
}

fn incidents_subject(request: &wire::SetAsideRequest) -> String {
    let Some(filter) = &request.filter else {
        return format!("{} by id", request.ids.len());
    };
    let mut text = format!("all of workspace {}", named(&filter.workspace));
    for (word, value) in [("to", &filter.destination), ("of journey", &filter.journey)] {
        if !value.is_empty() {
            text.push_str(&format!(" {word} {value}"));
        }
    }
    if !filter.customer_id.is_empty() {
        text.push_str(" of one customer");
    }
    text
}

/// Omits the values of the filter, which can name a customer.
fn rejected_subject(request: &wire::ChangeRejectedEventsRequest) -> String {
    let filter = request.filter.clone().unwrap_or_default();
    let values = [
        &filter.sender,
        &filter.name,
        &filter.customer_id,
        &filter.reason,
    ];
    let selection = match request.ids.len() {
        0 if values.iter().all(|it| it.is_empty()) => "all".to_owned(),
        0 => "some by filter".to_owned(),
        n_ids => format!("{n_ids} by id"),
    };
    format!("{selection} of workspace {}", named(&filter.workspace))
}

pub(super) fn named(workspace: &str) -> &str {
    if workspace.is_empty() {
        "default"
    } else {
        workspace
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_publish_names_its_file_or_else_its_documents() {
        let both = "brand: shop\n---\nworkspace: north\npolicy: caps\n";
        for (name, text, expected) in [
            ("console", both, "brand shop, policy caps"),
            ("shop.yaml", both, "shop.yaml"),
            ("console", "[", "console"),
        ] {
            let file = wire::SourceFile {
                name: name.to_owned(),
                text: text.to_owned(),
            };
            let request = wire::PublishEditRequest {
                files: vec![file],
                ..Default::default()
            };
            assert_eq!(request.subject().as_deref(), Some(expected));
        }
    }

    #[test]
    fn only_a_discarded_draft_is_recorded() {
        for (published, expected) in [(false, Some("draft a1")), (true, None)] {
            let request = wire::DraftRevision {
                id: "a1".to_owned(),
                revision: 1,
                published,
            };
            assert_eq!(request.subject().as_deref(), expected);
        }
    }
}
