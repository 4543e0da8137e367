//! Global variables, such as "the call centre is busy": declared by the `context` document, set
//! by operators, read by conditions as `context.<name>`.

mod stored_value;

use std::collections::BTreeMap;

use journey_expression::{PropertyType, is_name, one_of};
use journey_types::{InvalidId, Timestamp, Value, WorkspaceId};

use crate::document::schema::{as_declared, fits};
use crate::limits::{CONTEXT_TEXT_SIZE_BYTES_MAX, RULES_PER_LIST_MAX};
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

pub use self::stored_value::ContextValue;

/// The id of the single `context` document.
pub(crate) const CONTEXT_ID: &str = "context";

/// The `context` document.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ContextDocument {
    /// The declared variables, by name.
    pub facts: BTreeMap<String, GlobalVariable>,
}

/// A declared global variable.
#[derive(Debug, Clone, PartialEq)]
pub struct GlobalVariable {
    /// Its type.
    pub kind: PropertyType,
    /// The value while no operator has set one.
    pub default: Value,
}

/// The declared global variables, with the latest values that operators have set.
#[derive(Debug, Clone, Default)]
pub struct Context {
    /// The declarations.
    pub declared: ContextDocument,
    /// The latest values for all workspaces.
    pub said: VariableValues,
    /// The latest values per workspace, which override `said`.
    pub by_workspace: BTreeMap<WorkspaceId, VariableValues>,
}

/// The version and latest value of each variable, by name.
pub type VariableValues = BTreeMap<String, (u32, ContextValue)>;

impl GlobalVariable {
    /// Converts a value to the variable's declared type and validates it.
    ///
    /// # Errors
    /// When the value has the wrong type or is too large.
    pub fn accept(&self, value: Value) -> Result<Value, String> {
        let value = as_declared(self.kind, value);
        if !fits(self.kind, &value) || value == Value::Null {
            return Err(format!("{} is expected, found {}", self.kind, value.kind()));
        }
        match value.as_text() {
            Some(text) if text.len() > CONTEXT_TEXT_SIZE_BYTES_MAX => Err(format!(
                "it has {} bytes, at most {CONTEXT_TEXT_SIZE_BYTES_MAX} are allowed",
                text.len()
            )),
            Some(_) | None => Ok(value),
        }
    }
}

impl Context {
    /// The document id of a variable's value, for all workspaces or for one.
    #[must_use]
    pub fn value_id(name: &str, workspace: Option<&WorkspaceId>) -> String {
        match workspace {
            // Variable names cannot contain a space.
            Some(workspace) => format!("{name} {workspace}"),
            None => name.to_owned(),
        }
    }

    /// Records the value stored under an id from `value_id`.
    pub(crate) fn set_value(
        &mut self,
        id: &str,
        version: u32,
        value: ContextValue,
    ) -> Result<(), InvalidId> {
        let (name, sayings) = match id.split_once(' ') {
            Some((name, workspace)) => {
                let workspace = WorkspaceId::new(workspace)?;
                (name, self.by_workspace.entry(workspace).or_default())
            }
            None => (id, &mut self.said),
        };
        sayings.insert(name.to_owned(), (version, value));
        Ok(())
    }

    /// The total number of updates to all variables. It only grows.
    #[must_use]
    pub fn n_updates(&self) -> u64 {
        let sayings = self.by_workspace.values().chain([&self.said]);
        let said = sayings.flat_map(BTreeMap::values);
        said.map(|(n_updates, _)| u64::from(*n_updates)).sum()
    }

    /// The operator-set value of a variable that is in effect for a workspace at `now`.
    #[must_use]
    pub fn value_at(
        &self,
        name: &str,
        workspace: Option<&WorkspaceId>,
        now: Timestamp,
    ) -> Option<&ContextValue> {
        let own = workspace.and_then(|workspace| self.by_workspace.get(workspace));
        let mut said = own.into_iter().chain([&self.said]);
        said.find_map(|said| {
            let (_, said) = said.get(name)?;
            said.holds_at(now).then_some(said)
        })
    }

    /// The values in effect for a workspace at `now`, by name, and the earliest expiry among them.
    #[must_use]
    pub fn at(
        &self,
        now: Timestamp,
        workspace: Option<&WorkspaceId>,
    ) -> (BTreeMap<String, Value>, Option<Timestamp>) {
        let mut ends_at: Option<Timestamp> = None;
        let facts = self.declared.facts.iter().map(|(name, fact)| {
            let said = self.value_at(name, workspace, now);
            ends_at = ends_at
                .into_iter()
                .chain(said.and_then(|said| said.until))
                .min();
            // Ignore a value that no longer fits because the declared type has changed.
            let value = said.and_then(|said| fact.accept(said.value.clone()).ok());
            let value = value.unwrap_or_else(|| fact.default.clone());
            (name.clone(), value)
        });
        let facts = facts.collect();
        (facts, ends_at)
    }
}

/// Reads `context: { name: { type, default } }`.
pub(crate) fn read_context(reader: &mut Reader<'_, '_>, root: &Node) -> Option<ContextDocument> {
    let n_errors = reader.problems.n_errors();
    let mut fields = Fields::of(root, "a context", reader.problems)?;
    let facts = fields.require("context", reader.problems);
    fields.finish(reader.problems);
    let facts = Fields::of(facts?, "`context`", reader.problems)?;
    let span = facts.span();
    let entries = facts.rest();
    if entries.len() > RULES_PER_LIST_MAX {
        let message = format!("`context` can have at most {RULES_PER_LIST_MAX} global variables");
        reader.problems.error_only(span, message);
        return None;
    }
    let facts = entries.into_iter();
    let facts = facts
        .filter_map(|entry| read_variable(reader, entry))
        .collect();
    (reader.problems.n_errors() == n_errors).then_some(ContextDocument { facts })
}

fn read_variable(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(String, GlobalVariable)> {
    let name = &entry.key.text;
    if !is_name(name) {
        let message = format!("`{name}` cannot be read in conditions");
        let advice = "use only letters, digits and `_` in the name";
        reader
            .problems
            .error(entry.key.span.clone(), message, advice);
    }
    let mut fields = Fields::of(
        &entry.value,
        format!("global variable `{name}`"),
        reader.problems,
    )?;
    let kind = fields.require("type", reader.problems);
    let default = fields.require("default", reader.problems);
    fields.finish(reader.problems);
    let kind = kind.and_then(|node| reader.word(node, &PropertyType::WORDS))?;
    let node = default?;
    reader
        .problems
        .note_as(node, || [Form::Text, Form::Number, Form::Flag]);
    let value = match &node.value {
        NodeValue::Bool(flag) => Value::Bool(*flag),
        NodeValue::Int(number) => Value::Int(*number),
        NodeValue::Double(number) => Value::double(*number),
        NodeValue::Text(text) => Value::text(text.as_str()),
        NodeValue::Null | NodeValue::List(_) | NodeValue::Map(_) | NodeValue::Refused => {
            let kinds = one_of(PropertyType::WORDS.map(|(word, _)| word));
            reader.expected(node, &format!("a value of one of the types {kinds}"));
            return None;
        }
    };
    let fact = GlobalVariable {
        kind,
        default: Value::Null,
    };
    match fact.accept(value) {
        Ok(default) => Some((name.clone(), GlobalVariable { default, ..fact })),
        Err(reason) => {
            reader.problems.error_only(node.span.clone(), reason);
            None
        }
    }
}

pub(crate) fn canonical(document: &ContextDocument) -> Value {
    let fact = |fact: &GlobalVariable| {
        Value::Map(BTreeMap::from([
            ("type".to_owned(), Value::text(fact.kind.word())),
            ("default".to_owned(), fact.default.clone()),
        ]))
    };
    let facts = document.facts.iter();
    let facts = facts.map(|(name, it)| (name.clone(), fact(it))).collect();
    Value::Map(BTreeMap::from([(CONTEXT_ID.to_owned(), Value::Map(facts))]))
}

#[cfg(test)]
mod tests;
