//! After thousands of publishes of one journey, only the versions in use and the counter totals
//! remain.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_customer::reporting::JourneyCounts;
use journey_model::{Catalog, DocumentKind, PublishedDocument};
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{CrashPoint, MemoryEngine};
use journey_types::{CatalogRevision, DefinitionVersion, JourneyId, TimeSpan};

use super::{AnsweredEffects, SoloOptions, SoloPartition, buy, options};
use crate::core::Input;

const N_PUBLISHES: u32 = 2_000;
const JOURNEY: &str = "
journey: lapse
entry: [ { event: purchase } ]
steps: { wait: { delay: 30d } }
";
/// The versions that a customer enters.
const ENTERED: [u32; 3] = [1, 700, 1_300];

/// A partition whose journey is published again and again.
struct World {
    engine: MemoryEngine,
    solo: SoloPartition,
    catalog: Arc<Catalog>,
    documents: Vec<PublishedDocument>,
    n_published: u32,
}

fn journey() -> JourneyId {
    JourneyId::new("lapse").unwrap()
}

impl World {
    fn new() -> Self {
        let engine = MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX);
        let catalog = Arc::new(Catalog::default());
        Self {
            solo: open(&engine, &catalog),
            engine,
            catalog,
            documents: Vec::new(),
            n_published: 0,
        }
    }

    /// Publishes the next version and retires unused versions, as a node does.
    fn publish(&mut self) {
        let unused = self.unused();
        let is_unused = |document: &PublishedDocument| {
            unused.contains(&(journey(), DefinitionVersion::new(document.version)))
        };
        self.documents.retain(|document| !is_unused(document));
        self.n_published += 1;
        let number = self.n_published;
        self.documents.push(PublishedDocument {
            kind: DocumentKind::Journey,
            id: journey().to_string(),
            version: number,
            hash: format!("{number:064}"),
            source_name: "test.yaml".to_owned(),
            source: format!("{JOURNEY}title: version {number}\n"),
        });
        let revision = CatalogRevision::new(number.into());
        self.catalog = Arc::new(Catalog::build(revision, &self.documents).unwrap());
        let offered = Input::CatalogOffered(Arc::clone(&self.catalog));
        self.solo.input(offered).unwrap();
    }

    fn unused(&self) -> BTreeSet<(JourneyId, DefinitionVersion)> {
        let replica = self.solo.replica();
        replica.lock().look_for_unused(&self.catalog);
        while crate::Replica::look_on(replica, 2).unwrap() {}
        replica.lock().unused_versions().clone()
    }

    fn versions(&self) -> Vec<u32> {
        let versions = self.catalog.journeys[&journey()].versions.keys();
        versions.map(|version| version.get()).collect()
    }

    /// Counts over all versions, and how many rows of them there are.
    fn counts(&self) -> (JourneyCounts, usize) {
        let replica = self.solo.replica().lock();
        let mut sum = JourneyCounts::default();
        for counts in replica.counts().values() {
            sum.add(counts);
        }
        (sum, replica.counts().len())
    }

    /// Simulates a power failure, and restarts with the newest catalog.
    fn crash(&mut self) {
        self.engine = self.engine.crash(CrashPoint::Written);
        self.solo = open(&self.engine, &self.catalog);
    }
}

fn open(engine: &MemoryEngine, catalog: &Arc<Catalog>) -> SoloPartition {
    let options = SoloOptions {
        catalog: Arc::clone(catalog),
        ..options(AnsweredEffects::Nothing)
    };
    SoloPartition::open(options, Arc::new(engine.clone())).unwrap()
}

#[test]
fn thousands_of_publishes_leave_what_somebody_needs() {
    let mut world = World::new();
    for number in 1..=N_PUBLISHES {
        world.publish();
        if ENTERED.contains(&number) {
            buy(&mut world.solo, &format!("c{number}"), "1");
        }
        if number.is_multiple_of(100) {
            // Rejected, because the first instance is still active. The rejection counts for the
            // newest version.
            buy(&mut world.solo, "c1", &format!("again {number}"));
            world.solo.checkpoint().unwrap();
        }
    }
    let [first, second, third] = ENTERED;
    let newest = [N_PUBLISHES - 1, N_PUBLISHES];
    assert_eq!(
        world.versions(),
        [first, second, third, newest[0], newest[1]]
    );
    let (counts, n_rows) = world.counts();
    assert_eq!((counts.entered, counts.active()), (3, 3));
    assert_eq!(counts.entries_refused["conflict"], 20);
    assert!(n_rows <= ENTERED.len() + 3, "{n_rows} rows of counts");
    world.solo.checkpoint().unwrap();
    world.crash();
    assert_eq!(world.counts(), (counts, n_rows));

    // Active instances complete on their own versions, which then become unused too.
    let end = world.solo.now().plus(TimeSpan::from_days(31));
    world.solo.advance_to(end).unwrap();
    let (counts, _) = world.counts();
    assert_eq!((counts.entered, counts.completed), (3, 3));
    world.publish();
    assert_eq!(world.versions(), [N_PUBLISHES, N_PUBLISHES + 1]);
    assert_eq!(world.counts().0, counts);
    world.solo.checkpoint().unwrap();
    world.crash();
    assert_eq!(world.counts().0, counts);
}
