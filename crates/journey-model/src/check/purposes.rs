//! Warnings about journeys that name no purpose, and about the `default_purpose` of a policy.

use journey_types::{JourneyId, WorkspaceId};

use super::outlook::{Located, MergedView, Warning};
use crate::PurposeChoice;
use crate::catalog::Catalog;
use crate::document::Document;
use crate::document::policy::{PolicyDocument, SERVICE_PURPOSE};

pub(super) fn warnings(outlook: &MergedView<'_>, published: &Catalog) -> Vec<Warning> {
    let mut warnings = missing_purposes(outlook, published);
    for policy in outlook.policies.values() {
        warnings.extend(changed_default(outlook, policy, published));
    }
    warnings
}

/// The canonical JSON and the hash under which a document is published.
///
/// `purpose: service` has the same hash as no purpose, and a publish skips a document whose hash is
/// unchanged. Only the second form follows `default_purpose`, so an edit from one form to the other
/// must become a new version. Only such a version gets a hash that records the form.
pub(super) fn canonical(
    document: &Document,
    workspace: Option<&WorkspaceId>,
    published: &Catalog,
) -> (String, String) {
    let plain = document.canonical(workspace, None);
    let Document::Journey(plan) = document else {
        return plain;
    };
    let live = published.newest_plan(&plan.journey);
    let Some(live) = live.filter(|_| plan.sends_messages()) else {
        return plain;
    };
    let marked = document.canonical(workspace, Some(("names_purpose", plan.names_purpose)));
    let is_only_edit = live.hash == plain.1 && live.names_purpose != plan.names_purpose;
    if is_only_edit || live.hash == marked.1 {
        marked
    } else {
        plain
    }
}

/// The effect of a missing purpose, which differs for a journey of an earlier release.
fn missing_purpose_effect(journey: &JourneyId, published: &Catalog) -> &'static str {
    match published.purpose_choice(journey) {
        Some(PurposeChoice::Service) => {
            "it counts as `service` by the upgrade's choice, and reaches customers who have opted out of everything"
        }
        None if published.earlier_journeys.contains(journey) => {
            "it counts as `service` until the upgrade's choice is made, and reaches customers who have opted out of everything"
        }
        Some(PurposeChoice::RespectOptOuts) | None => {
            "its messages need no opt-in, and only an opt-out of everything stops them"
        }
    }
}

fn missing_purposes(outlook: &MergedView<'_>, published: &Catalog) -> Vec<Warning> {
    let journeys = outlook.journeys.values();
    let journeys = journeys.filter(|it| it.document.lacks_purpose());
    let warnings = journeys.filter_map(|journey| {
        let location = journey.location.clone()?;
        let has_default = outlook.default_purpose(journey.workspace).is_some();
        (!has_default).then(|| Warning {
            location,
            message: format!(
                "journey `{}` names no purpose, so {}",
                journey.document.journey,
                missing_purpose_effect(&journey.document.journey, published)
            ),
            advice: "add `policy: { purpose: marketing }`, or `policy: { purpose: service }` for transactional messages; or set `default_purpose` in a policy".to_owned(),
        })
    });
    warnings.collect()
}

/// Lists the published journeys whose purpose changes with the policy's `default_purpose`.
fn changed_default(
    outlook: &MergedView<'_>,
    policy: &Located<'_, PolicyDocument>,
    published: &Catalog,
) -> Option<Warning> {
    let location = policy.location.clone()?;
    let live = published.policy_documents.get(&policy.document.id);
    let live_default = live.and_then(|it| it.rules.default_purpose.as_ref());
    if live_default == policy.document.rules.default_purpose.as_ref() {
        return None;
    }
    let journeys = outlook.journeys.values();
    let journeys = journeys.filter(|it| it.location.is_none() && it.document.lacks_purpose());
    let changes = journeys.filter_map(|journey| {
        let workspace = policy.workspace.or(journey.workspace);
        let is_served = journey.workspace.is_none() || journey.workspace == workspace;
        let before = &published.around(workspace).policies.default_purpose;
        let before = before.as_deref().unwrap_or(SERVICE_PURPOSE);
        let after = outlook.default_purpose(workspace);
        let after = after.unwrap_or(SERVICE_PURPOSE);
        let id = &journey.document.journey;
        (is_served && before != after).then(|| format!("`{id}` (`{before}` to `{after}`)"))
    });
    let changes: Vec<String> = changes.collect();
    (!changes.is_empty()).then(|| Warning {
        location,
        message: format!(
            "this policy changes the purpose of published journeys that name none: {}",
            changes.join(", ")
        ),
        advice: "to keep a journey's purpose, add `policy: { purpose: … }` to the journey and publish it too".to_owned(),
    })
}
