//! Reads XES (IEEE 1849), the XML format of process mining tools, as a stream.
//!
//! A trace becomes a customer. Its attributes become properties of its events, with the prefix
//! `case:`. An invalid event is reported and skipped. Malformed XML ends the read.

mod attributes;
mod elements;
mod text;

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::Arc;

use journey_model::{LineDefaults, LineProblem};
use journey_types::{
    CustomerEvent, CustomerKey, EventName, EventRefused, InvalidId, Timestamp, Value, draw,
    normalize_names,
};

use self::attributes::{Attributes, NAME, TIMESTAMP, unix_ms_of};
use self::elements::{Elements, Tag};
use crate::error::ReadError;
use crate::remark::Remark;
use crate::window::Window;

/// The prefix of trace attributes, as other process mining tools name them in flat tables.
const CASE_PREFIX: &str = "case:";
const CASE_NAME: &str = "case:concept:name";

/// The XML of a trace that is buffered, because some writers put a trace's attributes after its
/// events. In a longer trace, an attribute applies only to the events that are still buffered.
const TRACE_BUFFER_SIZE_BYTES: u64 = 4 * 1024 * 1024;

/// Blank text that is searched for the start of an XML document.
const LEADING_BLANK_SIZE_BYTES_MAX: usize = 4096;

/// Whether the text starts with an XML declaration, a comment or the root element of XES.
pub(crate) fn begins_like_xml(window: &mut Window) -> Result<bool, ReadError> {
    const STARTS: [&[u8]; 7] = [
        b"<?xml", b"<!--", b"<log>", b"<log ", b"<log\t", b"<log\r", b"<log\n",
    ];
    loop {
        let text = window.bytes().trim_ascii_start();
        if STARTS.iter().any(|start| text.starts_with(start)) {
            return Ok(true);
        }
        let may_follow = STARTS.iter().any(|start| start.starts_with(text));
        let is_short = window.bytes().len() < LEADING_BLANK_SIZE_BYTES_MAX;
        if !may_follow || !is_short || !window.read_more()? {
            return Ok(false);
        }
    }
}

/// Passes each event or problem to `on_event`, in file order and with its line.
pub(crate) fn read<E: From<ReadError>>(
    window: Window,
    file: &Arc<str>,
    defaults: &LineDefaults,
    mut on_event: impl FnMut(u64, Result<CustomerEvent, LineProblem>) -> Result<(), E>,
) -> Result<Vec<Remark>, E> {
    let mut elements = Elements::new(window)?;
    while let Some(root) = elements.next_child() {
        if root.tag != Tag::Log {
            let message = "the file is XML but not XES: its root element must be `log`";
            elements.stop(LineProblem::new("not_xes", message));
        }
        while let Some(child) = elements.next_child() {
            if child.tag == Tag::Trace {
                read_trace(&mut elements, defaults, &mut on_event)?;
            } else if child.tag == Tag::Event {
                let mut trace = Trace::default();
                trace.read_event(&mut elements, child.line);
                trace.flush(defaults, &mut on_event)?;
            } else {
                elements.skip();
            }
        }
    }
    let mut remarks = Vec::new();
    if elements.has_skipped_nested {
        remarks.push(Remark::ignored_fields(file, &"attributes of attributes"));
    }
    if let Some(encoding) = elements.guessed_encoding() {
        let remedy = "`encoding` in its XML declaration";
        remarks.push(Remark::encoding_guessed(file, encoding, remedy));
    }
    if let Some((line, problem)) = elements.finish()? {
        on_event(line, Err(problem))?;
    }
    Ok(remarks)
}

fn read_trace<E>(
    elements: &mut Elements,
    defaults: &LineDefaults,
    on_event: &mut impl FnMut(u64, Result<CustomerEvent, LineProblem>) -> Result<(), E>,
) -> Result<(), E> {
    let (mut trace, mut flushed_at) = (Trace::default(), elements.position());
    while let Some(child) = elements.next_child() {
        if child.tag == Tag::Event {
            trace.read_event(elements, child.line);
        } else {
            trace.attributes.read(elements, child);
        }
        if elements.position() - flushed_at > TRACE_BUFFER_SIZE_BYTES {
            flushed_at = elements.position();
            trace.flush(defaults, on_event)?;
        }
    }
    trace.flush(defaults, on_event)
}

#[derive(Default)]
struct Trace {
    attributes: Attributes,
    /// The buffered events with their lines.
    events: Vec<(u64, Attributes)>,
    n_flushed: u64,
}

impl Trace {
    /// Buffers the event whose start tag was just read, unless the file ends inside it.
    fn read_event(&mut self, elements: &mut Elements, line: u64) {
        let mut event = Attributes::default();
        while let Some(child) = elements.next_child() {
            event.read(elements, child);
        }
        if !elements.has_stopped() {
            self.events.push((line, event));
        }
    }

    fn flush<E>(
        &mut self,
        defaults: &LineDefaults,
        on_event: &mut impl FnMut(u64, Result<CustomerEvent, LineProblem>) -> Result<(), E>,
    ) -> Result<(), E> {
        for (line, event) in std::mem::take(&mut self.events) {
            self.n_flushed += 1;
            on_event(line, self.convert(event, defaults))?;
        }
        Ok(())
    }

    fn convert(
        &self,
        event: Attributes,
        defaults: &LineDefaults,
    ) -> Result<CustomerEvent, LineProblem> {
        if let Some(problem) = event.problem.or_else(|| self.attributes.problem.clone()) {
            return Err(problem);
        }
        let inherited = self.attributes.values.iter();
        let inherited = inherited.map(|(key, it)| (format!("{CASE_PREFIX}{key}"), it.clone()));
        // The trace's name wins over a copy of it in the event.
        let own = event.values.into_iter();
        let mut properties: BTreeMap<String, Value> = own.chain(inherited).collect();
        let customer = take_text(&mut properties, CASE_NAME, "customer_id")?;
        let name = take_text(&mut properties, NAME, "name")?;
        let name: EventName = parse_id(&name, "name")?;
        let occurred_at = occurred_at(&take_text(&mut properties, TIMESTAMP, "occurred_at")?)?;
        normalize_names(&mut properties);
        // The hash keeps apart the events of two files that continue the same trace.
        let hash = draw([name.as_str(), &occurred_at.unix_ms().to_string()]);
        Ok(CustomerEvent {
            customer: CustomerKey {
                workspace: defaults.workspace.clone(),
                customer: parse_id(&customer, "customer_id")?,
            },
            source: defaults.source.clone(),
            id: parse_id(&format!("{hash:016x}-{}", self.n_flushed), "id")?,
            name,
            occurred_at,
            channel: None,
            device: None,
            properties,
        })
    }
}

/// Removes the attribute `key`, which provides the event's `field`.
fn take_text(
    properties: &mut BTreeMap<String, Value>,
    key: &str,
    field: &str,
) -> Result<String, LineProblem> {
    if let Some(Value::Text(text)) = properties.remove(key) {
        return Ok(text);
    }
    let message = match key.strip_prefix(CASE_PREFIX) {
        Some(key) => format!("the event is in no trace with a `{key}`, which is the customer id"),
        None => format!("the event has no `{key}` attribute, which every event needs"),
    };
    Err(LineProblem::new("missing_field", message).in_field(field))
}

fn parse_id<T: FromStr<Err = InvalidId>>(text: &str, field: &str) -> Result<T, LineProblem> {
    let problem = |error| LineProblem::new("bad_id", format!("{field}: {error}")).in_field(field);
    text.parse().map_err(problem)
}

fn occurred_at(text: &str) -> Result<Timestamp, LineProblem> {
    match unix_ms_of(text) {
        Some(..0) => Err(EventRefused::BeforeEpoch.into()),
        Some(0) => Err(EventRefused::Unset.into()),
        Some(unix_ms) => Ok(Timestamp::from_unix_ms(unix_ms)),
        None => {
            let shown: String = text.chars().take(40).collect();
            let message =
                format!("`{TIMESTAMP}` is `{shown}`; write a time such as `2026-01-05T09:00:00Z`");
            Err(LineProblem::new("bad_time", message).in_field("occurred_at"))
        }
    }
}
