//! A `segment` document: a named condition whose membership is kept up to date for every customer.

use std::collections::BTreeMap;

use journey_expression::{Expression, Position};
use journey_types::{SegmentId, Value};

use crate::document::canonical::optional_text;
use crate::document::owners;
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::Node;

/// A segment.
#[derive(Debug, Clone)]
pub struct Segment {
    /// Its id.
    pub id: SegmentId,
    /// The published version, starting at 1.
    pub version: u32,
    /// The name in the console.
    pub title: Option<String>,
    /// The title on the customer's privacy page. Without one, the page omits the segment.
    pub public_title: Option<String>,
    /// The membership condition.
    pub condition: Expression,
}

/// Reads `segment: id` with its `when`.
pub(crate) fn read_segment(reader: &mut Reader<'_, '_>, root: &Node) -> Option<Segment> {
    let mut fields = Fields::of(root, "a segment", reader.problems)?;
    let id = fields.require("segment", reader.problems);
    let condition = fields.require("when", reader.problems);
    let titles = ["title", "public_title"].map(|name| fields.take(name));
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id = id.and_then(|node| reader.id(node));
    let [title, public_title] = titles.map(|node| reader.line(node?));
    let site = ExpressionSite::at(Position::Segment);
    let condition = condition.and_then(|node| reader.condition(node, site));
    Some(Segment {
        id: id?,
        version: 0,
        title,
        public_title,
        condition: condition?,
    })
}

pub(crate) fn canonical(segment: &Segment) -> Value {
    let mut fields = BTreeMap::from([
        ("segment".to_owned(), Value::text(segment.id.as_str())),
        ("when".to_owned(), Value::text(segment.condition.source())),
    ]);
    fields.extend(optional_text("title", segment.title.as_deref()));
    fields.extend(optional_text(
        "public_title",
        segment.public_title.as_deref(),
    ));
    Value::Map(fields)
}
