//! What a node is deployed by, made without other tools than the toolchain: the same input gives the
//! same bytes. Beside it the client libraries, each made by the tools of its language.
//!
//! ```text
//!   release build ─┬─► journeyd_<release>_<machine>.deb      with the unit, its user, its configuration
//!   cluster/deploy ┴─► journeyd-<release>-<machine>.oci.tar  the programs and the libraries that they are linked with
//!                  └─► kubernetes/                            the manifests
//!   proto/clients ───► journeyd-<release>-py3-none-any.whl, journeyd-<release>.tgz
//! ```

mod archive;
mod check;
mod clients;
mod debian;
mod image;
mod libraries;

use std::path::{Path, PathBuf};

use anyhow::Context as _;

pub(crate) use self::check::check;

/// The programs that are deployed.
const PROGRAMS: [&str; 2] = ["journeyd", "journeyctl"];

/// What everything is made of.
struct Sources<'a> {
    /// The repository.
    root: &'a Path,
    /// Where the programs lie.
    binaries: PathBuf,
    /// Such as `0.1.0`.
    release: &'static str,
}

impl Sources<'_> {
    fn program(&self, name: &str) -> anyhow::Result<Vec<u8>> {
        read(&self.binaries.join(name))
    }

    /// A file of the repository.
    fn file(&self, path: &str) -> anyhow::Result<Vec<u8>> {
        read(&self.root.join(path))
    }
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("reading {}", path.display()))
}

/// Makes everything anew.
pub(crate) fn make(root: &Path, binaries: Option<PathBuf>) -> anyhow::Result<()> {
    let binaries = match binaries {
        Some(binaries) => binaries,
        None => build_of(root, "--package journeyd --package journey-cli")?,
    };
    let sources = Sources {
        root,
        binaries,
        release: env!("CARGO_PKG_VERSION"),
    };
    let directory = directory(root);
    if directory.exists() {
        std::fs::remove_dir_all(&directory).context("removing what was made before")?;
    }
    std::fs::create_dir_all(&directory)?;
    let machine = Machine::here()?;
    let package = format!("journeyd_{}_{}.deb", sources.release, machine.debian);
    write(
        &directory.join(package),
        &debian::package(&sources, machine)?,
    )?;
    let image = format!("journeyd-{}-{}.oci.tar", sources.release, machine.oci);
    write(&directory.join(image), &image::archive(&sources, machine)?)?;
    manifests(root, &directory.join("kubernetes"))?;
    clients::make(root, &directory)
}

/// The same with the node of a guided build. No load test runs `journeyctl`, which would be made
/// small and not quick by their profile.
pub(crate) fn make_guided(root: &Path) -> anyhow::Result<()> {
    let binaries = crate::guided::build(root)?;
    let plain = build_of(root, "--package journey-cli")?;
    let copied = std::fs::copy(plain.join("journeyctl"), binaries.join("journeyctl"));
    copied.context("putting journeyctl beside the node")?;
    make(root, Some(binaries))
}

fn directory(root: &Path) -> PathBuf {
    root.join("target/package")
}

fn write(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    std::fs::write(path, bytes).with_context(|| format!("writing {}", path.display()))?;
    eprintln!("made {} ({} KiB)", path.display(), bytes.len() / 1024);
    Ok(())
}

/// The release build; returns where it lies.
fn build_of(root: &Path, packages: &str) -> anyhow::Result<PathBuf> {
    let line = format!("cargo build --profile release-lto --locked {packages} --bins");
    crate::ci::step(root, &line)?;
    let metadata = cargo_metadata::MetadataCommand::new()
        .current_dir(root)
        .no_deps()
        .exec()
        .context("reading `cargo metadata`")?;
    Ok(metadata
        .target_directory
        .into_std_path_buf()
        .join("release-lto"))
}

fn manifests(root: &Path, to: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(root.join("cluster/deploy/kubernetes"))? {
        let entry = entry?;
        std::fs::copy(entry.path(), to.join(entry.file_name()))?;
    }
    eprintln!("made {}", to.display());
    Ok(())
}

/// The kind of machine that this is, as others call it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Machine {
    debian: &'static str,
    oci: &'static str,
}

impl Machine {
    fn here() -> anyhow::Result<Self> {
        anyhow::ensure!(
            cfg!(target_os = "linux"),
            "packages hold programs for Linux: make them there"
        );
        match std::env::consts::ARCH {
            "x86_64" => Ok(Self {
                debian: "amd64",
                oci: "amd64",
            }),
            "aarch64" => Ok(Self {
                debian: "arm64",
                oci: "arm64",
            }),
            other => anyhow::bail!("no package is made for {other}, only for x86_64 and aarch64"),
        }
    }
}
