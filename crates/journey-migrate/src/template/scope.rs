//! The variables of a Liquid or Django template, and their equivalents.

use std::collections::{BTreeMap, BTreeSet};

use super::dialect::Dialect;
use super::operand::{
    Literal, Operand, TRAITS, Type, brand_field, field, is_identifier, trait_note,
};
use super::writer::Outcome;
use super::{braze, customer_io, klaviyo, shopify};
use crate::limits::VARIABLES_MAX;

/// Names that a variable of ours cannot have, separated by spaces.
const RESERVED: &str = "customer entry input instance vars messages local context now loop self \
    public_reason unsubscribe_url preferences_url confirm_url browser_url message_id and or not in \
    is if elif else for set none None true True false False recursive brand namespace outer";
/// The namespace of the variables that outlive an iteration of a loop.
pub(super) const OUTER: &str = "outer";

#[derive(Clone, Copy)]
struct Variable {
    has_markup: bool,
    is_set_in_loop: bool,
    /// The number of loops around the outermost assignment.
    depth: usize,
}

pub(super) struct Scope {
    pub(super) dialect: Dialect,
    pub(super) is_html: bool,
    /// The variables of the open loops.
    pub(super) loops: Vec<String>,
    /// The variables that have a value on every path to the current tag.
    pub(super) certain: BTreeSet<String>,
    pub(super) notes: Vec<String>,
    assigned: BTreeMap<String, Variable>,
    /// Names that were read as traits before any assignment.
    guessed: BTreeSet<String>,
    /// The variables that must be fields of [`OUTER`], as the translation has found so far.
    shared: BTreeSet<String>,
    /// The result of a first translation: those variables, and whether each can hold HTML.
    outer: BTreeMap<String, bool>,
}

impl Scope {
    pub(super) const fn new(dialect: Dialect, is_html: bool) -> Self {
        Self {
            dialect,
            is_html,
            loops: Vec::new(),
            certain: BTreeSet::new(),
            notes: Vec::new(),
            assigned: BTreeMap::new(),
            guessed: BTreeSet::new(),
            shared: BTreeSet::new(),
            outer: BTreeMap::new(),
        }
    }

    /// Turns the scope of a first translation into that of the final one, and returns the tags that
    /// declare the namespace.
    ///
    /// Liquid has one scope: an assignment outlives its loop, and hides a variable of the tool only
    /// once it has run. Only a whole translation shows which variables depend on that.
    pub(super) fn restart(&mut self) -> String {
        let mut first = std::mem::replace(self, Self::new(self.dialect, self.is_html));
        let mut tags = String::new();
        for name in std::mem::take(&mut first.shared) {
            if tags.is_empty() {
                tags = format!("{{% set {OUTER} = namespace() %}}");
            }
            let has_global = self.dialect == Dialect::Shopify || first.guessed.contains(&name);
            if has_global && let Ok((global, _)) = self.global(&name, None) {
                tags.push_str(&format!(
                    "{{% set {OUTER}.{} = {global} %}}",
                    own_name(&name)
                ));
            }
            let has_markup = first
                .assigned
                .get(&name)
                .is_some_and(|known| known.has_markup);
            self.outer.insert(name, has_markup);
        }
        tags
    }

    /// The name of an assigned variable in the translation.
    pub(super) fn target(&self, name: &str) -> String {
        if self.outer.contains_key(name) {
            format!("{OUTER}.{}", own_name(name))
        } else {
            own_name(name)
        }
    }

    /// Declares a variable, and returns its name in the translation.
    pub(super) fn assign(&mut self, name: &str, has_markup: bool) -> Outcome {
        if name.is_empty() || name.starts_with('-') || name.ends_with('?') {
            return Err("the variable has an invalid name".to_owned());
        }
        if self.assigned.len() >= VARIABLES_MAX {
            return Err(format!(
                "a template can have at most {VARIABLES_MAX} variables"
            ));
        }
        if self.loops.iter().any(|item| item == name) {
            return Err("a loop cannot change its own variable; use another name".to_owned());
        }
        let (depth, known) = (self.loops.len(), self.assigned.get(name).copied());
        let is_outer =
            self.guessed.contains(name) || known.is_some_and(|known| known.depth < depth);
        if depth > 0 && is_outer {
            self.shared.insert(name.to_owned());
        }
        let variable = Variable {
            has_markup: has_markup || known.is_some_and(|known| known.has_markup),
            is_set_in_loop: depth > 0 || known.is_some_and(|known| known.is_set_in_loop),
            depth: known.map_or(depth, |known| known.depth.min(depth)),
        };
        self.assigned.insert(name.to_owned(), variable);
        self.certain.insert(name.to_owned());
        Ok(self.target(name))
    }

    /// Translates the path `root.keys[0].keys[1]…`.
    pub(super) fn path(&mut self, root: &str, keys: &[Operand]) -> Outcome<Operand> {
        let first = keys.first().and_then(Operand::as_text);
        let variable = self.assigned.get(root).copied();
        let (base, n_used) = if self.loops.iter().any(|it| it == root) {
            if keys
                .first()
                .is_some_and(|it| matches!(it.literal, Some(Literal::Integer(_))))
            {
                return Err("the loop may visit a map, whose order is not stored".to_owned());
            }
            // An item is never missing, so its fields need no `get`.
            match first.filter(|it| !["size", "first", "last"].contains(it)) {
                Some(name) => (field(&own_name(root), name), 1),
                None => (own_name(root), 0),
            }
        } else if self.outer.contains_key(root) {
            (self.target(root), 0)
        } else if let Some(variable) = variable {
            let has_global = self.dialect == Dialect::Shopify || self.guessed.contains(root);
            if (variable.is_set_in_loop || has_global) && !self.certain.contains(root) {
                self.shared.insert(root.to_owned());
            }
            (own_name(root), 0)
        } else if root == "forloop" {
            return self.loop_field(first.filter(|_| keys.len() == 1));
        } else if self.dialect == Dialect::Shopify && shopify::is_postal_address(root, keys) {
            (brand_field("address", &mut |note| self.notes.push(note)), 2)
        } else {
            self.global(root, first)?
        };
        let mut value = Operand::data(base);
        value.has_markup =
            variable.is_some_and(|it| it.has_markup) || self.outer.get(root) == Some(&true);
        let keys: Vec<&str> = keys[n_used..].iter().map(|it| it.code.as_str()).collect();
        if keys.is_empty() {
            return Ok(value);
        }
        Ok(value.pipe(&format!("get({})", keys.join(", ")), Type::Unknown))
    }

    fn loop_field(&self, name: Option<&str>) -> Outcome<Operand> {
        let (name, kind) = match name.unwrap_or_default() {
            _ if self.loops.is_empty() => return Ok(Operand::data("none")),
            name @ ("first" | "last") => (name, Type::Unknown),
            name @ ("index" | "index0" | "length") => (name, Type::Number),
            "counter" => ("index", Type::Number),
            "counter0" => ("index0", Type::Number),
            "rindex" | "revcounter" => ("revindex", Type::Number),
            "rindex0" | "revcounter0" => ("revindex0", Type::Number),
            _ => return Err("this field of `forloop` has no equivalent".to_owned()),
        };
        Ok(Operand::default().into_code(format!("loop.{name}"), kind))
    }

    /// The equivalent of a variable of the tool, and whether it includes the first key (1) or not.
    fn global(&mut self, root: &str, first: Option<&str>) -> Outcome<(String, usize)> {
        let known = match self.dialect {
            Dialect::Shopify => {
                self.guessed.insert(root.to_owned());
                return Ok(shopify::variable(root, first, &mut self.notes));
            }
            Dialect::Klaviyo
                if root == "organization"
                    && let Some(name) = first.and_then(klaviyo::organization_field) =>
            {
                return Ok((brand_field(name, &mut |note| self.notes.push(note)), 1));
            }
            Dialect::Braze => braze::variable(root),
            Dialect::Klaviyo => klaviyo::variable(root),
            _ => customer_io::variable(root),
        };
        Ok(match (known?, first) {
            (Some(_), Some("id")) if root == "customer" => ("customer.id".to_owned(), 1),
            (Some(TRAITS), Some("cio_id")) => return Err("journeyd has no `cio_id`".to_owned()),
            (Some(map @ (TRAITS | "entry.properties" | "input")), Some(name)) => {
                (field(map, name), 1)
            }
            (Some(path), _) => (path.to_owned(), 0),
            (None, _) => {
                let name = root.trim_start_matches('$');
                self.guessed.insert(root.to_owned());
                self.notes.push(trait_note(name, name));
                (field(TRAITS, name), 0)
            }
        })
    }
}

/// A valid variable name. Different names stay different.
pub(super) fn own_name(name: &str) -> String {
    if is_identifier(name) && !name.ends_with('_') && !RESERVED.split(' ').any(|it| it == name) {
        return name.to_owned();
    }
    let letters = name.chars().map(|it| match it {
        '-' => "_".to_owned(),
        _ if it.is_ascii_alphanumeric() => it.to_string(),
        _ => format!("_{:x}", u32::from(it)),
    });
    let prefix = if name.starts_with(char::is_numeric) {
        "_"
    } else {
        ""
    };
    format!("{prefix}{}_", letters.collect::<String>())
}
