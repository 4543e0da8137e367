//! Replays an uploaded file of events through the journeys of a text.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_client::wire::CheckJourneysRequest;
use journey_dry_run::{Notice, Recording, SimulationOptions, SimulationReport, simulate};
use journey_event_files::{InputFile, LineFormat};
use journey_model::{Catalog, PublishedDocument};
use journey_types::{IsOver, WorkspaceId};
use maud::Html;

use super::analysis::{error_message, error_text};
use super::draft::{Draft, EventsFile};
use super::findings::has_errors;
use super::runnable::Runnable;
use super::simulated;
use super::state::WriteState;
use crate::shell::app::App;
use crate::shell::limits::{REMARKS_SHOWN_MAX, SIMULATED_EVENTS_MAX};

/// The result of a simulation.
#[derive(Debug)]
pub(super) struct Simulated {
    /// The name of the uploaded file.
    pub(super) file: String,
    pub(super) report: SimulationReport,
    /// Has the layouts of the simulated emails.
    pub(super) catalog: Arc<Catalog>,
    /// Journeys of the text, each with its steps in their order.
    pub(super) journeys: Vec<(String, Vec<String>)>,
    /// Notices about the file and about its first rejected lines.
    pub(super) remarks: Vec<String>,
}

/// Runs a simulation, and returns its report or its error.
pub(super) async fn simulated(
    state: &WriteState,
    app: &App,
    draft: &Draft,
    events: EventsFile,
) -> Html {
    let client = &app.client;
    let played = async {
        let request = CheckJourneysRequest {
            files: draft.files(),
        };
        let checked = client.check_journeys(request).await.map_err(error_text)?;
        if has_errors(&checked.diagnostics) {
            return Err("Fix the listed errors first.".to_owned());
        }
        let around = state
            .library
            .around(client, &draft.text, &checked.documents);
        let around = around.await.map_err(error_text)?;
        let text = draft.text.clone();
        let work = move |is_over| play(&text, around, events, is_over);
        state.simulations.run(work).await.flatten()
    };
    played.await.map_or_else(
        |reason| error_message(&reason),
        |played| simulated::report(&played, &app.frames),
    )
}

/// Replays the file, or returns why that is not possible.
pub(super) fn play(
    text: &str,
    around: Vec<PublishedDocument>,
    events: EventsFile,
    is_over: IsOver,
) -> Result<Simulated, String> {
    let runnable = Runnable::new(text, around)?;
    if runnable.journeys.is_empty() {
        return Err("The editor contains no journey. Add one to simulate.".into());
    }
    let mut remarks = Vec::new();
    let files = [InputFile::in_memory(&events.name, events.bytes)];
    let recording = Recording {
        files: &files,
        format: &format_of(&runnable)?,
    };
    let options = SimulationOptions {
        until: None,
        answers: BTreeMap::new(),
        events_max: Some(SIMULATED_EVENTS_MAX),
        is_over,
    };
    let report = simulate(&runnable.compiled, &recording, &options, &mut |notice| {
        if remarks.len() < REMARKS_SHOWN_MAX {
            remarks.push(match notice {
                Notice::File(remark) => remark.to_string(),
                Notice::BadLine(line) if line.needs_map => {
                    format!("{line}; to read a table, add a `map` document in the editor")
                }
                Notice::BadLine(line) => line.to_string(),
                Notice::Rejected(text) => text,
            });
        }
    });
    Ok(Simulated {
        file: events.name,
        report: report.map_err(|error| error.to_string())?,
        journeys: steps_of(&runnable),
        catalog: runnable.compiled.catalog,
        remarks,
    })
}

/// JSON, and also tables if the text has a `map` document.
fn format_of(runnable: &Runnable) -> Result<LineFormat, String> {
    let workspace = WorkspaceId::default_workspace();
    match runnable.maps.as_slice() {
        [] => Ok(LineFormat::json(workspace)),
        [map] => {
            let format = LineFormat::mapped(workspace, map);
            format
                .map(|(format, _)| format)
                .map_err(|error| error.to_string())
        }
        _ => Err("The editor has several `map` documents. Keep the one for this file.".into()),
    }
}

fn steps_of(runnable: &Runnable) -> Vec<(String, Vec<String>)> {
    let journeys = runnable.journeys.iter().map(|journey| {
        let plan = runnable.compiled.catalog.newest_plan(journey);
        let steps = plan.iter().flat_map(|plan| &plan.steps);
        (
            journey.to_string(),
            steps.map(|step| step.id.to_string()).collect(),
        )
    });
    journeys.collect()
}
