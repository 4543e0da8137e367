//! A second person looks at what is published: whoever approves documents lets others publish
//! exactly these.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_consensus::SettingKind;
use journey_model::CheckReport;
use journey_node::access::approval::Approval;
use journey_node::access::grant::Grant;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::settings::check_room;
use sha2::{Digest as _, Sha256};

/// Names a set of documents by all that they say.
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
) -> Result<(), ServerError> {
    if caller.id.is_empty() {
        let reason =
            "approvals require authentication, which is not enabled on this cluster".to_owned();
        return Err(ServerError::Precondition { reason });
    }
    let name = digest_of(report);
    let approval = Approval {
        by: caller.id.clone(),
        at_ms: node.now().unix_ms(),
    };
    let value = serde_json::to_string(&approval).expect("a text and a number are JSON");
    let known = node.metadata().current();
    check_room(&known, SettingKind::Approval, &name)?;
    let version = known.setting(SettingKind::Approval, &name);
    let version = version.map_or(0, |known| known.version);
    let metadata = node.metadata();
    let set = metadata.set_setting(SettingKind::Approval, &name, version, Some(value));
    set.await?;
    Ok(())
}

/// The unexpired approval of exactly these documents.
pub(crate) fn find(node: &Node, report: &CheckReport) -> Option<Approval> {
    let known = node.metadata().current();
    let given = known.setting(SettingKind::Approval, &digest_of(report))?;
    let given = serde_json::from_str::<Approval>(&given.value).ok()?;
    given.holds(node.now().unix_ms()).then_some(given)
}

/// Rejects documents that no other user has approved, if the cluster requires approvals.
pub(crate) fn require(
    node: &Node,
    caller: &Arc<Grant>,
    report: &CheckReport,
) -> Result<(), ServerError> {
    let command = "`journeyctl journey approve` with the same files";
    require_by(node, caller, report, command)
}

/// Like [`require`], for a change that is approved with another command.
pub(crate) fn require_by(
    node: &Node,
    caller: &Arc<Grant>,
    report: &CheckReport,
    command: &str,
) -> Result<(), ServerError> {
    if !node.access().wants_approval() {
        return Ok(());
    }
    let reason = match find(node, report) {
        Some(given) if given.by != caller.id => return Ok(()),
        Some(_) => {
            "you approved these documents yourself: another person must approve them".to_owned()
        }
        None => format!(
            "this cluster requires a second person to approve a publish: ask them to run {command}"
        ),
    };
    Err(ServerError::Precondition { reason })
}
