//! Enforces the limit on the number of standing conditions.

use journey_expression::Expression;

use super::{File, Part};
use crate::catalog::{Catalog, ConditionOwner};
use crate::document::Document;
use crate::limits::CONDITIONS_MAX;

/// The standing condition of a document, if it has one.
pub(super) fn condition_of(document: &Document) -> Option<(ConditionOwner, &Expression)> {
    match document {
        Document::Segment(segment) => {
            let owner = ConditionOwner::Segment(segment.id.clone());
            Some((owner, &segment.condition))
        }
        Document::Journey(plan) => {
            let owner = ConditionOwner::Journey(plan.journey.clone());
            Some((owner, plan.qualification()?))
        }
        Document::Content(_)
        | Document::Policy(_)
        | Document::Schema(_)
        | Document::Map(_)
        | Document::InboundWebhook(_)
        | Document::TouchpointMap(_)
        | Document::Form(_)
        | Document::Template(_)
        | Document::Identity(_)
        | Document::Context(_) => None,
    }
}

/// Rejects segments and journeys with `qualify` that would exceed the limit.
pub(super) fn reject_too_many(files: &mut [File<'_>], published: &Catalog) {
    let is_new = |part: &Part| {
        let published = published.around(part.workspace.as_ref());
        let asked = part.document.as_ref().and_then(condition_of);
        asked.is_some_and(|(owner, _)| {
            let mut known = published.conditions.iter();
            known.all(|(_, condition)| condition.owner != owner)
        })
    };
    let mut n_new = 0;
    for file in files {
        for part in file.parts.iter().filter(|part| is_new(part)) {
            let published = published.around(part.workspace.as_ref());
            if published.conditions.len() + n_new < CONDITIONS_MAX {
                n_new += 1;
                continue;
            }
            let message = format!(
                "more than {CONDITIONS_MAX} conditions would be evaluated for every customer"
            );
            let advice = "segments and `qualify` triggers share this limit: move some conditions to a `where` or a `split`";
            file.problems.error(part.id_span.clone(), message, advice);
        }
    }
}
