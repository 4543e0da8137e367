//! Collects the topics that documents can name, and keeps their ids stable.

use std::collections::BTreeSet;

use journey_types::{StoredFormat, WorkspaceId};

use super::{File, Surroundings};
use crate::catalog::Catalog;
use crate::document::Document;
use crate::document::kind::DocumentKind;
use crate::document::policy::Policies;
use crate::document::purpose::{
    MARKETING_PURPOSE, SERVICE_PURPOSE, TRACKING_PURPOSE, has_marketing,
};
use crate::reader::KnownPurposes;
use crate::yaml::{Node, field};

/// The purposes that the documents of a workspace can refer to.
pub(super) fn known(
    files: &[File<'_>],
    workspace: &Option<WorkspaceId>,
    published: &Catalog,
    surroundings: &Surroundings,
) -> KnownPurposes {
    let mut declared = declared_after(files, workspace, published);
    let is_complete = surroundings.connectors.is_some() || !declared.is_empty();
    if has_marketing(declared.iter()) {
        declared.insert(MARKETING_PURPOSE.to_owned());
    }
    declared.insert(SERVICE_PURPOSE.to_owned());
    let topics = published.around(workspace.as_ref()).topics.iter();
    let in_use = topics.filter(|(_, topic)| topic.is_in_use);
    // A catalog that no node has built has a format below `BASE`.
    let upgrade = StoredFormat::BASE..StoredFormat::TOPIC_LABELS;
    KnownPurposes {
        declared,
        in_use: in_use.map(|(id, _)| id.to_owned()).collect(),
        is_complete,
        is_upgrading: upgrade.contains(&published.stored_format),
    }
}

/// The purposes that policies declare after the publish. They come from the YAML, because policies
/// refer to each other's purposes, and because an invalid policy must not cause further errors.
fn declared_after(
    files: &[File<'_>],
    workspace: &Option<WorkspaceId>,
    published: &Catalog,
) -> BTreeSet<String> {
    let parts = files.iter().flat_map(|file| &file.parts);
    let parts = parts.filter(|part| part.kind == DocumentKind::Policy);
    let replaced: BTreeSet<&str> = parts
        .clone()
        .filter_map(|part| part.id.as_deref())
        .collect();
    let kept = published.policy_documents.values().filter(|policy| {
        let id = policy.id.as_str();
        !replaced.contains(id)
            && published
                .owners
                .serves(DocumentKind::Policy, id, workspace.as_ref())
    });
    let kept = kept.flat_map(|policy| policy.rules.purposes.keys());
    let parts = parts.filter(|part| part.serves(workspace));
    let entries = parts
        .filter_map(|part| field(&part.root, "purposes"))
        .flat_map(Node::entries);
    kept.chain(entries.map(|entry| &entry.key.text))
        .cloned()
        .collect()
}

/// Rejects a policy that replaces one purpose with a new one. Choices are stored by id, so the new
/// purpose would reach the customers who have opted out, or lose those who have opted in.
pub(super) fn reject_changed_ids(files: &mut [File<'_>], published: &Catalog) {
    let mut errors = Vec::new();
    for (file_idx, file) in files.iter().enumerate() {
        for part in &file.parts {
            if let Some(Document::Policy(policy)) = &part.document
                && let Some(live) = published.policy_documents.get(&policy.id)
            {
                let declared = declared_after(files, &part.workspace, published);
                let catalog = published.around(part.workspace.as_ref());
                let change = changed_id(&live.rules, &policy.rules, &declared, catalog);
                errors.extend(change.map(|error| (file_idx, part.id_span.clone(), error)));
            }
        }
    }
    for (file_idx, span, (message, advice)) in errors {
        files[file_idx].problems.error(span, message, advice);
    }
}

/// The message and the advice, if the new rules replace a purpose of the live rules.
fn changed_id(
    live: &Policies,
    new: &Policies,
    declared: &BTreeSet<String>,
    published: &Catalog,
) -> Option<(String, String)> {
    let is_removed = |id: &&String| {
        *id != SERVICE_PURPOSE && !declared.iter().any(|kept| kept.eq_ignore_ascii_case(id))
    };
    let is_added = |id: &&String| {
        let mut topics = published.topics.iter();
        let is_built_in =
            *id == SERVICE_PURPOSE || (*id == MARKETING_PURPOSE && !new.grants_by_default(id));
        !is_built_in && !topics.any(|(known, _)| known.eq_ignore_ascii_case(id))
    };
    let mut removed = live.purposes.keys().filter(is_removed);
    let (old_id, new_id) = removed.find_map(|old_id| {
        let mut added = new.purposes.keys().filter(is_added);
        let new_id = added.find(|new_id| *new_id != TRACKING_PURPOSE)?;
        Some((old_id, new_id))
    })?;
    let message = format!(
        "the purpose `{old_id}` is replaced by `{new_id}`, which would lose the customers' opt-ins and opt-outs"
    );
    let advice = format!(
        "to rename the topic, keep the id `{old_id}` and set its `label`; if `{new_id}` is another topic, add it first and remove `{old_id}` in a second publish"
    );
    Some((message, advice))
}
