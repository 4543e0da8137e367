//! The journeys and policies that are in effect once the checked files are published.

use std::collections::BTreeMap;
use std::ops::Range;

use journey_types::{CapId, JourneyId, PolicyId, WorkspaceId};

use super::File;
use crate::catalog::Catalog;
use crate::document::Document;
use crate::document::kind::DocumentKind;
use crate::document::policy::{Cap, PolicyDocument, SERVICE_PURPOSE};
use crate::plan::Plan;

/// The position of a document's id in the checked files.
#[derive(Clone)]
pub(super) struct Location {
    file_idx: usize,
    span: Range<usize>,
}

/// A warning that is yet to be reported.
pub(super) struct Warning {
    pub(super) location: Location,
    pub(super) message: String,
    pub(super) advice: String,
}

/// A checked or a published document.
pub(super) struct Located<'d, T> {
    pub(super) document: &'d T,
    pub(super) workspace: Option<&'d WorkspaceId>,
    /// `None` for a published document that the checked files do not replace.
    pub(super) location: Option<Location>,
}

/// The newest version of each journey and policy.
pub(super) struct MergedView<'d> {
    pub(super) journeys: BTreeMap<&'d JourneyId, Located<'d, Plan>>,
    pub(super) policies: BTreeMap<&'d PolicyId, Located<'d, PolicyDocument>>,
}

impl<'d> MergedView<'d> {
    pub(super) fn of(files: &'d [File<'_>], published: &'d Catalog) -> Self {
        let journeys = published.journeys.keys().filter_map(|id| {
            let journey = Located {
                document: &**published.newest_plan(id)?,
                workspace: published.owners.of(DocumentKind::Journey, id.as_str()),
                location: None,
            };
            Some((id, journey))
        });
        let policies = published.policy_documents.iter().map(|(id, document)| {
            let policy = Located {
                document,
                workspace: published.owners.of(DocumentKind::Policy, id.as_str()),
                location: None,
            };
            (id, policy)
        });
        let mut outlook = Self {
            journeys: journeys.collect(),
            policies: policies.collect(),
        };
        for (file_idx, file) in files.iter().enumerate() {
            for part in &file.parts {
                let workspace = part.workspace.as_ref();
                let span = part.id_span.clone();
                let location = Some(Location { file_idx, span });
                if let Some(Document::Journey(plan)) = &part.document {
                    let journey = Located {
                        document: &**plan,
                        workspace,
                        location,
                    };
                    outlook.journeys.insert(&plan.journey, journey);
                } else if let Some(Document::Policy(document)) = &part.document {
                    let policy = Located {
                        document: &**document,
                        workspace,
                        location,
                    };
                    outlook.policies.insert(&document.id, policy);
                }
            }
        }
        outlook
    }

    /// The policies that apply to a workspace. Its own policies come last and take precedence.
    pub(super) fn policies_for(
        &self,
        workspace: Option<&WorkspaceId>,
    ) -> Vec<&Located<'d, PolicyDocument>> {
        let policies = self.policies.values();
        let policies = policies.filter(|it| it.workspace.is_none() || it.workspace == workspace);
        let mut policies: Vec<_> = policies.collect();
        policies.sort_by_key(|it| it.workspace.is_some());
        policies
    }

    /// The `default_purpose` that applies to a workspace, if a policy sets one.
    pub(super) fn default_purpose(&self, workspace: Option<&WorkspaceId>) -> Option<&'d str> {
        let mut policies = self.policies_for(workspace).into_iter().rev();
        policies.find_map(|it| it.document.rules.default_purpose.as_deref())
    }

    /// The purpose of a journey's messages.
    pub(super) fn purpose_of(&self, journey: &Located<'d, Plan>) -> &'d str {
        if journey.document.names_purpose {
            return &journey.document.policy.purpose;
        }
        let default = self.default_purpose(journey.workspace);
        default.unwrap_or(SERVICE_PURPOSE)
    }

    /// The caps that apply to a workspace, each with the location of its policy.
    pub(super) fn caps_for(
        &self,
        workspace: Option<&WorkspaceId>,
    ) -> BTreeMap<&'d CapId, (&'d Cap, Option<&Location>)> {
        let mut caps = BTreeMap::new();
        for policy in self.policies_for(workspace) {
            for (id, cap) in &policy.document.rules.caps {
                caps.insert(id, (cap, policy.location.as_ref()));
            }
        }
        caps
    }
}

/// Adds each warning to the problems of its file.
pub(super) fn report(files: &mut [File<'_>], warnings: Vec<Warning>) {
    for warning in warnings {
        let Location { file_idx, span } = warning.location;
        let problems = &mut files[file_idx].problems;
        problems.warning(span, warning.message, warning.advice);
    }
}
