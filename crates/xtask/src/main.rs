//! Development tasks, run as `cargo xtask <task>`. This crate is not part of the product.
//!
//! ```text
//!   ci          formatting, linters, tidy and the README's test command
//!   lint        the linters for Python, TypeScript and JavaScript
//!   tidy        crate layers, import cycles, forbidden code, file layout and the manual's index
//!   seeds       all tests with a new random seed
//!   sim         the deterministic simulator, with one seed or many
//!   fuzz        one fuzz target, for a given time
//!   guided      a profile-guided build of the node
//!   package     the Debian package, container image, manifests and client libraries
//!   screenshots the images of the manual
//! ```

mod absences;
mod areas;
mod async_traits;
mod ci;
mod cycles;
mod features;
mod guided;
mod handlers;
mod layers;
mod lint;
mod manual;
mod package;
mod parameters;
mod screenshots;
mod shapes;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Parser, Subcommand};

/// Chores of the journeyd repository.
#[derive(Debug, Parser)]
struct Arguments {
    #[command(subcommand)]
    chore: Chore,
}

#[derive(Debug, Subcommand)]
enum Chore {
    /// Formatting, lints, tidy, then the README's test command.
    Ci,
    /// Runs the linters for Python, TypeScript and JavaScript, which `.ci/install` installs.
    Lint,
    /// Checks crate layers, import cycles, forbidden code, file layout and the manual's index.
    Tidy,
    /// Runs all tests with a new random seed, to find bugs that the fixed seed misses.
    Seeds {
        /// The seed of an earlier run to repeat.
        seed: Option<u64>,
    },
    /// Runs the deterministic simulator; arguments are passed on, such as `--seed 7` or `--seeds
    /// 200`.
    Sim {
        /// Arguments of the simulator.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Fuzzes one target: `log-recovery --seconds 600 --seed 1`; `list` names all.
    Fuzz {
        /// Arguments of the fuzzer.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Runs the load tests for a profile, and builds `journeyd` and `loadtest` optimised by it into
    /// target/guided. Needs `rustup component add llvm-tools`.
    Guided,
    /// Builds the files of a release in target/package: an archive of the programs and SHA256SUMS.
    /// On Linux also a Debian package, a container image, Compose and Kubernetes files, and the
    /// client libraries.
    Package {
        /// Use `journeyd` and `journeyctl` from this directory instead of building them.
        #[arg(long, value_name = "DIRECTORY", group = "mode")]
        binaries: Option<PathBuf>,
        /// Use a profile-guided build of `journeyd`.
        #[arg(long, group = "mode")]
        guided: bool,
        /// Check the existing files with the tools that are installed.
        #[arg(long, group = "mode")]
        check: bool,
        /// Only write SHA256SUMS, after collecting the files of several platforms.
        #[arg(long, group = "mode")]
        checksums: bool,
        /// Fail before building unless this Git tag is `v` followed by the version.
        #[arg(long, conflicts_with_all = ["check", "checksums"])]
        tag: Option<String>,
    },
    /// Runs the demo and writes screenshots of its console to docs/images.
    Screenshots {
        /// Use `journeyd` and `journeyctl` from this directory instead of building them.
        #[arg(long, value_name = "DIRECTORY")]
        binaries: Option<PathBuf>,
        /// The Chromium executable. By default it is searched for on the PATH.
        #[arg(long, value_name = "PROGRAM")]
        browser: Option<PathBuf>,
    },
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let result = match arguments.chore {
        Chore::Ci => ci::run(&root()),
        Chore::Lint => lint::run(&root()),
        Chore::Tidy => tidy(&root()),
        Chore::Seeds { seed } => ci::try_seed(&root(), seed),
        Chore::Sim { arguments } => ci::sim(&root(), &arguments),
        Chore::Fuzz { arguments } => ci::fuzz(&root(), &arguments),
        Chore::Guided => guided::build(&root()).map(drop),
        Chore::Package { check: true, .. } => package::check(&root()),
        Chore::Package {
            checksums: true, ..
        } => package::write_checksums(&root()),
        Chore::Package {
            binaries,
            guided,
            tag,
            ..
        } => package::check_tag(tag.as_deref()).and_then(|()| {
            if guided {
                package::make_guided(&root())
            } else {
                package::make(&root(), binaries)
            }
        }),
        Chore::Screenshots { binaries, browser } => screenshots::take(&root(), binaries, browser),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn root() -> PathBuf {
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR"));
    manifest
        .ancestors()
        .nth(2)
        .unwrap_or(manifest)
        .to_path_buf()
}

/// Runs every tidy check and reports all findings, not the first.
fn tidy(root: &Path) -> anyhow::Result<()> {
    let mut findings = layers::check(root)?;
    let sources = shapes::rust_sources(root)?;
    findings.extend(absences::check(&sources));
    findings.extend(cycles::check(&sources));
    findings.extend(areas::check(&sources));
    findings.extend(handlers::check(&sources));
    findings.extend(parameters::check(&sources));
    findings.extend(async_traits::check(&sources));
    findings.extend(shapes::check(root, &sources));
    findings.extend(features::check(root)?);
    findings.extend(manual::check(root)?);
    if findings.is_empty() {
        eprintln!("tidy: fine");
        return Ok(());
    }
    for finding in &findings {
        eprintln!("tidy: {finding}");
    }
    anyhow::bail!("{} findings", findings.len())
}
