//! Builds the files of a release in `target/package`. On macOS, only the archive and its checksum.
//!
//! ```text
//!   release build ─┬─► journeyd-<release>-<os>-<arch>.tar.gz  the two programs
//!   cluster/deploy ┼─► journeyd_<release>_<arch>.deb          with the unit, its user and its configuration
//!                  ├─► journeyd-<release>-<arch>.oci.tar      with the shared libraries of the programs
//!                  └─► compose.yaml, kubernetes/
//!   proto/clients ───► journeyd-<release>-py3-none-any.whl, journeyd-<release>.tgz
//!   all these files ─► SHA256SUMS
//! ```
//!
//! The client libraries are built by the tools of their languages. The other files need only the
//! Rust toolchain, and the same input gives the same bytes.

mod archive;
mod check;
mod checksums;
mod clients;
mod debian;
mod image;
mod libraries;

use std::env::consts::{ARCH, OS};
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use self::archive::{Archive, gzip};
pub(crate) use self::check::check;

/// The version of the workspace, such as `0.1.0`.
const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// Whether to build more than the archive. The Debian package and the image contain Linux programs.
const IS_LINUX: bool = cfg!(target_os = "linux");
/// The programs that are deployed.
const PROGRAMS: [&str; 2] = ["journeyd", "journeyctl"];

/// What everything is made of.
struct Sources<'a> {
    /// The repository.
    root: &'a Path,
    /// Where the programs lie.
    binaries: PathBuf,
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

/// Rejects a Git tag that does not name the version being built.
pub(crate) fn check_tag(tag: Option<&str>) -> anyhow::Result<()> {
    match tag {
        Some(tag) if tag.strip_prefix('v') != Some(RELEASE) => anyhow::bail!(
            "the tag `{tag}` differs from the version in Cargo.toml: use the tag `v{RELEASE}`, or \
             change the version"
        ),
        Some(_) | None => Ok(()),
    }
}

/// Replaces `target/package` with the files for this platform.
pub(crate) fn make(root: &Path, binaries: Option<PathBuf>) -> anyhow::Result<()> {
    let arch = architecture()?;
    let binaries = match binaries {
        Some(binaries) => binaries,
        None => build_of(root, "--package journeyd --package journey-cli")?,
    };
    let sources = Sources { root, binaries };
    let directory = directory(root);
    if directory.exists() {
        std::fs::remove_dir_all(&directory).context("removing the previous packages")?;
    }
    std::fs::create_dir_all(&directory)?;
    let archive = directory.join(format!("journeyd-{RELEASE}-{OS}-{arch}.tar.gz"));
    write(&archive, &program_archive(&sources)?)?;
    if IS_LINUX {
        let package = directory.join(format!("journeyd_{RELEASE}_{arch}.deb"));
        write(&package, &debian::package(&sources, arch)?)?;
        let image = directory.join(format!("journeyd-{RELEASE}-{arch}.oci.tar"));
        write(&image, &image::archive(&sources, arch)?)?;
        let compose = sources.file("cluster/deploy/compose.yaml")?;
        write(&directory.join("compose.yaml"), &compose)?;
        manifests(root, &directory.join("kubernetes"))?;
        clients::make(root, &directory)?;
    }
    write_checksums(root)
}

/// Writes `SHA256SUMS` for the files that are in `target/package` now.
pub(crate) fn write_checksums(root: &Path) -> anyhow::Result<()> {
    checksums::create(&directory(root))
}

/// The two programs and their license, without a parent directory.
fn program_archive(sources: &Sources<'_>) -> anyhow::Result<Vec<u8>> {
    let mut archive = Archive::new("");
    for name in PROGRAMS {
        archive.file(name, 0o755, &sources.program(name)?)?;
    }
    archive.file("LICENSE", 0o644, &sources.file("LICENSE")?)?;
    gzip(&archive.finish()?)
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

/// The name that Debian and OCI use for this machine's architecture.
fn architecture() -> anyhow::Result<&'static str> {
    match ARCH {
        "x86_64" => Ok("amd64"),
        "aarch64" => Ok("arm64"),
        other => anyhow::bail!("cannot package for {other}: use an x86_64 or aarch64 machine"),
    }
}

#[cfg(test)]
mod tests;
