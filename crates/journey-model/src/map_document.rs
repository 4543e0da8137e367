//! The `map` document: how a delimited file is read as events.
//!
//! Lines are counted from 1, and those of the header and blank ones count too: `{line}` in an id is
//! the number an editor shows.
//!
//! ```text
//!   text ─► split: rows, columns ─► layout: delimiter, header, marks of this file ─► row ─► event
//! ```

mod canonical;
mod columns;
mod customer_list;
mod import;
mod layout;
mod line;
mod numbers;
mod read;
mod row;
mod split;
mod times;

use encoding_rs::Encoding;
use journey_types::{EventName, MapId};

use crate::schema::PropertyType;

pub(crate) use canonical::canonical;
pub use customer_list::CustomerListReader;
pub use import::{ImportColumn, ImportOptions, ImportPlan, ImportTable};
pub use import::{ImportDoubt, ImportKind, ImportMapping, ImportRole, ImportScope};
pub use line::MapReader;
pub(crate) use read::read_map;
pub use row::RowPlace;
pub use split::{RowEnd, line_size_bytes, n_line_ends};

use columns::{ColumnRef, Template, TemplatePart};
use numbers::DecimalMark;
use split::Delimiter;
use times::TimeFormat;

/// How the lines of a delimited file become events.
#[derive(Debug, Clone, PartialEq)]
pub struct MapDocument {
    id: MapId,
    delimiter: Delimiter,
    has_header: bool,
    /// The declared decimal separator, for columns in which it cannot be detected.
    decimal: Option<DecimalMark>,
    /// The declared encoding, for files in which it cannot be detected.
    encoding: Option<&'static Encoding>,
    customer_id: Template,
    occurred_at: (ColumnRef, TimeFormat),
    name: NameSource,
    event_id: Template,
    channel: Option<Template>,
    properties: Vec<(String, PropertySource)>,
}

/// Where an event's name comes from.
#[derive(Debug, Clone, PartialEq)]
enum NameSource {
    /// The same for every line.
    Fixed(EventName),
    /// Made from columns.
    Made(Template),
}

/// Where a property comes from.
#[derive(Debug, Clone, PartialEq)]
struct PropertySource {
    value: Template,
    kind: PropertyType,
    /// The format of a `time` property.
    format: TimeFormat,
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
    fn columns(&self) -> impl Iterator<Item = &ColumnRef> {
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

#[cfg(test)]
mod tests;
