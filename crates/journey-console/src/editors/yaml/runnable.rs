//! A text ready to run: its documents, with the published ones that they need around them.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_dry_run::Compiled;
use journey_model::{
    Catalog, CatalogError, DocumentKind, PublishedDocument, Severity, Source, StepKind, check,
};
use journey_types::{CatalogRevision, JourneyId};

use super::draft::FILE;

/// What a dry run runs on.
#[derive(Debug)]
pub(super) struct Runnable {
    pub(super) compiled: Compiled,
    /// Journeys that stand in the text. Others run only where these need them.
    pub(super) journeys: BTreeSet<JourneyId>,
    /// Contents that stand in the text or that its journeys send.
    pub(super) contents: BTreeSet<String>,
    /// The documents of the text that say how delimited files are read.
    pub(super) maps: Vec<Source>,
}

impl Runnable {
    /// Sets it up, or says why the text does not run though the node found no mistake in it.
    pub(super) fn new(text: &str, around: Vec<PublishedDocument>) -> Result<Self, String> {
        let cannot_run = |error: CatalogError| error.to_string();
        let revision = CatalogRevision::new(1);
        let published = Catalog::build(revision, &around).map_err(cannot_run)?;
        let report = check(&[Source::new(FILE, text)], &published);
        let mut mistakes = report.diagnostics.iter();
        if let Some(mistake) = mistakes.find(|it| it.severity == Severity::Error) {
            return Err(mistake.to_string());
        }
        let written = report.documents.into_iter();
        let written: Vec<PublishedDocument> = written.map(|it| it.published(1)).collect();
        let of_kind = |kind| written.iter().filter(move |document| document.kind == kind);
        let journeys = of_kind(DocumentKind::Journey);
        let journeys = journeys.filter_map(|document| JourneyId::new(&document.id).ok());
        let journeys: BTreeSet<JourneyId> = journeys.collect();
        let contents = of_kind(DocumentKind::Content).map(|document| document.id.clone());
        let mut contents: BTreeSet<String> = contents.collect();
        let maps = of_kind(DocumentKind::Map);
        let maps = maps.map(|document| Source::new(&document.source_name, &document.source));
        let maps = maps.collect();
        let documents = [around, written].concat();
        let mut catalog = Catalog::build(revision, &documents).map_err(cannot_run)?;
        keep_tests_of(&journeys, &mut catalog);
        contents.extend(
            journeys
                .iter()
                .flat_map(|journey| sent_by(&catalog, journey)),
        );
        let catalog = Arc::new(catalog);
        Ok(Self {
            compiled: Compiled { catalog, documents },
            journeys,
            contents,
            maps,
        })
    }
}

/// Published journeys were tested when they were written.
fn keep_tests_of(journeys: &BTreeSet<JourneyId>, catalog: &mut Catalog) {
    let others = Arc::make_mut(&mut catalog.journeys).iter_mut();
    for (_, versions) in others.filter(|(journey, _)| !journeys.contains(*journey)) {
        for plan in versions.versions.values_mut() {
            Arc::make_mut(plan).tests.clear();
        }
    }
}

/// The contents that the newest version of a journey sends.
fn sent_by(catalog: &Catalog, journey: &JourneyId) -> Vec<String> {
    let plan = catalog.newest_plan(journey);
    let steps = plan.iter().flat_map(|plan| &plan.steps);
    let mut sent: Vec<String> = Vec::new();
    for step in steps {
        if let StepKind::Message(message) = &step.kind {
            let content = message.content.to_string();
            if !sent.contains(&content) {
                sent.push(content);
            }
        }
    }
    sent
}
