//! One position in the language, such as the `delay` of a step. Its accepted forms are merged from
//! all examples that contain it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use crate::reader::{FieldRules, Form, Notes};
use crate::yaml::{Entry, Node, NodeValue};

/// The forms that the reader accepts at one position.
#[derive(Debug, Default)]
pub(super) struct Place {
    /// A one-line description.
    pub(super) description: Option<String>,
    /// Empty if no example covers the position.
    pub(super) forms: Vec<Form>,
    /// The fields of a map with fixed keys.
    pub(super) fields: BTreeMap<String, Self>,
    /// The values of a map with arbitrary keys.
    pub(super) values: Option<Box<Self>>,
    pub(super) items: Option<Box<Self>>,
    /// The fields that are required in every example.
    required: Option<BTreeSet<&'static str>>,
    any_of: BTreeSet<&'static str>,
    /// Fields that need another field.
    dependencies: BTreeMap<&'static str, &'static str>,
    /// Fields of which exactly one is required, each with the fields that may accompany it.
    alternatives: BTreeMap<&'static str, BTreeSet<&'static str>>,
}

impl Place {
    /// Merges the notes on a value and its descendants.
    pub(super) fn learn(&mut self, node: &Node, notes: &Notes, source: &str) {
        let Some(note) = notes.of(node) else { return };
        for form in &note.forms {
            if !self.forms.contains(form) {
                self.forms.push(form.clone());
            }
        }
        if self.forms.contains(&Form::Anything) {
            return;
        }
        match &node.value {
            NodeValue::List(items) => {
                let place = self.items.get_or_insert_default();
                for item in items {
                    place.learn(item, notes, source);
                }
            }
            NodeValue::Map(entries) => {
                if let Some(rules) = &note.rules {
                    self.learn_rules(rules, entries);
                }
                for Entry { key, value } in entries {
                    let place = match note.rules {
                        Some(_) => self.fields.entry(key.text.clone()).or_default(),
                        None => self.values.get_or_insert_default(),
                    };
                    if place.description.is_none() {
                        place.description = comment_above(source, key.span.start);
                    }
                    place.learn(value, notes, source);
                }
            }
            _ => {}
        }
    }

    fn learn_rules(&mut self, rules: &FieldRules, entries: &[Entry]) {
        for name in &rules.known {
            self.fields.entry((*name).to_owned()).or_default();
        }
        let required = rules.required.iter().copied().collect();
        self.required = Some(match self.required.take() {
            None => required,
            Some(before) => before.intersection(&required).copied().collect(),
        });
        self.any_of.extend(&rules.any_of);
        self.dependencies.extend(rules.dependencies.iter().copied());
        for name in &rules.alternatives {
            let beside = self.alternatives.entry(name).or_default();
            if entries.iter().any(|entry| entry.key.text == *name) {
                beside.extend(&rules.known);
            }
        }
    }

    /// The place as JSON Schema.
    pub(super) fn schema(&self) -> Value {
        let mut keywords = Map::new();
        if let Some(description) = &self.description {
            keywords.insert("description".to_owned(), json!(description));
        }
        self.add_forms(&mut keywords);
        if let Some(items) = &self.items {
            keywords.insert("items".to_owned(), items.schema());
        }
        if let Some(values) = &self.values {
            keywords.insert("additionalProperties".to_owned(), values.schema());
        }
        if !self.fields.is_empty() {
            self.add_fields(&mut keywords);
        }
        Value::Object(keywords)
    }

    fn add_forms(&self, keywords: &mut Map<String, Value>) {
        let mut types = Vec::new();
        for form in &self.forms {
            let name = match form {
                Form::Anything => return,
                Form::Text => "string",
                Form::Flag => "boolean",
                Form::Null => "null",
                Form::Number => "number",
                Form::WholeNumber { min, max } => {
                    keywords.insert("minimum".to_owned(), json!(min));
                    if *max < i64::MAX {
                        keywords.insert("maximum".to_owned(), json!(max));
                    }
                    "integer"
                }
                Form::Word(words) => {
                    // With several forms, `enum` would restrict all of them.
                    if self.forms.len() == 1 {
                        keywords.insert("enum".to_owned(), json!(words));
                        return;
                    }
                    "string"
                }
                Form::List { n_items_min } => {
                    if *n_items_min > 0 {
                        keywords.insert("minItems".to_owned(), json!(n_items_min));
                    }
                    "array"
                }
                Form::Map => "object",
            };
            types.push(name);
        }
        match types.as_slice() {
            [] => None,
            [only] => keywords.insert("type".to_owned(), json!(only)),
            several => keywords.insert("type".to_owned(), json!(several)),
        };
    }

    fn add_fields(&self, keywords: &mut Map<String, Value>) {
        let properties = self.fields.iter();
        let properties = properties.map(|(name, place)| (name.clone(), place.schema()));
        keywords.insert("properties".to_owned(), properties.collect());
        keywords.insert("additionalProperties".to_owned(), json!(false));
        if let Some(required) = self.required.as_ref().filter(|names| !names.is_empty()) {
            keywords.insert("required".to_owned(), json!(required));
        }
        let mut choices = Map::new();
        if !self.any_of.is_empty() {
            choices.insert("anyOf".to_owned(), each_required(&self.any_of));
        }
        if !self.alternatives.is_empty() {
            choices.insert("oneOf".to_owned(), each_required(self.alternatives.keys()));
        }
        if self.forms == [Form::Map] {
            keywords.extend(choices);
        } else if !choices.is_empty() {
            // The field rules do not apply to a text shorthand such as `delay: 2d`.
            keywords.insert("if".to_owned(), json!({ "type": "object" }));
            keywords.insert("then".to_owned(), Value::Object(choices));
        }
        let names = self.fields.keys();
        let needs = names.filter_map(|name| Some((name.clone(), self.needs_of(name)?)));
        let needs: Map<String, Value> = needs.collect();
        if !needs.is_empty() {
            keywords.insert("dependencies".to_owned(), Value::Object(needs));
        }
    }

    /// The dependencies of a field that only some of the alternatives allow.
    fn needs_of(&self, name: &str) -> Option<Value> {
        if let Some(needed) = self.dependencies.get(name) {
            return Some(json!([needed]));
        }
        if self.alternatives.contains_key(name) {
            return None;
        }
        let alternatives = self.alternatives.iter();
        let fitting = alternatives.filter(|(_, beside)| beside.contains(name));
        let fitting: Vec<&str> = fitting.map(|(alternative, _)| *alternative).collect();
        match fitting.as_slice() {
            [only] => Some(json!([only])),
            several if several.len() < self.alternatives.len() => {
                Some(json!({ "anyOf": each_required(several) }))
            }
            _ => None,
        }
    }
}

fn each_required(names: impl IntoIterator<Item = impl AsRef<str>>) -> Value {
    let names = names.into_iter();
    let schemas = names.map(|name| json!({ "required": [name.as_ref()] }));
    Value::Array(schemas.collect())
}

/// The comment on the lines above a name that is the first on its own line.
fn comment_above(source: &str, name_start: usize) -> Option<String> {
    let (above, indent) = source[..name_start].rsplit_once('\n')?;
    if !indent.chars().all(|c| c == ' ' || c == '-') {
        return None;
    }
    let comments = above
        .lines()
        .rev()
        .map_while(|line| line.trim_start().strip_prefix("# "));
    let mut lines: Vec<&str> = comments.collect();
    lines.reverse();
    (!lines.is_empty()).then(|| lines.join(" "))
}
