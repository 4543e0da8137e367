//! A node populated with customers, and helpers for bulk operations on it.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use journey_backup::BackupKey;
use journey_client::wire::directive::Verb;
use journey_client::{Client, Pages, wire};
use tempfile::TempDir;
use tokio::time::sleep;

use super::customers::fill;
use crate::arguments::LaunchArguments;
use crate::node::{Launch, NodeUnderTest, ProcessMetrics, ServerKind};
use crate::nodes::NodesUnderTest;
use crate::scenario::Ending;

/// Interval between progress polls. Durations are reported in tenths of a second.
pub(super) const LOOK_PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Estate {
    pub(super) client: Client,
    pub(super) nodes: NodesUnderTest,
    /// Declared last, so that it is dropped after the node that writes to it.
    _directory: TempDir,
}

impl Estate {
    /// Starts a node on a populated data directory, copied from `--keep-filled` if available.
    pub(super) async fn filled(
        prefix: &[OsString],
        arguments: &LaunchArguments,
        config: toml::Table,
    ) -> anyhow::Result<Self> {
        let directory = tempfile::tempdir().context("creating a temporary data directory")?;
        let data_dir = directory.path().join("data");
        let launch = launch_in(&data_dir, prefix, config);
        let kept = arguments.keep_filled.as_deref();
        if let Some(kept) = kept.filter(|kept| kept.join("state").exists()) {
            copy_directory(kept, &data_dir)
                .with_context(|| format!("copying {}", kept.display()))?;
        } else {
            let mut node = NodeUnderTest::start(launch.clone())?;
            fill(&Client::connect(node.address()).await?, arguments).await?;
            node.end(Ending::Stop)?;
            if let Some(kept) = kept {
                let copied = copy_directory(&data_dir, kept);
                copied.with_context(|| format!("writing {}", kept.display()))?;
            }
        }
        Self::start_in(directory, &launch, 1).await
    }

    /// Starts a cluster and populates it.
    pub(super) async fn cluster(
        prefix: &[OsString],
        arguments: &LaunchArguments,
        config: toml::Table,
        n_nodes: u32,
    ) -> anyhow::Result<Self> {
        if n_nodes == 1 {
            return Self::filled(prefix, arguments, config).await;
        }
        let directory = tempfile::tempdir().context("creating a temporary data directory")?;
        let launch = launch_in(directory.path(), prefix, config);
        let estate = Self::start_in(directory, &launch, n_nodes).await?;
        fill(&estate.client, arguments).await?;
        Ok(estate)
    }

    async fn start_in(directory: TempDir, launch: &Launch, n_nodes: u32) -> anyhow::Result<Self> {
        let nodes = NodesUnderTest::start(launch, n_nodes).await?;
        Ok(Self {
            client: nodes.connect().await?,
            nodes,
            _directory: directory,
        })
    }

    pub(super) async fn restart(&mut self, how: Ending) -> anyhow::Result<()> {
        let node = self.nodes.only()?;
        node.end(how)?;
        node.start_again()?;
        self.client = self.nodes.connect().await?;
        Ok(())
    }

    /// The largest peak resident memory of a node since its start.
    pub(super) fn peak_bytes(&self) -> Option<u64> {
        let ids = self.nodes.ids().into_iter();
        ids.filter_map(ProcessMetrics::peak_bytes).max()
    }

    /// Formats [`Self::peak_bytes`].
    pub(super) fn resident(&self) -> String {
        match self.peak_bytes() {
            Some(bytes) => format!("at most {} MiB resident", bytes >> 20),
            None => "memory unknown".to_owned(),
        }
    }

    /// The CPU time and I/O of all nodes since their start.
    pub(super) fn metrics(&self) -> anyhow::Result<ProcessMetrics> {
        let metrics = ProcessMetrics::together(&self.nodes.ids());
        metrics.context("the node's metrics cannot be read from /proc")
    }

    /// Returns the number of instances that the directive would change.
    pub(super) async fn preview(&self, directive: &wire::Directive) -> anyhow::Result<u64> {
        let request = wire::PreviewOperationRequest {
            directives: vec![directive.clone()],
            ..Default::default()
        };
        let pages = Pages::new(request, |it| self.client.preview_operation(it));
        let effect = pages.all().await?;
        Ok(effect.changes.iter().map(|it| it.instances).sum())
    }

    /// Starts an operation, and returns its number once it is in effect.
    pub(super) async fn start(&self, directive: &wire::Directive) -> anyhow::Result<u32> {
        let request = wire::StartOperationRequest {
            directives: vec![directive.clone()],
            ..Default::default()
        };
        Ok(self.client.start_operation(request).await?.number)
    }

    pub(super) async fn is_done(&self, number: u32) -> anyhow::Result<bool> {
        let request = wire::ListOperationsRequest::default();
        let listed = self.client.list_operations(request).await?.operations;
        let found = listed.iter().find(|it| it.number == number);
        Ok(found.context("the operation is lost")?.partitions_behind == 0)
    }

    pub(super) async fn wait(&self, number: u32) -> anyhow::Result<()> {
        while !self.is_done(number).await? {
            sleep(LOOK_PAUSE).await;
        }
        Ok(())
    }

    /// Takes a full backup.
    pub(super) async fn back_up(&self) -> anyhow::Result<()> {
        let mut progress = self.client.create_backup(Default::default()).await?;
        while progress.next().await?.is_some() {}
        Ok(())
    }

    pub(super) async fn counts(&self, journey: &str) -> anyhow::Result<wire::JourneyCounts> {
        let request = wire::GetJourneyCountsRequest {
            id: journey.to_owned(),
            ..Default::default()
        };
        let answer = self.client.get_journey_counts(request).await?;
        Ok(answer.counts.unwrap_or_default())
    }
}

fn launch_in(data_dir: &Path, prefix: &[OsString], config: toml::Table) -> Launch {
    Launch {
        program_prefix: prefix.to_vec(),
        what: ServerKind::Node,
        has_public_listener: config.contains_key("public"),
        config,
        data_dir: Some(data_dir.to_owned()),
        more: Vec::new(),
    }
}

/// The configuration that stores backups in the directory.
pub(super) fn backup_config(directory: &Path) -> anyhow::Result<String> {
    let (key_file, backups) = (directory.join("backup.key"), directory.join("backups"));
    BackupKey::create(&key_file)?;
    let [key_file, to] = [key_file, backups].map(|it| toml::Value::from(it.display().to_string()));
    Ok(format!("[backup]\nkey-file = {key_file}\nto = {to}\n"))
}

pub(super) fn directive(journey: &str, verb: Verb) -> wire::Directive {
    wire::Directive {
        journey: journey.to_owned(),
        verb: Some(verb),
        ..Default::default()
    }
}

fn copy_directory(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let copy = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_directory(&entry.path(), &copy)?;
        } else {
            std::fs::copy(entry.path(), &copy)?;
            // Flush now, so that writeback does not disturb a measurement.
            std::fs::File::open(copy)?.sync_all()?;
        }
    }
    Ok(())
}
