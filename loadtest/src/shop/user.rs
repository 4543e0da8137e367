//! Performs the shop's tasks through the interfaces that users call, and verifies their results.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_client::{Client, Pages, wire};
use prost::bytes::Bytes;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;
use tokio::time::sleep;

use crate::drive::{CallError, TrackingClient};

/// Concurrent requests to the tracking API: enough to saturate a node.
const REQUESTS_AT_ONCE: usize = 8;
/// Interval between polls for the size of a segment, and between attempts of a rejected request.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Read buffer for the output of `journeyctl`: the capacity of a pipe.
const OUTPUT_BUFFER_BYTES: usize = 64 * 1024;

/// A user of the node under test.
pub(super) struct User {
    /// Arguments that make the running executable behave as `loadtest`.
    pub(super) program_prefix: Vec<OsString>,
    /// The directory with the shop's files.
    pub(super) directory: PathBuf,
    pub(super) address: String,
    pub(super) client: Client,
    pub(super) tracking: TrackingClient,
}

impl User {
    /// Runs `journeyctl`, and returns the number of lines that it prints.
    pub(super) async fn journeyctl(&self, arguments: &[&str]) -> anyhow::Result<u64> {
        let mut child = Command::new(std::env::current_exe()?)
            .args(&self.program_prefix)
            .args(["ctl", "--", "--address", &self.address])
            .args(arguments)
            .current_dir(&self.directory)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(std::fs::File::create(self.directory.join("stderr"))?)
            .kill_on_drop(true)
            .spawn()?;
        let stdout = child.stdout.take().context("the output is not piped")?;
        let mut output = BufReader::with_capacity(OUTPUT_BUFFER_BYTES, stdout);
        let mut n_lines = 0;
        while let bytes @ [_, ..] = output.fill_buf().await? {
            n_lines += bytes
                .iter()
                .map(|byte| u64::from(*byte == b'\n'))
                .sum::<u64>();
            let n_read = bytes.len();
            output.consume(n_read);
        }
        let status = child.wait().await?;
        let errors = std::fs::read_to_string(self.directory.join("stderr"))?;
        ensure!(
            status.success(),
            "journeyctl {}: {errors}",
            arguments.join(" ")
        );
        Ok(n_lines)
    }

    /// Publishes documents.
    pub(super) async fn publish(&self, yaml: &str) -> anyhow::Result<()> {
        std::fs::write(self.directory.join("documents.yaml"), yaml)?;
        let arguments = ["journey", "publish", "--yes", "documents.yaml"];
        self.journeyctl(&arguments).await.map(drop)
    }

    /// Publishes a segment, and returns its size once that is complete.
    pub(super) async fn new_segment(&self, id: &str, when: &str) -> anyhow::Result<u64> {
        self.publish(&format!("segment: {id}\nwhen: '{when}'\n"))
            .await?;
        loop {
            let page = self.client.list_segments(Default::default()).await?;
            let segment = page.segments.iter().find(|segment| segment.id == id);
            let segment = segment.with_context(|| format!("segment {id} is not listed"))?;
            if segment.partitions_behind == 0 {
                return Ok(segment.members);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns the number of customers that a search finds.
    pub(super) async fn search(&self, name: &str) -> anyhow::Result<u64> {
        let request = wire::SearchCustomersRequest {
            name: name.to_owned(),
            ..Default::default()
        };
        let mut pages = Pages::new(request, |page| self.client.search_customers(page));
        let mut n_found = 0;
        while let Some(page) = pages.next().await? {
            n_found += page.customers.len() as u64;
        }
        Ok(n_found)
    }

    /// Posts batches to the tracking API. Returns the number of accepted events.
    pub(super) async fn track(&self, batches: Vec<Bytes>) -> anyhow::Result<u64> {
        let post = async |batch: Bytes| loop {
            match self.tracking.post(batch.clone()).await {
                Ok(results) => return Ok(results.len() as u64),
                Err(CallError::Temporary { .. }) => sleep(POLL_INTERVAL).await,
                Err(CallError::Fatal(error)) => return Err(error),
            }
        };
        let answers = stream::iter(batches)
            .map(post)
            .buffer_unordered(REQUESTS_AT_ONCE);
        answers
            .try_fold(0, async |sum, n_accepted| Ok(sum + n_accepted))
            .await
    }
}
