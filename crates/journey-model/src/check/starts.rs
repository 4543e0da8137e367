//! Journeys that start others which cannot be started so.

use super::File;
use crate::document::Document;
use crate::{Catalog, Plan, StepKind};

pub(super) fn refuse_misfits(files: &mut [File<'_>], published: &Catalog) {
    let parts = files
        .iter()
        .enumerate()
        .flat_map(|(at, file)| file.parts.iter().map(move |part| (at, part)));
    let plans = parts.filter_map(|(at, part)| {
        if let Some(Document::Journey(plan)) = &part.document {
            Some((at, part, &**plan))
        } else {
            None
        }
    });
    let mut found = Vec::new();
    for (at, part, plan) in plans.clone() {
        for step in &plan.steps {
            let StepKind::StartJourney(start) = &step.kind else {
                continue;
            };
            let checked = plans
                .clone()
                .map(|(.., it)| it)
                .find(|it| it.journey == start.journey);
            let started: Option<&Plan> =
                checked.or_else(|| published.newest_plan(&start.journey).map(|it| &**it));
            found.extend(started.and_then(|it| start.misfit(it)).map(|why| {
                (
                    at,
                    part.id_span.clone(),
                    format!("step `{}`: {why}", step.id),
                )
            }));
        }
    }
    for (at, span, message) in found {
        files[at].problems.error(span, message, "give it one");
    }
}
