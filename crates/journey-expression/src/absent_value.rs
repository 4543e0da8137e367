//! Writes and parses the error for an absent value. Facts and counts store this text, so it never
//! changes.

use std::fmt;

/// A value that an expression or a template reads, but that does not exist.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AbsentValue<'t> {
    /// A map in an expression lacks a field.
    Field {
        /// The name of the field.
        name: &'t str,
        /// The map: its path in backticks, or a description such as `the item`.
        map: &'t str,
    },
    /// The path of an undefined value in a template. MiniJinja writes this error.
    Undefined(&'t str),
}

impl<'t> AbsentValue<'t> {
    /// Finds the error in a stored cause, which can have other text around it.
    #[must_use]
    pub fn find_in(cause: &'t str) -> Option<Self> {
        if let Some((before, _)) = cause.split_once("` is undefined") {
            return before.rsplit('`').next().map(Self::Undefined);
        }
        let (name, rest) = cause.split_once("no field `")?.1.split_once("` in ")?;
        let quoted_len = rest.strip_prefix('`').and_then(|it| it.find('`'));
        let map = quoted_len.map_or(rest, |len| &rest[..len + 2]);
        Some(Self::Field { name, map })
    }

    /// The path of the value, such as `customer.traits.plan`. `None` if its map has no path.
    #[must_use]
    pub fn path(self) -> Option<String> {
        match self {
            Self::Field { name, map } => {
                let map = map.strip_prefix('`')?.trim_end_matches('`');
                Some(format!("{map}.{name}"))
            }
            Self::Undefined(path) => Some(path.to_owned()),
        }
    }
}

impl fmt::Display for AbsentValue<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Field { name, map } => write!(formatter, "no field `{name}` in {map}"),
            Self::Undefined(path) => write!(formatter, "`{path}` is undefined"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::AbsentValue;

    #[test]
    fn a_written_error_is_parsed_to_the_same_value() {
        let field = |map| AbsentValue::Field { name: "a", map };
        for (absent, path) in [
            (field("`customer.traits`"), Some("customer.traits.a")),
            (field("the item"), None),
            (AbsentValue::Undefined("entry.a"), Some("entry.a")),
        ] {
            let cause = format!("content `note`, line 1: {absent}");
            assert_eq!(AbsentValue::find_in(&cause), Some(absent));
            assert_eq!(absent.path().as_deref(), path);
        }
        assert_eq!(
            AbsentValue::find_in("`a` is int and has no field `b`"),
            None
        );
    }
}
