//! `journeyctl discover`: what people really do, in the archive or in files.

mod aggregates;
mod changes;
mod lived;
mod map;
mod preferences;

use std::process::ExitCode;

use anyhow::Context as _;
use journey_discovery::limits::SORT_SIZE_BYTES_MAX;
use journey_discovery::{Analysis, Members, Mergeable, Question, Selection, Study, Tally};
use journey_types::{CustomerEvent, Timestamp};

use crate::arguments::{DiscoverArguments, DiscoverCommand, EventArguments, PastInstant};
use crate::event;
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark, table_text};
use crate::seen_events::{EventOrigin, each_of};

/// Where events come from, and whether all of them could be read.
struct Reader<'r> {
    nodes: &'r Nodes,
    workspace: &'r str,
    n_bad_lines: u64,
}

pub(crate) async fn run(
    arguments: DiscoverArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let reader = &mut Reader {
        nodes,
        workspace,
        n_bad_lines: 0,
    };
    match arguments.command {
        None => map::run(arguments.map, reader, output).await,
        Some(DiscoverCommand::Journey(it)) => lived::run(it, reader, output).await,
        Some(DiscoverCommand::Changes { files, map }) => {
            changes::run(files, map, reader, output).await
        }
        Some(DiscoverCommand::Zones(it)) => aggregates::zones(it, reader, output).await,
        Some(DiscoverCommand::Credit(it)) => aggregates::attribution(it, reader, output).await,
        Some(DiscoverCommand::Topics { events, by }) => {
            aggregates::topics(events, by, reader, output).await
        }
        Some(DiscoverCommand::Preferences(it)) => preferences::run(it, reader, output).await,
    }?;
    Ok(match reader.n_bad_lines {
        0 => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}

impl Reader<'_> {
    /// Runs a study on the nodes if they can run it, and otherwise in this process.
    async fn study<S: Mergeable>(
        &mut self,
        events: &EventArguments,
        study: S,
    ) -> anyhow::Result<S::Report> {
        let selection = self.selection(events).await?;
        let question = Question { study, selection };
        if events.files.is_empty() {
            let (client, workspace) = (self.nodes.connect().await?, self.workspace);
            if let Some(done) = client.analyze_archive(question.request(workspace)?).await? {
                remark(format_args!(
                    "analyzed {} of workspace {workspace} on the nodes; {}",
                    counted(done.n_events, "event"),
                    event::completeness(done.complete_since)
                ));
                return Ok(question.report(&done.result)?);
            }
        }
        self.analyze_selected(events, &question.selection, question.study)
            .await
    }

    /// Runs a study in this process.
    async fn analyze<S: Study>(
        &mut self,
        events: &EventArguments,
        study: S,
    ) -> anyhow::Result<S::Report> {
        let selection = self.selection(events).await?;
        self.analyze_selected(events, &selection, study).await
    }

    async fn analyze_selected<S: Study>(
        &mut self,
        events: &EventArguments,
        selection: &Selection,
        study: S,
    ) -> anyhow::Result<S::Report> {
        let mut analysis = Analysis::new(study, SORT_SIZE_BYTES_MAX);
        self.each_selected(events, selection, |event| Ok(analysis.push(&event)?))
            .await?;
        Ok(analysis.finish()?)
    }

    async fn each(
        &mut self,
        events: &EventArguments,
        take: impl FnMut(CustomerEvent) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let selection = self.selection(events).await?;
        self.each_selected(events, &selection, take).await
    }

    async fn each_selected(
        &mut self,
        events: &EventArguments,
        selection: &Selection,
        mut take: impl FnMut(CustomerEvent) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let archived = event::Selection {
            since: selection.received_since().map(PastInstant::At),
            ..event::Selection::default()
        };
        let origin = EventOrigin {
            files: &events.files,
            map: events.map.as_deref(),
            nodes: self.nodes,
            workspace: self.workspace,
        };
        let take = |event| {
            if selection.matches(&event) {
                take(event)
            } else {
                Ok(())
            }
        };
        self.n_bad_lines += each_of(origin, archived, take).await?;
        Ok(())
    }

    async fn selection(&self, events: &EventArguments) -> anyhow::Result<Selection> {
        let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
        let mut selection = Selection::default();
        [selection.since, selection.until] =
            [events.since, events.until].map(|it| Some(it?.seen_from(now)));
        if let Some((since, until)) = selection.since.zip(selection.until) {
            anyhow::ensure!(
                since < until,
                "--since ({since}) is not before --until ({until})"
            );
        }
        for condition in &events.conditions {
            selection.require(condition.clone());
        }
        if let Some(segment) = &events.segment {
            let mut members = Members::default();
            let client = self.nodes.connect().await.context("--segment")?;
            let listed = client.each_member(self.workspace, segment, |id| members.insert(id));
            listed.await.context("--segment")?;
            selection.members = Some(members);
        }
        Ok(selection)
    }
}

/// A table under its title, without the columns that are empty; nothing without rows.
fn section(title: &str, headings: &[&str], rows: Vec<Vec<String>>) -> String {
    if rows.is_empty() {
        return String::new();
    }
    let is_filled = |idx: &usize| rows.iter().any(|row| !row[*idx].is_empty());
    let filled: Vec<usize> = (0..headings.len()).filter(is_filled).collect();
    let headings: Vec<&str> = filled.iter().map(|idx| headings[*idx]).collect();
    let cells = |row: Vec<String>| filled.iter().map(|idx| row[*idx].clone()).collect();
    let table = table_text(&headings, rows.into_iter().map(cells).collect());
    format!("\n\n{title}\n{table}")
}

/// The cases that are named behind a number.
fn such_as(tally: &Tally) -> String {
    let cases = tally.examples.iter().map(|case| match case.key() {
        "" => case.customer().to_owned(),
        key => format!("{} ({key})", case.customer()),
    });
    cases.collect::<Vec<_>>().join(", ")
}

/// `12 (40%)`; nothing for none.
fn part(n: u64, whole: u64) -> String {
    match n {
        0 => String::new(),
        _ => format!("{n} ({})", journey_discovery::words::share(n, whole)),
    }
}
