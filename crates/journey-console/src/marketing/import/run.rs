//! Reads an uploaded list on a blocking thread, and either counts its rows or sends them.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_client::limits::{RETRIES_SPAN_MAX, RETRY_PAUSE_MAX};
use journey_client::wire::event_result::Status;
use journey_client::{Client, ClientError, event_to_wire, should_retry_now, wire};
use journey_event_files::{
    ImportColumn, ImportMapping, ImportOptions, ImportPlan, InputFile, read_import_list,
};
use journey_types::{IDENTIFY, Timestamp, Value, with_sources};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::tally::{Batch, Reading};
use super::uploads::{ListPermit, Stage, UPLOAD_TIME_MAX, Upload};
use crate::shell::app::App;
use crate::shell::fault::Fault;

/// Maximum number of columns. The mapping form has a row for each.
const COLUMNS_MAX: usize = 250;
/// Events at which a batch is closed, as in `journeyctl`. With one more row, it fits a request.
const BATCH_EVENTS: usize = 256;
/// Size of traits at which a batch is closed, well below the 4 MiB of a request.
const BATCH_SIZE_BYTES: usize = 256 * 1024;
/// Number of customers that the review shows.
const PREVIEW_CUSTOMERS: usize = 5;

fn read(file: &InputFile, options: ImportOptions) -> Result<(ImportPlan, Vec<String>), String> {
    let deadline = Instant::now() + UPLOAD_TIME_MAX;
    let file = file.read_until(Arc::new(move || Instant::now() > deadline));
    let (plan, remarks) = read_import_list(&file, options).map_err(|it| with_sources(&it))?;
    let name = file.name();
    if plan.columns().len() > COLUMNS_MAX {
        return Err(format!(
            "{name} has more than {COLUMNS_MAX} columns; remove some"
        ));
    }
    if plan.n_rows() == 0 {
        return Err(format!("{name} has no rows below its header"));
    }
    let mut notices = plan.notices();
    notices.extend(remarks.iter().map(ToString::to_string));
    Ok((plan, notices))
}

fn batches(plan: &ImportPlan, as_of: Timestamp) -> impl Iterator<Item = Batch> {
    let mut outcomes = plan.events().peekable();
    std::iter::from_fn(move || {
        let mut batch = Batch::default();
        while batch.events.len() + batch.problems.len() < BATCH_EVENTS
            && batch.size_bytes < BATCH_SIZE_BYTES
            && let Some(line) = outcomes.peek().map(|(line, _)| *line)
        {
            batch.n_rows += 1;
            while let Some((_, outcome)) = outcomes.next_if(|(it, _)| *it == line) {
                match outcome.and_then(|it| it.validate(as_of).map(|()| it).map_err(Into::into)) {
                    Ok(event) => {
                        batch.size_bytes += size_bytes(&event.properties);
                        batch.events.push((line, event));
                    }
                    Err(problem) => {
                        if problem.reason == "bad_address" {
                            batch.bad_addresses.insert((line, problem.message.clone()));
                        }
                        batch.problems.insert((line, problem.message));
                    }
                }
            }
        }
        (batch.n_rows > 0).then_some(batch)
    })
}

fn size_bytes(traits: &BTreeMap<String, Value>) -> usize {
    traits
        .iter()
        .map(|(name, it)| name.len() + it.size_bytes())
        .sum()
}

/// Reads the list and sends nothing. A guessed mapping only determines the columns.
pub(super) async fn check(
    file: InputFile,
    options: ImportOptions,
    permit: ListPermit,
) -> Result<Reading, Fault> {
    let memory = timeout(UPLOAD_TIME_MAX, permit.reserve()).await;
    let memory = memory.map_err(|_| journey_transport::MemoryError::Busy)?;
    let checked = spawn_blocking(move || {
        let (_permit, _memory) = (permit, memory);
        let (plan, remarks) = read(&file, options.clone())?;
        let mut reading = Reading {
            columns: plan.columns().to_vec(),
            id_idx: plan.id_idx(),
            files: plan.files().clone(),
            remarks,
            ..Reading::new(options)
        };
        if reading.options.mapping == ImportMapping::Guessed {
            reading.tally.n_rows = plan.n_rows() as u64;
        } else {
            for batch in batches(&plan, reading.options.as_of) {
                let events = batch.events.iter();
                let traits = events.filter(|(_, event)| event.name.as_str() == IDENTIFY);
                let n_wanted = PREVIEW_CUSTOMERS - reading.preview.len();
                reading.preview.extend(traits.take(n_wanted).cloned());
                reading.tally.add(batch);
            }
        }
        let lines = reading.columns.iter().map(ImportColumn::example_line);
        let lines = lines.chain(reading.preview.iter().map(|(line, _)| *line));
        let lines = lines.chain(reading.tally.problems.iter().map(|(line, _)| *line));
        reading.shown = lines.map(|line| (line, plan.customers_at(line))).collect();
        Ok(reading)
    });
    let checked: Result<Reading, String> = checked.await.unwrap_or_else(|it| Err(it.to_string()));
    checked.map_err(|reason| Fault::bad_request(format!("{reason}.")))
}

/// Imports the list, and records the progress in the upload.
pub(super) async fn import(
    app: App,
    upload: Arc<Upload>,
    file: InputFile,
    options: ImportOptions,
    permit: ListPermit,
) {
    let suppression = upload.state.lock().choices.suppression;
    let mode = if options.starts_journeys {
        wire::IngestMode::Live
    } else {
        wire::IngestMode::History
    };
    let (queue, mut queued) = mpsc::channel(1);
    let memory = permit.reserve().await;
    let reader = spawn_blocking(move || {
        let (_permit, _memory, as_of) = (permit, memory, options.as_of);
        let (plan, _) = read(&file, options)?;
        let sent = batches(&plan, as_of).try_for_each(|batch| queue.blocking_send(batch));
        sent.map_err(|closed| closed.to_string())
    });
    let imported = async {
        while let Some(mut batch) = queued.recv().await {
            match suppression {
                Some(reason) => suppress(&app.client, &mut batch, reason).await?,
                None => send(&app.client, &mut batch, mode).await?,
            }
            upload.state.lock().imported.add(batch);
        }
        reader.await.map_err(|error| error.to_string())?
    };
    let outcome: Result<(), String> = imported.await;
    app.fields.clear();
    let mut state = upload.state.lock();
    match outcome {
        Ok(()) => (state.stage, state.file) = (Stage::Finished, None),
        Err(reason) => state.stage = Stage::Failed(reason),
    }
}

fn error_text(error: ClientError) -> String {
    Fault::from(error).text().to_owned()
}

/// Adds the addresses of a batch to the suppression list. They are the ids of its customers.
async fn suppress(
    client: &Client,
    batch: &mut Batch,
    reason: wire::SuppressionReason,
) -> Result<(), String> {
    let Some((_, first)) = batch.events.first() else {
        return Ok(());
    };
    let suppressions = batch.events.iter().map(|(_, it)| wire::NewSuppression {
        address: it.customer.customer.to_string(),
        reason: reason.into(),
        ..Default::default()
    });
    let request = wire::AddSuppressionsRequest {
        workspace: first.customer.workspace.to_string(),
        suppressions: suppressions.collect(),
    };
    let response = Box::pin(client.add_suppressions(request)).await;
    for rejected in response.map_err(error_text)?.rejected {
        let row = batch.events.get(rejected.index as usize);
        let problem = row.map(|(line, _)| (*line, rejected.message));
        batch.problems.extend(problem);
    }
    Ok(())
}

/// Sends a batch, and turns its rejected events into errors. Event ids make retries safe.
async fn send(client: &Client, batch: &mut Batch, mode: wire::IngestMode) -> Result<(), String> {
    let mut pending = std::mem::take(&mut batch.events);
    let mut deadline = Instant::now() + RETRIES_SPAN_MAX;
    while !pending.is_empty() {
        let request = wire::IngestRequest {
            events: pending.iter().map(|(_, it)| event_to_wire(it)).collect(),
            mode: mode.into(),
        };
        let (n_sent, mut reason) = (pending.len(), String::new());
        match Box::pin(client.ingest(request)).await {
            Err(error) if error.is_retryable() => reason = error_text(error),
            Err(error) => return Err(error_text(error)),
            Ok(response) => {
                for (sent, result) in std::mem::take(&mut pending)
                    .into_iter()
                    .zip(response.results)
                {
                    if should_retry_now(&result) {
                        reason = result.message;
                        pending.push(sent);
                    } else if result.status() == Status::Rejected {
                        batch.problems.insert((sent.0, result.message));
                    } else {
                        batch.events.push(sent);
                    }
                }
            }
        }
        if pending.len() < n_sent {
            deadline = Instant::now() + RETRIES_SPAN_MAX;
        } else if Instant::now() > deadline {
            return Err(reason);
        } else {
            sleep(RETRY_PAUSE_MAX).await;
        }
    }
    Ok(())
}
