//! `journeyctl discover journey`: a design beside what people made of it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Context as _;
use journey_client::{timestamp_to_wire, wire};
use journey_customer::profile::IngestMode;
use journey_discovery::words::{share, span};
use journey_discovery::{Conformance, Lived, LivedQuestion, LivedStep, LivedTotals};
use journey_dry_run::{Compiled, RecordedEvents, SimulationOptions, compile, follow, never};
use journey_model::{EntryTrigger, Plan, Source};
use journey_types::{JourneyId, Timestamp};
use serde_json::json;

use super::{Reader, part, section, such_as};
use crate::arguments::LivedArguments;
use crate::document_files;
use crate::output::{Output, counted, remark};
use crate::simulate::{ArchiveReplay, live};

/// What people did instead, of each step; JSON has all.
const INSTEAD_PRINTED_MAX: usize = 5;

pub(super) async fn run(
    arguments: LivedArguments,
    reader: &mut Reader<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let (compiled, counts) = design(&arguments, reader).await?;
    let id = JourneyId::new(&arguments.id)?;
    let plan = compiled.catalog.newest_plan(&id);
    let plan = plan.with_context(|| format!("these files have no journey `{id}`"))?;
    let mut totals = None;
    if arguments.events.files.is_empty() {
        totals = on_nodes(&arguments, reader, &compiled).await?;
    }
    let totals = match totals {
        Some(totals) => totals,
        None => locally(&arguments, reader, &compiled, plan).await?,
    };
    if totals.n_rejected > 0 {
        let n_events = counted(totals.n_rejected, "event");
        remark(format_args!(
            "these documents reject {n_events}; run `journeyctl simulate` to see why"
        ));
    }
    remark_on_entries(plan);
    let lived = Conformance::new(Arc::clone(plan)).report(totals);
    let mut document = serde_json::to_value(&lived)?;
    if let Some(counts) = &counts {
        let came = counts.steps.iter().map(|(id, step)| (id, step.entered));
        document["counted_live"] = json!(came.collect::<BTreeMap<_, _>>());
    }
    output.print(&document, text(&lived, counts.as_ref()))
}

fn options(until: Option<Timestamp>) -> SimulationOptions {
    SimulationOptions {
        until,
        answers: BTreeMap::new(),
        events_max: None,
        is_over: never(),
    }
}

/// Returns `None` if the replay must run in this process.
async fn on_nodes(
    arguments: &LivedArguments,
    reader: &Reader<'_>,
    compiled: &Compiled,
) -> anyhow::Result<Option<LivedTotals>> {
    let replay = ArchiveReplay {
        nodes: reader.nodes,
        workspace: reader.workspace,
        draft: compiled,
        baseline: None,
        run_on: arguments.run_on,
    };
    let Some(question) = replay.question(&options(None))? else {
        return Ok(None);
    };
    let question = LivedQuestion {
        replay: question,
        journey: arguments.id.clone(),
        selection: reader.selection(&arguments.events).await?,
        n_examples: arguments.examples,
    };
    let request = wire::AnalyzeArchiveRequest {
        kind: LivedTotals::KIND.to_owned(),
        question: serde_json::to_vec(&question)?.into(),
        since: question.selection.received_since().map(timestamp_to_wire),
        ..Default::default()
    };
    replay.ask(request).await
}

async fn locally(
    arguments: &LivedArguments,
    reader: &mut Reader<'_>,
    compiled: &Compiled,
    plan: &Arc<Plan>,
) -> anyhow::Result<LivedTotals> {
    let (mut events, mut until) = (RecordedEvents::named("events"), None);
    let take = |event: journey_types::CustomerEvent| {
        until = until.max(Some(event.occurred_at));
        // Imported history is real behavior too.
        Ok(events.push(event, IngestMode::Live)?)
    };
    reader.each(&arguments.events, take).await?;
    let conformance = Arc::new(Mutex::new(Conformance::new(Arc::clone(plan))));
    let noting = Arc::clone(&conformance);
    let lines = follow(
        compiled,
        events,
        &options(Some(until.context("no matching events found")?)),
        Box::new(move |customer, fact| {
            let mut noting = noting.lock().unwrap_or_else(PoisonError::into_inner);
            noting.observe(customer, fact);
        }),
    )?;
    let conformance = conformance.lock().unwrap_or_else(PoisonError::into_inner);
    let mut totals = conformance.totals(arguments.examples);
    totals.n_rejected = lines.rejected;
    Ok(totals)
}

/// The documents, and what the cluster has counted of a published journey.
async fn design(
    arguments: &LivedArguments,
    reader: &Reader<'_>,
) -> anyhow::Result<(Compiled, Option<wire::JourneyCounts>)> {
    if !arguments.journeys.is_empty() {
        let files = document_files::read(&arguments.journeys)?;
        return Ok((compile(&document_files::for_model(&files))?, None));
    }
    let client = reader.nodes.connect().await?;
    let (id, version) = (arguments.id.clone(), arguments.version.unwrap_or(0));
    let request = wire::GetDocumentRequest {
        kind: "journey".to_owned(),
        id: id.clone(),
        version,
    };
    let document = client.get_document(request).await?.document;
    let document = document.context("the node's response contains no document")?;
    let request = wire::GetJourneyCountsRequest {
        id,
        version: document.version,
        ..Default::default()
    };
    let counts = client.get_journey_counts(request).await?.counts;
    let mut compiled = live(reader.nodes).await?;
    if arguments.version.is_some() {
        compiled = compiled.with(&[Source {
            name: document.file,
            text: document.source,
        }])?;
    }
    Ok((compiled, counts))
}

fn remark_on_entries(plan: &Plan) {
    if plan.entry.iter().any(|it| it.trigger == EntryTrigger::Api) {
        remark(
            "enroll calls and launches are not events, so the customers they enrolled are excluded",
        );
    }
}

fn text(lived: &Lived, counts: Option<&wire::JourneyCounts>) -> String {
    let n_entered = lived.entered.cases;
    if n_entered == 0 {
        return format!(
            "these events enroll no customers in {}; run `journeyctl simulate` to see why",
            lived.journey
        );
    }
    let left = lived.left_design.cases;
    let mut text = format!(
        "{}: {n_entered} entered, {left} ({}) left the design",
        lived.journey,
        share(left, n_entered)
    );
    if let Some(goal) = &lived.goal {
        let n = lived.reached.cases;
        text += &format!(", {n} ({}) reached `{goal}`", share(n, n_entered));
    }
    if lived.held_out > 0 {
        text += &format!("; {} more were held out", lived.held_out);
    }
    let rows = lived.steps.iter().map(|step| {
        let live = counts.map(|it| it.steps.get(&step.id).map_or(0, |it| it.entered));
        vec![
            step.id.clone(),
            step.came.cases.to_string(),
            part(step.left_design.cases, step.came.cases),
            part(step.still_there.cases, step.came.cases),
            span(step.stay.median_ms),
            format!("{:.1}", step.effort),
            live.map(|n| n.to_string()).unwrap_or_default(),
        ]
    });
    let headings = [
        "step",
        "entered",
        "left design",
        "still there",
        "stay",
        "events",
        "live count",
    ];
    text += &section("Steps", &headings, rows.collect());
    text.extend(
        lived
            .steps
            .iter()
            .filter(|it| !it.ways.is_empty())
            .map(ways),
    );
    if let Some(moment) = &lived.moment_of_truth {
        text += &format!("\n\nMoment of truth\n{moment}");
    } else if lived.goal.is_some() {
        text += "\n\nNo moment of truth: no step has two outcomes of ten cases each that leave the goal open";
    }
    text
}

fn ways(step: &LivedStep) -> String {
    let ways = step.ways.iter().map(|it| {
        let mark = if it.leaves_design { "! " } else { "  " };
        vec![
            format!(
                "{mark}{} → {}",
                it.outcome,
                it.to.as_deref().unwrap_or("end")
            ),
            part(it.tally.cases, step.came.cases),
            part(it.reached, it.tally.cases),
            such_as(&it.tally),
        ]
    });
    let instead = step.instead.iter().take(INSTEAD_PRINTED_MAX).map(|it| {
        vec![
            format!("! instead: {}", it.event.as_deref().unwrap_or("nothing")),
            part(it.tally.cases, step.came.cases),
            String::new(),
            such_as(&it.tally),
        ]
    });
    let title = format!("{}: {}", step.id, step.designed);
    let headings = [
        "path (! marks a deviation)",
        "cases",
        "reached goal",
        "examples",
    ];
    section(&title, &headings, ways.chain(instead).collect())
}
