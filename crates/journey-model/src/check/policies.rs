//! Checks policies for conflicts, and for removed rules that published journeys depend on.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CapId, JourneyId, PolicyId, WorkspaceId};

use super::File;
use super::outlook::{MergedView, Warning};
use crate::catalog::Catalog;
use crate::check::cycles::cycles;
use crate::document::Document;
use crate::document::care::{Contagion, Restraint};
use crate::document::kind::DocumentKind;
use crate::document::policy::{Policies, PolicyDocument};

/// Rejects a name that two policies define. A workspace may override a shared policy.
pub(super) fn reject_duplicate_names(files: &mut [File<'_>], published: &Catalog) {
    let new: BTreeSet<PolicyId> = policies(files).map(|policy| policy.id.clone()).collect();
    let kept = published.policy_documents.values();
    let kept = kept.filter(|policy| !new.contains(&policy.id));
    let mut owners: BTreeMap<(Option<WorkspaceId>, &str, String), PolicyId> = BTreeMap::new();
    for policy in kept {
        let workspace = published
            .owners
            .of(DocumentKind::Policy, policy.id.as_str());
        let names = names(&policy.rules);
        owners.extend(names.map(|(kind, name)| {
            let key = (workspace.cloned(), kind, name);
            (key, policy.id.clone())
        }));
    }
    for file in files {
        for part in &file.parts {
            let Some(Document::Policy(policy)) = &part.document else {
                continue;
            };
            for (kind, name) in names(&policy.rules) {
                let key = (part.workspace.clone(), kind, name);
                match owners.get(&key) {
                    Some(other) if *other != policy.id => {
                        let message =
                            format!("policy `{other}` also defines the {kind} `{}`", key.2);
                        let advice = "define each name in only one policy";
                        file.problems.error(part.id_span.clone(), message, advice);
                    }
                    Some(_) => {}
                    None => {
                        owners.insert(key, policy.id.clone());
                    }
                }
            }
        }
    }
}

/// Reports caps that published journeys name and that a new version of their policy no longer has.
pub(super) fn reject_removed_caps(files: &mut [File<'_>], published: &Catalog) {
    let replaced: BTreeSet<JourneyId> = files.iter().flat_map(File::journey_ids).collect();
    let named: BTreeSet<CapId> = policies(files)
        .flat_map(|policy| policy.rules.caps.keys().cloned())
        .collect();
    for file in files {
        for part in &file.parts {
            let Some(Document::Policy(policy)) = &part.document else {
                continue;
            };
            let before = published.policy_documents.get(&policy.id);
            let before = before
                .into_iter()
                .flat_map(|before| before.rules.caps.keys());
            for cap in before.filter(|cap| !named.contains(*cap)) {
                // A workspace's caps do not affect the messages of other workspaces.
                let is_meant = |journey: &JourneyId| {
                    let owners = &published.owners;
                    let of_journey = owners.of(DocumentKind::Journey, journey.as_str());
                    part.workspace.is_none() || of_journey == part.workspace.as_ref()
                };
                let newest = published.journeys.keys();
                let newest = newest.filter(|journey| !replaced.contains(*journey));
                let newest = newest.filter(|journey| is_meant(journey));
                let user = newest.filter_map(|journey| published.newest_plan(journey));
                let user = { user }.find(|plan| plan.policy.caps.contains(cap));
                if let Some(plan) = user {
                    let message = format!(
                        "`{}` uses the cap `{cap}`, which is no longer defined",
                        plan.journey
                    );
                    let advice = "keep the cap, or also publish a version of the journey that does not use it";
                    file.problems.error(part.id_span.clone(), message, advice);
                }
            }
        }
    }
}

/// Warns of rules that a new version of a policy drops, unless another policy defines them.
pub(super) fn removed_rules(outlook: &MergedView<'_>, published: &Catalog) -> Vec<Warning> {
    let warnings = outlook.policies.values().filter_map(|policy| {
        let (id, location) = (&policy.document.id, policy.location.clone()?);
        let before = &published.policy_documents.get(id)?.rules;
        let after = outlook.policies_for(policy.workspace);
        let kept = after.iter().flat_map(|it| names(&it.document.rules));
        let kept: BTreeSet<(&str, String)> = kept.collect();
        let removed = names(before).filter(|it| !kept.contains(it));
        let removed = removed.map(|(kind, name)| format!("the {kind} `{name}`"));
        let mut removed: Vec<String> = removed.collect();
        let keeps_quiet_hours = after
            .iter()
            .any(|it| !it.document.rules.quiet_hours.is_empty());
        if !before.quiet_hours.is_empty() && !keeps_quiet_hours {
            removed.push("the quiet hours".to_owned());
        }
        (!removed.is_empty()).then(|| Warning {
            location,
            message: format!(
                "this version replaces the published policy `{id}` and removes {}",
                removed.join(", ")
            ),
            advice:
                "to keep these rules, copy them into this version, or give this policy another id"
                    .to_owned(),
        })
    });
    warnings.collect()
}

/// Rejects the settings that one workspace cannot have alone: channel rates and `report_retention`.
pub(super) fn reject_workspace_rates(files: &mut [File<'_>]) {
    for file in files {
        for part in file.parts.iter().filter(|part| part.workspace.is_some()) {
            let Some(Document::Policy(policy)) = &part.document else {
                continue;
            };
            let shared = policy.rules.channels.iter().find_map(|(channel, rule)| {
                Some((
                    channel,
                    rule.rate
                        .map(|_| "rate")
                        .or(rule.warm_up.map(|_| "warm_up"))?,
                ))
            });
            if let Some((channel, key)) = shared {
                let message = format!("the `{key}` of `{channel}` is shared by all workspaces");
                let advice = "set it in a policy without `workspace`";
                file.problems.error(part.id_span.clone(), message, advice);
            }
            if policy.rules.report_retention.is_some() {
                let message = "`report_retention` is shared by all workspaces";
                let advice = "set it in a policy without `workspace`";
                file.problems.error(part.id_span.clone(), message, advice);
            }
        }
    }
}

/// Warns when only the `share` of a global holdout changes, because that also starts a new period.
pub(super) fn warn_of_new_holdout_groups(files: &mut [File<'_>], published: &Catalog) {
    for file in files {
        for part in &file.parts {
            if let Some(Document::Policy(policy)) = &part.document
                && let Some(new) = &policy.rules.global_holdout
                && let Some(old) = published.policy_documents.get(&policy.id)
                && let Some(old) = &old.rules.global_holdout
                && (old.period == new.period && old.share != new.share)
            {
                let message = "another `share` draws new groups for the global holdout, and its results start from zero";
                let advice = "also set a new `period`, or keep the share";
                file.problems.warning(part.id_span.clone(), message, advice);
            }
        }
    }
}

/// Warns of a cap that another one makes redundant.
pub(super) fn warn_of_redundant_caps(files: &mut [File<'_>]) {
    for file in files {
        for part in &file.parts {
            let Some(Document::Policy(policy)) = &part.document else {
                continue;
            };
            let caps = &policy.rules.caps;
            for (id, cap) in caps {
                let stricter = caps.iter().find(|(other_id, other)| {
                    let is_alike = other.coverage == cap.coverage
                        && other.scope == cap.scope
                        && other.opt_in == cap.opt_in
                        && other.period.is_none()
                        && cap.shrinks_to.is_none();
                    *other_id != id && is_alike && other.max <= cap.max && other.per > cap.per
                });
                if let Some((other, _)) = stricter {
                    let message = format!(
                        "cap `{id}` has no effect: `{other}` is at least as strict over a longer period"
                    );
                    let advice = "remove it, or lower its `max`";
                    file.problems.warning(part.id_span.clone(), message, advice);
                }
            }
        }
    }
}

pub(super) fn policies<'f>(files: &'f [File<'_>]) -> impl Iterator<Item = &'f PolicyDocument> {
    let parts = files.iter().flat_map(|file| &file.parts);
    parts.filter_map(|part| match &part.document {
        Some(Document::Policy(policy)) => Some(&**policy),
        Some(
            Document::Journey(_)
            | Document::Content(_)
            | Document::Schema(_)
            | Document::Map(_)
            | Document::InboundWebhook(_)
            | Document::TouchpointMap(_)
            | Document::Form(_)
            | Document::Template(_)
            | Document::Segment(_)
            | Document::Identity(_)
            | Document::Context(_),
        )
        | None => None,
    })
}

/// Everything that a policy names, by kind.
fn names(rules: &Policies) -> impl Iterator<Item = (&'static str, String)> {
    let purposes = rules.purposes.keys().map(|it| ("purpose", it.clone()));
    let channels = rules.channels.keys().map(|it| ("channel", it.to_string()));
    let caps = rules.caps.keys().map(|it| ("cap", it.to_string()));
    let groups = rules.exclusive.keys();
    let groups = groups.map(|it| ("exclusive group", it.clone()));
    let settings = [
        ("default_purpose", rules.default_purpose.is_some()),
        ("tracking", rules.tracking.is_some()),
        ("safe_defaults", rules.safe_defaults.is_some()),
        (
            "safety_brake",
            rules.safety_brake.is_some() || rules.is_brake_off,
        ),
        ("report_retention", rules.report_retention.is_some()),
        ("message_log", rules.message_log.is_some()),
        ("sentiment", rules.care.scorer.is_some()),
        ("global_holdout", rules.global_holdout.is_some()),
        ("attribution", rules.attribution.is_some()),
        ("currency", rules.currency.is_some()),
        ("purchases", rules.learning.purchases.is_some()),
    ];
    let settings = settings.into_iter().filter(|(_, is_set)| *is_set);
    purposes
        .chain(settings.map(|(name, _)| ("setting", name.to_owned())))
        .chain(channels)
        .chain(caps)
        .chain(groups)
        .chain(
            rules
                .retention
                .keys()
                .map(|it| ("retention rule", it.clone())),
        )
        .chain(
            rules
                .learning
                .placements
                .keys()
                .map(|it| ("placement", it.to_string())),
        )
        .chain(
            rules
                .care
                .detectors
                .keys()
                .map(|it| ("detector", it.word().to_owned())),
        )
        .chain(rules.care.intents.keys().map(|it| ("intent", it.clone())))
        .chain((rules.care.bad_outcomes.keys()).map(|it| ("bad outcome", it.clone())))
}

/// Journeys that restrict each other would all stop sending when the customer needs them.
pub(super) fn check_contagion(files: &mut [File<'_>], published: &Catalog) {
    let all = published.policy_documents.values().chain(policies(files));
    let all: BTreeMap<_, _> = all.map(|it| (&it.id, &it.rules.care.contagion)).collect();
    let rules: Vec<_> = all
        .into_iter()
        .flat_map(|(id, rules)| rules.iter().map(|it| (id.clone(), it.clone())))
        .collect();
    let held_by = |rule: &Contagion| {
        (0..rules.len())
            .filter(|to| rule.restraint_of(&rules[*to].1.struggle_in) > Restraint::Continue)
            .collect()
    };
    let circles = cycles(
        &rules
            .iter()
            .map(|(_, rule)| held_by(rule))
            .collect::<Vec<_>>(),
    );
    let journeys: BTreeSet<JourneyId> = files
        .iter()
        .flat_map(File::journey_ids)
        .chain(published.journeys.keys().cloned())
        .collect();
    for file in files {
        for part in &file.parts {
            let Some(Document::Policy(policy)) = &part.document else {
                continue;
            };
            for circle in circles
                .iter()
                .filter(|it| it.iter().any(|at| rules[*at].0 == policy.id))
            {
                let names: Vec<String> = circle
                    .iter()
                    .map(|at| format!("`{}`", rules[*at].1.struggle_in))
                    .collect();
                let message = format!(
                    "contagion cycle: struggles in {} block each other",
                    names.join(" and ")
                );
                file.problems.error(
                    part.id_span.clone(),
                    message,
                    "remove one rule of the cycle, so that one journey can still send messages",
                );
            }
            for rule in &policy.rules.care.contagion {
                for message in unused_references(rule, &journeys) {
                    let advice = "fix the name, or publish the journey";
                    file.problems.warning(part.id_span.clone(), message, advice);
                }
            }
        }
    }
}

/// Describes the references in a contagion rule that match no journey.
fn unused_references(rule: &Contagion, journeys: &BTreeSet<JourneyId>) -> Vec<String> {
    let source = &rule.struggle_in;
    let mut messages = Vec::new();
    if !journeys.contains(source) {
        messages.push(format!(
            "`struggle_in` refers to `{source}`, which matches no journey"
        ));
    }
    for (field, patterns) in [("suspend", &rule.suspend), ("slow", &rule.slow)] {
        // A pattern with `*` may be intended for future journeys.
        let ids = patterns.iter().filter(|it| !it.to_string().ends_with('*'));
        let idle = ids.filter(|pattern| {
            !journeys
                .iter()
                .any(|it| it != source && pattern.matches(it))
        });
        messages.extend(idle.map(|it| {
            format!("`{field}` refers to `{it}`, which matches no journey other than `{source}`")
        }));
    }
    messages
}
