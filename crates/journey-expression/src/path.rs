//! Extracts paths to external data, such as `customer.traits.first_name`, from the syntax tree.

use std::collections::BTreeSet;

use cel::common::ast::{EntryExpr, Expr, IdedExpr, operators};

use crate::parse::{literal_text, parse, quoted};

/// Whether the name is an identifier, which an expression can select with a dot.
pub fn is_name(name: &str) -> bool {
    let is_start = |c: char| c.is_ascii_alphabetic() || c == '_';
    name.starts_with(is_start) && name.chars().all(|c| is_start(c) || c.is_ascii_digit())
}

/// A name that a customer, an event or an instance may lack.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Path<'e> {
    pub(crate) place: DynamicMap,
    /// The first name below the place.
    pub(crate) name: &'e str,
    /// The nested fields that are read: `["city"]`.
    below: Vec<&'e str>,
    /// Whether the path contains `?`.
    pub(crate) is_optional: bool,
}

/// A map in which any name may be absent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DynamicMap {
    Event,
    Entry,
    Traits,
    Input,
    Vars,
}

impl DynamicMap {
    const ALL: [(Self, &[&str]); 5] = [
        (Self::Event, &["event", "properties"]),
        (Self::Entry, &["entry", "properties"]),
        (Self::Traits, &["customer", "traits"]),
        (Self::Input, &["input"]),
        (Self::Vars, &["vars"]),
    ];

    /// The source form, such as `customer.traits`.
    fn words(self) -> String {
        let found = Self::ALL.into_iter().find(|(place, _)| *place == self);
        found.map_or_else(String::new, |(_, words)| words.join("."))
    }
}

impl<'e> Path<'e> {
    /// Converts an expression to a path, if it is one.
    pub(crate) fn of(expr: &'e IdedExpr) -> Option<Self> {
        let mut words = Vec::new();
        let mut is_optional = false;
        source_of(expr, &mut words, &mut is_optional).then_some(())?;
        DynamicMap::ALL.into_iter().find_map(|(place, start)| {
            let (name, below) = words.strip_prefix(start)?.split_first()?;
            Some(Self {
                place,
                name,
                below: below.to_vec(),
                is_optional,
            })
        })
    }

    /// Up to the name that may be missing: `customer.traits.first_name`.
    pub(crate) fn written(&self) -> String {
        format!("{}{}", self.place.words(), field(self.name, ""))
    }

    /// Whether it ends at the name, and reads no field of it.
    pub(crate) const fn is_whole(&self) -> bool {
        self.below.is_empty()
    }

    /// The full path with a default for a missing value.
    pub(crate) fn with_default(&self, instead: &str) -> String {
        let below: String = self.below.iter().map(|name| field(name, "")).collect();
        let optional = field(self.name, "?");
        format!("{}{optional}{below}.orValue({instead})", self.place.words())
    }
}

/// `.name`, or `["a name"]` if the name has special characters.
fn field(name: &str, mark: &str) -> String {
    let is_word = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if is_word {
        format!(".{mark}{name}")
    } else {
        format!("[{mark}{}]", quoted(name))
    }
}

fn source_of<'e>(expr: &'e IdedExpr, words: &mut Vec<&'e str>, is_optional: &mut bool) -> bool {
    match &expr.expr {
        Expr::Ident(name) => {
            words.push(name);
            true
        }
        Expr::Select(select) if !select.test => {
            let is_path = source_of(&select.operand, words, is_optional);
            words.push(&select.field);
            is_path
        }
        Expr::Call(call) => {
            let (operators::INDEX | operators::OPT_SELECT | operators::OPT_INDEX, [operand, name]) =
                (call.func_name.as_str(), call.args.as_slice())
            else {
                return false;
            };
            let Some(name) = literal_text(name) else {
                return false;
            };
            *is_optional |= call.func_name != operators::INDEX;
            let is_path = source_of(operand, words, is_optional);
            words.push(name);
            is_path
        }
        _ => false,
    }
}

/// The direct subexpressions.
pub(crate) fn parts_of(expr: &IdedExpr) -> Vec<&IdedExpr> {
    match &expr.expr {
        Expr::Select(select) => vec![&select.operand],
        Expr::Call(call) => call
            .target
            .as_deref()
            .into_iter()
            .chain(&call.args)
            .collect(),
        Expr::List(list) => list.elements.iter().collect(),
        Expr::Map(map) => {
            let entries = map.entries.iter().filter_map(|entry| match &entry.expr {
                EntryExpr::MapEntry(entry) => Some([&entry.key, &entry.value]),
                EntryExpr::StructField(_) => None,
            });
            entries.flatten().collect()
        }
        Expr::Comprehension(each) => vec![&each.iter_range, &each.loop_step],
        Expr::Unspecified | Expr::Ident(_) | Expr::Literal(_) | Expr::Struct(_) => Vec::new(),
    }
}

/// Collects the paths tested with `has(…)`, `?` or `in`. The author knows that these may be
/// missing.
pub(crate) fn tested_paths(expr: &IdedExpr, asked: &mut BTreeSet<String>) {
    asked.extend(tested(expr));
    if let Some(path) = Path::of(expr).filter(|path| path.is_optional) {
        asked.insert(path.written());
    }
    for part in parts_of(expr) {
        tested_paths(part, asked);
    }
}

/// The path of `has(path)` and of `'name' in place`.
fn tested(expr: &IdedExpr) -> Option<String> {
    match &expr.expr {
        Expr::Select(select) if select.test => {
            let mut words = Vec::new();
            source_of(&select.operand, &mut words, &mut false).then_some(())?;
            words.push(&select.field);
            let (place, start) = DynamicMap::ALL
                .into_iter()
                .find(|(_, start)| words.starts_with(start))?;
            let name = words.get(start.len())?;
            Some(format!("{}{}", place.words(), field(name, "")))
        }
        Expr::Call(call) if call.func_name == operators::IN => {
            let [name, place] = call.args.as_slice() else {
                return None;
            };
            let name = literal_text(name)?;
            let mut words = Vec::new();
            source_of(place, &mut words, &mut false).then_some(())?;
            let is_it = |(_, start): &(DynamicMap, &[&str])| words == *start;
            let (place, _) = DynamicMap::ALL.into_iter().find(is_it)?;
            Some(format!("{}{}", place.words(), field(name, "")))
        }
        _ => None,
    }
}

/// The paths that must be present if the expression is true or yields a value.
pub fn required_by(source: &str) -> BTreeSet<String> {
    let mut required = BTreeSet::new();
    if let Ok(parsed) = parse(source) {
        require(&parsed.root, &mut required);
    }
    required
}

fn require(expr: &IdedExpr, required: &mut BTreeSet<String>) {
    required.extend(tested(expr));
    if let Some(path) = Path::of(expr) {
        if !path.is_optional {
            required.insert(path.written());
        }
        return;
    }
    // These operations can succeed although a path in an operand is missing.
    let is_open = match &expr.expr {
        Expr::Select(select) => select.test,
        Expr::Call(call) => [
            operators::LOGICAL_OR,
            operators::LOGICAL_NOT,
            operators::CONDITIONAL,
        ]
        .contains(&call.func_name.as_str()),
        Expr::Comprehension(_) => true,
        _ => false,
    };
    if !is_open {
        for part in parts_of(expr) {
            require(part, required);
        }
    }
}
