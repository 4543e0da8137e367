//! Checks the links from touchpoint maps to journey steps.
//!
//! A broken link in a checked map is an error. A checked journey that breaks the link of a
//! published map gets only a warning, because a map must not block the repair of a live journey.

use std::ops::Range;

use journey_expression::{nearest, one_of};
use journey_types::JourneyId;

use super::{File, Part};
use crate::catalog::Catalog;
use crate::document::Document;
use crate::document::kind::DocumentKind;
use crate::document::touchpoint_map::TouchpointMap;
use crate::plan::Plan;

/// A position in a file, a message and advice.
type Finding = (Range<usize>, String, String);

pub(super) fn check_links(files: &mut [File<'_>], published: &Catalog) {
    for file_idx in 0..files.len() {
        let (mut errors, mut warnings) = (Vec::new(), Vec::new());
        for part in &files[file_idx].parts {
            match &part.document {
                Some(Document::TouchpointMap(map)) => {
                    errors.extend(unknown_steps(map, files, published));
                }
                Some(Document::Journey(plan)) => {
                    warnings.extend(broken_maps(part, plan, files, published));
                }
                _ => {}
            }
        }
        let problems = &mut files[file_idx].problems;
        for (span, message, advice) in errors {
            problems.error(span, message, advice);
        }
        for (span, message, advice) in warnings {
            problems.warning(span, message, advice);
        }
    }
}

fn unknown_steps(map: &TouchpointMap, files: &[File<'_>], published: &Catalog) -> Vec<Finding> {
    let mut findings = Vec::new();
    for link in map.links() {
        let Some(plan) = plan_after_publish(&link.journey, files, published) else {
            continue;
        };
        let known = || plan.steps.iter().map(|step| step.id.as_str());
        for (step, span) in link.steps.iter().zip(&link.spans) {
            if known().any(|it| it == step.as_str()) {
                continue;
            }
            let advice = match nearest(step.as_str(), known()) {
                Some(meant) => format!("did you mean `{meant}`?"),
                None => format!("expected {}", one_of(known())),
            };
            let message = format!("journey `{}` has no step `{step}`", link.journey);
            findings.push((span.clone(), message, advice));
        }
    }
    findings
}

/// The published maps that link to a step which this version of the journey lacks.
fn broken_maps(part: &Part, plan: &Plan, files: &[File<'_>], published: &Catalog) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (id, map) in published.touchpoint_maps.iter() {
        let mut links = map.links().filter(|link| link.journey == plan.journey);
        if let Some(step) = links.find_map(|link| link.resolve(plan).err())
            && find(files, DocumentKind::TouchpointMap, id.as_str()).is_none()
        {
            let message = format!(
                "touchpoint map `{id}` links to the step `{step}`, which this version does not have"
            );
            let advice = "update the map; until then, that touchpoint shows no numbers";
            findings.push((part.id_span.clone(), message, advice.to_owned()));
        }
    }
    findings
}

/// `None` for a checked journey with errors of its own.
fn plan_after_publish<'d>(
    journey: &JourneyId,
    files: &'d [File<'_>],
    published: &'d Catalog,
) -> Option<&'d Plan> {
    match find(files, DocumentKind::Journey, journey.as_str()).map(|it| &it.document) {
        Some(Some(Document::Journey(plan))) => Some(plan),
        Some(_) => None,
        None => Some(published.newest_plan(journey)?),
    }
}

fn find<'d>(files: &'d [File<'_>], kind: DocumentKind, id: &str) -> Option<&'d Part> {
    let mut parts = files.iter().flat_map(|file| &file.parts);
    parts.find(|part| part.kind == kind && part.id.as_deref() == Some(id))
}
