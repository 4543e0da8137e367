//! Replays of the archive, on the nodes or in this process.

use journey_client::{timestamp_to_wire, wire, wire_to_timestamp};
use journey_dry_run::{
    Compiled, Notice, ReplayQuestion, SimulationOptions, SimulationReport, SimulationTotals, play,
};
use journey_types::Timestamp;
use serde::de::DeserializeOwned;

use super::{from_cluster, name_flag};
use crate::arguments::{PastInstant, RunOn};
use crate::event::completeness;
use crate::nodes::Nodes;
use crate::output::{counted, remark};

/// A replay of one workspace's archive.
pub(crate) struct ArchiveReplay<'a> {
    pub(crate) nodes: &'a Nodes,
    pub(crate) workspace: &'a str,
    pub(crate) draft: &'a Compiled,
    pub(crate) baseline: Option<&'a Compiled>,
    pub(crate) run_on: RunOn,
}

impl ArchiveReplay<'_> {
    /// Replays the events that were received since the given time. It prints only to standard error.
    pub(crate) async fn simulate(
        &self,
        since: PastInstant,
        options: &SimulationOptions,
        notice: &mut (dyn FnMut(Notice) + Send),
    ) -> anyhow::Result<SimulationReport> {
        if let Some(question) = self.question(options)? {
            let workspace = self.workspace.to_owned();
            let client = self.nodes.connect().await?;
            let archive = client.describe_archive(wire::DescribeArchiveRequest { workspace });
            // During a failover, this machine's clock is close enough.
            let own_now = || Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
            let now = archive.await.ok().and_then(|it| it.now);
            let now = now.as_ref().map_or_else(own_now, wire_to_timestamp);
            let request = wire::AnalyzeArchiveRequest {
                kind: ReplayQuestion::KIND.to_owned(),
                question: serde_json::to_vec(&question)?.into(),
                since: Some(timestamp_to_wire(since.seen_from(now))),
                ..Default::default()
            };
            if let Some(mut totals) = self.ask::<SimulationTotals>(request).await? {
                let rejections = std::mem::take(&mut totals.rejections);
                rejections
                    .into_iter()
                    .map(Notice::Rejected)
                    .for_each(notice);
                return Ok(totals.report(self.draft, self.baseline));
            }
        }
        let events = from_cluster::archived(self.nodes, self.workspace, since).await?;
        play(self.draft, self.baseline, events, options, notice).map_err(name_flag)
    }

    /// Returns the question for the nodes, or `None` if the replay must run in this process.
    pub(crate) fn question(
        &self,
        options: &SimulationOptions,
    ) -> anyhow::Result<Option<ReplayQuestion>> {
        let question = ReplayQuestion::new(self.draft, self.baseline, options);
        let mut question = question.map_err(name_flag)?;
        let mut documents = self.baseline.into_iter().chain([self.draft]);
        match (self.run_on, documents.find_map(Compiled::shared_state)) {
            (RunOn::Local, _) => return Ok(None),
            (RunOn::Auto, Some(feature)) => {
                remark(format_args!(
                    "replaying locally, because the documents have {feature}; `--run-on nodes` \
                     gives an approximate result"
                ));
                return Ok(None);
            }
            (RunOn::Auto, None) => {}
            (RunOn::Nodes, _) => question.is_exact = false,
        }
        Ok(Some(question))
    }

    /// Returns the totals of the nodes, or `None` if the replay must run in this process.
    pub(crate) async fn ask<T: DeserializeOwned>(
        &self,
        mut request: wire::AnalyzeArchiveRequest,
    ) -> anyhow::Result<Option<T>> {
        self.workspace.clone_into(&mut request.workspace);
        let client = self.nodes.connect().await?;
        let done = if self.run_on == RunOn::Nodes {
            Some(client.receive_analysis(request).await?)
        } else {
            client.analyze_archive(request).await?
        };
        let Some(done) = done else {
            remark("replaying locally; `--run-on nodes` gives an approximate result or the reason");
            return Ok(None);
        };
        // Without events, there are no totals.
        let totals: Option<T> = serde_json::from_slice(&done.result)?;
        if totals.is_some() {
            remark(format_args!(
                "replayed {} of workspace {} on the nodes; {}",
                counted(done.n_events, "event"),
                self.workspace,
                completeness(done.complete_since)
            ));
        }
        Ok(totals)
    }
}
