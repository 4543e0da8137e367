//! Parses and translates the values and conditions inside a Liquid or Django tag.

use super::dialect::Dialect;
use super::operand::{Literal, Operand, Type};
use super::scope::Scope;
use super::writer::Outcome;
use super::{filters, klaviyo, shopify};
use crate::limits::{DEPTH_MAX, MARKUP_SIZE_BYTES_MAX};

/// Comparison signs with their tests. A longer sign precedes its prefix.
const COMPARISONS: [(&str, &str); 7] = [
    ("==", "eq"),
    ("!=", "ne"),
    ("<>", "ne"),
    ("<=", "le"),
    (">=", "ge"),
    ("<", "lt"),
    (">", "gt"),
];

pub(super) struct Parser<'p> {
    rest: &'p str,
    scope: &'p mut Scope,
    depth: usize,
}

impl<'p> Parser<'p> {
    /// Reads the whole markup with `read`.
    pub(super) fn parse<T>(
        markup: &'p str,
        scope: &'p mut Scope,
        read: impl FnOnce(&mut Self) -> Outcome<T>,
    ) -> Outcome<T> {
        if markup.len() > MARKUP_SIZE_BYTES_MAX {
            return Err("the tag is too long".to_owned());
        }
        let mut parser = Self {
            rest: markup,
            scope,
            depth: 0,
        };
        let value = read(&mut parser)?;
        if parser.rest.trim().is_empty() {
            Ok(value)
        } else {
            Err(parser.unexpected())
        }
    }

    fn unexpected(&self) -> String {
        match self.rest.split_whitespace().next() {
            Some(word) => format!("`{word}` is not expected here"),
            None => "the tag is incomplete".to_owned(),
        }
    }

    /// Skips a sign or a whole word, if it is next.
    pub(super) fn take(&mut self, wanted: &str) -> bool {
        let rest = self.rest.trim_start().strip_prefix(wanted);
        let rest = rest.filter(|it| !(wanted.ends_with(is_in_name) && it.starts_with(is_in_name)));
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    pub(super) fn require(&mut self, wanted: &str) -> Outcome<()> {
        if self.take(wanted) {
            Ok(())
        } else {
            Err(self.unexpected())
        }
    }

    pub(super) fn name(&mut self) -> Outcome<&'p str> {
        let text = self.rest.trim_start();
        let rest = text.trim_start_matches(is_in_name);
        let rest = rest.trim_prefix('?');
        if rest.len() == text.len() || text.starts_with(['-', '?']) {
            return Err(self.unexpected());
        }
        self.rest = rest;
        Ok(&text[..text.len() - rest.len()])
    }

    fn until(&mut self, end: char) -> Outcome<&'p str> {
        let (text, rest) = self
            .rest
            .split_once(end)
            .ok_or_else(|| format!("`{end}` is missing"))?;
        self.rest = rest;
        Ok(text)
    }

    fn is_django(&self) -> bool {
        self.scope.dialect == Dialect::Klaviyo
    }

    /// A value with its filters.
    pub(super) fn filtered(&mut self) -> Outcome<Operand> {
        let mut value = self.value()?;
        while self.take("|") {
            let (name, mut arguments) = (self.name()?, Vec::new());
            let mut has_more = self.take(":");
            if has_more && name == "date" && self.take("format:") {
                let pattern = self.value()?.as_text().and_then(shopify::date_format);
                arguments.push(Operand::of_text(
                    pattern.ok_or("the date format is unknown")?,
                ));
                has_more = false;
            }
            while has_more {
                arguments.push(self.value()?);
                has_more = !self.is_django() && self.take(",");
            }
            value = if self.is_django() {
                klaviyo::filter(value, name, &arguments)?
            } else {
                filters::apply(value, name, &arguments, self.scope)?
            };
            if value.code.len() > MARKUP_SIZE_BYTES_MAX {
                return Err("the translation is too long; split the tag with `assign`".to_owned());
            }
        }
        Ok(value)
    }

    pub(super) fn value(&mut self) -> Outcome<Operand> {
        if self.depth == DEPTH_MAX {
            return Err(format!("brackets can nest at most {DEPTH_MAX} deep"));
        }
        self.depth += 1;
        let value = self.nested_value();
        self.depth -= 1;
        value
    }

    fn nested_value(&mut self) -> Outcome<Operand> {
        for (quote, end) in [("\"", '"'), ("'", '\'')] {
            if self.take(quote) {
                let text = self.until(end)?;
                if self.scope.dialect == Dialect::Braze && text.contains("{{") {
                    return Err("a tag inside quotes has no equivalent".to_owned());
                }
                return Ok(Operand::of_text(text));
            }
        }
        if let Some(number) = self.number() {
            return Ok(number);
        }
        if self.take("{{") {
            let value = self.filtered()?;
            return self.require("}}").map(|()| value);
        }
        if self.take("(") {
            let first = self.value()?;
            self.require("..")?;
            let filter = format!("through({})", self.value()?.code);
            return self.require(")").map(|()| first.pipe(&filter, Type::List));
        }
        self.path()
    }

    fn number(&mut self) -> Option<Operand> {
        let text = self.rest.trim_start();
        let skip_digits = |it: &'p str| {
            let rest = it.trim_start_matches(|it: char| it.is_ascii_digit());
            (rest.len() < it.len()).then_some(rest)
        };
        let rest = skip_digits(text.trim_prefix('-'))?;
        let rest = rest.strip_prefix('.').and_then(skip_digits).unwrap_or(rest);
        let digits = &text[..text.len() - rest.len()];
        self.rest = rest;
        Some(match digits.parse() {
            Ok(number) => {
                Operand::literal(format!("{number}"), Type::Number, Literal::Integer(number))
            }
            Err(_) => Operand::literal(digits, Type::Number, Literal::Other),
        })
    }

    fn path(&mut self) -> Outcome<Operand> {
        let root = if self.take("${") {
            format!("${}", self.until('}')?.trim())
        } else if self.take("[") {
            let name = self.value()?.as_text().map(str::to_owned);
            self.require("]")?;
            name.ok_or("a computed variable name has no equivalent")?
        } else {
            let keyword = |code| Ok(Operand::literal(code, Type::Unknown, Literal::Other));
            let test = |name| Ok(Operand::literal("\"\"", Type::Text, Literal::Test(name)));
            match (self.name()?, self.is_django()) {
                ("nil" | "null", false) | ("None", true) => return keyword("none"),
                ("true", false) | ("True", true) => return keyword("true"),
                ("false", false) | ("False", true) => return keyword("false"),
                ("blank", false) => return test("blank"),
                ("empty", false) => return test("empty"),
                (name, _) => name.to_owned(),
            }
        };
        let mut keys = Vec::new();
        loop {
            if self.take("[") {
                keys.push(self.value()?);
                self.require("]")?;
            } else if self.rest.trim_start().starts_with("..") || !self.take(".") {
                return self.scope.path(&root, &keys);
            } else if self.take("${") {
                keys.push(Operand::of_text(self.until('}')?.trim()));
            } else {
                let name = self.name()?;
                keys.push(match name.parse() {
                    Ok(idx) if self.is_django() => {
                        Operand::literal(name, Type::Number, Literal::Integer(idx))
                    }
                    Ok(_) => return Err("an index needs brackets".to_owned()),
                    Err(_) => Operand::of_text(name),
                });
            }
        }
    }

    /// Liquid evaluates `and` and `or` from the right. Django has the precedence of MiniJinja.
    pub(super) fn condition(&mut self) -> Outcome {
        let (mut code, mut previous, mut n_open) = (self.comparison()?, None, 0);
        let mut last_start = 0;
        while let Some(word) = ["and", "or"].into_iter().find(|it| self.take(it)) {
            if !self.is_django() && previous.is_some_and(|it| it != word) {
                code.insert(last_start, '(');
                n_open += 1;
            }
            code.push_str(&format!(" {word} "));
            (previous, last_start) = (Some(word), code.len());
            code.push_str(&self.comparison()?);
        }
        Ok(code + &")".repeat(n_open))
    }

    fn comparison(&mut self) -> Outcome {
        let is_django = self.is_django();
        let read = if is_django {
            Self::filtered
        } else {
            Self::value
        };
        let not = if is_django && self.take("not") {
            "not "
        } else {
            ""
        };
        let left = read(self)?;
        let code = if let Some((_, test)) = COMPARISONS.iter().find(|it| self.take(it.0)) {
            compared(&left, test, &read(self)?)
        } else if !is_django && self.take("contains") {
            format!("{} is containing({})", left.code, read(self)?.code)
        } else if !is_django {
            format!("{} is truthy", left.code)
        } else if let Some(word) = ["in", "not in"].into_iter().find(|it| self.take(it)) {
            let not = word.trim_end_matches("in");
            format!("{not}{} is containing({})", read(self)?.code, left.code)
        } else {
            format!("{} | default(false)", left.code)
        };
        Ok(format!("{not}{code}"))
    }
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_' || letter == '-'
}

/// Applies a test such as `eq`, where either side can be `blank` or `empty`.
pub(super) fn compared(left: &Operand, test: &str, right: &Operand) -> String {
    let (value, name) = match (&left.literal, &right.literal) {
        (Some(Literal::Test(_)), Some(Literal::Test(_))) => return (test == "ne").to_string(),
        (_, Some(Literal::Test(name))) => (left, name),
        (Some(Literal::Test(name)), _) => (right, name),
        (None, Some(Literal::Text(text)))
            if ["eq", "ne"].contains(&test) && left.is_retyped(text) =>
        {
            return format!("{} | text is {test}({})", left.code, right.code);
        }
        _ => return format!("{} is {test}({})", left.code, right.code),
    };
    match test {
        "eq" => format!("{} is {name}", value.code),
        "ne" => format!("{} is not {name}", value.code),
        _ => "false".to_owned(),
    }
}
