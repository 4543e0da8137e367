//! Compiles a text together with the published documents that it needs.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_dry_run::Compiled;
use journey_model::{
    Catalog, CatalogError, DocumentKind, PublishedDocument, Severity, Source, StepKind, check,
};
use journey_types::{CatalogRevision, JourneyId};

use super::draft::FILE;

/// The input of a dry run.
#[derive(Debug)]
pub(super) struct Runnable {
    pub(super) compiled: Compiled,
    /// The journeys that the text defines. Others run only if these need them.
    pub(super) journeys: BTreeSet<JourneyId>,
    /// The contents that the text defines, or that its journeys send.
    pub(super) contents: BTreeSet<String>,
    /// The text's `map` documents, which describe delimited files.
    pub(super) maps: Vec<Source>,
}

impl Runnable {
    /// Compiles the text. This can fail although the node's check found no errors.
    pub(super) fn new(text: &str, around: Vec<PublishedDocument>) -> Result<Self, String> {
        let cannot_run = |error: CatalogError| error.to_string();
        let revision = CatalogRevision::new(1);
        let published = Catalog::build(revision, &around).map_err(cannot_run)?;
        let report = check(&[Source::new(FILE, text)], &published);
        let mut diagnostics = report.diagnostics.iter();
        if let Some(error) = diagnostics.find(|it| it.severity == Severity::Error) {
            return Err(error.to_string());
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

/// Removes the tests of other journeys, which ran when those were published.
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
