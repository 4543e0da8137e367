//! A packed data directory and what lies beside it.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context as _;
use serde_json::Value;

use super::situations::arguments;
use crate::node_process::{NodeProcess, Programs};

/// How often a start is looked at that is to be killed: it writes a few kilobytes in that time.
const LOOK_INTERVAL: Duration = Duration::from_millis(1);

/// What is kept of one release, in `tests/folders/<release>`.
#[derive(Debug, Clone)]
pub struct ReleaseDirectory {
    path: PathBuf,
}

impl ReleaseDirectory {
    /// That of a release, by its commit.
    #[must_use]
    pub fn of(release: &str) -> Self {
        let directories = Path::new(env!("CARGO_MANIFEST_DIR")).join("folders");
        Self {
            path: directories.join(release),
        }
    }

    /// The recorded data in a directory.
    #[must_use]
    pub fn at(path: &Path) -> Self {
        let path = path.to_path_buf();
        Self { path }
    }

    /// Where its files lie.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// What its binary reported before it was killed.
    ///
    /// # Errors
    /// When there is no such file, or no report in it.
    pub fn report(&self) -> anyhow::Result<Value> {
        let path = self.path.join("report.json");
        let text = std::fs::read(&path).with_context(|| format!("reading {}", path.display()))?;
        Ok(serde_json::from_slice(&text)?)
    }

    /// A copy of the data, as the killed process left it.
    ///
    /// # Errors
    /// When it cannot be unpacked.
    pub fn unpack(&self) -> anyhow::Result<tempfile::TempDir> {
        unpack(&self.path.join("node.tar.gz"))
    }

    /// A copy of the data with consent, suppressions, digests, a merge and an erasure. Releases from
    /// `e7bdea4` on have it.
    ///
    /// # Errors
    /// When it cannot be unpacked.
    pub fn unpack_contacts(&self) -> anyhow::Result<tempfile::TempDir> {
        unpack(&self.path.join(super::contacts::ARCHIVE))
    }

    /// A copy of the three-node cluster with its backup. It has its own report, so [`Self::at`]
    /// accepts it. Releases from `e7bdea4` on have it.
    ///
    /// # Errors
    /// When it cannot be unpacked.
    pub fn unpack_cluster(&self) -> anyhow::Result<tempfile::TempDir> {
        unpack(&self.path.join(super::cluster::ARCHIVE))
    }

    /// Programs by whose clock the directory was left so long ago: what a customer waits for does
    /// not depend on the day on which a test runs.
    ///
    /// # Errors
    /// When the report does not say when that was.
    pub fn programs(&self, programs: &Programs, later: Duration) -> anyhow::Result<Programs> {
        let ahead_ms = self.clock_ahead_ms(later)?.to_string();
        // The storage migration must not depend on the machine's free disk space.
        Ok((programs.clone())
            .with_environment("JOURNEY__DISK__LOW", "3MiB")
            .with_environment("JOURNEY__DISK__HIGH", "2MiB")
            .with_environment("JOURNEY__DISK__CRITICAL", "1MiB")
            .with_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", &ahead_ms))
    }

    /// The offset of the clock of [`Self::programs`] from the machine's.
    ///
    /// # Errors
    /// As [`Self::programs`].
    pub fn clock_ahead_ms(&self, later: Duration) -> anyhow::Result<i64> {
        let left_at = &self.report()?["left_at"];
        let left_at: jiff::Timestamp = left_at.as_str().context("no `left_at`")?.parse()?;
        let clock = left_at.checked_add(jiff::SignedDuration::try_from(later)?)?;
        Ok(clock.as_millisecond() - jiff::Timestamp::now().as_millisecond())
    }

    /// Starts a node on an unpacked copy.
    ///
    /// # Errors
    /// When it ends before it serves: with its log.
    pub fn start(programs: &Programs, directory: &Path) -> anyhow::Result<NodeProcess> {
        let arguments = arguments(directory)?;
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        NodeProcess::start(programs, &directory.join("data"), &arguments)
    }

    /// Starts a node on an unpacked copy and kills it when it has written so many bytes; false when
    /// it served before.
    ///
    /// # Errors
    /// When it cannot be started, or ends by itself.
    pub fn kill_start(programs: &Programs, directory: &Path, n_bytes: u64) -> anyhow::Result<bool> {
        let log = directory.join("start.log");
        let mut command = programs.command("journeyd");
        command.args(["start", "--listen", "127.0.0.1:0"]);
        command.args(["--http-listen", "127.0.0.1:0", "--data-dir"]);
        command
            .arg(directory.join("data"))
            .args(arguments(directory)?);
        let mut child = command.stderr(std::fs::File::create(&log)?).spawn()?;
        let io = format!("/proc/{}/io", child.id());
        let is_killed = loop {
            let written = std::fs::read_to_string(&io).unwrap_or_default();
            let written = written
                .lines()
                .find_map(|line| line.strip_prefix("wchar: "));
            if written.is_some_and(|written| written.parse().is_ok_and(|it: u64| it >= n_bytes)) {
                break true;
            }
            let told = std::fs::read_to_string(&log)?;
            if told.contains(" http=") {
                break false;
            }
            let ended = child.try_wait()?;
            anyhow::ensure!(ended.is_none(), "the start ended with {ended:?}:\n{told}");
            std::thread::sleep(LOOK_INTERVAL);
        };
        child.kill()?;
        child.wait()?;
        Ok(is_killed)
    }
}

/// Unpacks an archive into a directory of its own.
pub(crate) fn unpack(archive: &Path) -> anyhow::Result<tempfile::TempDir> {
    let directory = tempfile::tempdir()?;
    let mut command = Command::new("tar");
    command.args(["--extract", "--gzip", "--file"]).arg(archive);
    let status = command.arg("--directory").arg(directory.path()).status()?;
    anyhow::ensure!(
        status.success(),
        "unpacking {}: {status}",
        archive.display()
    );
    Ok(directory)
}

/// Packs entries of a directory. The same files give the same bytes.
pub(super) fn pack(directory: &Path, entries: &[&str], archive: &Path) -> anyhow::Result<()> {
    let mut command = Command::new("tar");
    command.args(["--create", "--use-compress-program=gzip -9"]);
    command.args(["--sort=name", "--mtime=@0"]);
    command.args(["--owner=root:0", "--group=root:0", "--file"]);
    command.arg(archive).arg("--directory").arg(directory);
    let status = command.args(entries).status()?;
    anyhow::ensure!(status.success(), "packing {}: {status}", archive.display());
    Ok(())
}
