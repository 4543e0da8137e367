//! The profile-guided build: the compiler is told which branches a node under load takes, and lays
//! its code out by that.
//!
//! ```text
//!   a build that counts ─► load tests ─► one profile ─► the build that is kept, in target/guided
//! ```

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use sha2::{Digest as _, Sha256};

use crate::ci::step_with;

const DIRECTORY: &str = "target/guided";
const PROGRAMS: [&str; 2] = ["journeyd", "loadtest"];

/// Counters lie in a mapped file, since load tests kill their nodes. Such a file has no room for
/// profiles of values, so both builds go without them.
const COUNTING: [&str; 2] = [
    "-Cprofile-generate",
    "-Cllvm-args=-runtime-counter-relocation",
];
const WITHOUT_VALUES: &str = "-Cllvm-args=-disable-vp";

/// What a node does all day. Code that none of it runs is made small rather than quick. Few
/// customers and seconds, since a node that counts is slow.
const TRAINING: [&str; 11] = [
    "run advance --customers 60000 --seconds 4 --floor-seconds 1",
    "run unary --seconds 10 --floor-seconds 0",
    "run ingest --customers 40000 --seconds 2 --floor-seconds 0",
    "run mixed --customers 10000 --seconds 4 --floor-seconds 0",
    "run hot --customers 2000 --seconds 2 --floor-seconds 0",
    "run overload --customers 10000 --seconds 3 --floor-seconds 0",
    "run timers --customers 40000 --floor-seconds 0",
    "run replication --customers 5000 --seconds 4 --floor-seconds 0 --one-node-first false",
    "run restart --customers 100000 --floor-seconds 0",
    "launch --customers 30000 --appointments 3000 --events-per-second 200 --seconds 2",
    "decide --customers 5000 --events-per-second 200 --seconds 2",
];

/// Builds the programs; returns where they lie.
pub(crate) fn build(root: &Path) -> anyhow::Result<PathBuf> {
    let toolchain = Toolchain::find()?;
    let host = &toolchain.host;
    // With a target named, the flags do not reach build scripts and macros.
    let options =
        format!("--profile release-lto --locked --target {host} --target-dir {DIRECTORY}");
    let built = format!("{DIRECTORY}/{host}/release-lto");

    // Each crate is optimised and gets its counters by itself: linking them may be done in haste.
    // The second build then warns that the counts of `main` do not fit, which runs once.
    let counting =
        format!("cargo rustc {options} --package loadtest --bin loadtest -- -Copt-level=0");
    step_with(root, &counting, &[flags(&COUNTING)])?;
    let profile = train(root, &format!("{built}/loadtest"), &toolchain)?;

    let kept = format!("cargo build {options} --package journeyd --package loadtest --bins");
    let using = format!("-Cprofile-use={}", profile.display());
    step_with(root, &kept, &[flags(&[&using])])?;
    let directory = root.join(DIRECTORY);
    for program in PROGRAMS {
        let copied = fs::copy(root.join(&built).join(program), directory.join(program));
        copied.with_context(|| format!("putting {program} into {DIRECTORY}"))?;
        eprintln!("made {DIRECTORY}/{program}");
    }
    Ok(directory)
}

/// Runs the load tests with the program that counts; returns their profile.
fn train(root: &Path, program: &str, toolchain: &Toolchain) -> anyhow::Result<PathBuf> {
    let counts = root.join(DIRECTORY).join("counts");
    if counts.exists() {
        fs::remove_dir_all(&counts).context("removing what was counted before")?;
    }
    // `%c` maps the file, `%m` has all processes share it.
    let environment = [("LLVM_PROFILE_FILE", counts.join("%m%c.profraw").into())];
    for arguments in TRAINING {
        step_with(root, &format!("{program} {arguments}"), &environment)?;
    }
    let merged = counts.with_extension("profdata");
    let mut merge = Command::new(&toolchain.profdata);
    output(merge.args(["merge", "--output"]).arg(&merged).arg(&counts))?;
    // Named by what it holds: cargo builds anew for another flag.
    let digest = Sha256::digest(fs::read(&merged).context("reading the profile")?);
    let name = digest[..8]
        .iter()
        .fold(0, |name, byte| name << 8 | u64::from(*byte));
    let profile = counts.join(format!("{name:016x}.profdata"));
    fs::rename(&merged, &profile).context("naming the profile")?;
    Ok(profile)
}

/// Flags for every crate, in the form in which a path may hold spaces.
fn flags(flags: &[&str]) -> (&'static str, OsString) {
    let all = [flags, &[WITHOUT_VALUES]].concat();
    ("CARGO_ENCODED_RUSTFLAGS", all.join("\x1f").into())
}

struct Toolchain {
    /// The machine that it builds for.
    host: String,
    /// The tool that merges counts, which must be of the compiler's own LLVM.
    profdata: PathBuf,
}

impl Toolchain {
    fn find() -> anyhow::Result<Self> {
        let ask = |what| output(Command::new("rustc").args(["--print", what]));
        let libraries = PathBuf::from(ask("target-libdir")?);
        let profdata = libraries.with_file_name("bin").join("llvm-profdata");
        anyhow::ensure!(
            profdata.is_file(),
            "a guided build needs {}; `rustup component add llvm-tools` installs it",
            profdata.display()
        );
        let host = ask("host-tuple")?;
        Ok(Self { host, profdata })
    }
}

fn output(command: &mut Command) -> anyhow::Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.output();
    let output = output.with_context(|| format!("starting {program}"))?;
    let said = String::from_utf8_lossy(&output.stderr);
    anyhow::ensure!(output.status.success(), "{program} failed: {said}");
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
