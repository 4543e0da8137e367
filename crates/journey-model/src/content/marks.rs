//! Marks that keep an author's markup and inserted values apart in rendered text.
//!
//! A mark is a Unicode noncharacter. [`without_marks`] removes these characters from all data before
//! a template sees it, so customer data cannot contain a mark.
//!
//! Queued messages contain marks, so a released mark never changes its meaning.

use std::borrow::Cow;
use std::fmt::Write as _;

/// The placeholders of the message links.
pub(super) const LINKS: [char; 3] = ['\u{FDD0}', '\u{FDD1}', '\u{FDD2}'];
/// The same placeholders after the filter `urlencode`.
pub(super) const ENCODED_LINKS: [char; 3] = ['\u{FDD8}', '\u{FDD9}', '\u{FDDA}'];
/// The placeholder of the message's address in a request.
pub(super) const ADDRESS: char = '\u{FDD3}';
/// The same placeholder after the filter `urlencode`.
pub(super) const ENCODED_ADDRESS: char = '\u{FDDB}';
/// The same placeholder in a request that escapes markup.
pub(super) const ESCAPED_ADDRESS: char = '\u{FDDC}';
/// The placeholder of the message token in a request. A token needs no encoding.
pub(super) const MESSAGE_TOKEN: char = '\u{FDD4}';
/// The variables that only a request has, with their placeholders.
pub(super) const RECIPIENT_VARIABLES: [(&str, char); 2] =
    [("address", ADDRESS), ("message_token", MESSAGE_TOKEN)];
/// Starts a value of a request that is not a text, written as JSON.
pub(super) const JSON_START: char = '\u{FDE4}';
/// Starts a value that has been escaped for HTML.
pub(super) const TEXT_START: char = '\u{FDE0}';
/// Starts a value that is HTML already, such as the result of the filter `safe`.
pub(super) const HTML_START: char = '\u{FDE1}';
/// Ends a value.
pub(super) const VALUE_END: char = '\u{FDE2}';
/// Stands for the message in a rendered layout.
pub(super) const CONTENT: char = '\u{FDE3}';

/// Starts a slot. Markdown and MJML leave letters and digits unchanged everywhere, even in a URL.
const SLOT_START: &str = "zqslot";
const SLOT_END: char = 'z';

pub(super) const fn is_mark(letter: char) -> bool {
    matches!(letter, '\u{FDD0}'..='\u{FDEF}')
}

/// Whether a text can contain a mark. This is much faster than decoding its characters.
pub(super) fn may_have_marks(text: &str) -> bool {
    text.as_bytes().contains(&0xEF)
}

/// Replaces each mark in customer data with the replacement character.
pub(super) fn without_marks(text: &str) -> Cow<'_, str> {
    match may_have_marks(text) {
        true => Cow::Owned(text.replace(is_mark, "\u{FFFD}")),
        false => Cow::Borrowed(text),
    }
}

/// Removes the marks around values. Link placeholders stay.
pub(super) fn without_value_marks(marked: &str) -> String {
    marked.replace([TEXT_START, HTML_START, VALUE_END], "")
}

/// Rendered text, split into the author's markup and the inserted values. A converter sees only the
/// markup, so no value can change the document's structure.
pub(super) struct Slotted<'m> {
    /// The markup, with a numbered slot in place of each value.
    pub(super) markup: String,
    pub(super) values: Vec<&'m str>,
}

impl<'m> Slotted<'m> {
    pub(super) fn of(marked: &'m str) -> Self {
        let mut markup = String::with_capacity(marked.len());
        let mut values = Vec::new();
        for part in marked.split_inclusive(VALUE_END) {
            let start = part.find([TEXT_START, HTML_START]).unwrap_or(part.len());
            let (before, value) = part.split_at(start);
            markup.push_str(before);
            if !value.is_empty() {
                write_slot(&mut markup, values.len());
                values.push(value);
            }
        }
        Self { markup, values }
    }

    /// Puts the values, with their marks, into the slots of the converted markup.
    pub(super) fn fill(&self, converted: &str) -> String {
        let mut parts = converted.split(SLOT_START);
        let mut filled = String::with_capacity(converted.len());
        filled.extend(parts.next());
        for part in parts {
            let slot = part.split_once(SLOT_END).and_then(|(number, rest)| {
                Some((*self.values.get(number.parse::<usize>().ok()?)?, rest))
            });
            let (value, rest) = slot.unwrap_or((SLOT_START, part));
            filled.extend([value, rest]);
        }
        filled
    }
}

pub(super) fn write_slot(text: &mut String, number: usize) {
    write!(text, "{SLOT_START}{number}{SLOT_END}").expect("writing to a String cannot fail");
}
