//! Publishes and retires the documents of a script.

use std::sync::Arc;

use journey_model::{
    Catalog, ContextValue, DocumentKind, Instruction, PublishedDocument, Source, check,
};
use journey_types::{CatalogRevision, JourneyId, TimeSpan};

use super::{World, read_value};

impl World {
    /// Publishes documents, as new versions where their ids are known.
    pub(crate) fn publish(&mut self, yaml: &str) {
        let report = check(&[Source::new("test.yaml", yaml)], &self.catalog);
        assert!(report.is_publishable(), "{}", report.render());
        for document in report.documents {
            let version = self.next_version(document.kind, &document.id);
            self.documents.push(PublishedDocument {
                kind: document.kind,
                id: document.id,
                version,
                hash: document.hash,
                source_name: document.source_name,
                source: document.source,
            });
        }
        self.rebuild();
    }

    fn next_version(&self, kind: DocumentKind, id: &str) -> u32 {
        let versions = self.documents.iter();
        let versions = versions.filter(|known| known.kind == kind && known.id == id);
        versions.map(|known| known.version).max().unwrap_or(0) + 1
    }

    fn rebuild(&mut self) {
        let revision = CatalogRevision::new(self.catalog.revision.get() + 1);
        self.catalog = Arc::new(Catalog::build(revision, &self.documents).unwrap());
        self.may_be_behind = true;
    }

    /// Retires versions of journeys that are superseded and that this customer does not need.
    pub(super) fn retire(&mut self) {
        let superseded = self.catalog.superseded(self.now);
        let needed = self.state.needed_versions(self.now);
        let needed: Vec<_> = needed
            .map(|(journey, version)| (journey.as_str(), version.get()))
            .collect();
        let n_before = self.documents.len();
        self.documents.retain(|document| {
            let key = (document.id.as_str(), document.version);
            document.kind != DocumentKind::Journey
                || !superseded
                    .iter()
                    .any(|(id, version)| (id.as_str(), version.get()) == key)
                || needed.contains(&key)
        });
        if self.documents.len() < n_before {
            self.rebuild();
        }
    }

    /// The versions of a journey that are not retired.
    pub(crate) fn versions(&self, journey: &str) -> Vec<u32> {
        let journey = &self.catalog.journeys[&JourneyId::new(journey).unwrap()];
        let versions = journey.versions.keys();
        versions.map(|version| version.get()).collect()
    }

    /// Pauses, resumes or stops a journey.
    pub(crate) fn instruct(&mut self, verb: &str, journey: &str) {
        let id = JourneyId::new(journey).unwrap();
        let control = self.catalog.controls.get(&id).cloned().unwrap_or_default();
        let instruction = Instruction::new(self.now, "ops");
        let changed = match verb {
            "pause" => control.pause(instruction),
            "resume" => control.resume(self.now),
            "close" => control.stop(false, instruction),
            _ => control.stop(true, instruction),
        };
        let Some(changed) = changed else {
            self.note("nothing to change");
            return;
        };
        let (source, hash) = changed.to_document();
        self.store(DocumentKind::Control, journey, source, hash);
    }

    /// Sets a global variable.
    pub(super) fn set(&mut self, words: &str) {
        let words: Vec<&str> = words.split(' ').collect();
        let span = words.get(2).map(|span| TimeSpan::parse(span).unwrap());
        let (fact, value) = (words[0], words[1]);
        let value = ContextValue {
            value: read_value(value),
            until: span.map(|span| self.now.plus(span)),
            said: Instruction::new(self.now, "ops"),
        };
        let (source, hash) = value.to_document();
        self.store(DocumentKind::ContextValue, fact, source, hash);
    }

    pub(super) fn store(&mut self, kind: DocumentKind, id: &str, source: String, hash: String) {
        let version = self.next_version(kind, id);
        self.documents.push(PublishedDocument {
            kind,
            id: id.to_owned(),
            version,
            hash,
            source_name: "journeyctl".to_owned(),
            source,
        });
        self.rebuild();
    }
}
