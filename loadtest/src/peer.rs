//! Measures the do-it-yourself alternative in the same run: the equivalent workload as transactions
//! in a tuned PostgreSQL. Each transaction is durable before its response.

mod postgres;

use std::fmt;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};

pub(crate) use self::postgres::Postgres;
use crate::scenario::{Extent, PeerWork, PhaseKind, Scenario};

/// Clients that send batches. On two cores, more clients only add row lock contention.
const BATCH_CLIENTS: u32 = 8;
/// Concurrent clients that poll for due timers.
const POLLERS: u32 = 4;
/// Timers that a poller takes in one transaction.
const TIMERS_PER_POLL: u32 = 1_000;
/// Duration of the unmeasured warm-up, which plans the queries and loads pages into the cache.
const WARM_UP_SECONDS: u32 = 1;

/// The results of the system that journeyd is compared with.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct PeerResults {
    /// The system's name and version.
    pub(crate) name: String,
    /// A description of how the load was applied.
    pub(crate) method: String,
    /// Events, or timers, per second.
    pub(crate) events_per_second: f64,
}

impl fmt::Display for PeerResults {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, rate) = (&self.name, self.events_per_second);
        write!(formatter, "{name} ({rate:.0}/s; {})", self.method)
    }
}

/// Starts a temporary PostgreSQL, runs the scenario's equivalent workload, and verifies the totals.
pub(crate) fn measure(scenario: &Scenario) -> anyhow::Result<PeerResults> {
    let work = scenario.peer_work.with_context(|| {
        format!(
            "scenario {} has no `peer-work`, so PostgreSQL has no equivalent workload; use \
             advance, unary or timers",
            scenario.name
        )
    })?;
    let postgres = Postgres::start()?;
    postgres.ask(include_str!("peer/schema.sql"))?;
    let (method, events_per_second) = match work {
        PeerWork::Events => take_events(&postgres, scenario)?,
        PeerWork::Timers => fire_timers(&postgres, scenario.customers.count)?,
    };
    Ok(PeerResults {
        name: format!("PostgreSQL {}", postgres.version()?),
        method,
        events_per_second,
    })
}

/// Creates customers, each with one instance whose timer is due after `due_after`.
fn fill(postgres: &Postgres, n_customers: u32, due_after: &str) -> anyhow::Result<()> {
    postgres.ask(&format!("select fill({n_customers}, '{due_after}')"))?;
    postgres.ask("vacuum analyze")?;
    postgres.ask("checkpoint").map(drop)
}

fn take_events(postgres: &Postgres, scenario: &Scenario) -> anyhow::Result<(String, f64)> {
    let (n_customers, traffic) = (scenario.customers.count, &scenario.traffic);
    fill(postgres, n_customers, "365 days")?;
    let (script, n_clients, each) = match traffic.batch {
        1 => (
            format!(
                "\\set customer random(1, {n_customers})\n\\set event random(1, 9000000000000000)\n\
                 select take_event(:customer, :event::bigint::text, 1);"
            ),
            (traffic.connections * traffic.in_flight).min(postgres::CLIENTS_MAX),
            "one call an event".to_owned(),
        ),
        batch => (
            format!("select take_batch({batch}, {n_customers});"),
            BATCH_CLIENTS,
            format!("{batch} events a commit"),
        ),
    };
    let drive = |seconds: u32| postgres.drive(&script, n_clients, "--time", seconds);
    let (warm_up, measured) = (drive(WARM_UP_SECONDS)?, drive(seconds_of(scenario)?)?);
    let n_events = (warm_up.n_transactions + measured.n_transactions) * u64::from(traffic.batch);
    for sum in [
        "sum(moves) from instances",
        "count(*) from seen",
        "count(*) from outbox",
    ] {
        prove(postgres, sum, n_events)?;
    }
    let rate = measured.per_second * f64::from(traffic.batch);
    Ok((format!("{each}, {n_clients} clients"), rate))
}

fn fire_timers(postgres: &Postgres, n_timers: u32) -> anyhow::Result<(String, f64)> {
    fill(postgres, n_timers, "0 days")?;
    // Each poll takes a full batch while enough timers remain, so these polls fire all timers.
    let n_polls = n_timers.div_ceil(POLLERS * TIMERS_PER_POLL);
    let script = format!("select fire_timers({TIMERS_PER_POLL});");
    let driven = postgres.drive(&script, POLLERS, "--transactions", n_polls)?;
    prove(postgres, "count(*) from outbox", u64::from(n_timers))?;
    let seconds = driven.n_transactions as f64 / driven.per_second;
    let method = format!("{POLLERS} pollers, {TIMERS_PER_POLL} timers a commit");
    Ok((method, f64::from(n_timers) / seconds))
}

/// The duration of the phase that measures the node's maximum throughput.
fn seconds_of(scenario: &Scenario) -> anyhow::Result<u32> {
    let mut measured = scenario.phases.iter().filter(|phase| phase.is_measured);
    let seconds = measured.find_map(|phase| {
        let PhaseKind::Closed {
            extent: Extent::Seconds(seconds),
        } = phase.kind
        else {
            return None;
        };
        Some(seconds)
    });
    seconds.context("`peer-work = \"events\"` needs a measured closed phase with `seconds`")
}

fn prove(postgres: &Postgres, sum: &str, expected: u64) -> anyhow::Result<()> {
    let found = postgres.ask(&format!("select {sum}"))?;
    anyhow::ensure!(
        found == expected.to_string(),
        "a consistency check of PostgreSQL failed: {sum} is {found}, not {expected}"
    );
    Ok(())
}
