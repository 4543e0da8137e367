//! The values of properties, traits and variables.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Serialize, Serializer};

use crate::limits::VALUE_DEPTH_MAX;
use crate::time::Timestamp;

/// A JSON-like value. A number keeps the type of its notation: `2` is `Int`, and `2.0` is `Double`.
#[derive(Debug, Clone, PartialEq, Default)]
pub enum Value {
    /// The null value.
    #[default]
    Null,
    /// True or false.
    Bool(bool),
    /// A whole number.
    Int(i64),
    /// A decimal; never NaN or infinite when made by [`Value::double`].
    Double(f64),
    /// Text.
    Text(String),
    /// An instant: only from `time` fields of a schema and from expressions, never from plain JSON.
    Time(Timestamp),
    /// An ordered list.
    List(Vec<Self>),
    /// A map with string keys.
    Map(BTreeMap<String, Self>),
}

/// 2^63 as a double: the first whole double that does not fit an i64.
const I64_END: f64 = 9_223_372_036_854_775_808.0;
/// 2^53: a double represents every integer up to this one exactly.
const DOUBLE_EXACT_MAX: u64 = 1 << 53;
/// Decimal digits of the largest i64.
const I64_DIGITS_MAX: usize = 19;

impl Value {
    /// Creates a decimal. NaN and infinities become `Null`, because JSON cannot represent them.
    #[must_use]
    pub const fn double(number: f64) -> Self {
        if number.is_finite() {
            Self::Double(number)
        } else {
            Self::Null
        }
    }

    /// Converts a number without a notation, such as one in a protobuf `Struct`: to `Int` if that
    /// is exact, and like [`Self::double`] otherwise.
    #[must_use]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "checked: no fraction and inside the i64 range"
    )]
    pub fn number(number: f64) -> Self {
        if number.fract() == 0.0 && (-I64_END..I64_END).contains(&number) {
            Self::Int(number as i64)
        } else {
            Self::double(number)
        }
    }

    /// Parses a decimal number. Returns `None` if the text is not a number or overflows a double.
    ///
    /// Plain digits become `Int`, or stay text if they overflow an `i64`. A number with a point or
    /// an exponent becomes the nearest `Double`, unless that would round an integer such as an id.
    #[must_use]
    pub fn decimal(text: &str) -> Option<Self> {
        if is_whole(text) {
            let whole = text.parse();
            return Some(whole.map_or_else(|_| Self::text(text), Self::Int));
        }
        let is_decimal = |byte: u8| byte.is_ascii_digit() || b"+-.eE".contains(&byte);
        let number: f64 = text.bytes().all(is_decimal).then(|| text.parse().ok())??;
        let is_large = number.abs() >= DOUBLE_EXACT_MAX as f64;
        let is_rounded = |whole: &i64| whole_of(&format!("{number:e}")) != Some(*whole);
        match is_large
            .then(|| whole_of(text))
            .flatten()
            .filter(is_rounded)
        {
            Some(whole) => Some(Self::Int(whole)),
            None => number.is_finite().then_some(Self::Double(number)),
        }
    }

    /// The value of an integer, or of a decimal without a fraction. Many producers write an id or a
    /// count as `42.0`.
    #[must_use]
    pub fn as_integer(&self) -> Option<i64> {
        if let Self::Int(number) = self {
            Some(*number)
        } else if let Self::Double(number) = self {
            whole_of(&format!("{number:e}"))
        } else {
            None
        }
    }

    /// Converts each decimal without a fraction to `Int`, also inside lists and maps.
    #[must_use]
    pub fn simplified(self) -> Self {
        match self {
            Self::Double(_) => self.as_integer().map_or(self, Self::Int),
            Self::List(items) => Self::List(items.into_iter().map(Self::simplified).collect()),
            Self::Map(fields) => {
                let fields = fields
                    .into_iter()
                    .map(|(name, value)| (name, value.simplified()));
                Self::Map(fields.collect())
            }
            Self::Null | Self::Bool(_) | Self::Int(_) | Self::Text(_) | Self::Time(_) => self,
        }
    }

    /// The JSON text in which `2.0` is `2`, for comparing values as people do.
    #[must_use]
    pub fn simplified_json(&self) -> String {
        self.clone().simplified().to_string()
    }

    /// Whether a number without a notation, as in a protobuf `Struct`, reads back as this value.
    #[must_use]
    pub fn is_exact_without_notation(&self) -> bool {
        match self {
            Self::Int(number) => number.unsigned_abs() <= DOUBLE_EXACT_MAX,
            Self::Double(number) => !matches!(Self::number(*number), Self::Int(_)),
            Self::List(items) => items.iter().all(Self::is_exact_without_notation),
            Self::Map(fields) => fields.values().all(Self::is_exact_without_notation),
            Self::Null | Self::Bool(_) | Self::Text(_) | Self::Time(_) => true,
        }
    }

    /// Converts a value for a field declared as a double. An integer, also one that is stored as
    /// text, becomes the nearest decimal. Returns `None` for other values.
    #[must_use]
    pub fn nearest_double(self) -> Option<Self> {
        match self {
            Self::Int(number) => Some(Self::Double(number as f64)),
            Self::Double(_) => Some(self),
            Self::Text(digits) => {
                let number: f64 = is_whole(&digits).then(|| digits.parse().ok())??;
                number.is_finite().then_some(Self::Double(number))
            }
            Self::Null | Self::Bool(_) | Self::Time(_) | Self::List(_) | Self::Map(_) => None,
        }
    }

    /// Creates a text value.
    #[must_use]
    pub fn text(text: impl Into<String>) -> Self {
        Self::Text(text.into())
    }

    /// Returns a field of a map, or `None` if the field is missing or the value is not a map.
    #[must_use]
    pub fn field(&self, name: &str) -> Option<&Self> {
        if let Self::Map(fields) = self {
            fields.get(name)
        } else {
            None
        }
    }

    /// The text inside, if this is text.
    #[must_use]
    pub fn as_text(&self) -> Option<&str> {
        if let Self::Text(text) = self {
            Some(text)
        } else {
            None
        }
    }

    /// The name of the kind of value, for messages: `null`, `bool`, `int`, `double`, `text`,
    /// `time`, `list`, `map`.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "bool",
            Self::Int(_) => "int",
            Self::Double(_) => "double",
            Self::Text(_) => "text",
            Self::Time(_) => "time",
            Self::List(_) => "list",
            Self::Map(_) => "map",
        }
    }

    /// The approximate encoded size in bytes. All size limits on values use this measure.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        match self {
            Self::Null | Self::Bool(_) => 2,
            Self::Int(_) | Self::Double(_) | Self::Time(_) => 10,
            Self::Text(text) => text.len() + 3,
            Self::List(items) => 3 + items.iter().map(Self::size_bytes).sum::<usize>(),
            Self::Map(fields) => {
                3 + fields
                    .iter()
                    .map(|(name, value)| name.len() + 4 + value.size_bytes())
                    .sum::<usize>()
            }
        }
    }

    /// Whether maps and lists nest no deeper than [`VALUE_DEPTH_MAX`].
    #[must_use]
    pub fn depth_is_fine(&self) -> bool {
        fn fits(value: &Value, depth_left: usize) -> bool {
            match value {
                Value::List(items) => {
                    depth_left > 0 && items.iter().all(|item| fits(item, depth_left - 1))
                }
                Value::Map(fields) => {
                    depth_left > 0 && fields.values().all(|item| fits(item, depth_left - 1))
                }
                Value::Null
                | Value::Bool(_)
                | Value::Int(_)
                | Value::Double(_)
                | Value::Text(_)
                | Value::Time(_) => true,
            }
        }
        fits(self, VALUE_DEPTH_MAX)
    }
}

impl fmt::Display for Value {
    /// Compact JSON, instants as RFC 3339 text.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => formatter.write_str("null"),
            Self::Bool(flag) => flag.fmt(formatter),
            Self::Int(number) => number.fmt(formatter),
            Self::Double(number) if number.is_finite() => write!(formatter, "{number:?}"),
            // JSON cannot represent NaN or infinity.
            Self::Double(_) => formatter.write_str("null"),
            Self::Text(text) => write_json_text(formatter, text),
            Self::Time(instant) => write!(formatter, "\"{instant}\""),
            Self::List(items) => {
                formatter.write_str("[")?;
                for (item_idx, item) in items.iter().enumerate() {
                    if item_idx > 0 {
                        formatter.write_str(",")?;
                    }
                    item.fmt(formatter)?;
                }
                formatter.write_str("]")
            }
            Self::Map(fields) => write_json_map(formatter, fields),
        }
    }
}

impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Null => serializer.serialize_unit(),
            Self::Bool(flag) => serializer.serialize_bool(*flag),
            Self::Int(number) => serializer.serialize_i64(*number),
            Self::Double(number) => serializer.serialize_f64(*number),
            Self::Text(text) => serializer.serialize_str(text),
            Self::Time(instant) => serializer.collect_str(instant),
            Self::List(items) => serializer.collect_seq(items),
            Self::Map(fields) => serializer.collect_map(fields),
        }
    }
}

/// A map as a JSON object, as [`Value::Map`] prints it.
#[must_use]
pub fn json_of_map(fields: &BTreeMap<String, Value>) -> String {
    struct Object<'f>(&'f BTreeMap<String, Value>);
    impl fmt::Display for Object<'_> {
        fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            write_json_map(formatter, self.0)
        }
    }
    // Enough for the properties of most events, so that the text rarely grows.
    let mut text = String::with_capacity(128);
    let written = fmt::Write::write_fmt(&mut text, format_args!("{}", Object(fields)));
    written.map_or_default(|()| text)
}

/// Whether a text is digits with or without a sign.
fn is_whole(text: &str) -> bool {
    let digits = text.trim_prefix(['-', '+']);
    !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())
}

/// Parses a number with a point or an exponent, if it is an integer that fits an `i64`.
fn whole_of(text: &str) -> Option<i64> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = format!("{whole}{fraction}");
    // The position of the decimal point, relative to the end of the digits.
    let point = exponent
        .parse::<i64>()
        .ok()?
        .checked_sub(i64::try_from(fraction.len()).ok()?)?;
    if let Ok(n_zeros) = usize::try_from(point) {
        return (n_zeros <= I64_DIGITS_MAX)
            .then(|| format!("{digits}{}", "0".repeat(n_zeros)).parse().ok())?;
    }
    let n_behind = usize::try_from(point.unsigned_abs()).ok()?;
    let (kept, behind) = digits.split_at_checked(digits.len().checked_sub(n_behind)?)?;
    behind
        .bytes()
        .all(|byte| byte == b'0')
        .then(|| kept.parse().ok())?
}

fn write_json_map(
    formatter: &mut fmt::Formatter<'_>,
    fields: &BTreeMap<String, Value>,
) -> fmt::Result {
    formatter.write_str("{")?;
    for (field_idx, (name, value)) in fields.iter().enumerate() {
        if field_idx > 0 {
            formatter.write_str(",")?;
        }
        write_json_text(formatter, name)?;
        formatter.write_str(":")?;
        write!(formatter, "{value}")?;
    }
    formatter.write_str("}")
}

/// Whether a byte cannot appear as itself in a JSON string.
pub(crate) const fn needs_json_escape(byte: u8) -> bool {
    matches!(byte, b'"' | b'\\' | ..b' ')
}

fn write_json_text(formatter: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    formatter.write_str("\"")?;
    let mut rest = text;
    while let Some(at) = rest.bytes().position(needs_json_escape) {
        formatter.write_str(&rest[..at])?;
        match rest.as_bytes()[at] {
            b'"' => formatter.write_str("\\\"")?,
            b'\\' => formatter.write_str("\\\\")?,
            b'\n' => formatter.write_str("\\n")?,
            b'\r' => formatter.write_str("\\r")?,
            b'\t' => formatter.write_str("\\t")?,
            control => write!(formatter, "\\u{control:04x}")?,
        }
        rest = &rest[at + 1..];
    }
    formatter.write_str(rest)?;
    formatter.write_str("\"")
}

#[cfg(test)]
mod tests;
