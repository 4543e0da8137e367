//! Marks that keep an author's markup and inserted values apart in rendered text.
//!
//! A mark is a Unicode noncharacter. [`without_marks`] removes these characters from all data before
//! a template sees it, so customer data cannot contain a mark.
//!
//! Queued messages contain marks, so a released mark never changes its meaning.

use std::borrow::Cow;
use std::fmt::Write as _;

use crate::finding::{Finding, finding};
use crate::limits::REPEATED_VALUES_SIZE_BYTES_MAX;

/// The placeholders of the message links.
pub(crate) const LINKS: [char; 4] = ['\u{FDD0}', '\u{FDD1}', '\u{FDD2}', '\u{FDD5}'];
/// The same placeholders after the filter `urlencode`.
pub(crate) const ENCODED_LINKS: [char; 4] = ['\u{FDD8}', '\u{FDD9}', '\u{FDDA}', '\u{FDDD}'];
/// The placeholder of the message's address in a request.
pub(crate) const ADDRESS: char = '\u{FDD3}';
/// The same placeholder after the filter `urlencode`.
pub(crate) const ENCODED_ADDRESS: char = '\u{FDDB}';
/// The same placeholder in a request that escapes markup.
pub(crate) const ESCAPED_ADDRESS: char = '\u{FDDC}';
/// The placeholder of the message token in a request. A token needs no encoding.
pub(crate) const MESSAGE_TOKEN: char = '\u{FDD4}';
/// The variables that only a request has, with their placeholders.
pub(crate) const RECIPIENT_VARIABLES: [(&str, char); 2] =
    [("address", ADDRESS), ("message_token", MESSAGE_TOKEN)];
/// Starts a value of a request that is not a text, written as JSON.
pub(crate) const JSON_START: char = '\u{FDE4}';
/// Starts a value that has been escaped for HTML.
pub(crate) const TEXT_START: char = '\u{FDE0}';
/// Starts a value that is HTML already, such as the result of the filter `safe`.
pub(crate) const HTML_START: char = '\u{FDE1}';
/// Ends a value.
pub(crate) const VALUE_END: char = '\u{FDE2}';
/// Stands for the message in a rendered layout.
pub(crate) const CONTENT: char = '\u{FDE3}';
/// Starts a draft's reference to a part of its template.
pub(crate) const REFERENCE: char = '\u{FDE5}';
/// Starts the number of a hole.
pub(crate) const HOLE: char = '\u{FDE6}';

/// The first byte of every mark. It is never in the middle of a character.
pub(crate) const FIRST_BYTE: u8 = 0xEF;

/// Starts a slot. Markdown and MJML leave letters and digits unchanged everywhere, even in a URL.
const SLOT_START: &str = "zqslot";
const SLOT_END: char = 'z';

pub(crate) const fn is_mark(letter: char) -> bool {
    matches!(letter, '\u{FDD0}'..='\u{FDEF}')
}

pub(crate) const fn is_value_mark(letter: char) -> bool {
    matches!(letter, TEXT_START | HTML_START | VALUE_END)
}

/// Whether a text can contain a mark. This is much faster than decoding its characters.
pub(crate) fn may_have_marks(text: &str) -> bool {
    memchr::memchr(FIRST_BYTE, text.as_bytes()).is_some()
}

/// Replaces each mark in customer data with the replacement character.
pub(crate) fn without_marks(text: &str) -> Cow<'_, str> {
    if may_have_marks(text) {
        Cow::Owned(text.replace(is_mark, "\u{FFFD}"))
    } else {
        Cow::Borrowed(text)
    }
}

/// Removes the marks around values. Link placeholders stay.
pub(crate) fn without_value_marks(marked: &str) -> String {
    marked.replace(is_value_mark, "")
}

/// Rendered text, split into the author's markup and the inserted values. A converter sees only the
/// markup, so no value can change the document's structure.
pub(crate) struct Slotted<'m> {
    /// The markup, with a numbered slot in place of each value.
    pub(crate) markup: String,
    pub(crate) values: Vec<&'m str>,
}

impl<'m> Slotted<'m> {
    pub(crate) fn of(marked: &'m str) -> Self {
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
    pub(crate) fn fill(&self, converted: &str) -> Result<String, Finding> {
        let mut parts = converted.split(SLOT_START);
        let mut filled = String::with_capacity(converted.len());
        filled.extend(parts.next());
        for part in parts {
            let slot = part.split_once(SLOT_END).and_then(|(number, rest)| {
                Some((*self.values.get(number.parse::<usize>().ok()?)?, rest))
            });
            let (value, rest) = slot.unwrap_or((SLOT_START, part));
            filled.extend([value, rest]);
            if filled.len() > converted.len() + REPEATED_VALUES_SIZE_BYTES_MAX {
                return Err(too_many_repeats());
            }
        }
        Ok(filled)
    }
}

pub(crate) fn too_many_repeats() -> Finding {
    let message = format!("repeated values take more than {REPEATED_VALUES_SIZE_BYTES_MAX} bytes");
    finding(0..0, message)
}

pub(crate) fn write_slot(text: &mut String, number: usize) {
    write!(text, "{SLOT_START}{number}{SLOT_END}").expect("writing to a String cannot fail");
}
