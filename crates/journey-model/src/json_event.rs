//! Parses JSON events, single or in lists and batches. The format (native, CloudEvents or Segment)
//! is detected from the fields.

mod batch;
mod clock;
mod cloud_event;
mod fields;
mod ignored;
mod native;
pub(crate) mod problem;
mod segment;

use std::collections::BTreeMap;

use journey_types::{
    CustomerEvent, JsonFault, SourceName, Timestamp, Value, WorkspaceId, normalize_names, read_json,
};

use self::problem::LineProblem;

use fields::LineFields;
pub use ignored::IgnoredFields;

/// Defaults for lines that omit the workspace or the source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LineDefaults {
    /// The workspace of lines that name none.
    pub workspace: WorkspaceId,
    /// The source of lines that name none.
    pub source: SourceName,
}

impl LineDefaults {
    /// The defaults for a workspace, with the source `default`.
    ///
    /// # Panics
    /// Never: the default source is a valid name.
    #[must_use]
    pub fn of(workspace: WorkspaceId) -> Self {
        Self {
            workspace,
            source: SourceName::new(journey_types::DEFAULT_SOURCE)
                .expect("the default source is a valid name"),
        }
    }
}

/// Reads the JSON events of one file, in any format. Events need a time, because a file provides
/// none. Ids and times are checked; sizes are not (see [`CustomerEvent::validate`]).
///
/// - `specversion` marks CloudEvents 1.x: `subject` is the customer id unless `data` carries
///   `customer_id` or `anonymous_id`; `type` becomes the name; `source` and `id` stay; `data` and
///   extension attributes become properties.
/// - `userId`, `anonymousId` or `messageId` mark Segment: `track` keeps its name, `page` and
///   `screen` become `page_viewed` and `screen_viewed`, `identify` merges its traits, `alias` and
///   `group` are kept under their names.
/// - Everything else is native.
#[derive(Debug)]
pub struct JsonEventReader {
    defaults: LineDefaults,
    ignored: IgnoredFields,
}

impl JsonEventReader {
    /// Creates a reader with a default workspace and source.
    #[must_use]
    pub fn new(defaults: LineDefaults) -> Self {
        Self {
            defaults,
            ignored: IgnoredFields::default(),
        }
    }

    /// Parses one JSON value: a single event, or the events of a list or batch in order.
    ///
    /// # Errors
    /// When the text is not JSON. An invalid event yields an error item in the list instead.
    pub fn read(
        &mut self,
        text: &str,
    ) -> Result<Vec<Result<CustomerEvent, LineProblem>>, LineProblem> {
        let events = values_in(text)?.into_iter();
        Ok(events.map(|event| self.event(event)).collect())
    }

    /// Like `read`, for a record with its own id and time, such as a broker message. These are the
    /// defaults for events that lack them.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn read_record(
        &mut self,
        text: &str,
        id: &str,
        at: Timestamp,
    ) -> Result<Vec<Result<CustomerEvent, LineProblem>>, LineProblem> {
        let events = values_in(text)?.into_iter().enumerate();
        let read = events.map(|(event_idx, mut event)| {
            if let Value::Map(fields) = &mut event {
                fill_in(fields, || format!("{id}#{event_idx}"), at);
            }
            self.event(event)
        });
        Ok(read.collect())
    }

    /// Reads one call in the Segment format, whatever other fields it has. The workspace and the
    /// source are always the defaults.
    ///
    /// # Errors
    /// When a field is missing or invalid.
    pub fn read_segment_call(
        &mut self,
        call: BTreeMap<String, Value>,
    ) -> Result<CustomerEvent, LineProblem> {
        let mut event = segment::read(LineFields::new(call), &self.defaults, &mut self.ignored)?;
        normalize_names(&mut event.properties);
        Ok(event)
    }

    /// Reads one CloudEvent, whatever other fields it has.
    ///
    /// # Errors
    /// When an attribute is missing or invalid.
    pub fn read_cloud_event(
        &self,
        attributes: BTreeMap<String, Value>,
    ) -> Result<CustomerEvent, LineProblem> {
        let mut event = cloud_event::read(LineFields::new(attributes), &self.defaults)?;
        normalize_names(&mut event.properties);
        Ok(event)
    }

    /// The unknown fields that were ignored.
    #[must_use]
    pub const fn ignored(&self) -> &IgnoredFields {
        &self.ignored
    }

    pub(crate) fn event(&mut self, event: Value) -> Result<CustomerEvent, LineProblem> {
        let Value::Map(fields) = event else {
            let message = format!("an event is a JSON object, found {}", event.kind());
            return Err(LineProblem::new("not_an_object", message));
        };
        let fields = LineFields::new(fields);
        let mut event = if fields.has("specversion") {
            cloud_event::read(fields, &self.defaults)?
        } else if segment::MARKERS.iter().any(|marker| fields.has(marker)) {
            segment::read(fields, &self.defaults, &mut self.ignored)?
        } else {
            native::read(fields, &self.defaults)?
        };
        normalize_names(&mut event.properties);
        Ok(event)
    }
}

fn values_in(text: &str) -> Result<Vec<Value>, LineProblem> {
    if text.contains('\0') {
        let message = "the line contains NUL bytes: the file is binary, or was truncated by a crash; write \
             it as text";
        return Err(LineProblem::new("not_json", message));
    }
    let value = read_json(text).map_err(|fault| not_json(&fault))?;
    Ok(batch::events_in(value))
}

/// Adds a missing id and time to an event, under the field names of its format.
fn fill_in(fields: &mut BTreeMap<String, Value>, id: impl FnOnce() -> String, at: Timestamp) {
    let has = |name: &&str| fields.get(*name).is_some_and(|it| *it != Value::Null);
    let (id_name, times): (_, &[&str]) = if has(&"specversion") {
        ("id", &["time"])
    } else if segment::MARKERS.iter().any(has) {
        ("messageId", &clock::TIMES)
    } else {
        ("id", &["occurred_at"])
    };
    let (has_id, has_time) = (has(&id_name), times.iter().any(has));
    if !has_id {
        fields.insert(id_name.to_owned(), Value::Text(id()));
    }
    if !has_time {
        fields.insert(times[0].to_owned(), Value::Text(at.to_string()));
    }
}

fn not_json(fault: &JsonFault) -> LineProblem {
    let mut message = fault.to_string();
    if fault.ends_early {
        message += "; is the file truncated here?";
    }
    LineProblem::new("not_json", message)
}

#[cfg(test)]
mod tests;
