//! Operations in scripts: `ask { pause: visit }, { … }` as a change-set lists them, `revert NUMBER`,
//! `cancel NUMBER`, `promote JOURNEY`.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{
    CanarySettings, Directive, DocumentKind, Instruction, Operation, OperationDraft, Source,
    read_change_set,
};
use journey_types::{DefinitionVersion, JourneyId, StepId, StoredFormat, TimeSpan, Verb};

use super::World;
use crate::reporting::JourneyCounts;

impl World {
    pub(super) fn operate(&mut self, verb: &str, words: &str) {
        match verb {
            "revert" => self.begin(|draft| draft.revert(words.parse().unwrap())),
            "promote" => self
                .begin(|draft| draft.add(Directive::of_all(words.parse().unwrap(), Verb::Promote))),
            "cancel" => {
                let mut operation =
                    Operation::clone(&self.catalog.operations[&words.parse().unwrap()]);
                operation.cancelled = Some(Instruction::new(self.now, "ops"));
                let controls = operation.controls_after_cancel(&self.catalog);
                for (journey, control) in controls {
                    let (source, hash) = control.to_document();
                    self.store(DocumentKind::Control, journey.as_str(), source, hash);
                }
                let (source, hash) = operation.to_document();
                self.store(
                    DocumentKind::Operations,
                    &operation.document_id(),
                    source,
                    hash,
                );
            }
            _ => {
                let file = Source::new(
                    "set.yaml",
                    format!("change_set: test\nchanges: [ {words} ]"),
                );
                let mut changes = read_change_set(&file).unwrap().directives.into_iter();
                self.begin(|draft| changes.try_for_each(|it| draft.add(it.try_into()?)));
            }
        }
    }

    /// Publishes a new journey version as an operation, to all customers or a canary of that size.
    pub(crate) fn edit(&mut self, journey: &str, yaml: &str, canary: Option<&str>) {
        let journey = JourneyId::new(journey).unwrap();
        let live = self.catalog.journeys[&journey].newest;
        self.publish(yaml);
        let canary = canary.map(|size| CanarySettings {
            size: size.parse().unwrap(),
            bake: TimeSpan::ZERO,
        });
        self.begin(|draft| {
            draft.publish(&journey, live, canary);
            Ok(())
        });
    }

    /// Resumes a journey and discards its pending entries.
    pub(crate) fn resume_skipping(&mut self, journey: &str) {
        self.begin(|draft| {
            draft.add(Directive::of_all(journey.parse().unwrap(), Verb::Resume))?;
            draft.skip_pending_entries();
            Ok(())
        });
    }

    /// The number of the newest operation.
    pub(crate) fn n_operations(&self) -> u32 {
        self.catalog.operations.keys().max().copied().unwrap_or(0)
    }

    fn begin(&mut self, ask: impl FnOnce(&mut OperationDraft<'_>) -> Result<(), String>) {
        let catalog = Arc::clone(&self.catalog);
        let mut draft = OperationDraft::new(&catalog, Instruction::new(self.now, "ops"));
        if let Err(reason) = ask(&mut draft) {
            return self.note(&format!("refused: {reason}"));
        }
        for (journey, control) in draft.changed_controls() {
            let (source, hash) = control.to_document();
            self.store(DocumentKind::Control, journey.as_str(), source, hash);
        }
        for (journey, version) in &draft.republished {
            let key = (DocumentKind::Journey, journey.as_str());
            let mut documents = self.documents.iter();
            let earlier = documents
                .find(|it| (it.kind, it.id.as_str()) == key && it.version == version.get());
            let earlier = earlier.unwrap().clone();
            self.store(earlier.kind, &earlier.id, earlier.source, earlier.hash);
        }
        let (source, hash) = draft.operation.to_document();
        self.store(
            DocumentKind::Operations,
            &draft.operation.document_id(),
            source,
            hash,
        );
    }

    /// The counts that a partition would keep for this customer.
    pub(crate) fn counts(&self) -> BTreeMap<(JourneyId, DefinitionVersion), JourneyCounts> {
        let mut counts = BTreeMap::<_, JourneyCounts>::new();
        for fact in &self.facts {
            for (journey, version, count) in fact.body.meta().counts() {
                let counts = counts.entry((journey.clone(), version)).or_default();
                counts.record(count, &self.state.key, fact.stamp, StoredFormat::NEWEST);
            }
        }
        counts
    }

    /// Asserts that the facts alone determine the count at each step, after any operation.
    pub(super) fn assert_positions_are_counted(&self) {
        if self.catalog.operations.is_empty()
            && !self
                .facts
                .iter()
                .any(|it| matches!(it.body, crate::kernel::FactBody::Branch(_)))
        {
            return;
        }
        for ((journey, version), counts) in self.counts() {
            let inside = self.state.instances.values();
            let inside =
                inside.filter(|it| it.journey == journey && it.version == version && !it.held_out);
            let inside: Vec<_> = inside.collect();
            let n_parked = inside.iter().filter(|it| it.parked.is_some()).count();
            let n_roots = inside.iter().filter(|it| it.parent.is_none()).count();
            let expected = (n_roots.saturating_sub(n_parked) as u64, n_parked as u64);
            assert_eq!(
                (counts.active(), counts.parked()),
                expected,
                "{}",
                self.journal()
            );
            let n_at = |step: &StepId| inside.iter().filter(|it| it.step == *step).count() as u64;
            assert!(
                counts
                    .steps
                    .iter()
                    .all(|(step, it)| it.entered == it.left + n_at(step)),
                "{}",
                self.journal()
            );
        }
    }
}
