//! The `map` document: how a delimited file is read as events.
//!
//! Lines are counted from 1, and those of the header and blank ones count too: `{line}` in an id is
//! the number an editor shows.

mod canonical;
mod columns;
mod numbers;
mod read;
mod split;
mod times;

use encoding_rs::Encoding;
use journey_expression::PropertyType;
use journey_types::{EventName, MapId};

pub(crate) use canonical::canonical;
pub use columns::{ColumnRef, ROW, Template, TemplatePart};
pub use numbers::{DecimalMark, NumberFormat};
pub(crate) use read::read_map;
pub use split::{Delimiter, RowEnd, line_size_bytes, n_line_ends};
pub use times::{DateOrder, TimeFormat};

/// How the lines of a delimited file become events.
#[derive(Debug, Clone, PartialEq)]
pub struct MapDocument {
    id: MapId,
    /// The separator between columns.
    pub delimiter: Delimiter,
    /// Whether the first row names the columns.
    pub has_header: bool,
    /// The declared decimal separator, for columns in which it cannot be detected.
    pub decimal: Option<DecimalMark>,
    /// The declared encoding, for files in which it cannot be detected.
    pub encoding: Option<&'static Encoding>,
    /// The customer's ID.
    pub customer_id: Template,
    /// The column and the format of the event's time.
    pub occurred_at: (ColumnRef, TimeFormat),
    /// The event's name.
    pub name: NameSource,
    /// The event's ID.
    pub event_id: Template,
    /// The event's channel.
    pub channel: Option<Template>,
    /// The properties by name.
    pub properties: Vec<(String, PropertySource)>,
}

/// Where an event's name comes from.
#[derive(Debug, Clone, PartialEq)]
pub enum NameSource {
    /// The same for every line.
    Fixed(EventName),
    /// Made from columns.
    Made(Template),
}

/// Where a property comes from.
#[derive(Debug, Clone, PartialEq)]
pub struct PropertySource {
    /// The text of the value.
    pub value: Template,
    /// The type to which the text is converted.
    pub kind: PropertyType,
    /// The format of a `time` property.
    pub format: TimeFormat,
}

impl MapDocument {
    /// Its id.
    #[must_use]
    pub const fn id(&self) -> &MapId {
        &self.id
    }

    /// Whether the event id contains `{line}`.
    #[must_use]
    pub fn has_line_in_ids(&self) -> bool {
        self.event_id.has(&TemplatePart::Line)
    }

    /// Whether the event id contains `{row}`.
    #[must_use]
    pub fn has_row_in_ids(&self) -> bool {
        self.event_id.has(&TemplatePart::Row)
    }

    /// All referenced columns, for lookup in the header.
    pub fn columns(&self) -> impl Iterator<Item = &ColumnRef> {
        let name = match &self.name {
            NameSource::Fixed(_) => None,
            NameSource::Made(template) => Some(template),
        };
        let properties = self.properties.iter().map(|(_, source)| &source.value);
        [&self.customer_id, &self.event_id]
            .into_iter()
            .chain(name)
            .chain(&self.channel)
            .chain(properties)
            .flat_map(Template::columns)
            .chain([&self.occurred_at.0])
    }
}
