//! `journeyctl journey enroll`: customers by name or out of a file into a journey, each answered
//! for itself.

mod customers;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire::enroll_result::Status;
use journey_client::{Client, wire};
use journey_customer::kernel::describe_reason;
use journey_event_files::{InputFile, ensure_readable};
use journey_model::Operation;
use serde_json::json;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::arguments::EnrollArguments;
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};

pub(super) use customers::Read;
use customers::{Given, read_customers};

/// Batches read ahead of the connection.
const READ_AHEAD_MAX: usize = 4;
/// Customers that are shown one by one; of more only those that did not enter, and the sums.
pub(super) const SHOWN_MAX: u64 = 20;
/// Times a customer is sent again while the node asks for it.
const RETRIES_MAX: u32 = 30;
/// Pause before customers are sent again, where the node names none.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

pub(super) async fn run(
    arguments: EnrollArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    Given::new(&arguments)?;
    ensure_list(&arguments)?;
    let client = nodes.connect().await?;
    let mut enrolling = Enrolling {
        client,
        workspace: workspace.to_owned(),
        journey: arguments.journey.clone(),
        output,
        sums: Sums::default(),
        rows: Vec::new(),
        warnings: Vec::new(),
    };
    let (id, mut batches, reader) = read(&arguments)?;
    while let Some(batch) = batches.recv().await {
        match batch {
            Read::Bad(bad) => enrolling.sums.reject(bad.problem.reason, &bad.to_string()),
            Read::Batch(customers) => {
                let sent = enrolling.send(customers).await;
                sent.with_context(|| {
if Operation::of_enrollment(&id).is_some() {
 return format!("the enrollments confirmed so far are stored; continue with `journeyctl journey enroll {} --ids FILE --id '{id}'`", arguments.journey);
}
                    format!(
                        "the enrollments confirmed so far are stored; to continue, run the same \
                         command with --id {id}"
                    )
                })?;
            }
        }
    }
    reader.await.context("the reader of the file failed")??;
    enrolling.report(&id)
}

/// Refuses a file that cannot be read, before anything is done.
pub(super) fn ensure_list(arguments: &EnrollArguments) -> anyhow::Result<()> {
    let file = arguments.ids.as_deref().map(InputFile::at);
    Ok(ensure_readable(file.as_slice())?)
}

/// The id of those who bring none, the batches as they are read, and how the reading ended.
type Reading = (String, mpsc::Receiver<Read>, JoinHandle<anyhow::Result<()>>);

/// Begins to read who is named.
pub(super) fn read(arguments: &EnrollArguments) -> anyhow::Result<Reading> {
    let given = Given::new(arguments)?;
    let file = arguments.ids.as_deref().map(InputFile::at);
    let (id, named) = (given.id.clone(), arguments.customers.clone());
    let (read, batches) = mpsc::channel(READ_AHEAD_MAX);
    let reader =
        tokio::task::spawn_blocking(move || read_customers(named, file.as_ref(), &given, &read));
    Ok((id, batches, reader))
}

/// An enroll command under way.
struct Enrolling {
    client: Client,
    workspace: String,
    journey: String,
    output: Output,
    sums: Sums,
    rows: Vec<Vec<String>>,
    /// The warnings that were printed last. Each batch returns them again.
    warnings: Vec<String>,
}

#[derive(Debug, Default)]
struct Sums {
    n_entered: u64,
    n_queued: u64,
    n_duplicate: u64,
    n_rejected: u64,
    reasons: BTreeMap<String, u64>,
}

impl Sums {
    const fn n_all(&self) -> u64 {
        self.n_entered + self.n_queued + self.n_duplicate + self.n_rejected
    }

    fn reject(&mut self, reason: &str, what: &str) {
        self.n_rejected += 1;
        if self.n_rejected <= SHOWN_MAX {
            remark(format_args!("journeyctl: {what}"));
        } else if self.n_rejected == SHOWN_MAX + 1 {
            remark(format_args!(
                "journeyctl: further rejections are counted, not printed"
            ));
        }
        *self.reasons.entry(reason.to_owned()).or_insert(0) += 1;
    }
}

impl Enrolling {
    /// Sends customers until each has an answer that stands.
    async fn send(&mut self, mut customers: Vec<wire::Enrollment>) -> anyhow::Result<()> {
        for n_tries in 0.. {
            let request = wire::EnrollRequest {
                workspace: self.workspace.clone(),
                journey: self.journey.clone(),
                customers: customers.clone(),
            };
            let mut pause = RETRY_PAUSE;
            let mut last = String::new();
            match self.client.enroll(request).await {
                Ok(response) => {
                    if self.warnings != response.warnings {
                        crate::output::warn(&response.warnings);
                        self.warnings = response.warnings;
                    }
                    let mut again = Vec::new();
                    for (customer, result) in customers.into_iter().zip(&response.results) {
                        if result.status() == Status::Refused {
                            pause = pause.max(Duration::from_millis(result.retry_after_ms.into()));
                            last.clone_from(&result.message);
                            again.push(customer);
                        } else {
                            self.answered(&customer, result)?;
                        }
                    }
                    customers = again;
                }
                // Also when nothing is known of what it did: the ids are the same.
                Err(error) if error.is_retryable() => last = error.to_string(),
                Err(error) => return Err(error.into()),
            }
            if customers.is_empty() {
                return Ok(());
            }
            anyhow::ensure!(
                n_tries < RETRIES_MAX,
                "the call for {} was rejected {RETRIES_MAX} times; last error: {last}",
                counted(customers.len(), "customer")
            );
            tokio::time::sleep(pause).await;
        }
        Ok(())
    }

    fn answered(
        &mut self,
        customer: &wire::Enrollment,
        result: &wire::EnrollResult,
    ) -> anyhow::Result<()> {
        let status = status_name(result.status());
        match result.status() {
            Status::Entered => self.sums.n_entered += 1,
            Status::Queued => self.sums.n_queued += 1,
            Status::Duplicate => self.sums.n_duplicate += 1,
            Status::Rejected | Status::Refused | Status::Unspecified => {
                let (id, reason) = (&customer.customer_id, &result.reason);
                let what = format!("{id}: {reason}: {}", words_of(result));
                self.sums.reject(reason, &what);
            }
        }
        self.output.print_json_only(&json!({
            "customer_id": customer.customer_id,
            "id": customer.id,
            "status": status,
            "instance": result.instance,
            "reason": result.reason,
            "message": result.message,
            "quarantine_id": result.quarantine_id,
        }))?;
        if self.sums.n_all() <= SHOWN_MAX {
            let instance = match result.instance {
                0 => String::new(),
                number => format!("#{number}"),
            };
            self.rows.push(vec![
                customer.customer_id.clone(),
                status.to_owned(),
                instance,
                result.reason.clone(),
                words_of(result).to_owned(),
            ]);
        }
        Ok(())
    }

    fn report(self, id: &str) -> anyhow::Result<ExitCode> {
        let sums = &self.sums;
        self.output.print_text_only(|| {
            if sums.n_all() <= SHOWN_MAX && !self.rows.is_empty() {
                let headings = ["customer", "result", "instance", "reason", "message"];
                self.output.table(&headings, self.rows)?;
            }
            self.output.text(&format!(
                "{} of {} entered {}, {} queued, {} duplicate, {} rejected; id {id}",
                sums.n_entered,
                counted(sums.n_all(), "customer"),
                self.journey,
                sums.n_queued,
                sums.n_duplicate,
                sums.n_rejected,
            ))?;
            for (reason, count) in &sums.reasons {
                let words = describe_reason(reason);
                let words = if words == *reason {
                    String::new()
                } else {
                    format!(": {words}")
                };
                self.output.text(&format!("  {count} {reason}{words}"))?;
            }
            Ok(())
        })?;
        Ok(if sums.n_rejected == 0 {
            ExitCode::SUCCESS
        } else {
            ExitCode::FAILURE
        })
    }
}

/// What a node says beside the code; some messages begin with it.
fn words_of(result: &wire::EnrollResult) -> &str {
    let message = result.message.as_str();
    let words = message.strip_prefix(&result.reason);
    words
        .and_then(|words| words.strip_prefix(": "))
        .unwrap_or(message)
}

const fn status_name(status: Status) -> &'static str {
    match status {
        Status::Entered => "entered",
        Status::Queued => "queued",
        Status::Duplicate => "duplicate",
        Status::Rejected | Status::Refused | Status::Unspecified => "rejected",
    }
}
