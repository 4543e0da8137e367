//! A merge can bring a journey version to a partition whose counts do not show it.

use std::sync::Arc;

use journey_customer::kernel::RelayBody;
use journey_model::{Catalog, DocumentKind, PublishedDocument};
use journey_storage::CrashPoint;
use journey_types::{CatalogRevision, DefinitionVersion, TimeSpan};

use super::{Partition, Simulation, key, partition_of};
use crate::{Checkpointer, Input, Replica};

const CART: &str = "
journey: cart
entry: [ { event: cart } ]
goals: [ { id: bought, event: order, within: 7d } ]
steps: { wait: { delay: 1d } }
";
/// The visitor, `bob` and `cy` are in three different partitions.
const VISITOR: &str = "anonymous:0";

impl Simulation {
    /// The visitor is in version 1, and version 2 is live.
    fn with_superseded_cart() -> Self {
        let mut world = Self::new(0, false);
        world.is_calm = true;
        world.publish_cart(1);
        world.send(VISITOR, "cart", 1, [].into());
        world.publish_cart(2);
        world
    }

    fn publish_cart(&mut self, newest: u32) {
        let documents: Vec<_> = (1..=newest)
            .map(|version| PublishedDocument {
                kind: DocumentKind::Journey,
                id: "cart".to_owned(),
                version,
                hash: format!("{version:064}"),
                source_name: "cart.yaml".to_owned(),
                source: CART.to_owned(),
            })
            .collect();
        let revision = CatalogRevision::new(self.catalog.revision.get() + 1);
        self.catalog = Arc::new(Catalog::build(revision, &documents).unwrap());
        for at in 0..self.partitions.len() {
            let offered = Input::CatalogOffered(Arc::clone(&self.catalog));
            self.run(at, [offered].into());
        }
    }

    /// Requests a merge, and delivers the messages of all senders except `stalled`.
    fn merge(&mut self, id: &str, into: &str, stalled: Option<&str>) {
        let body = RelayBody::merge(&key(id).customer, &key(into).customer);
        self.ask(id, body);
        loop {
            self.senders
                .retain(|it| Some(it.customer.as_str()) != stalled);
            if self.senders.is_empty() {
                return;
            }
            self.tick();
        }
    }

    fn restart_partition_of(&mut self, id: &str) {
        let at = partition_of(id);
        let partition = &mut self.partitions[at];
        Checkpointer.run_to_completion(&partition.replica).unwrap();
        let disk = partition.disk.crash(CrashPoint::Written);
        *partition = Partition::open(disk, std::mem::take(&mut partition.log), false);
        self.run(at, self.lead());
    }

    /// The versions that the customer's partition reports as unused, before and after its scan.
    fn unused_in_partition_of(&self, id: &str) -> [Vec<u32>; 2] {
        let replica = &self.partitions[partition_of(id)].replica;
        let unused = || {
            let replica = replica.lock();
            let versions = replica.unused_versions().iter().map(|it| it.1);
            versions.map(DefinitionVersion::get).collect()
        };
        replica.lock().look_for_unused(&self.catalog);
        let before = unused();
        while Replica::look_on(replica, 2).unwrap() {}
        [before, unused()]
    }

    fn expect_needed_in_partition_of(&mut self, id: &str) {
        let none: [Vec<u32>; 2] = Default::default();
        assert_eq!(self.unused_in_partition_of(id), none);
        self.restart_partition_of(id);
        assert_eq!(self.unused_in_partition_of(id), none, "after a restart");
    }
}

#[test]
fn a_forwarded_instance_keeps_its_version() {
    let mut world = Simulation::with_superseded_cart();
    assert_eq!(world.unused_in_partition_of("bob"), [[1], [1]]);
    world.merge("bob", "cy", None);
    world.merge(VISITOR, "bob", Some("bob"));
    assert!(world.states().iter().all(|it| it.instances.is_empty()));
    world.expect_needed_in_partition_of("bob");
}

#[test]
fn a_merged_goal_window_keeps_its_version_until_it_closes() {
    let mut world = Simulation::with_superseded_cart();
    world.now = world.now.plus(TimeSpan::from_days(2));
    world.run(partition_of(VISITOR), [Input::Wake].into());
    assert!(world.states().iter().all(|it| it.instances.is_empty()));
    world.merge(VISITOR, "bob", None);
    world.expect_needed_in_partition_of("bob");

    world.now = world.now.plus(TimeSpan::from_days(8));
    world.send("bob", "seen", 2, [].into());
    assert_eq!(world.unused_in_partition_of("bob"), [vec![], vec![1]]);
}

#[test]
fn only_versions_from_before_a_restart_need_a_scan() {
    let mut world = Simulation::with_superseded_cart();
    world.restart_partition_of("bob");
    assert_eq!(world.unused_in_partition_of("bob"), [vec![], vec![1]]);
    world.publish_cart(4);
    let unused = world.unused_in_partition_of("bob");
    assert_eq!(unused, [vec![1, 3], vec![1, 2, 3]]);
}
