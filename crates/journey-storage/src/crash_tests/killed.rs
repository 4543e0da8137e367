//! Kills a real process that writes, flushes and acknowledges, and looks at what it leaves.

use std::env;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;

use super::{KIND, Kind};
use crate::Engine;
use crate::conformance::crash;
use crate::limits::STATE_SEGMENT_SIZE_BYTES;

const CHILD: &str = "crash_tests::killed::writes_rounds_until_killed";
const DIRECTORY: &str = "JOURNEY_STORAGE_CRASH_FOLDER";
const ACKNOWLEDGED: &str = "JOURNEY_STORAGE_CRASH_ACKNOWLEDGED";
/// A child ends by itself after so many rounds, should the one that kills it have died.
const CHILD_ROUNDS_MAX: u64 = 2_000;
const OPENING: &str = "crash child opens the database";
const ROUND: &str = "crash child acknowledges round ";

fn open(kind: Kind, directory: &Path) -> Arc<dyn Engine> {
    match kind {
        Kind::Sled => kind.open(directory, STATE_SEGMENT_SIZE_BYTES),
        // About a round each, so that the kill interrupts cleaning, a flush or a compaction.
        Kind::Wal | Kind::Customers => kind.open(directory, 32 * 1024),
    }
}

/// The child's side; run as an ordinary test it does ten rounds and lives.
#[test]
fn writes_rounds_until_killed() {
    let own = tempfile::tempdir().unwrap();
    let told = env::var_os(DIRECTORY);
    let n_rounds = if told.is_some() { CHILD_ROUNDS_MAX } else { 10 };
    let directory = told.clone().unwrap_or_else(|| own.path().into());
    let acknowledged = env::var_os(ACKNOWLEDGED);
    let acknowledged = acknowledged.map_or(0, |text| text.to_str().unwrap().parse().unwrap());
    // Not `print!`, which the test harness may hold back.
    let mut out: Box<dyn Write> = match told {
        Some(_) => Box::new(std::io::stdout()),
        None => Box::new(std::io::sink()),
    };
    writeln!(out, "{OPENING}").unwrap();
    let engine = open(Kind::told(), Path::new(&directory));
    crash::check_survivor(&*engine, acknowledged).unwrap();
    for round in acknowledged + 1..=acknowledged + n_rounds {
        crash::write_round(&*engine, round).unwrap();
        writeln!(out, "{ROUND}{round}").unwrap();
    }
    assert_eq!(
        crash::check_survivor(&*engine, acknowledged + n_rounds).unwrap(),
        acknowledged + n_rounds
    );
}

/// Starts a child, kills it after it has printed so many lines, and gives the last round that it
/// acknowledged.
fn kill_after(kind: Kind, directory: &Path, n_lines: usize, acknowledged: u64) -> u64 {
    let mut child = Command::new(env::current_exe().unwrap())
        .args([CHILD, "--exact", "--nocapture", "--test-threads=1"])
        .env(DIRECTORY, directory)
        .env(KIND, kind.word())
        .env(ACKNOWLEDGED, acknowledged.to_string())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut out = BufReader::new(child.stdout.take().unwrap());
    let mut text = String::new();
    for _ in 0..n_lines {
        // The harness prints lines of its own, and may end the child's on a line that it began.
        while out.read_line(&mut text).unwrap() > 0 {
            let line = text.trim_end().rsplit('\n').next().unwrap();
            if line.ends_with(OPENING) || line.contains(ROUND) {
                break;
            }
        }
    }
    child.kill().unwrap();
    out.read_to_string(&mut text).unwrap();
    let mut errors = String::new();
    child
        .stderr
        .take()
        .unwrap()
        .read_to_string(&mut errors)
        .unwrap();
    let status = child.wait().unwrap();
    assert_eq!(
        status.code(),
        None,
        "the child ended by itself:\n{text}\n{errors}"
    );
    let rounds = text.lines().filter_map(|line| line.split_once(ROUND));
    let rounds = rounds.filter_map(|(_, round)| round.parse().ok());
    rounds.max().unwrap_or(acknowledged)
}

#[test]
fn killed_process_leaves_every_acknowledged_round_in_sled() {
    kill_often(Kind::Sled);
}

#[test]
fn killed_process_leaves_every_acknowledged_round_in_the_wal() {
    kill_often(Kind::Wal);
}

#[test]
fn killed_process_leaves_every_acknowledged_round_in_the_customer_database() {
    kill_often(Kind::Customers);
}

fn kill_often(kind: Kind) {
    let n_kills = if journey_test_env::slow_tests_wanted() {
        200
    } else {
        12
    };
    let directory = tempfile::tempdir().unwrap();
    let mut acknowledged = 0;
    for kill in 0..n_kills {
        // 1 is while it opens, above that after some round; multiples of 7 spread the rest.
        let n_lines = [1, 2, 1 + kill * 7 % 40][kill % 3];
        acknowledged = kill_after(kind, directory.path(), n_lines, acknowledged);
        if kill % 2 == 0 {
            let engine = open(kind, directory.path());
            crash::check_survivor(&*engine, acknowledged).unwrap();
        }
    }
    // Two thirds of them come after at least one round.
    assert!(acknowledged > 0, "no round was ever acknowledged");
}
