//! All programs of the workspace in one executable, so that the end-to-end tests link once: the
//! first argument says which program the process is.

use std::ffi::OsString;
use std::process::ExitCode;

use journey_customer::kernel::{Command, CustomerState, DecideContext, Decision, Rejection};
use journey_types::StoredFormat;

/// Names the event, or the id of the enroll call, on which deciding panics in a node of the tests,
/// so that quarantine can be seen in a real process.
const POISON: &str = "JOURNEY_TEST_POISON";

/// The newest stored format that a node says it reads, so that an upgrade can be seen in real
/// processes.
const NEWEST_FORMAT: &str = "JOURNEY_TEST_FORMAT";

/// How many milliseconds a node's clock is ahead, so that a wrong clock can be seen in a real
/// process.
const CLOCK_AHEAD_MS: &str = "JOURNEY_TEST_CLOCK_AHEAD_MS";

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A node whose log flushes as the file `<data-dir>.hang` says; see [`tests::HangingEngine`].
fn hanging(arguments: &[OsString]) -> cluster::TestHooks {
    let is_flag = |argument: &&OsString| argument.to_str() == Some("--data-dir");
    let mut after = arguments.iter().skip_while(|argument| !is_flag(argument));
    let data_dir = std::path::PathBuf::from(after.nth(1).cloned().unwrap_or_default());
    cluster::TestHooks {
        log_engine: Some(std::sync::Arc::new(move |engine| {
            std::sync::Arc::new(tests::HangingEngine::new(engine, &data_dir))
        })),
        ..cluster::TestHooks::default()
    }
}

fn main() -> ExitCode {
    let mut arguments = std::env::args_os().skip(1);
    let program = arguments.next().unwrap_or_default();
    let arguments: Vec<OsString> = std::iter::once(program.clone()).chain(arguments).collect();
    match program.to_str() {
        Some("journeyd") if std::env::var_os(POISON).is_some() => {
            let test_hooks = cluster::TestHooks {
                decide: Some(decide_or_panic),
                ..cluster::TestHooks::default()
            };
            cluster::run_with(arguments, &test_hooks)
        }
        Some("journeyd") => {
            let test_hooks = cluster::TestHooks {
                leading: vec![program],
                clock_ahead_ms: number(CLOCK_AHEAD_MS).unwrap_or(0),
                newest_format: number(NEWEST_FORMAT).map(StoredFormat::new),
                ..cluster::TestHooks::default()
            };
            cluster::run_with(arguments, &test_hooks)
        }
        Some("journeyd-hanging") => {
            let test_hooks = hanging(&arguments);
            cluster::run_with(arguments, &test_hooks)
        }
        Some("journeyctl") => journey_cli::run(arguments),
        Some("loadtest") => loadtest::run(&[OsString::from("loadtest")], arguments),
        Some("receiver") => tests::run_receiver(arguments.into_iter()),
        Some("json") => match tests::print_json_fields(&arguments[1..]) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("json: {error}");
                ExitCode::FAILURE
            }
        },
        Some("record-release") => tests::record_release(arguments.into_iter()),
        _ => {
            eprintln!(
                "programs: the first argument is journeyd, journeyctl, loadtest, receiver, json or record-release"
            );
            ExitCode::from(2)
        }
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "tests are configured by the environment"
)]
fn number<N: std::str::FromStr>(name: &str) -> Option<N> {
    std::env::var(name).ok()?.parse().ok()
}

/// The law, with a fault around it.
#[expect(
    clippy::disallowed_methods,
    reason = "tests are configured by the environment"
)]
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "two commands have a name to be poisoned by"
)]
fn decide_or_panic(
    state: &CustomerState,
    command: &Command,
    context: &DecideContext<'_>,
) -> Result<Decision, Rejection> {
    let name = match command {
        Command::Ingest { event, .. } => event.name.as_str(),
        Command::Enroll(enrollment) => enrollment.id.as_str(),
        _ => "",
    };
    let is_poison = std::env::var(POISON).is_ok_and(|poison| poison == name);
    // Texts of panics name customers now and then.
    assert!(!is_poison, "poisoned by the test: {}", state.key);
    journey_customer::kernel::decide(state, command, context)
}
