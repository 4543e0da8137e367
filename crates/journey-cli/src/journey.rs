//! `journeyctl journey`: its commands, of which the larger ones have files of their own.

mod control;
mod counts;
mod edit;
mod enroll;
mod launch;
pub(crate) mod preview;
pub(crate) mod results;
pub(crate) mod risks;
mod skip_reasons;
mod verdicts;

use std::path::PathBuf;
use std::process::ExitCode;

use journey_client::parallel_run::is_parallel_run;
use journey_client::wire::diagnostic::Severity;
use journey_client::{Client, Pages, wire};
use journey_types::{DefinitionVersion, DirectiveText, Timestamp, Verb};
use serde_json::json;

use self::control::ControlAction;
use crate::arguments::{ApproveArguments, InsideArguments, JourneyCommand, PublishArguments};
use crate::document::Change;
use crate::journey_status::held;
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant, table_text};
use crate::partial;
use crate::{document_files, help_pages, operation};

/// Journeys of one page.
const PAGE_SIZE: u32 = 500;

pub(crate) async fn run(
    command: JourneyCommand,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let output = *output;
    let of_inside = async |InsideArguments { filter, care }, verb| {
        operation::carry_out(&[filter.directive(verb)], &care, nodes, output).await
    };
    let change = async |change: Change, ids| change.run("journey", ids, nodes, output).await;
    let instruct = async |action, control| control::run(action, control, nodes, output).await;
    match command {
        JourneyCommand::Check { paths, online } => check(&paths, online, nodes, output).await,
        JourneyCommand::Test(arguments) => verdicts::run(&arguments, nodes, output).await,
        JourneyCommand::Schema => {
            output.text(&journey_model::json_schema())?;
            Ok(ExitCode::SUCCESS)
        }
        JourneyCommand::Preview(arguments) => {
            preview::run(arguments, nodes, workspace, output).await
        }
        JourneyCommand::Publish(arguments) => publish(arguments, nodes, output).await,
        JourneyCommand::Plan { paths, prune } => edit::plan(&paths, prune, nodes, output).await,
        JourneyCommand::Archive(ids) => change(Change::Archive, ids).await,
        JourneyCommand::Restore(ids) => change(Change::Restore, ids).await,
        JourneyCommand::Delete { documents, yes } => {
            change(Change::Delete { yes }, documents).await
        }
        JourneyCommand::Diff { id, from, to } => edit::diff(&id, from, to, nodes, output).await,
        JourneyCommand::Approve(arguments) => approve(arguments, nodes, output).await,
        JourneyCommand::List => list(nodes, output).await,
        JourneyCommand::Show { id, version } => show(id, version, nodes, output).await,
        JourneyCommand::Enroll(arguments) => enroll::run(arguments, nodes, workspace, output).await,
        JourneyCommand::Pause {
            control,
            timers,
            queue_events,
        } => instruct(ControlAction::pause(&timers, queue_events), control).await,
        JourneyCommand::Resume {
            control,
            skip_pending,
        } => instruct(ControlAction::Resume { skip_pending }, control).await,
        JourneyCommand::Stop {
            control,
            end_running: true,
            yes,
        } => instruct(ControlAction::StopAndEnd { yes }, control).await,
        JourneyCommand::Stop { control, .. } => instruct(ControlAction::Stop, control).await,
        JourneyCommand::Retry(arguments) => control::retry(arguments, nodes, output).await,
        JourneyCommand::Launch(arguments) => launch::run(arguments, nodes, workspace, output).await,
        JourneyCommand::Accelerate { inside, how } => of_inside(inside, how.verb()).await,
        JourneyCommand::Reschedule { inside, to } => of_inside(inside, to).await,
        JourneyCommand::Migrate(inside) => {
            of_inside(inside, Verb::Migrate(DefinitionVersion::default())).await
        }
        JourneyCommand::Promote { journey, care } => {
            let promote = DirectiveText {
                journey,
                verb: Verb::Promote,
                step: None,
                condition: None,
            };
            operation::carry_out(&[promote], &care, nodes, output).await
        }
        JourneyCommand::Counts { id, version } => counts::run(id, version, nodes, output).await,
        JourneyCommand::Obstacles { all } => skip_reasons::run(all, nodes, output).await,
        JourneyCommand::Results { id } => results::run(id, nodes, output).await,
    }
}

async fn check(
    paths: &[PathBuf],
    online: bool,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let files = document_files::read(paths)?;
    let response = if online {
        let request = wire::CheckJourneysRequest {
            files: files.clone(),
        };
        nodes.connect().await?.check_journeys(request).await?
    } else {
        check_here(&files)
    };
    report_check(&files, &response, output)
}

/// Checks without a node, as if nothing were published yet.
fn check_here(files: &[wire::SourceFile]) -> wire::CheckJourneysResponse {
    let mut report = journey_model::check(
        &document_files::for_model(files),
        &journey_model::Catalog::default(),
    );
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    report.warn_of_schedules(now);
    let schedules = report.schedules.iter().map(|it| wire::SchedulePreview {
        journey: it.journey.to_string(),
        next_runs: it.next_runs(now),
        rendered: it.render(now),
    });
    wire::CheckJourneysResponse {
        schedules: schedules.collect(),
        diagnostics: report.diagnostics.iter().map(diagnostic_to_wire).collect(),
        documents: report.documents.iter().map(document_to_wire).collect(),
        risks: Vec::new(),
    }
}

fn diagnostic_to_wire(diagnostic: &journey_model::Diagnostic) -> wire::Diagnostic {
    let severity = match diagnostic.severity {
        journey_model::Severity::Error => Severity::Error,
        journey_model::Severity::Warning => Severity::Warning,
    };
    wire::Diagnostic {
        severity: severity.into(),
        file: diagnostic.source_name.clone(),
        line: diagnostic.line,
        column: diagnostic.column,
        length: diagnostic.length,
        message: diagnostic.message.clone(),
        suggestion: diagnostic.suggestion.clone().unwrap_or_default(),
        rendered: diagnostic.render(),
    }
}

fn document_to_wire(document: &journey_model::CheckedDocument) -> wire::DocumentSummary {
    wire::DocumentSummary {
        kind: document.kind.to_string(),
        id: document.id.clone(),
        hash: document.hash.clone(),
        ..Default::default()
    }
}

fn is_error(diagnostic: &wire::Diagnostic) -> bool {
    diagnostic.severity() == Severity::Error
}

fn report_check(
    files: &[wire::SourceFile],
    response: &wire::CheckJourneysResponse,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let n_errors = response
        .diagnostics
        .iter()
        .filter(|diagnostic| is_error(diagnostic))
        .count();
    let n_warnings = response.diagnostics.len() - n_errors;
    let diagnostics = response.diagnostics.iter().map(|it| &it.rendered);
    let schedules = response.schedules.iter().map(|it| &it.rendered);
    let verdict = verdict(&response.documents, n_errors, n_warnings);
    output.print_lines(response, diagnostics.chain(schedules).chain([&verdict]))?;
    if !output.is_json() {
        help_pages::print_for_diagnostics(files, &response.diagnostics);
    }
    Ok(if n_errors == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// The last line of a check: what is sound, and how much is not.
fn verdict(sound: &[wire::DocumentSummary], n_errors: usize, n_warnings: usize) -> String {
    let (errors, warnings) = (counted(n_errors, "error"), counted(n_warnings, "warning"));
    let found = format!("{errors}, {warnings}");
    match (sound.is_empty(), n_errors) {
        (true, 0) => format!("no documents: {found}"),
        (true, _) => format!("{found}; no valid documents"),
        (false, 0) => format!("{}: {found}", summary(sound)),
        (false, _) => format!("{found}; valid: {}", summary(sound)),
    }
}

/// `2 journeys, 3 contents` for a list of documents.
fn summary(documents: &[wire::DocumentSummary]) -> String {
    let count = |kind: &str| {
        documents
            .iter()
            .filter(|document| document.kind == kind)
            .count()
    };
    let parts: Vec<String> = [
        ("journey", "journeys"),
        ("content", "contents"),
        ("schema", "schemas"),
        ("map", "maps"),
        ("inbound_webhook", "inbound_webhooks"),
        ("layout", "layouts"),
        ("partial", "partials"),
        ("brand", "brands"),
        ("touchpoint_map", "touchpoint_maps"),
        ("form", "forms"),
    ]
    .iter()
    .filter_map(|(kind, plural)| match count(kind) {
        0 => None,
        1 => Some(format!("1 {kind}")),
        n => Some(format!("{n} {plural}")),
    })
    .collect();
    match (parts.is_empty(), documents.len()) {
        (false, _) => parts.join(", "),
        (true, 0) => "no documents".to_owned(),
        (true, 1) => "1 document".to_owned(),
        (true, n) => format!("{n} documents"),
    }
}

/// Checks the files on the node, runs their tests, and returns the risks of publishing them. Prints
/// the diagnostics and returns `None` if the files have errors.
async fn review(
    client: &Client,
    files: &[wire::SourceFile],
    require_tests: bool,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<Option<Vec<wire::PublishRisk>>> {
    let request = wire::CheckJourneysRequest {
        files: files.to_vec(),
    };
    let mut check = client.check_journeys(request).await?;
    if check.diagnostics.iter().any(is_error) {
        return report_check(files, &check, output).map(|_| None);
    }
    let of_tests = verdicts::before_publish(files, require_tests, nodes).await?;
    check.risks.extend(of_tests);
    Ok(Some(check.risks))
}

async fn publish(
    arguments: PublishArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let files = document_files::read(&arguments.paths)?;
    let client = nodes.connect().await?;
    // The publish checks again on its own.
    let Some(found) = review(&client, &files, arguments.require_tests, nodes, output).await? else {
        return Ok(ExitCode::FAILURE);
    };
    risks::show(&found);
    // A script goes on, unless it would stop or repeat messages without having seen a plan.
    let is_accepted =
        arguments.yes || risks::ask(&found, "publish anyway?")? || arguments.plan.is_some();
    anyhow::ensure!(
        is_accepted || !found.iter().any(|risk| risk.repeats_messages),
        "the send log does not cover the pause, so nothing was published; load the final log, or \
         add --yes if the old tool has sent nothing since"
    );
    anyhow::ensure!(
        is_accepted || !found.iter().any(|it| it.stops_messages),
        "live journeys would stop sending messages, so nothing was published; keep the removed \
         rules, give the policy another id, or add --yes to confirm"
    );
    if arguments.plan.is_some() || arguments.canary.is_some() || arguments.prune {
        edit::publish(files, arguments, nodes, output).await?;
    } else {
        let request = wire::PublishJourneysRequest { files };
        let response = client.publish_journeys(request).await?;
        output.print_with(&response, || report_publish(&response, output))?;
    }
    Ok(ExitCode::SUCCESS)
}

fn report_publish(response: &wire::PublishJourneysResponse, output: Output) -> anyhow::Result<()> {
    for diagnostic in &response.diagnostics {
        output.text(&diagnostic.rendered)?;
    }
    let row = |document: &wire::DocumentSummary| {
        let change = if document.unchanged {
            "unchanged"
        } else if journey_model::Catalog::is_archived_hash(&document.hash) {
            "archived"
        } else {
            "new"
        };
        let hash = document.hash.get(..12).unwrap_or(&document.hash).to_owned();
        vec![
            document.kind.clone(),
            document.id.clone(),
            document.version.to_string(),
            change.to_owned(),
            hash,
        ]
    };
    let rows = response.documents.iter().map(row).collect();
    output.table(&["kind", "id", "version", "change", "hash"], rows)?;
    for note in &response.notes {
        output.text(&format!("note: {note}"))?;
    }
    output.text(&format!("live as revision {}", response.revision))
}

async fn approve(
    ApproveArguments {
        paths,
        prune,
        canary,
        yes,
    }: ApproveArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let request = wire::ApproveJourneysRequest {
        files: document_files::read(&paths)?,
        prune_directories: edit::pruned_directories(&paths, prune)?,
        canary: canary.map(|it| it.to_string()).unwrap_or_default(),
    };
    let client = nodes.connect().await?;
    let Some(found) = review(&client, &request.files, false, nodes, output).await? else {
        return Ok(ExitCode::FAILURE);
    };
    risks::show(&found);
    if !yes {
        risks::ask(&found, "approve anyway?")?;
    }
    let approved = client.approve_journeys(request).await?;
    let documents = approved.documents.iter();
    let names: Vec<String> = documents
        .map(|document| format!("{} {}", document.kind, document.id))
        .collect();
    let how = canary.map(|size| format!(" once with `--canary {size}`"));
    let how = how.unwrap_or_default();
    let text = format!(
        "approved; another user can publish these{how} within seven days: {}",
        names.join(", ")
    );
    output.print(&approved, text)?;
    Ok(ExitCode::SUCCESS)
}

async fn list(nodes: &Nodes, output: Output) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?.with_partial_results();
    let request = wire::ListJourneysRequest {
        page_size: PAGE_SIZE,
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.list_journeys(it));
    let journeys = pages.all().await?.journeys;
    let missing = client.partitions_missing();
    let json = partial::json(&json!({ "journeys": journeys }), &missing)?;
    let row = |journey: &wire::Journey| {
        vec![
            journey.id.clone(),
            journey.version.to_string(),
            instant(journey.published_at.as_ref()),
            journey.entered.to_string(),
            journey.active.to_string(),
            journey.owner.clone(),
            journey.title.clone(),
            // Last: scripts that cut columns by their place go on as they are.
            state_of(journey),
        ]
    };
    let headings = [
        "journey",
        "version",
        "published",
        "entered",
        "active",
        "owner",
        "title",
        "state",
    ];
    let table = table_text(&headings, journeys.iter().map(row).collect());
    output.print(&json, table)?;
    Ok(partial::warn(&missing))
}

/// What operators have said of it, and who is on earlier versions.
fn state_of(journey: &wire::Journey) -> String {
    let state = match (&journey.paused, &journey.stopped) {
        (Some(_), _) => "paused",
        (None, Some(_)) => "stopped",
        (None, None) if journey.filters.is_empty() => "running",
        (None, None) => "running in part",
    };
    let mut parts = vec![state.to_owned()];
    parts.extend(is_parallel_run(journey).then(|| "parallel run (sends nothing)".to_owned()));
    parts.extend((!journey.canary.is_empty()).then(|| format!("canary for {}", journey.canary)));
    let earlier = journey.inside_by_version.range(..journey.version);
    parts.extend(earlier.map(|(version, n)| format!("{n} on version {version}")));
    parts.join(", ")
}

async fn show(
    id: String,
    version: Option<u32>,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let version = version.unwrap_or(0);
    let request = wire::GetJourneyRequest {
        id,
        version,
        ..Default::default()
    };
    let client = nodes.connect().await?.with_partial_results();
    let response = client.get_journey(request).await?;
    // Only the JSON form contains counts.
    if output.is_json() {
        output.json(&response)?;
        return Ok(partial::warn(&response.partitions_missing));
    }
    let choice = match response.purpose_choice() {
        wire::PurposeChoice::Unspecified => None,
        wire::PurposeChoice::Service => {
            Some("upgrade choice: service; reaches customers who have opted out of everything")
        }
        wire::PurposeChoice::RespectOptOuts => Some(
            "upgrade choice: respect opt-outs; skips customers who have opted out of everything",
        ),
    };
    let journey = response.journey.unwrap_or_default();
    // As a comment: what is printed can be published again.
    let held = held(&journey.paused, &journey.stopped);
    let held = held
        .iter()
        .chain(&journey.filters)
        .flat_map(|it| it.lines())
        .chain(choice);
    let held: String = held.map(|line| format!("# {line}\n")).collect();
    output.file(&format!("{held}{}", response.source))?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests;
