//! A node populated with customers, and helpers for bulk operations on it.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire::directive::Verb;
use journey_client::{Client, Pages, wire};
use tempfile::TempDir;
use tokio::time::sleep;

use super::customers::fill;
use crate::arguments::LaunchArguments;
use crate::node::{Launch, NodeUnderTest, ProcessMetrics, ServerKind};
use crate::scenario::Ending;

/// Interval between progress polls. Durations are reported in tenths of a second.
pub(super) const LOOK_PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Estate {
    pub(super) client: Client,
    node: NodeUnderTest,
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
        let launch = Launch {
            program_prefix: prefix.to_vec(),
            what: ServerKind::Node,
            config,
            data_dir: Some(data_dir.clone()),
            more: Vec::new(),
            has_public_listener: false,
        };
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
        let node = NodeUnderTest::start(launch)?;
        Ok(Self {
            client: Client::connect(node.address()).await?,
            node,
            _directory: directory,
        })
    }

    pub(super) async fn restart(&mut self, how: Ending) -> anyhow::Result<()> {
        self.node.end(how)?;
        self.node.start_again()?;
        self.client = Client::connect(self.node.address()).await?;
        Ok(())
    }

    /// Formats the node's peak resident memory since its start.
    pub(super) fn resident(&self) -> String {
        match self.node.id().and_then(ProcessMetrics::peak_bytes) {
            Some(bytes) => format!("at most {} MiB resident", bytes >> 20),
            None => "memory unknown".to_owned(),
        }
    }

    /// The node's CPU time and I/O since its start.
    pub(super) fn metrics(&self) -> anyhow::Result<ProcessMetrics> {
        let metrics = self.node.id().and_then(ProcessMetrics::of);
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

    pub(super) async fn counts(&self, journey: &str) -> anyhow::Result<wire::JourneyCounts> {
        let request = wire::GetJourneyCountsRequest {
            id: journey.to_owned(),
            ..Default::default()
        };
        let answer = self.client.get_journey_counts(request).await?;
        Ok(answer.counts.unwrap_or_default())
    }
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
