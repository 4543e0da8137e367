//! A translated expression, with the facts that are known about its value.

use journey_types::imported_trait_name;

pub(super) const TRAITS: &str = "customer.traits";

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) enum Type {
    /// Any value, or a missing one.
    #[default]
    Unknown,
    Text,
    Number,
    /// A list without nested lists.
    List,
}

/// The value of a literal.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Literal {
    Text(String),
    Integer(i64),
    /// `blank` or `empty`, which a comparison turns into the test of that name.
    Test(&'static str),
    /// A decimal, a boolean or `nil`.
    Other,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Operand {
    /// An expression that a filter can follow without parentheses.
    pub(super) code: String,
    pub(super) kind: Type,
    pub(super) literal: Option<Literal>,
    /// Whether the value can contain HTML that the author wrote.
    pub(super) has_markup: bool,
    /// Whether the value can contain customer data, which must be escaped.
    pub(super) has_data: bool,
}

impl Operand {
    pub(super) fn data(code: impl Into<String>) -> Self {
        Self {
            code: code.into(),
            has_data: true,
            ..Self::default()
        }
    }

    pub(super) fn literal(code: impl Into<String>, kind: Type, literal: Literal) -> Self {
        Self {
            code: code.into(),
            kind,
            literal: Some(literal),
            ..Self::default()
        }
    }

    pub(super) fn of_text(text: &str) -> Self {
        let is_entity = |rest: &str| {
            let after = rest.trim_start_matches(|it: char| it.is_alphanumeric() || it == '#');
            after.starts_with(';')
        };
        Self {
            has_markup: text.contains('<')
                || text.contains("=\"")
                || text.split('&').skip(1).any(is_entity),
            ..Self::literal(quoted(text), Type::Text, Literal::Text(text.to_owned()))
        }
    }

    /// Another expression over this value.
    pub(super) fn into_code(self, code: String, kind: Type) -> Self {
        let has_markup = self.has_markup && kind != Type::Number;
        Self {
            code,
            kind,
            literal: None,
            has_markup,
            ..self
        }
    }

    pub(super) fn pipe(self, filter: &str, kind: Type) -> Self {
        let code = format!("{} | {filter}", self.code);
        self.into_code(code, kind)
    }

    /// Notes that the value can contain another one.
    pub(super) const fn including(mut self, other: &Self) -> Self {
        self.has_markup |= other.has_markup;
        self.has_data |= other.has_data;
        self
    }

    pub(super) fn text(self) -> Self {
        match (&self.kind, &self.literal) {
            (Type::Text, _) => self,
            (_, Some(Literal::Integer(number))) => Self::of_text(&number.to_string()),
            _ if self.code == "none" => Self::of_text(""),
            _ => self.pipe("text", Type::Text),
        }
    }

    pub(super) fn number(self) -> Self {
        match self.kind {
            Type::Number => self,
            _ => self.pipe("plus(0)", Type::Number),
        }
    }

    pub(super) fn list(self) -> Self {
        match self.kind {
            Type::List => self,
            _ => self.pipe("flatten", Type::List),
        }
    }

    /// The expression with `[bounds]` after it.
    pub(super) fn sliced(&self, bounds: &str) -> String {
        if self.code.contains('|') {
            format!("({})[{bounds}]", self.code)
        } else {
            format!("{}[{bounds}]", self.code)
        }
    }

    pub(super) fn as_text(&self) -> Option<&str> {
        match &self.literal {
            Some(Literal::Text(text)) => Some(text),
            _ => None,
        }
    }

    /// Whether this is a trait, and an import would store this text in it as a boolean or a number.
    pub(super) fn is_retyped(&self, text: &str) -> bool {
        let is_typed = text.parse::<bool>().is_ok() || text.parse::<i64>().is_ok();
        is_typed && self.code.starts_with(TRAITS) && !self.code.contains('|')
    }

    /// The value of an integer literal, also in quotes.
    pub(super) fn as_integer(&self) -> Option<i32> {
        match self.literal.as_ref()? {
            Literal::Text(text) => text.parse().ok(),
            Literal::Integer(number) => (*number).try_into().ok(),
            _ => None,
        }
    }
}

/// A text literal of MiniJinja and CEL, which both read the escapes of JSON.
pub(crate) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

pub(crate) fn is_identifier(name: &str) -> bool {
    name.starts_with(|it: char| it.is_ascii_alphabetic() || it == '_')
        && name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '_')
}

/// The field `name` of a map that always exists. A trait gets the name that an import gives it.
pub(crate) fn field(map: &str, name: &str) -> String {
    let imported = (map == TRAITS).then(|| imported_trait_name(name));
    let name = imported
        .as_deref()
        .filter(|name| !name.is_empty())
        .unwrap_or(name);
    if is_identifier(name) {
        format!("{map}.{name}")
    } else {
        format!("{map}[{}]", quoted(name))
    }
}

/// Reports the assumption that a foreign variable is a trait.
pub(super) fn trait_note(foreign: &str, name: &str) -> String {
    let name = imported_trait_name(name);
    format!("`{foreign}` is read from the trait `{name}`; check that customers have it")
}

/// A field of the brand, with a note that it must be set.
pub(super) fn brand_field(name: &str, note: &mut dyn FnMut(String)) -> String {
    let path = format!("brand.{name}");
    note(format!(
        "`{path}` is read from the brand; check that it is set"
    ));
    path
}
