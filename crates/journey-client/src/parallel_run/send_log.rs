//! Turns the rows of the old tool's send log into events.

use std::collections::BTreeMap;

use journey_event_files::{InputFile, LoggedSend, ReadError, read_send_log};
use journey_model::limits::LINE_SIZE_BYTES_MAX;
use journey_model::{LineProblem, ParallelRun};
use journey_types::{CustomerEvent, WorkspaceId};

use super::loader::Loader;
use crate::{Client, ClientError, Pages, wire};

/// Campaigns without a journey that are counted by name. Further ones appear only in the total.
const NAMED_CAMPAIGNS_MAX: usize = 10_000;

/// The error for a log in which all rows belong to other campaigns.
pub const NO_MATCHING_ROW: &str = "the send log has no row of a journey in a parallel run; check \
    the dates and the campaigns of the export";

/// A send log cannot be loaded. An invalid row is not such an error.
#[derive(Debug, thiserror::Error)]
pub enum SendLogError {
    /// The workspace has no journey that the log could belong to.
    #[error("no journey has a `parallel_run`; publish one first")]
    NoParallelRun,
    /// The runtime shut down during the lookup of customers.
    #[error("the send log was not read to its end; load it again")]
    Cancelled,
    /// The file is unreadable, or is not a send log.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A call to the node failed.
    #[error("looking up the journeys and customers of the send log")]
    Client(#[from] ClientError),
}

/// The rows of a send log that are left out.
#[derive(Debug, Default)]
pub struct SkippedRows {
    /// Rows that are not sends, such as failures and opens.
    pub n_unsent: u64,
    /// Rows of campaigns without a journey.
    pub n_others: u64,
    /// The same rows by campaign.
    pub others: BTreeMap<String, u64>,
}

impl SkippedRows {
    fn count_other(&mut self, campaign: String) {
        self.n_others += 1;
        // No `parallel_run` can list a longer name.
        let fits = self.others.len() < NAMED_CAMPAIGNS_MAX && campaign.len() <= LINE_SIZE_BYTES_MAX;
        if fits || self.others.contains_key(&campaign) {
            *self.others.entry(campaign).or_default() += 1;
        }
    }
}

/// Reads send logs for the parallel runs of one workspace.
#[derive(Debug)]
pub struct SendLogReader {
    client: Client,
    workspace: WorkspaceId,
    /// The journeys that replace a campaign, by id.
    runs: Vec<(String, ParallelRun)>,
}

impl SendLogReader {
    /// Reads the parallel runs of the workspace.
    ///
    /// # Errors
    /// If the journeys cannot be listed, or if none has a `parallel_run`.
    ///
    /// # Cancel safety
    /// Safe: nothing is changed.
    pub async fn new(client: Client, workspace: WorkspaceId) -> Result<Self, SendLogError> {
        let pages = Pages::new(wire::ListJourneysRequest::default(), |it| {
            client.list_journeys(it)
        });
        let journeys = pages.all().await?.journeys.into_iter();
        let own =
            journeys.filter(|it| it.workspace.is_empty() || it.workspace == workspace.as_str());
        let runs = Vec::from_iter(own.filter_map(|it| {
            let run = ParallelRun {
                campaigns: it.parallel_run?.campaigns,
                ..ParallelRun::default()
            };
            Some((it.id, run))
        }));
        if runs.is_empty() {
            return Err(SendLogError::NoParallelRun);
        }
        Ok(Self {
            client,
            workspace,
            runs,
        })
    }

    /// Passes the event or the problem of each row to `on_event`, with its line number. `zone`
    /// applies to times without an offset, and `journey` to rows that name no campaign. The events
    /// must be ingested as history.
    ///
    /// This method blocks, so it needs a blocking thread of the runtime.
    ///
    /// # Errors
    /// If the file is not a send log, if a lookup of a customer fails, or if `on_event` fails.
    pub fn read<E: From<SendLogError> + From<ReadError>>(
        &self,
        file: &InputFile,
        zone: &str,
        journey: Option<&str>,
        on_event: impl FnMut(u64, Result<CustomerEvent, LineProblem>) -> Result<(), E>,
    ) -> Result<SkippedRows, E> {
        let has_journey = |campaign: &str| {
            let mut runs = self.runs.iter();
            runs.any(|(id, run)| run.covers_campaign(id, campaign))
        };
        let mut loader = Loader::new(&self.client, &self.workspace, on_event);
        let mut skipped = SkippedRows::default();
        read_send_log::<E>(file, zone, |line, row| {
            match row.and_then(|send| with_campaign(send, journey)) {
                Err(problem) if problem.reason == "not_sent" => skipped.n_unsent += 1,
                Ok(send) if !has_journey(&send.campaign) => skipped.count_other(send.campaign),
                row => loader.push(line, row)?,
            }
            Ok(())
        })?;
        loader.flush()?;
        Ok(skipped)
    }
}

fn with_campaign(mut row: LoggedSend, journey: Option<&str>) -> Result<LoggedSend, LineProblem> {
    if row.campaign.is_empty() {
        let message = "the row names no campaign; add the column `campaign`, or pass --journey";
        let journey = journey.ok_or_else(|| LineProblem::new("no_campaign", message))?;
        journey.clone_into(&mut row.campaign);
    }
    Ok(row)
}
