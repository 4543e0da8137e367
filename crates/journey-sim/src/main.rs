//! `cargo xtask sim`: runs seeds of a simulation and prints the violations.

use std::collections::BTreeMap;
use std::process::ExitCode;

use clap::{Parser, ValueEnum};
use journey_sim::{
    Faults, Flaw, SimOptions, Storage, Violation, simulate, simulate_nodes, simulate_raft,
};

/// Runs a simulation under seeded faults.
#[derive(Debug, Parser)]
struct Arguments {
    /// The simulation to run.
    #[arg(long, value_enum, default_value_t = Ring::Partition)]
    ring: Ring,
    /// Run only this seed. A deterministic simulation runs twice, and the runs are compared.
    #[arg(long)]
    seed: Option<u64>,
    /// The number of seeds.
    #[arg(long, default_value_t = 1_000)]
    seeds: u64,
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// The steps with faults in each run.
    #[arg(long)]
    steps: Option<u32>,
    /// The storage layout. By default, the seed chooses it.
    #[arg(long, value_enum)]
    storage: Option<Storage>,
    /// Leave out faults or parts of the workload, to narrow down a failure.
    #[arg(long, value_enum, value_delimiter = ',')]
    without: Vec<Part>,
    /// Inject a bug, which an invariant should find.
    #[arg(long, value_enum)]
    flaw: Option<Flaw>,
    /// Print each fact. With `--ring raft`, print each fault and election. With `--ring nodes`,
    /// print each fault and the logs of the nodes.
    #[arg(long)]
    trace: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Ring {
    /// One partition. Deterministic.
    Partition,
    /// Several partitions with merges, erasures, bulk operations, jobs and resizes. Deterministic.
    Cluster,
    /// Real Raft groups on an in-memory network. Nearly deterministic.
    Raft,
    /// Whole nodes with their API and all jobs, on the same network. Nearly deterministic.
    Nodes,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Part {
    Faults,
    Panics,
    ClockFaults,
    Merges,
    Splits,
    Erasures,
    Addresses,
    Operations,
    Jobs,
    Sources,
    Resizes,
    DistantTimers,
    MoverFaults,
}

type Counts = BTreeMap<&'static str, u64>;

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let seeds = match arguments.seed {
        Some(seed) => seed..seed + 1,
        None => arguments.from..arguments.from + arguments.seeds,
    };
    let (mut sums, mut n_failed) = (Counts::new(), 0_u64);
    for seed in seeds.clone() {
        match arguments.run(seed) {
            Ok(counts) => counts
                .into_iter()
                .for_each(|(what, n)| *sums.entry(what).or_default() += n),
            Err(violation) => {
                eprintln!("{violation}");
                n_failed += 1;
            }
        }
    }
    eprintln!(
        "{sums:?}\n{} seeds, {n_failed} failed",
        seeds.end - seeds.start
    );
    if n_failed == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

impl Arguments {
    fn run(&self, seed: u64) -> Result<Counts, String> {
        let mut options = self.options(seed);
        let text = |violation: Violation| format!("{violation}{}", self.scenario_flags());
        let summary = match self.ring {
            Ring::Raft => return simulate_raft(&options).map_err(text),
            Ring::Nodes => return simulate_nodes(&options).map_err(text),
            Ring::Partition | Ring::Cluster => simulate(&options).map_err(text)?,
        };
        options.prints_journal = false;
        if self.seed.is_some() && simulate(&options).map_err(text)? != summary {
            return Err(format!("seed {seed}: two runs differ"));
        }
        Ok(summary.counts)
    }

    /// The flags that a repeat of a seed needs, each with a leading space.
    fn scenario_flags(&self) -> String {
        let steps = self.steps.map(|n| format!(" --steps {n}"));
        let storage = self.storage.iter().map(|it| flag("storage", it));
        let without = self.without.iter().map(|it| flag("without", it));
        let flaw = self.flaw.iter().map(|it| flag("flaw", it));
        let flags = steps.into_iter().chain(storage).chain(without).chain(flaw);
        flags.collect()
    }

    fn options(&self, seed: u64) -> SimOptions {
        let mut options = match self.ring {
            Ring::Cluster => SimOptions::of_cluster(seed),
            Ring::Partition | Ring::Raft | Ring::Nodes => SimOptions::of_seed(seed),
        };
        options.n_steps = self.steps.unwrap_or(options.n_steps);
        options.storage = self.storage.unwrap_or(options.storage);
        (options.flaw, options.prints_journal) = (self.flaw, self.trace);
        let (faults, workload) = (&mut options.faults, &mut options.workload);
        for part in &self.without {
            match part {
                Part::Faults => *faults = Faults::NONE,
                Part::Panics => faults.panics = false,
                Part::ClockFaults => (faults.clock_steps, faults.clock_jumps) = (false, false),
                Part::Merges => workload.merges = false,
                Part::Splits => workload.splits = false,
                Part::Erasures => workload.erasures = false,
                Part::Addresses => workload.addresses = false,
                Part::Operations => workload.operations = false,
                Part::Jobs => workload.jobs = false,
                Part::Sources => workload.sources = false,
                Part::Resizes => workload.resizes = false,
                Part::DistantTimers => workload.distant_timers = false,
                Part::MoverFaults => faults.movers = false,
            }
        }
        options
    }
}

fn flag(name: &str, value: &impl ValueEnum) -> String {
    let value = value.to_possible_value().expect("clap has parsed it");
    format!(" --{name} {}", value.get_name())
}
