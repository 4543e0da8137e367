//! One row split into columns, and the values that a map reads from them.

use std::collections::BTreeMap;
use std::str::FromStr;

use journey_expression::{PropertyType, shortened};
use journey_model::map::{
    ColumnRef, MapDocument, NumberFormat, PropertySource, ROW, Template, TemplatePart, TimeFormat,
};
use journey_model::{LineProblem, bad_id, occurred_at};
use journey_types::{InvalidId, Timestamp, Value};
use xxhash_rust::xxh3::Xxh3;

use super::layout::Layout;

/// The labels of a totals row.
pub(super) const TOTALS: [&str; 16] = [
    "total",
    "totals",
    "grand total",
    "subtotal",
    "sum",
    "summe",
    "gesamt",
    "gesamtsumme",
    "gesamtergebnis",
    "zwischensumme",
    "somme",
    "totale",
    "totaal",
    "suma",
    "razem",
    "итого",
];

/// The position of a row in its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RowPlace {
    /// The row's first line, 1-based, counting the header and blank lines.
    pub line: u64,
    /// The number of identical earlier rows in the file.
    pub n_equal_before: u64,
}

/// A row with the layout of its file.
pub(super) struct Row<'l> {
    pub(super) place: RowPlace,
    pub(super) columns: Vec<String>,
    pub(super) layout: &'l Layout,
}

impl Row<'_> {
    /// Whether all cells are blank. Spreadsheets save empty rows with their delimiters.
    pub(super) fn is_empty(&self) -> bool {
        self.columns.iter().all(|text| text.trim().is_empty())
    }

    /// Whether this is a totals row: it has no time, and either no customer or a label such as
    /// `Total`.
    pub(super) fn is_total(&self, map: &MapDocument) -> bool {
        let is_blank = |column: &ColumnRef| self.column(column).is_ok_and(str::is_empty);
        let mut texts = self.columns.iter().map(|text| text.trim());
        let first = texts.find(|text| !text.is_empty()).unwrap_or_default();
        let first = first.trim_end_matches(':').to_lowercase();
        is_blank(&map.occurred_at.0)
            && (map.customer_id.columns().all(is_blank) || TOTALS.contains(&first.as_str()))
    }

    /// The hash of the row's cells, ignoring trailing empty ones.
    pub(super) fn hash(&self) -> u64 {
        let texts = self.columns.iter().map(|text| text.trim());
        let texts: Vec<&str> = texts.collect();
        let end = texts.iter().rposition(|text| !text.is_empty());
        let mut hash = Xxh3::new();
        for text in &texts[..end.map_or(0, |last| last + 1)] {
            hash.update(&(text.len() as u64).to_le_bytes());
            hash.update(text.as_bytes());
        }
        hash.digest()
    }

    fn column(&self, column: &ColumnRef) -> Result<&str, LineProblem> {
        let column_idx = self.layout.column_idx(column);
        let found = column_idx.and_then(|column_idx| self.columns.get(column_idx));
        found.map(|text| text.trim()).ok_or_else(|| {
            let message = format!(
                "the line has no {column}: it has {} columns",
                self.columns.len()
            );
            LineProblem::new("missing_column", message)
        })
    }

    pub(super) fn text(&self, template: &Template) -> Result<String, LineProblem> {
        let mut text = String::new();
        for part in &template.parts {
            match part {
                TemplatePart::Text(fixed) => text.push_str(fixed),
                TemplatePart::Column(column) => text.push_str(self.column(column)?),
                TemplatePart::Line => text.push_str(&self.place.line.to_string()),
                TemplatePart::Row => match self.layout.header.get(ROW) {
                    Some(column_idx) => {
                        text.push_str(self.column(&ColumnRef::Number(column_idx + 1))?);
                    }
                    None => text.push_str(&self.name()),
                },
            }
        }
        Ok(text)
    }

    /// The value of `{row}`. It does not depend on the file or the line number.
    fn name(&self) -> String {
        let hash = self.hash();
        match self.place.n_equal_before {
            0 => format!("{hash:016x}"),
            n => format!("{hash:016x}-{n}"),
        }
    }

    pub(super) fn id<T: FromStr<Err = InvalidId>>(
        &self,
        template: &Template,
        field: &str,
    ) -> Result<T, LineProblem> {
        let text = self.text(template)?;
        if is_rounded(&text) {
            let message = format!(
                "{field} `{}` was a number that the spreadsheet has rounded: its last digits are lost; export the column as text",
                shortened(&text)
            );
            return Err(LineProblem::new("rounded_id", message).in_field(field));
        }
        text.parse().map_err(|error| bad_id(field, &error))
    }

    pub(super) fn occurred_at(
        &self,
        column: &ColumnRef,
        format: &TimeFormat,
    ) -> Result<Timestamp, LineProblem> {
        let text = self.column(column)?;
        let unix_ms = self.unix_ms(text, column, format).map_err(|reason| {
            let message = format!("occurred_at `{}`: {reason}", shortened(text));
            LineProblem::new("bad_time", message).in_field("occurred_at")
        })?;
        occurred_at(unix_ms)
    }

    fn unix_ms(&self, text: &str, column: &ColumnRef, format: &TimeFormat) -> Result<i64, String> {
        let column_idx = self.layout.column_idx(column);
        let order = column_idx.and_then(|column_idx| self.layout.orders.get(&column_idx));
        format.parse_unix_ms(text, order.copied())
    }

    /// The properties; one whose text is empty is left out.
    pub(super) fn properties(
        &self,
        map: &MapDocument,
    ) -> Result<BTreeMap<String, Value>, LineProblem> {
        let mut properties = BTreeMap::new();
        for (name, source) in &map.properties {
            let text = self.text(&source.value)?;
            if text.is_empty() {
                continue;
            }
            let value = self.property(map, source, &text).map_err(|reason| {
                let message = format!("property `{name}` `{}`: {reason}", shortened(&text));
                LineProblem::new("bad_property", message)
            })?;
            properties.insert(name.clone(), value);
        }
        Ok(properties)
    }

    fn property(
        &self,
        map: &MapDocument,
        source: &PropertySource,
        text: &str,
    ) -> Result<Value, String> {
        let column = source.value.only_column();
        let number = || {
            let column_idx = column.and_then(|column| self.layout.column_idx(column));
            let shown = column_idx.and_then(|column_idx| self.layout.decimals.get(&column_idx));
            let format = NumberFormat {
                mark: map.decimal.or(shown.copied()),
                is_whole: source.kind == PropertyType::Int,
                may_group_by_point: self.layout.suggests_decimal_comma(),
                setting: "in the map's `format`: `decimal: \",\"` or `decimal: \".\"`",
            };
            format.read(text)
        };
        match source.kind {
            // A column cannot be declared as a list or a map.
            PropertyType::Text | PropertyType::List | PropertyType::Map => Ok(Value::text(text)),
            // An integer that overflows `i64` stays text, as in JSON.
            PropertyType::Int => match number()?.map(Value::simplified) {
                Some(number @ (Value::Int(_) | Value::Text(_))) => Ok(number),
                _ => Err("it is not a whole number".to_owned()),
            },
            PropertyType::Double => {
                let number = number()?.and_then(Value::nearest_double);
                number.ok_or_else(|| "it is not a number".to_owned())
            }
            PropertyType::Bool => match text.to_ascii_lowercase().as_str() {
                "true" => Ok(Value::Bool(true)),
                "false" => Ok(Value::Bool(false)),
                _ => Err("it is not `true` or `false`".to_owned()),
            },
            PropertyType::Time => {
                let unix_ms = match column {
                    Some(column) => self.unix_ms(text, column, &source.format)?,
                    None => source.format.parse_unix_ms(text, None)?,
                };
                if unix_ms < 0 {
                    return Err("it is before 1970".to_owned());
                }
                Ok(Value::Time(Timestamp::from_unix_ms(unix_ms)))
            }
        }
    }
}

/// Whether the text is a long number that a spreadsheet rounded, such as `1.79529E+18`.
pub(super) fn is_rounded(text: &str) -> bool {
    let Some((mantissa, exponent)) = text.split_once("E+") else {
        return false;
    };
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    let (whole, decimals) = mantissa.split_once(['.', ',']).unwrap_or((mantissa, "0"));
    whole.len() == 1 && [whole, decimals, exponent].into_iter().all(is_number)
}
