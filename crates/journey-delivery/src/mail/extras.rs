//! The copies, custom headers and attachments of a transactional email.

use std::collections::{BTreeMap, BTreeSet};

use base64::display::Base64Display;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use journey_types::is_bidi_control;
use lettre::message::header::{ContentTransferEncoding, ContentType};
use lettre::message::{Attachment as AttachmentPart, Body, SinglePart};
use percent_encoding::percent_decode_str;
use serde::{Serialize, Serializer};

use crate::limits::{
    ATTACHMENTS_MAX, ATTACHMENTS_SIZE_BYTES_MAX, COPIES_MAX, CUSTOM_HEADERS_MAX,
    HEADER_NAME_SIZE_BYTES_MAX, HEADER_VALUE_SIZE_BYTES_MAX, PARAMETER_SIZE_BYTES_MAX,
};
use crate::mail::address::NamedAddress;

/// Headers that journeyd writes, or that decide where an email and its bounces go.
const PROTECTED_HEADERS: [&str; 15] = [
    "authentication-results",
    "bcc",
    "cc",
    "date",
    "dkim-signature",
    "errors-to",
    "from",
    "message-id",
    "mime-version",
    "received",
    "reply-to",
    "return-path",
    "sender",
    "subject",
    "to",
];

/// The same by prefix, and the headers with which providers change recipients or receipts.
const PROTECTED_PREFIXES: [&str; 9] = [
    "arc-",
    "content-",
    "list-unsubscribe",
    "resent-",
    "x-journeyd-",
    "x-mailgun-",
    "x-pm-",
    "x-ses-",
    "x-smtpapi",
];

/// The media types of the files that emails usually carry, by extension.
const MEDIA_TYPES: [(&str, &str); 12] = [
    ("csv", "text/csv"),
    ("gif", "image/gif"),
    ("html", "text/html"),
    ("ics", "text/calendar"),
    ("jpeg", "image/jpeg"),
    ("jpg", "image/jpeg"),
    ("json", "application/json"),
    ("pdf", "application/pdf"),
    ("png", "image/png"),
    ("txt", "text/plain"),
    ("xml", "application/xml"),
    ("zip", "application/zip"),
];

/// The parts of an email beside its fields. Its transactional call has named all but the last.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct EmailExtras {
    /// The addresses that get a copy.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cc: Vec<String>,
    /// The addresses that get a blind copy.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bcc: Vec<String>,
    /// Custom headers by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// The files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub attachments: Vec<Attachment>,
    /// The parts of the HTML that other copies have too.
    #[serde(skip)]
    pub fixed_parts: journey_types::FixedParts,
}

/// A file in an email.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Attachment {
    /// The name that the recipient sees.
    pub filename: String,
    /// The media type, with its parameters.
    pub content_type: String,
    /// The id of an inline attachment; empty for any other.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub content_id: String,
    /// The file, which is serialized as Base64.
    #[serde(serialize_with = "as_base64")]
    pub content: Bytes,
}

impl EmailExtras {
    /// Checks that an email can carry all parts, and that none of them can add a header.
    ///
    /// # Errors
    /// The field of the first invalid part, and the reason.
    pub fn check(&self) -> Result<(), (&'static str, String)> {
        if self.cc.len() + self.bcc.len() > COPIES_MAX {
            let reason = format!("at most {COPIES_MAX} addresses are allowed in cc and bcc");
            return Err(("cc", reason));
        }
        for (field, addresses) in [("cc", &self.cc), ("bcc", &self.bcc)] {
            for (number, address) in (1..).zip(addresses) {
                check_email_address(address)
                    .map_err(|reason| (field, format!("address {number} {reason}")))?;
            }
        }
        check_headers(&self.headers).map_err(|reason| ("headers", reason))?;
        check_attachments(&self.attachments).map_err(|reason| ("attachments", reason))
    }
}

/// Checks an email address with an optional display name.
///
/// # Errors
/// The reason, which does not quote the address.
pub fn check_email_address(text: &str) -> Result<(), String> {
    if !is_line(text, HEADER_VALUE_SIZE_BYTES_MAX) {
        return Err(format!(
            "must be one line of at most {HEADER_VALUE_SIZE_BYTES_MAX} bytes"
        ));
    }
    // The writer trims these characters, so a suppression would be checked for another address.
    if text.contains(|it| matches!(it, '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}')) {
        return Err("has an invisible character in it".to_owned());
    }
    NamedAddress::parse(text).map(drop)
}

fn check_headers(headers: &BTreeMap<String, String>) -> Result<(), String> {
    if headers.len() > CUSTOM_HEADERS_MAX {
        return Err(format!("at most {CUSTOM_HEADERS_MAX} headers are allowed"));
    }
    let mut seen = BTreeSet::new();
    for (name, value) in headers {
        if name.is_empty() || !is_word(name, "-_", HEADER_NAME_SIZE_BYTES_MAX) {
            return Err(format!(
                "a name must have 1 to {HEADER_NAME_SIZE_BYTES_MAX} letters, digits, `-` or `_`"
            ));
        }
        let lower = name.to_ascii_lowercase();
        let mut prefixes = PROTECTED_PREFIXES.iter();
        if PROTECTED_HEADERS.contains(&lower.as_str()) || prefixes.any(|it| lower.starts_with(it)) {
            return Err(format!(
                "`{name}` is reserved for the call's fields, the content and the connector; remove it"
            ));
        }
        if !seen.insert(lower) {
            return Err(format!("`{name}` is given twice"));
        }
        if !is_line(value, HEADER_VALUE_SIZE_BYTES_MAX) {
            return Err(format!(
                "the value of `{name}` must be one line of at most {HEADER_VALUE_SIZE_BYTES_MAX} bytes"
            ));
        }
    }
    Ok(())
}

fn check_attachments(attachments: &[Attachment]) -> Result<(), String> {
    if attachments.len() > ATTACHMENTS_MAX {
        return Err(format!("at most {ATTACHMENTS_MAX} files are allowed"));
    }
    let size_bytes: usize = attachments.iter().map(|it| it.content.len()).sum();
    if size_bytes > ATTACHMENTS_SIZE_BYTES_MAX {
        return Err(format!(
            "the files have {size_bytes} bytes, and the limit is {ATTACHMENTS_SIZE_BYTES_MAX}; \
             link to larger files"
        ));
    }
    let mut numbered = (1..).zip(attachments);
    numbered.try_for_each(|(number, it)| {
        it.check()
            .map_err(|reason| format!("file {number} {reason}"))
    })
}

impl Attachment {
    /// The media type that the extension of a file name implies.
    #[must_use]
    pub fn media_type_of(filename: &str) -> &'static str {
        let (_, extension) = filename.rsplit_once('.').unwrap_or_default();
        let found = MEDIA_TYPES
            .iter()
            .find(|(it, _)| it.eq_ignore_ascii_case(extension));
        found.map_or("application/octet-stream", |(_, media_type)| *media_type)
    }

    fn check(&self) -> Result<(), String> {
        let (name, max) = (self.filename.as_str(), PARAMETER_SIZE_BYTES_MAX);
        // A recipient must neither save the file elsewhere nor see a reversed extension.
        let misleads = |letter| matches!(letter, '/' | '\\') || is_bidi_control(letter);
        if name.trim_matches(['.', ' ']).is_empty()
            || !is_line(name, max)
            || name.contains(misleads)
        {
            return Err(format!(
                "needs a filename of at most {max} bytes, without a directory or control characters"
            ));
        }
        if is_encoded(name) {
            return Err(
                "has a filename with `=?…?=` or an escape such as `%2F`, which mail clients decode; \
                 pass the decoded name"
                    .to_owned(),
            );
        }
        if self.has_other_name() {
            return Err("has another name in its content_type; remove that parameter".to_owned());
        }
        if !is_word(&self.content_id, "-_.@", max) {
            return Err(format!(
                "needs a content_id of at most {max} letters, digits, `-`, `_`, `.` or `@`"
            ));
        }
        if self.content.is_empty() {
            return Err("has no content".to_owned());
        }
        self.parsed_type().map(drop)
    }

    /// Some mail clients prefer the parameter `name` of the type to the filename.
    fn has_other_name(&self) -> bool {
        let parameters = self.content_type.split(';');
        let mut pairs = parameters.filter_map(|parameter| parameter.split_once('='));
        pairs.any(|(key, value)| {
            // RFC 2231 appends `*` to the key of an encoded or continued value.
            let key = key.trim().to_ascii_lowercase();
            match key.trim_prefix("file") {
                "name" => value.trim().trim_matches('"') != self.filename,
                other => other.starts_with("name*"),
            }
        })
    }

    /// A multipart type would turn the file's bytes into parts of the email.
    fn parsed_type(&self) -> Result<ContentType, String> {
        let text = &self.content_type;
        let is_plain = text.is_ascii() && is_line(text, PARAMETER_SIZE_BYTES_MAX);
        let is_multipart = text.to_ascii_lowercase().starts_with("multipart/");
        let parsed = ContentType::parse(text)
            .ok()
            .filter(|_| is_plain && !is_multipart);
        parsed.ok_or_else(|| "needs a content_type such as `application/pdf`".to_owned())
    }

    /// Base64 keeps the line endings of a text file intact.
    pub(super) fn to_part(&self) -> Result<SinglePart, String> {
        let body = Body::new_with_encoding(self.content.to_vec(), ContentTransferEncoding::Base64);
        let body = body.map_err(|_| "an attachment cannot be encoded".to_owned())?;
        let content_type = self
            .parsed_type()
            .map_err(|reason| format!("an attachment {reason}"))?;
        let name = self.filename.clone();
        let part = if self.content_id.is_empty() {
            AttachmentPart::new(name)
        } else {
            AttachmentPart::new_inline_with_name(self.content_id.clone(), name)
        };
        Ok(part.body(body, content_type))
    }
}

/// Whether the name has an encoded word of RFC 2047 or a percent escape. Mail clients decode both,
/// even in a quoted name.
fn is_encoded(name: &str) -> bool {
    let after_start = name.split_once("=?").map(|(_, rest)| rest);
    after_start.is_some_and(|rest| rest.contains('?'))
        || percent_decode_str(name).count() < name.len()
}

fn is_line(text: &str, size_bytes_max: usize) -> bool {
    let is_break = |it: char| it.is_control() || matches!(it, '\u{2028}' | '\u{2029}');
    text.len() <= size_bytes_max && !text.contains(is_break)
}

fn is_word(text: &str, signs: &str, size_bytes_max: usize) -> bool {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || signs.contains(it);
    text.len() <= size_bytes_max && text.chars().all(is_allowed)
}

fn as_base64<S: Serializer>(content: &Bytes, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(&Base64Display::new(content, &STANDARD))
}

#[cfg(test)]
mod tests;
