//! Reads the names that policy rules use: map keys and journey patterns.

use std::collections::BTreeMap;
use std::str::FromStr;

use journey_types::InvalidId;

use super::JourneyPattern;
use super::emails::EmailScope;
use super::purposes::read_purposes;
use crate::limits::{PURPOSE_SIZE_BYTES_MAX, RULES_PER_LIST_MAX};
use crate::reader::{Fields, Reader};
use crate::yaml::{Entry, Node};

/// Reads the entries of a map, keyed by name.
pub(crate) fn named<K: Ord, T>(
    reader: &mut Reader<'_, '_>,
    node: Option<&Node>,
    of: &str,
    read: fn(&mut Reader<'_, '_>, &Entry) -> Option<(K, T)>,
) -> BTreeMap<K, T> {
    let fields = node.and_then(|node| Fields::of(node, format!("`{of}`"), reader.problems));
    let Some(fields) = fields else {
        return BTreeMap::new();
    };
    let span = fields.span();
    let entries = fields.rest();
    if entries.len() > RULES_PER_LIST_MAX {
        let message = format!("`{of}` has at most {RULES_PER_LIST_MAX} entries");
        reader.problems.error_only(span, message);
        return BTreeMap::new();
    }
    let read = entries.into_iter().filter_map(|entry| read(reader, entry));
    read.collect()
}

pub(crate) fn read_key<T: FromStr<Err = InvalidId>>(
    reader: &mut Reader<'_, '_>,
    entry: &Entry,
) -> Option<T> {
    match entry.key.text.parse() {
        Ok(id) => Some(id),
        Err(error) => {
            let message = InvalidId::to_string(&error);
            reader.problems.error_only(entry.key.span.clone(), message);
            None
        }
    }
}

pub(super) fn check_purpose(
    reader: &mut Reader<'_, '_>,
    text: &str,
    span: &std::ops::Range<usize>,
) -> Option<String> {
    let is_line = !text.trim().is_empty() && !text.contains(char::is_control);
    if is_line && text.len() <= PURPOSE_SIZE_BYTES_MAX {
        return Some(text.to_owned());
    }
    let message = format!("the name must be one line of 1 to {PURPOSE_SIZE_BYTES_MAX} bytes");
    reader.problems.error_only(span.clone(), message);
    None
}

/// Reads journey ids and id prefixes.
pub(crate) fn read_patterns(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<JourneyPattern> {
    let mut patterns = Vec::new();
    for item in reader.items(node, "journeys") {
        let Some(text) = reader.text(item, "the id of a journey, as text,") else {
            continue;
        };
        if let Some(pattern) = JourneyPattern::parse(text) {
            patterns.push(pattern);
        } else {
            let message = format!("`{text}` is not a journey id or pattern");
            let advice = "write a journey id, or a prefix pattern such as `promo/*`";
            reader.problems.error(item.span.clone(), message, advice);
        }
    }
    patterns
}

/// The fields `purposes` and `journeys` of a section about emails.
pub(super) fn read_email_scope(reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>) -> EmailScope {
    let (purposes, journeys) = (fields.take("purposes"), fields.take("journeys"));
    EmailScope {
        purposes: purposes.map(|node| read_purposes(reader, node)),
        journeys: journeys.map(|node| read_patterns(reader, node)),
    }
}
