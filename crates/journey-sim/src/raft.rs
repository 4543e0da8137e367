//! Real openraft groups with the node's real partitions, on an in-memory network in virtual time.
//!
//! The seed fixes the faults and the traffic. It does not fix openraft's election timeouts, the
//! branch order of `select!` or the timing of blocking tasks, so two runs of a seed can differ.

mod client;
mod faults;
mod ledger;
mod node;
mod pauses;
mod reconciler;
mod resizing;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use journey_types::PartitionId;
use parking_lot::Mutex;
use rand::SeedableRng as _;
use rand::rngs::SmallRng;

use self::client::Client;
use self::ledger::{Ledger, N_NODES, N_PARTITIONS, SharedLedger};
use self::node::{Machine, Surroundings};
use self::resizing::Resizer;
use crate::network::Network;
use crate::options::{Flaw, SimOptions};
use crate::runtime::TICK;
use crate::scenario::Violation;
use crate::slots::Layout;

/// The virtual time of the safety phase without its pauses, per step of [`SimOptions::n_steps`].
const TIME_PER_STEP: Duration = Duration::from_millis(20);
/// The virtual time in which a cluster without faults must converge. It exceeds the timeouts of a
/// stalled snapshot and of a membership change.
const CONVERGENCE_TIME_MAX: Duration = Duration::from_secs(90);

/// Runs one seed of the Raft simulation. Returns how often each fault and each kind of work
/// happened.
///
/// # Errors
/// The [`Violation`].
pub fn simulate_raft(options: &SimOptions) -> Result<BTreeMap<&'static str, u64>, Violation> {
    Violation::catch("raft", options.seed, || {
        let mut run = Run::new(options);
        run.converge()?;
        if options.flaw == Some(Flaw::DisksRolledBack) {
            run.roll_back_disks()?;
        } else {
            run.layout.grow(N_PARTITIONS);
            run.serve_with_pauses(TIME_PER_STEP * options.n_steps)?;
        }
        run.heal();
        run.converge()?;
        run.client
            .check(&run.machines, &run.layout, &run.ledger.lock())?;
        let mut counts = run.ledger.lock().counts.clone();
        counts.insert("connection lost", run.network.n_connections_lost());
        Ok(counts)
    })
}

struct Run {
    rng: SmallRng,
    /// The virtual time since the start.
    now: Duration,
    machines: Vec<Machine>,
    network: Network,
    ledger: SharedLedger,
    client: Client,
    /// The first partition starts with all slots.
    layout: Layout,
    resizer: Resizer,
    /// Slot moves wait during a pause. They would keep the groups awake, and finish without faults.
    is_paused: bool,
}

impl Run {
    fn new(options: &SimOptions) -> Self {
        let ledger = Arc::new(Mutex::new(Ledger::new(options.prints_journal)));
        let network = Network::new(options.seed);
        let machine = |id| {
            let surroundings = Surroundings {
                network: network.clone(),
                ledger: Arc::clone(&ledger),
            };
            Machine::new(id, options, surroundings)
        };
        Self {
            rng: SmallRng::seed_from_u64(options.seed),
            now: Duration::ZERO,
            machines: (0..N_NODES).map(machine).collect(),
            client: Client::new(options),
            layout: Layout::founded(1),
            resizer: Resizer::default(),
            is_paused: false,
            network,
            ledger,
        }
    }

    /// Sends traffic for a while, and calls `disturb` before each tick.
    fn serve(&mut self, span: Duration, disturb: fn(&mut Self)) -> Result<(), String> {
        let end = self.now + span;
        while self.now < end {
            disturb(self);
            self.client.generate(&self.machines, &self.ledger, self.now);
            self.tick()?;
        }
        Ok(())
    }

    fn tick(&mut self) -> Result<(), String> {
        self.client
            .step(&self.machines, &self.layout, &self.ledger, self.now);
        if !self.is_paused {
            self.resize_step()?;
        }
        self.now += TICK;
        self.ledger.lock().now = self.now;
        for machine in &mut self.machines {
            machine.run_until(self.now);
        }
        self.ledger.lock().violation.take().map_or(Ok(()), Err)
    }

    /// Runs until every request is answered, every replica is in place and all of them are idle.
    fn converge(&mut self) -> Result<(), String> {
        let deadline = self.now + CONVERGENCE_TIME_MAX;
        while self.now < deadline {
            self.tick()?;
            let is_placed = self.ledger.lock().placements.iter().all(|it| it.is_settled);
            let mut partitions = (0..N_PARTITIONS).map(PartitionId::new);
            if is_placed
                && self.client.is_idle()
                && partitions.all(|it| self.is_drained(it))
                && !self.layout.is_resizing
            {
                return Ok(());
            }
        }
        let nodes: Vec<String> = self.machines.iter().map(Machine::describe).collect();
        Err(format!(
            "no convergence within {CONVERGENCE_TIME_MAX:?} without faults: {:?} {:?}\n{}",
            self.layout,
            self.ledger.lock().placements,
            nodes.join("\n")
        ))
    }

    /// Whether exactly the voters run, have applied the same entries, and have no instance or
    /// effect left.
    fn is_drained(&self, partition: PartitionId) -> bool {
        let locals: Vec<_> = self
            .machines
            .iter()
            .filter_map(|it| it.local(partition))
            .collect();
        let running: BTreeSet<_> = locals.iter().map(|it| it.group.replica()).collect();
        let last_index = locals.iter().map(|it| it.group.metrics().last_index).max();
        let voters = self.ledger.lock().placement(partition).voters.clone();
        running == voters
            && locals.iter().any(|it| it.handle.leads())
            && locals.iter().all(|local| {
                let effects = local.replica.lock().open_effects(None, 1);
                let n_active: u64 = local
                    .replica
                    .lock()
                    .counts()
                    .values()
                    .map(|it| it.active())
                    .sum();
                Some(local.group.applied_index()) == last_index
                    && n_active == 0
                    && effects.is_ok_and(|it| it.is_empty())
            })
    }
}

#[cfg(test)]
mod tests;
