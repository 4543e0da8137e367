//! Finds the problems of one customer's copy of a message that depend only on its templates.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use journey_expression::Scope;
use journey_types::{Channel, Value};

use crate::bounded::Bounded;
use crate::escaping::BODY;
use crate::field_names::{HTML, MJML};
use crate::filters::write_value;
use crate::html::{Piece, pieces};
use crate::limits::{EXCERPT_CHARS, MESSAGE_SIZE_BYTES_MAX};
use crate::marks::{is_mark, without_value_marks};
use crate::plain_text::plain_text;
use crate::{Content, Rendered, ToneChoice, VariantField, is_request_field};

/// The URLs of links that lead nowhere.
pub(crate) const EMPTY_URLS: [&str; 5] = ["", "#", "https://", "http://", "mailto:"];
/// Stands for a blank value. It is the Ogham space: no email has it, and unlike a mark, it leaves the
/// text of a `set` block blank for `default` and `trim`.
const BLANK: char = '\u{1680}';

/// A problem of one customer's copy of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum CopyProblem {
    /// A template fails, for example because of a missing trait.
    RenderFailed,
    /// A variable is empty, as in "Hi ,".
    BlankValue,
    /// A link has no URL.
    EmptyLink,
    /// An SMS takes more than one segment.
    SmsSegments,
    /// An email is so large that Gmail clips it.
    Clipped,
}

/// The code and the label of each problem, in the order of the variants.
const NAMES: [(&str, &str); 5] = [
    ("render_failed", "Cannot be rendered"),
    ("blank_value", "Blank value"),
    ("empty_link", "Empty link"),
    ("sms_segments", "Several SMS segments"),
    ("clipped", "Clipped by Gmail"),
];

impl CopyProblem {
    /// All problems, the most serious first.
    pub const ALL: [Self; 5] = [
        Self::RenderFailed,
        Self::BlankValue,
        Self::EmptyLink,
        Self::SmsSegments,
        Self::Clipped,
    ];

    /// The name in documents and in the API.
    #[must_use]
    pub const fn code(self) -> &'static str {
        NAMES[self as usize].0
    }

    /// The problem with this [`Self::code`].
    #[must_use]
    pub fn of_code(code: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.code() == code)
    }

    /// The name for people.
    #[must_use]
    pub const fn label(self) -> &'static str {
        NAMES[self as usize].1
    }
}

impl Content {
    /// The text around the first blank value in a customer's copy. `tone` is the learned tone of that
    /// copy. The templates are rendered again, so that an ordinary send has no extra cost.
    #[must_use]
    pub fn blank_value(
        &self,
        channel: &Channel,
        tone: Option<&str>,
        scope: &Scope<'_>,
    ) -> Option<String> {
        let position = match (tone, self.tone_choice(channel, scope)) {
            (Some(tone), ToneChoice::Learned(tones)) => tones.iter().find(|it| it.0 == tone)?.1,
            _ => self.position_for(channel, scope)?,
        };
        let variant = self.variants.get(channel)?.get(position)?;
        let reads = self.templates.reads.get(&(channel.clone(), position))?;
        let context = self.context(variant, reads, scope, false).ok()?;
        let mut environment = self.templates.compiled().environment.clone();
        environment.set_formatter(|out, state, value| {
            if value.is_none() || value.as_str().is_some_and(|it| it.trim().is_empty()) {
                Ok(out.write_char(BLANK)?)
            } else {
                write_value(out, state, value)
            }
        });
        let has_html_body = reads.has_html_body && self.is_email(channel);
        let fields = variant.fields.iter();
        let mut fields = fields.filter(|(name, it)| it.contains('{') && !is_request_field(name));
        fields.find_map(|(name, _)| {
            let field = VariantField::new(channel, position, name, has_html_body);
            let template = environment.get_template(&field.template_name()).ok()?;
            let mut text = Bounded::new(MESSAGE_SIZE_BYTES_MAX);
            template
                .render_captured_to(context.clone(), &mut text)
                .ok()?;
            let text = String::from_utf8(text.bytes).ok()?;
            let mut blanks = text.match_indices(BLANK).map(|(at, _)| text.split_at(at));
            let (before, after) = blanks.find(|(before, _)| is_gap(before, field.is_html))?;
            let before: String = excerpt(before.chars().rev()).chars().rev().collect();
            Some(format!("{name}: “{before}{}”", excerpt(after.chars())))
        })
    }
}

/// Whether a reader would miss a blank value after this text.
fn is_gap(before: &str, is_html: bool) -> bool {
    let word = before.rsplit([' ', '\n']).next().unwrap_or_default();
    // An empty link is a problem of its own.
    let is_link = word == "href=\"" || word == "href='" || word.ends_with("](");
    let tag = before.rfind(['<', '>']).map_or("", |at| &before[at..]);
    let name = tag.strip_prefix('<').unwrap_or_default();
    if is_html && (is_link || name.starts_with(char::is_alphabetic)) {
        return !is_link && (word.starts_with("href=") || word.starts_with("src="));
    }
    // The end of a word is optional, as in `item{{ n | pluralize }}`. Chinese has no word ends.
    let is_letter = |it: char| it.is_lowercase() || it.is_uppercase() || it.is_numeric();
    !word.ends_with(is_letter) && !word.ends_with(is_mark)
}

/// The visible characters up to the end of the line or element.
fn excerpt(chars: impl Iterator<Item = char>) -> String {
    let chars = chars.filter(|it| *it != BLANK && !is_mark(*it));
    let chars = chars.take_while(|it| !"\n<>".contains(*it));
    chars.take(EXCERPT_CHARS).collect()
}

/// Describes the first link without a URL in the stored fields of an email.
#[must_use]
pub fn empty_link(stored: &Rendered) -> Option<String> {
    let html = [MJML, HTML, BODY]
        .into_iter()
        .find_map(|it| stored.get(it))
        .filter(|html| may_have_empty_link(html))?;
    pieces(html).find_map(|piece| {
        let Piece::Tag(tag) = piece else {
            return None;
        };
        let url = without_value_marks(tag.attribute("href")?);
        let rest = &html[html.substr_range(tag.source)?.end..];
        EMPTY_URLS.contains(&url.trim()).then(|| {
            let label = plain_text(rest.split("</").next().unwrap_or_default());
            format!("the link “{}” has no URL", excerpt(label.chars()))
        })
    })
}

/// A check that is much faster than parsing: whether an `href` has an empty URL, or no quotes.
fn may_have_empty_link(html: &str) -> bool {
    html.match_indices('=').any(|(at, _)| {
        let name = html.as_bytes()[..at].trim_ascii_end().last_chunk::<4>();
        let is_empty = |value: &str| {
            let url = value.split(['"', '\'']).next().unwrap_or_default();
            EMPTY_URLS.contains(&without_value_marks(url).trim())
        };
        name.is_some_and(|name| name.eq_ignore_ascii_case(b"href"))
            && html[at + 1..]
                .strip_prefix(['"', '\''])
                .is_none_or(is_empty)
    })
}

/// A substitute for the result of a step that a review or a forecast cannot run. It has a text such
/// as `[coupon.code]` at each of `paths` that is below the variable `name`, and is `None` if no path
/// is. The paths are those of [`Content::variables`].
pub fn placeholder_variable<'p>(name: &str, paths: impl Iterator<Item = &'p str>) -> Option<Value> {
    let mut variable = None;
    for path in paths.map(|path| path.trim_end_matches('?')) {
        let mut keys = path.split('.');
        if keys.next() == Some(name) {
            variable = Some(with_placeholder(variable, keys, path));
        }
    }
    variable
}

/// Adds the placeholder of one path. A longer path replaces the placeholder of its prefix.
fn with_placeholder(
    known: Option<Value>,
    mut keys: std::str::Split<'_, char>,
    path: &str,
) -> Value {
    let Some(key) = keys.next() else {
        return known.unwrap_or_else(|| Value::text(format!("[{path}]")));
    };
    let mut fields = if let Some(Value::Map(fields)) = known {
        fields
    } else {
        BTreeMap::new()
    };
    let field = with_placeholder(fields.remove(key), keys, path);
    fields.insert(key.to_owned(), field);
    Value::Map(fields)
}
