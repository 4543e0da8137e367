//! The tests embedded in journeys, each on a partition of its own in virtual time.
//!
//! Messages are delivered by themselves; calls and tasks wait for an `outcome` that the test gives.
//! Nothing is left to chance: nobody is held out, experiments take their first arm and decisions go
//! by their score, unless the test says otherwise.

mod found;
mod requests;
mod world;

use std::sync::Arc;

use journey_model::{DocumentKind, EmbeddedTest};
use journey_partition::{IsOver, PartitionError};
use journey_types::{JourneyId, WorkspaceId};
use serde::Serialize;

use crate::compile::Compiled;
use crate::error::DryRunError;
use crate::sent_message::SentMessage;

use world::{Fault, World};

/// One test and what came of it.
#[derive(Debug, Clone, Serialize)]
pub struct Verdict {
    /// Where the test stands.
    pub file: String,
    /// The id of the journey or the `inbound_webhook` document that it tests.
    pub journey: String,
    /// Its name.
    pub name: String,
    /// `sent: expected […], found […]`, one for each thing that differs; none: it passed.
    pub differences: Vec<String>,
    /// What happened, one line a fact.
    pub journal: Vec<String>,
    /// What was sent.
    pub messages: Vec<SentMessage>,
}

impl Verdict {
    /// Whether everything is as the test expects.
    #[must_use]
    pub const fn has_passed(&self) -> bool {
        self.differences.is_empty()
    }
}

/// Runs every test of the documents, in the order of their journeys' ids, until `is_over` says that
/// nobody waits any more.
///
/// # Errors
/// When it is over before all are done, or the partition fails.
pub fn run_tests(compiled: &Compiled, is_over: &IsOver) -> Result<Vec<Verdict>, DryRunError> {
    let plans = compiled.catalog.journeys.keys();
    let plans = plans.filter_map(|journey| Some((journey, compiled.catalog.newest_plan(journey)?)));
    let tests =
        plans.flat_map(|(journey, plan)| plan.tests.iter().map(move |test| (journey, test)));
    let tests: Vec<(&JourneyId, &EmbeddedTest)> = tests.collect();
    let mut verdicts = Vec::with_capacity(tests.len());
    for (journey, test) in &tests {
        let verdict = verdict(compiled, journey, test, is_over).map_err(|error| {
            let PartitionError::Interrupted { at } = error else {
                return error.into();
            };
            DryRunError::StoppedTesting {
                n_done: verdicts.len(),
                n_tests: tests.len(),
                journey: journey.to_string(),
                name: test.name.clone(),
                at,
            }
        })?;
        verdicts.push(verdict);
    }
    verdicts.extend(webhook_verdicts(compiled));
    Ok(verdicts)
}

fn webhook_verdicts(compiled: &Compiled) -> Vec<Verdict> {
    let (catalog, kind) = (&compiled.catalog, DocumentKind::InboundWebhook);
    let mut verdicts = Vec::new();
    for (id, webhook) in catalog.inbound_webhooks.iter() {
        let schemas = &catalog.around(catalog.owners.of(kind, id.as_str())).schemas;
        for test in &webhook.tests {
            let (differences, journal) = test.run(webhook, schemas);
            verdicts.push(Verdict {
                file: file_of(compiled, kind, id.as_str()),
                journey: id.to_string(),
                name: test.name.clone(),
                differences,
                journal,
                messages: Vec::new(),
            });
        }
    }
    verdicts
}

fn file_of(compiled: &Compiled, kind: DocumentKind, id: &str) -> String {
    let mut documents = compiled.documents.iter();
    let document = documents.find(|it| it.kind == kind && it.id == id);
    document.map_or_else(String::new, |document| document.source_name.clone())
}

fn verdict(
    compiled: &Compiled,
    journey: &JourneyId,
    test: &EmbeddedTest,
    is_over: &IsOver,
) -> Result<Verdict, PartitionError> {
    let owners = &compiled.catalog.owners;
    let workspace = owners.of(DocumentKind::Journey, journey.as_str()).cloned();
    let workspace = workspace.unwrap_or_else(WorkspaceId::default_workspace);
    let own = compiled.catalog.within(&workspace);
    let mut drawn = own.as_drawn_by(journey, test);
    // Only the outer catalog has the stored format.
    drawn.stored_format = compiled.catalog.stored_format;
    let drawn = Arc::new(drawn);
    let mut world = World::new(&drawn, journey, workspace, test.start, is_over)?;
    let differences = match world.play(test) {
        Ok(()) => world.differences(&test.expect)?,
        Err(Fault::OfTest(fault)) => vec![fault],
        Err(Fault::OfPartition(error)) => return Err(error),
    };
    Ok(Verdict {
        file: file_of(compiled, DocumentKind::Journey, journey.as_str()),
        journey: journey.to_string(),
        name: test.name.clone(),
        differences,
        messages: world.messages(),
        journal: world.into_journal(),
    })
}

#[cfg(test)]
mod tests;
