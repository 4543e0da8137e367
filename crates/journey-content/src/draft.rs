//! The stored form of a draft: the output of the templates, with references in place of their own text.
//!
//! A draft has the fields of its variant, and names the templates that its references point into.
//! It is as small as the values of its holes, so the journal stores it instead of the message.

use std::io::{self, Write as _};
use std::ops::Range;

use crate::Rendered;
use crate::marks::REFERENCE;

/// The field with the fingerprint of the templates and the position of the variant. The space keeps
/// the name apart from the fields that authors write.
const ORIGIN: &str = "draft of";

/// Whether the fields are a draft, which [`crate::Content::expand`] must expand before any use.
#[must_use]
pub fn is_draft(fields: &Rendered) -> bool {
    fields.contains_key(ORIGIN)
}

pub(crate) fn set_origin(draft: &mut Rendered, fingerprint: u64, position: usize) {
    draft.insert(ORIGIN.to_owned(), format!("{fingerprint:x} {position}"));
}

/// Removes the fingerprint of the templates and the position of the variant, and returns them.
pub(crate) fn take_origin(draft: &mut Rendered) -> Option<(u64, usize)> {
    let origin = draft.remove(ORIGIN)?;
    let (fingerprint, position) = origin.split_once(' ')?;
    let fingerprint = u64::from_str_radix(fingerprint, 16).ok()?;
    Some((fingerprint, position.parse().ok()?))
}

pub(crate) fn write_reference(text: &mut Vec<u8>, range: Range<usize>) -> io::Result<()> {
    write!(text, "{REFERENCE}{}-{};", range.start, range.end)
}

/// Replaces each reference in a field with the text of the template.
pub(crate) fn resolve_references(field: &str, template: &str) -> String {
    let referenced = |part: &str| {
        let (range, rest) = part.split_once(';')?;
        let (start, end) = range.split_once('-')?;
        let text = template.get(start.parse().ok()?..end.parse().ok()?)?;
        Some((text, part.len() - rest.len()))
    };
    let mut parts = field.split(REFERENCE);
    let mut resolved = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (text, end) = referenced(part).unwrap_or_default();
        resolved.extend([text, &part[end..]]);
    }
    resolved
}
