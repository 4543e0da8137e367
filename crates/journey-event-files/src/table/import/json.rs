//! JSON in a customer list: files with one object per customer, and consent inside a cell.

use std::collections::BTreeMap;

use journey_types::{Value, read_json};

use super::answers;
use super::role::{ImportRole, ImportScope};

/// The most columns that JSON can add. Each row takes time for each of them.
const JSON_COLUMNS_MAX: usize = 1_000;
/// Fields that show that an object is an event, and not a customer.
const EVENT_FIELDS: [&str; 4] = ["event", "occurred_at", "properties", "traits"];
/// The field in which Braze exports the traits that it does not define itself.
const CUSTOM_TRAITS: &str = "custom_attributes";

fn too_many_columns() -> String {
    format!("the JSON has more than {JSON_COLUMNS_MAX} different fields; export fewer")
}

fn object(text: &str) -> Option<BTreeMap<String, Value>> {
    let Value::Map(fields) = text
        .trim()
        .starts_with('{')
        .then(|| read_json(text))?
        .ok()?
    else {
        return None;
    };
    Some(fields)
}

fn cell_of(value: &Value) -> String {
    match value.as_text() {
        Some(text) => text.to_owned(),
        None if *value == Value::Null => String::new(),
        None => value.to_string(),
    }
}

/// Writes cells as a row of CSV.
pub(super) fn csv_row(cells: &[String]) -> String {
    let quoted = cells.iter().map(|it| it.replace('"', "\"\""));
    format!("\"{}\"", quoted.collect::<Vec<_>>().join("\",\""))
}

/// Converts the JSON object of a customer to a row of CSV, and adds its new fields to the header.
pub(super) fn to_row(text: &str, header: &mut Vec<String>) -> Result<String, String> {
    let value = read_json(text).map_err(|fault| format!("the line is not valid JSON: {fault}"))?;
    let is_event = EVENT_FIELDS.iter().any(|it| value.field(it).is_some());
    let (Value::Map(mut fields), false) = (value, is_event) else {
        return Err("the line is not a customer; send JSON events with `journeyctl ingest`".into());
    };
    if let Some(Value::Map(custom)) = fields.remove(CUSTOM_TRAITS) {
        for (name, value) in custom {
            let prefix = if fields.contains_key(&name) {
                "custom_"
            } else {
                ""
            };
            fields.insert(format!("{prefix}{name}"), value);
        }
    }
    let mut cells: Vec<Value> = (header.iter())
        .map(|name| fields.remove(name).unwrap_or_default())
        .collect();
    header.extend(fields.keys().cloned());
    cells.extend(fields.into_values());
    if header.len() > JSON_COLUMNS_MAX {
        Err(too_many_columns())
    } else {
        Ok(csv_row(&cells.iter().map(cell_of).collect::<Vec<_>>()))
    }
}

/// A consent answer inside the JSON objects of a column. It is read like a column of its own.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Nested {
    /// The position of the column with the objects.
    pub(super) column_idx: usize,
    path: Vec<String>,
}

impl Nested {
    /// Finds the answers in all rows. `roles` are the recognized roles of the columns.
    pub(super) fn find(
        header: &[String],
        roles: &[Option<ImportRole>],
        rows: impl Iterator<Item = Vec<String>>,
    ) -> Result<BTreeMap<Self, ImportRole>, String> {
        let mut found = BTreeMap::new();
        for row in rows {
            for (column_idx, cell) in row.iter().enumerate().take(header.len()) {
                let fields = object(cell).into_iter().flatten();
                let mut open: Vec<_> = fields.map(|(name, it)| (vec![name], it)).collect();
                while let Some((path, value)) = open.pop() {
                    if let Value::Map(fields) = value {
                        let below = |(name, it)| ([path.clone(), vec![name]].concat(), it);
                        open.extend(fields.into_iter().map(below));
                        continue;
                    }
                    let nested = Self { column_idx, path };
                    let role = nested.role(header, roles[column_idx].as_ref(), &cell_of(&value));
                    found.extend(role.map(|role| (nested, role)));
                }
            }
            if found.len() > JSON_COLUMNS_MAX {
                return Err(too_many_columns());
            }
        }
        Ok(found)
    }

    /// The role by the field's name, or else that of the column if the value is an answer.
    fn role(
        &self,
        header: &[String],
        outer: Option<&ImportRole>,
        text: &str,
    ) -> Option<ImportRole> {
        let path = self.path.join("/");
        let inherited = || {
            let scope = ImportScope::on(answers::channel_of(&self.name(header)));
            let role = if matches!(outer?, ImportRole::Unsubscribed(_)) {
                ImportRole::Unsubscribed(scope)
            } else if matches!(outer?, ImportRole::Subscription(_)) {
                ImportRole::Subscription(scope)
            } else {
                return None;
            };
            answers::read(&role, text).map(|_| role)
        };
        let by_name = answers::role_of(&self.name(header)).or_else(|| answers::role_of(&path));
        // A field such as `status` or `newsletter` can be about anything.
        let is_idle = |it: &ImportRole| match answers::read(it, text) {
            Some(_) => matches!(it, ImportRole::Status(_)) && !answers::is_message_status(text),
            None => matches!(it, ImportRole::Subscription(_)),
        };
        by_name.filter(|it| !is_idle(it)).or_else(inherited)
    }

    /// The name as a column, such as `preferences/topics/topic_1`.
    pub(super) fn name(&self, header: &[String]) -> String {
        format!("{}/{}", header[self.column_idx].trim(), self.path.join("/"))
    }

    /// The value in a row. Empty if the row has none.
    pub(super) fn cell(&self, cells: &[String]) -> String {
        let root = object(&cells[self.column_idx]).map(Value::Map);
        let mut path = self.path.iter();
        let leaf = root
            .as_ref()
            .and_then(|root| path.try_fold(root, |it, name| it.field(name)));
        leaf.map(cell_of).unwrap_or_default()
    }
}

/// Whether a cell holds a JSON object.
pub(super) fn is_object(text: &str) -> bool {
    object(text).is_some()
}
