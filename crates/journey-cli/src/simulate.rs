//! `journeyctl simulate`: recorded events through journeys in virtual time.

mod from_cluster;
mod on_nodes;
mod printed;

pub(crate) use self::from_cluster::{compile_draft, live};
pub(crate) use self::on_nodes::ArchiveReplay;

use std::process::ExitCode;

use anyhow::Context as _;
use journey_dry_run::{
    Compiled, DryRunError, Notice, RecordedEvents, Recording, SimulatedSeries, SimulationOptions,
    compile, never, play,
};
use journey_event_files::ensure_readable;
use journey_model::Plan;
use journey_types::{JourneyId, Timestamp};

use crate::arguments::SimulateArguments;
use crate::document_files;
use crate::event_files::{bad_line_text, files_at, line_format, tell_remarks};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};
use crate::report::ReportRequest;

/// Faults printed; the rest is counted.
const FAULTS_PRINTED_MAX: u64 = 20;
/// Of a core that something else wants, a replay of the archive gets about a tenth.
const BACKGROUND_NICENESS: i32 = 10;

pub(crate) async fn run(
    arguments: &SimulateArguments,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let until = arguments.until.as_deref().map(read_instant).transpose()?;
    let format = line_format(arguments.map.as_deref(), workspace)?;
    let (draft, baseline) = draft_and_baseline(arguments, nodes).await?;
    let over_time = report_request(arguments, &draft, *output)?;
    if until.is_none() {
        warn_of_recurring_schedule(&draft);
    }
    let options = SimulationOptions {
        until,
        answers: arguments.answers.iter().cloned().collect(),
        events_max: None,
        is_over: never(),
    };
    let mut n_faults = 0;
    let mut notice = |notice| match notice {
        Notice::BadLine(bad) => tell_fault(&bad_line_text(&bad), &mut n_faults),
        Notice::Rejected(text) => tell_fault(&text, &mut n_faults),
        Notice::File(one) => tell_remarks(&[one]),
    };
    if arguments.archive.is_some() {
        // It may run beside a node. A failure only leaves the priority unchanged.
        rustix::process::nice(BACKGROUND_NICENESS).ok();
    }
    let lines = if let Some((plan, request)) = over_time {
        let events = match arguments.archive {
            Some(since) => from_cluster::archived(nodes, workspace, since).await?,
            None => read_files(arguments, &format, &options, &mut notice)?,
        };
        let simulated = SimulatedSeries::play(&draft, events, &options, &mut notice);
        let simulated = simulated.map_err(name_flag)?;
        request.print_simulated(&simulated, plan)?;
        simulated.lines
    } else {
        let replay = ArchiveReplay {
            nodes,
            workspace,
            draft: &draft,
            baseline: baseline.as_ref(),
            run_on: arguments.run_on,
        };
        let report = if let Some(since) = arguments.archive {
            replay.simulate(since, &options, &mut notice).await?
        } else {
            let events = read_files(arguments, &format, &options, &mut notice)?;
            play(&draft, baseline.as_ref(), events, &options, &mut notice).map_err(name_flag)?
        };
        printed::print(&report, arguments, *output)?;
        report.lines
    };
    if lines.after_until > 0 {
        let events = counted(lines.after_until, "event");
        remark(format_args!(
            "journeyctl: skipped {events} that occurred after --until (counted as rejected)"
        ));
    }
    Ok(if lines.has_faults() {
        ExitCode::FAILURE
    } else {
        ExitCode::SUCCESS
    })
}

/// A recurring schedule always has a next run, so the simulation cannot end early.
fn warn_of_recurring_schedule(draft: &Compiled) {
    let recurs = |plan: &Plan| {
        plan.schedules().any(|schedule| {
            let first = schedule.next_after(Timestamp::from_unix_ms(0), None);
            first.is_some_and(|at| schedule.next_after(at, None).is_some())
        })
    };
    let catalog = &draft.catalog;
    let mut journeys = catalog.journeys.keys();
    if let Some(journey) = journeys.find(|id| catalog.newest_plan(id).is_some_and(|it| recurs(it)))
    {
        remark(format_args!(
            "journeyctl: `{journey}` has a recurring schedule, so virtual time runs 400 days past \
             the last event, which can take minutes; set --until to stop earlier"
        ));
    }
}

fn read_files(
    arguments: &SimulateArguments,
    format: &journey_event_files::LineFormat,
    options: &SimulationOptions,
    notice: &mut dyn FnMut(Notice),
) -> anyhow::Result<RecordedEvents> {
    let files = &files_at(&arguments.events);
    ensure_readable(files)?;
    Ok(RecordedEvents::read(
        &Recording { files, format },
        options,
        notice,
    )?)
}

fn name_flag(error: DryRunError) -> anyhow::Error {
    if matches!(error, DryRunError::UnknownAnswerStep { .. }) {
        anyhow::Error::new(error).context("--answer")
    } else {
        error.into()
    }
}

/// Validates `--report` and its options before any event is read.
fn report_request<'a>(
    arguments: &'a SimulateArguments,
    draft: &'a Compiled,
    output: Output,
) -> anyhow::Result<Option<(&'a Plan, ReportRequest<'a>)>> {
    let Some(id) = &arguments.journey else {
        return Ok(None);
    };
    let journey = JourneyId::new(id.as_str()).context("--report")?;
    let plan = draft.catalog.newest_plan(&journey);
    let plan = plan.with_context(|| format!("--report: --journeys contains no journey `{id}`"))?;
    Ok(Some((
        plan.as_ref(),
        ReportRequest::new(&arguments.report, output)?,
    )))
}

/// What is simulated, and what that is compared with.
async fn draft_and_baseline(
    arguments: &SimulateArguments,
    nodes: &Nodes,
) -> anyhow::Result<(Compiled, Option<Compiled>)> {
    let read = |paths| document_files::read(paths).map(|files| document_files::for_model(&files));
    let draft = read(&arguments.journeys)?;
    match &arguments.compare {
        None => {
            // A replay of the archive needs a node anyway.
            let online = arguments.online || arguments.archive.is_some();
            Ok((compile_draft(&draft, online, nodes).await?, None))
        }
        Some(path) if path.as_os_str() == "live" => {
            let live = live(nodes).await.context("--compare live")?;
            Ok((live.with(&draft)?, Some(live)))
        }
        Some(path) => {
            anyhow::ensure!(
                !arguments.online,
                "--online cannot be combined with --compare PATH; use --compare live"
            );
            let other = read(std::slice::from_ref(path)).context("--compare")?;
            Ok((
                compile(&draft)?,
                Some(compile(&other).context("--compare")?),
            ))
        }
    }
}

fn tell_fault(text: &str, n_faults: &mut u64) {
    *n_faults += 1;
    if *n_faults <= FAULTS_PRINTED_MAX {
        remark(format_args!("journeyctl: {text}"));
    } else if *n_faults == FAULTS_PRINTED_MAX + 1 {
        remark(format_args!(
            "journeyctl: further errors are counted, not printed"
        ));
    }
}

fn read_instant(text: &str) -> anyhow::Result<Timestamp> {
    Timestamp::parse(text).with_context(|| {
        format!("--until: `{text}` is not an RFC 3339 timestamp such as 2026-01-05T09:00:00Z")
    })
}
