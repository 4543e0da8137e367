//! Who is to be enrolled: customers named in the command, and the lines of a file.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_client::limits::EVENTS_PER_BATCH_MAX;
use journey_client::{exact_map, read_map, struct_from_map, wire};
use journey_event_files::{BadLine, InputFile, Listed, read_customers as read_list};
use journey_model::{LineProblem, Operation};
use journey_types::{Value, read_json};
use tokio::sync::mpsc;

use crate::arguments::EnrollArguments;
use crate::event_files::tell_remarks;

/// Bytes of input of one call: far below what the node takes at once.
const BATCH_INPUT_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// What the reader found.
pub(in crate::journey) enum Read {
    /// Customers of one call.
    Batch(Vec<wire::Enrollment>),
    /// A line that names no customer.
    Bad(BadLine),
}

/// What customers get that bring nothing of their own.
pub(super) struct Given {
    pub(super) id: String,
    input: Option<BTreeMap<String, Value>>,
}

impl Given {
    pub(super) fn new(arguments: &EnrollArguments) -> anyhow::Result<Self> {
        let parse = |text: &String| {
            let wrong = match read_json(text) {
                Ok(Value::Map(input)) => return Ok(input),
                Ok(other) => format!("it is a JSON {}", other.kind()),
                Err(fault) => fault.to_string(),
            };
            Err(anyhow::anyhow!(
                "--input {text:?} is not a JSON object, such as '{{\"tier\": \"gold\"}}': {wrong}"
            ))
        };
        Ok(Self {
            id: arguments
                .id
                .clone()
                .unwrap_or_else(|| format!("{:016x}", rand::random::<u64>())),
            input: arguments.input.as_ref().map(parse).transpose()?,
        })
    }

    fn complete(&self, line: Line) -> wire::Enrollment {
        let input = line.input.as_ref().or(self.input.as_ref());
        // By this id a launch finds those whom it has let in.
        let own_id = line
            .id
            .filter(|_| Operation::of_enrollment(&self.id).is_none());
        wire::Enrollment {
            customer_id: line.customer_id,
            id: own_id.unwrap_or_else(|| self.id.clone()),
            input: input.map(struct_from_map),
            input_json: input.map(exact_map).unwrap_or_default(),
        }
    }
}

/// A line of JSON.
#[derive(Debug)]
struct Line {
    customer_id: String,
    id: Option<String>,
    input: Option<BTreeMap<String, Value>>,
}

/// Reads everyone and sends them in batches; blocks while the receiver is behind.
pub(super) fn read_customers(
    named: Vec<String>,
    file: Option<&InputFile>,
    given: &Given,
    read: &mpsc::Sender<Read>,
) -> anyhow::Result<()> {
    let mut batch = Batch {
        customers: Vec::new(),
        size_bytes: 0,
        read,
    };
    for customer_id in named {
        batch.push(given.complete(plain(customer_id)))?;
    }
    if let Some(file) = file {
        let remarks = read_list(file, |number, listed| {
            let parsed = match listed {
                Ok(Listed::Id(id)) => Ok(plain(id.to_owned())),
                Ok(Listed::Json(text)) => parse(text),
                Err(problem) => Err(problem),
            };
            match parsed {
                Ok(line) => batch.push(given.complete(line)),
                Err(problem) => batch.bad(BadLine {
                    file: Arc::clone(file.name()),
                    line: number,
                    problem,
                    needs_map: false,
                }),
            }
        })?;
        tell_remarks(&remarks);
    }
    batch.flush()
}

const fn plain(customer_id: String) -> Line {
    Line {
        customer_id,
        id: None,
        input: None,
    }
}

/// One customer as JSON.
fn parse(text: &str) -> Result<Line, LineProblem> {
    parse_json(text.trim()).map_err(|wrong| {
        let message = format!(
            "{wrong}; a line is an id, or {{\"customer_id\": …, \"id\": …, \"input\": {{…}}}}"
        );
        LineProblem::new("no_customer", message)
    })
}

fn parse_json(text: &str) -> Result<Line, String> {
    let mut fields = read_map(None, text).map_err(|wrong| format!("the line {wrong}"))?;
    let mut id = |name: &str| match fields.remove(name).map(Value::simplified) {
        None | Some(Value::Null) => Ok(None),
        Some(Value::Text(text)) => Ok(Some(text)),
        Some(Value::Int(number)) => Ok(Some(number.to_string())),
        Some(other) => Err(format!("`{name}` must be a string, found {}", other.kind())),
    };
    let customer_id = id("customer_id")?.ok_or("the line lacks `customer_id`")?;
    let id = id("id")?;
    let input = match fields.remove("input") {
        None | Some(Value::Null) => None,
        Some(Value::Map(input)) => Some(input),
        Some(other) => return Err(format!("`input` must be an object, found {}", other.kind())),
    };
    match fields.into_keys().next() {
        Some(unknown) => Err(format!("unknown field `{unknown}`")),
        None => Ok(Line {
            customer_id,
            id,
            input,
        }),
    }
}

struct Batch<'r> {
    customers: Vec<wire::Enrollment>,
    size_bytes: usize,
    read: &'r mpsc::Sender<Read>,
}

impl Batch<'_> {
    fn push(&mut self, one: wire::Enrollment) -> anyhow::Result<()> {
        let size_bytes = prost::Message::encoded_len(&one);
        if self.customers.len() >= EVENTS_PER_BATCH_MAX
            || self.size_bytes + size_bytes > BATCH_INPUT_SIZE_BYTES_MAX
        {
            self.flush()?;
        }
        self.size_bytes += size_bytes;
        self.customers.push(one);
        Ok(())
    }

    fn bad(&mut self, bad: BadLine) -> anyhow::Result<()> {
        self.flush()?;
        self.send(Read::Bad(bad))
    }

    fn flush(&mut self) -> anyhow::Result<()> {
        self.size_bytes = 0;
        let customers = std::mem::take(&mut self.customers);
        if customers.is_empty() {
            return Ok(());
        }
        self.send(Read::Batch(customers))
    }

    fn send(&self, read: Read) -> anyhow::Result<()> {
        let sent = self.read.blocking_send(read);
        sent.map_err(|_| anyhow::anyhow!("the enrollment has already stopped"))
    }
}

#[cfg(test)]
mod tests;
