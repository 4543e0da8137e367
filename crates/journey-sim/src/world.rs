//! The simulated cluster: its partitions, their shared time and the routing between them.

use std::cell::{Ref, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState};
use journey_model::Catalog;
use journey_types::{CustomerKey, PartitionId, TimeSpan, Timestamp};

use crate::options::SimOptions;
use crate::oracle::Oracle;
use crate::partition::Partition;
use crate::slots::Layout;

pub(crate) struct World {
    pub(crate) options: SimOptions,
    pub(crate) layout: Layout,
    /// The layout as clients know it. It can be several moves behind.
    pub(crate) routes: Layout,
    /// By partition ID.
    pub(crate) partitions: Vec<Partition>,
    pub(crate) oracle: Rc<RefCell<Oracle>>,
}

impl World {
    pub(crate) fn new(options: &SimOptions, catalog: &Arc<Catalog>) -> Self {
        let oracle = Rc::<RefCell<Oracle>>::default();
        oracle.borrow_mut().prints_journal = options.prints_journal;
        let partition = |id| {
            let id = PartitionId::new(id);
            Partition::new(id, options, Arc::clone(catalog), Rc::clone(&oracle), None)
        };
        Self {
            options: *options,
            layout: Layout::founded(options.n_partitions),
            routes: Layout::founded(options.n_partitions),
            partitions: (0..options.n_partitions).map(partition).collect(),
            oracle,
        }
    }

    /// Starts a resize, with empty new partitions.
    pub(crate) fn grow(&mut self, n_target: u32, catalog: &Arc<Catalog>) {
        for id in (self.layout.n_target..n_target).map(PartitionId::new) {
            let (catalog, oracle) = (Arc::clone(catalog), Rc::clone(&self.oracle));
            let new = Partition::new(id, &self.options, catalog, oracle, self.partitions.first());
            self.partitions.push(new);
        }
        self.layout.grow(n_target);
    }

    /// Lets a partition learn how many partitions own slots.
    pub(crate) fn count_partitions(&mut self, idx: usize) {
        self.partitions[idx].count_partitions(self.layout.slots.n_partitions());
    }

    pub(crate) fn oracle(&self) -> Ref<'_, Oracle> {
        self.oracle.borrow()
    }

    pub(crate) fn count(&self, what: &'static str) {
        self.oracle.borrow_mut().count(what);
    }

    /// The clock of clients.
    pub(crate) fn now(&self) -> Timestamp {
        self.partitions[0].now
    }

    pub(crate) fn owner_of(&mut self, customer: &CustomerKey) -> &mut Partition {
        &mut self.partitions[self.routes.partition_of(customer).get() as usize]
    }

    /// Submits commands as a node does: one submission for each partition.
    pub(crate) fn submit(&mut self, commands: impl IntoIterator<Item = (CustomerKey, Command)>) {
        let mut by_partition: BTreeMap<PartitionId, Vec<_>> = BTreeMap::new();
        for command in commands {
            let partition = self.routes.partition_of(&command.0);
            by_partition.entry(partition).or_default().push(command);
        }
        for (partition, commands) in by_partition {
            self.partitions[partition.get() as usize].submit(commands, None, None);
        }
    }

    /// Lets time pass, and wakes the partitions that are due.
    pub(crate) fn pass(&mut self, span: TimeSpan) {
        for partition in &mut self.partitions {
            partition.pass(span);
            partition.wake_if_due();
        }
    }

    /// Sets every clock. No time passes.
    pub(crate) fn set_clocks(&mut self, by: TimeSpan) {
        for partition in &mut self.partitions {
            partition.set_clock(by);
            partition.wake_if_due();
        }
    }

    /// Every state that a leader stores, with its partition.
    pub(crate) fn states(&self) -> Vec<(PartitionId, Arc<CustomerState>)> {
        let partitions = self.partitions.iter();
        let states = partitions.flat_map(|it| it.states().map(|state| (it.id, state)));
        states.collect()
    }
}
