//! Global variables that published journeys read, and that a new `context` document lacks.

use std::collections::BTreeSet;

use journey_types::JourneyId;

use super::File;
use crate::catalog::Catalog;
use crate::document::Document;

/// Reports removed variables that are still in use. One document declares all global variables.
pub(super) fn reject_removed_variables(files: &mut [File<'_>], published: &Catalog) {
    let replaced: BTreeSet<JourneyId> = files.iter().flat_map(File::journey_ids).collect();
    let kept = published.journeys.keys();
    let kept = kept.filter(|journey| !replaced.contains(*journey));
    let kept = kept.filter_map(|journey| published.newest_plan(journey));
    let read: Vec<(&JourneyId, &String)> = kept
        .flat_map(|plan| {
            let expressions = plan.expressions().into_iter();
            let names = expressions.flat_map(|it| &it.dependencies().context);
            names.map(|name| (&plan.journey, name))
        })
        .collect();
    for file in files {
        for part in &file.parts {
            let Some(Document::Context(context)) = &part.document else {
                continue;
            };
            let is_lost = |name: &str| {
                published.context.declared.facts.contains_key(name)
                    && !context.facts.contains_key(name)
            };
            let mut told = BTreeSet::new();
            for (journey, name) in read.iter().filter(|(_, name)| is_lost(name)) {
                if !told.insert(*name) {
                    continue;
                }
                let message =
                    format!("`{journey}` reads `context.{name}`, which is no longer declared");
                let advice =
                    "one `context` document declares all global variables: keep the variable in it";
                file.problems.error(part.id_span.clone(), message, advice);
            }
        }
    }
}
