//! Publish approvals. A plain approval lets other users publish exactly the approved documents until
//! it expires. A canary approval lets them start one canary release of those documents.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_consensus::SettingKind;
use journey_model::{CanarySettings, CanarySize, CheckReport};
use journey_node::access::approval::Approval;
use journey_node::access::grant::Grant;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::settings::check_room;
use sha2::{Digest as _, Sha256};

use crate::limits::CANARY_BAKE_DEFAULT;

/// The canary size that an approval is limited to, if the request names one.
pub(crate) fn canary_limit(canary: &str) -> Result<Option<CanarySize>, ServerError> {
    let size = (!canary.is_empty()).then(|| canary.parse::<CanarySize>());
    size.transpose()
        .map_err(|advice| ServerError::invalid("canary", advice))
}

/// A digest of the documents' kinds, IDs and content.
fn digest_of(report: &CheckReport) -> String {
    let documents = report.documents.iter();
    let mut names: Vec<String> = documents
        .map(|document| format!("{} {} {}\n", document.kind, document.id, document.hash))
        .collect();
    names.sort();
    HEXLOWER.encode(&Sha256::digest(names.concat().as_bytes()))
}

/// Lets others publish these documents.
pub(crate) async fn give(
    node: &Node,
    caller: &Arc<Grant>,
    report: &CheckReport,
    canary: Option<CanarySize>,
) -> Result<(), ServerError> {
    if caller.id.is_empty() {
        let reason =
            "approvals require authentication, which is not enabled on this cluster".to_owned();
        return Err(ServerError::Precondition { reason });
    }
    let name = digest_of(report);
    let approval = Approval {
        by: caller.person().to_owned(),
        name: Some(caller.name.clone()),
        at_ms: node.now().unix_ms(),
        canary,
    };
    let value = serde_json::to_string(&approval).expect("texts and numbers are JSON");
    let known = node.metadata().current();
    check_room(&known, SettingKind::Approval, &name)?;
    let version = known.setting(SettingKind::Approval, &name);
    let version = version.map_or(0, |known| known.version);
    let metadata = node.metadata();
    let set = metadata.set_setting(SettingKind::Approval, &name, version, Some(value));
    set.await?;
    Ok(())
}

/// Whether another user approved these documents after their last publish.
pub(crate) fn is_unused(node: &Node, caller: &Grant, report: &CheckReport) -> bool {
    find(node, report).is_some_and(|it| !it.is_by(caller) && !is_used(node, report, &it))
}

/// Rejects a publish that no other user has approved, if the cluster requires approvals.
pub(crate) fn require(
    node: &Node,
    caller: &Arc<Grant>,
    report: &CheckReport,
    canary: Option<CanarySettings>,
) -> Result<(), ServerError> {
    let command = "`journeyctl journey approve` with the same files";
    require_by(node, caller, report, canary, command)
}

/// Like [`require`], for a change that is approved with another command.
pub(crate) fn require_by(
    node: &Node,
    caller: &Arc<Grant>,
    report: &CheckReport,
    canary: Option<CanarySettings>,
    command: &str,
) -> Result<(), ServerError> {
    if !node.access().wants_approval() {
        return Ok(());
    }
    let reason = match find(node, report) {
        Some(given) if !given.is_by(caller) => canary_problem(node, report, &given, canary),
        Some(_) => Some(
            "you approved these documents yourself, with this token, one of the same name or one of your account: another person must approve them".to_owned(),
        ),
        None => Some(format!(
            "this cluster requires a second person to approve a publish: ask them to run {command}"
        )),
    };
    reason.map_or(Ok(()), |reason| Err(ServerError::Precondition { reason }))
}

/// The unexpired approval of exactly these documents.
fn find(node: &Node, report: &CheckReport) -> Option<Approval> {
    let known = node.metadata().current();
    let given = known.setting(SettingKind::Approval, &digest_of(report))?;
    let given = serde_json::from_str::<Approval>(&given.value).ok()?;
    given.holds(node.now().unix_ms()).then_some(given)
}

/// Why a canary approval does not cover this publish. A plain approval covers every publish.
fn canary_problem(
    node: &Node,
    report: &CheckReport,
    given: &Approval,
    canary: Option<CanarySettings>,
) -> Option<String> {
    let approved = given.canary?;
    let known = node.metadata().current();
    // A retry finds its documents live and changes nothing.
    let is_retry = report.documents.iter().all(|document| {
        let newest = known.versions(document.kind.word(), &document.id).last();
        newest.is_some_and(|it| it.hash == document.hash)
    });
    if is_retry {
        return None;
    }
    if is_used(node, report, given) {
        let reason = "the approval for a canary release is used up, because these documents were published or rolled back after it: ask for a new approval";
        return Some(reason.to_owned());
    }
    let is_covered =
        canary.is_some_and(|it| is_within(it.size, approved) && it.bake >= CANARY_BAKE_DEFAULT);
    (!is_covered).then(|| format!(
        "these documents are approved only for a canary release: publish them with `--canary {approved}` or less and `--bake {CANARY_BAKE_DEFAULT}` or more, or ask for a new approval"
    ))
}

/// Whether a document that would change got a version after the approval. A rollback also adds a
/// version, so the use of an approval needs no record of its own.
fn is_used(node: &Node, report: &CheckReport, given: &Approval) -> bool {
    let known = node.metadata().current();
    report.documents.iter().any(|document| {
        let newest = known.versions(document.kind.word(), &document.id).last();
        newest.is_some_and(|it| it.hash != document.hash && it.published_at_ms >= given.at_ms)
    })
}

fn is_within(size: CanarySize, approved: CanarySize) -> bool {
    match (size, approved) {
        (CanarySize::Share(share), CanarySize::Share(max)) => share <= max,
        (CanarySize::People(n), CanarySize::People(max)) => n <= max,
        (CanarySize::Share(_) | CanarySize::People(_), _) => false,
    }
}
