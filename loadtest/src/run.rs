//! The entry point: parses the arguments, runs the command and returns the exit code.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser as _;

use crate::arguments::{Arguments, BaselineArguments, Command, OutputFormat, Peer, RunArguments};
use crate::output::say;
use crate::{
    baseline, compare, instructions, launch, measure, peer, report, scenario, shop, suite,
};

/// Default measurement time of `loadtest floor`.
const BASELINE_SECONDS: u32 = 10;

/// Parses the arguments, of which the first is the program name, and runs the command.
/// `program_prefix` has the arguments that make a multi-call executable behave as `loadtest`.
///
/// Exit codes: 0 for success, 1 if a consistency check or the run failed, 2 for a usage error.
pub fn run(program_prefix: &[OsString], arguments: Vec<OsString>) -> ExitCode {
    let arguments = match Arguments::try_parse_from(arguments) {
        Ok(arguments) => arguments,
        Err(error) => {
            let code = u8::try_from(error.exit_code()).unwrap_or(2);
            return if error.print().is_ok() {
                ExitCode::from(code)
            } else {
                ExitCode::FAILURE
            };
        }
    };
    let with_program = |program: &str, arguments: Vec<String>| {
        let all = std::iter::once(program.to_owned()).chain(arguments);
        all.map(OsString::from).collect()
    };
    if let Command::Node { arguments } = arguments.command {
        return cluster::run(with_program("journeyd", arguments));
    }
    if let Command::Ctl { arguments } = arguments.command {
        return journey_cli::run(with_program("journeyctl", arguments));
    }
    match carry_out(program_prefix, arguments.command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("loadtest: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn carry_out(program_prefix: &[OsString], command: Command) -> anyhow::Result<()> {
    match command {
        Command::Node { .. } | Command::Ctl { .. } => anyhow::bail!("it runs without the harness"),
        Command::Shop(arguments) => runtime()?.block_on(shop::run(program_prefix, &arguments)),
        Command::Instructions(arguments) => instructions::run(program_prefix, &arguments),
        Command::InstructionPaths => instructions::run_all(),
        Command::FloorServer { data_dir } => baseline::serve(&data_dir),
        Command::List => {
            for name in scenario::names() {
                let scenario = scenario::load(name)?;
                say(&format!("{name:<10} {}", scenario.about))?;
            }
            Ok(())
        }
        Command::Show { scenario: name } => {
            let text = scenario::text_of(&name).with_context(|| scenario::unknown(&name))?;
            say(text.trim_end())
        }
        Command::Compare { first, second } => {
            let (first, second) = (compare::read(&first)?, compare::read(&second)?);
            say(compare::compare(&first, &second).trim_end())
        }
        Command::Run(arguments) => runtime()?.block_on(run_scenario(program_prefix, &arguments)),
        Command::Floor(arguments) => runtime()?.block_on(run_baseline(program_prefix, &arguments)),
        Command::Forecast {
            customers,
            events_per_second: rate,
            rounds,
        } => runtime()?.block_on(launch::forecast::run(
            program_prefix,
            customers,
            rate,
            rounds,
        )),
        Command::Proofread { recipients } => {
            runtime()?.block_on(launch::proofread::run(program_prefix, recipients))
        }
        Command::Reports { customers, calls } => {
            runtime()?.block_on(launch::reports::run(program_prefix, customers, calls))
        }
        Command::Erasure {
            customers,
            erasures,
        } => runtime()?.block_on(launch::erasure::run(program_prefix, customers, erasures)),
        Command::Decide {
            customers,
            seconds,
            events_per_second,
        } => runtime()?.block_on(launch::decisions::run(
            program_prefix,
            customers,
            seconds,
            events_per_second,
        )),
        Command::Launch(arguments) => runtime()?.block_on(launch::run(program_prefix, &arguments)),
        Command::Transactional(arguments) => {
            runtime()?.block_on(launch::transactional::run(program_prefix, &arguments))
        }
        Command::Mail(mail) => runtime()?.block_on(launch::mail::run(program_prefix, &mail)),
        Command::Suite(arguments) => {
            let (table, is_proven) =
                runtime()?.block_on(suite::suite(program_prefix, &arguments))?;
            say(&table)?;
            anyhow::ensure!(is_proven, "some scenarios failed their consistency checks");
            Ok(())
        }
    }
}

async fn run_scenario(program_prefix: &[OsString], arguments: &RunArguments) -> anyhow::Result<()> {
    let mut scenario = scenario::load(&arguments.scenario)?;
    arguments.changes.apply(&mut scenario)?;
    let peer = match arguments.beside {
        Some(Peer::Postgres) => Some(tokio::task::block_in_place(|| peer::measure(&scenario))?),
        None => None,
    };
    let mut found = measure::measure(program_prefix, arguments, &scenario).await?;
    if let Some(peer) = peer {
        found = found.beside_peer(peer);
    }
    if let Some(path) = &arguments.report {
        std::fs::write(path, report::html(&found))
            .with_context(|| format!("writing {}", path.display()))?;
    }
    match arguments.output {
        OutputFormat::Json => say(&serde_json::to_string(&found)?)?,
        OutputFormat::Text => say(&found.to_string())?,
    }
    let missing: Vec<String> = found.missing().map(|proof| format!("  {proof}")).collect();
    anyhow::ensure!(
        missing.is_empty(),
        "the consistency checks of {} failed:\n{}",
        found.scenario,
        missing.join("\n")
    );
    Ok(())
}

async fn run_baseline(
    program_prefix: &[OsString],
    arguments: &BaselineArguments,
) -> anyhow::Result<()> {
    let seconds = arguments.changes.seconds.unwrap_or(BASELINE_SECONDS);
    let mut baselines = BTreeMap::new();
    for name in &arguments.scenarios {
        let mut scenario = scenario::load(name)?;
        arguments.changes.apply(&mut scenario)?;
        let found = measure::measure_baseline(program_prefix, &scenario, seconds).await?;
        if arguments.output == OutputFormat::Text {
            say(&format!(
                "floor of {name}: {:.0} events/s, ack {}\n  {}: {} connections, batches of {}, {} in flight each",
                found.events_per_second,
                found.ack_latency_ms,
                found.form,
                found.connections,
                found.batch,
                found.in_flight
            ))?;
        }
        baselines.insert(name, found);
    }
    if arguments.output == OutputFormat::Json {
        say(&serde_json::to_string(&baselines)?)?;
    }
    Ok(())
}

fn runtime() -> anyhow::Result<tokio::runtime::Runtime> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build();
    runtime.context("starting the harness")
}
