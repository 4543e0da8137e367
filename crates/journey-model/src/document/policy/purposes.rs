//! Reads the declarations of purposes, and checks each reference to a purpose.

use journey_expression::nearest;

use super::PurposeRule;
use super::names::check_purpose;
use crate::document::localized_text::read::LocalizedField;
use crate::document::purpose::{SERVICE_PURPOSE, TRACKING_PURPOSE};
use crate::limits::LINE_SIZE_BYTES_MAX;
use crate::reader::{Fields, Reader};
use crate::yaml::{Entry, Key, Node};

const DEFAULTS: [(&str, bool); 2] = [("granted", true), ("denied", false)];
const LABEL: LocalizedField = LocalizedField {
    name: "label",
    size_bytes_max: LINE_SIZE_BYTES_MAX,
};

/// Reads an entry of a policy's `purposes`.
pub(super) fn read_rule(
    reader: &mut Reader<'_, '_>,
    entry: &Entry,
) -> Option<(String, PurposeRule)> {
    let name = check_purpose(reader, &entry.key.text, &entry.key.span);
    reject_ambiguous_id(reader, &entry.key);
    let what = format!("purpose `{}`", entry.key.text);
    let mut fields = Fields::of(&entry.value, what, reader.problems)?;
    let default = fields.require("default", reader.problems);
    let [channels, label, hidden] = ["channels", "label", "hidden"].map(|name| fields.take(name));
    fields.finish(reader.problems);
    if let Some(node) = label.or(hidden) {
        require_format_6(reader, node, "a purpose with `label` or `hidden`");
    }
    let is_granted = default.and_then(|node| reader.word(node, &DEFAULTS));
    let channels = channels.map_or_else(Vec::new, |node| {
        let items = reader.items(node, "channels").iter();
        items.filter_map(|item| reader.id(item)).collect()
    });
    let rule = PurposeRule {
        label: label.and_then(|node| LABEL.read(reader, node)),
        is_hidden: hidden.and_then(|node| reader.flag(node)) == Some(true),
        is_granted: is_granted?,
        channels,
    };
    Some((name?, rule))
}

/// Rejects `feature` while a node of the previous release, which cannot read it, may be running.
pub(crate) fn require_format_6(reader: &mut Reader<'_, '_>, node: &Node, feature: &str) {
    if reader
        .known
        .purposes
        .as_ref()
        .is_some_and(|known| known.is_upgrading)
    {
        let message = format!("{feature} cannot be published during an upgrade");
        let advice = "run `journeyctl upgrade finalize` first";
        reader.problems.error(node.span.clone(), message, advice);
    }
}

/// Consent events ignore letter case and the spaces around a name, and rules do not.
fn reject_ambiguous_id(reader: &mut Reader<'_, '_>, key: &Key) {
    let Some(known) = &reader.known.purposes else {
        return;
    };
    let id = key.text.as_str();
    let mut others = known.declared.iter().filter(|other| *other != id);
    if let Some(other) = others.find(|other| other.eq_ignore_ascii_case(id)) {
        let message = format!("the purposes `{id}` and `{other}` differ only in letter case");
        let advice = "keep one of them, and use `label` for the name that customers see";
        reader.problems.error(key.span.clone(), message, advice);
    } else if id.trim() != id {
        let message = format!("the purpose `{id}` starts or ends with a space");
        let advice = format!("write `{}`", id.trim());
        reader.problems.error(key.span.clone(), message, advice);
    }
}

/// Reads a reference to a purpose. Any short line can be an id, because consent platforms define ids.
pub(crate) fn read_purpose(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let text = reader.text(node, "the name of a purpose, as text,")?;
    let purpose = check_purpose(reader, text, &node.span)?;
    check_reference(reader, node, &purpose);
    Some(purpose)
}

pub(super) fn read_purposes(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<String> {
    let items = reader.items(node, "purposes").iter();
    items
        .filter_map(|item| read_purpose(reader, item))
        .collect()
}

/// Reads the purpose that messages are sent for.
pub(crate) fn read_message_purpose(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let purpose = read_purpose(reader, node)?;
    if purpose == TRACKING_PURPOSE && reader.known.purposes.is_some() {
        let message = "`tracking` is the consent to open and click tracking, and has no messages";
        let advice = format!("use a topic such as `marketing`, or `{SERVICE_PURPOSE}`");
        reader.problems.error(node.span.clone(), message, advice);
    }
    Some(purpose)
}

/// Reports a purpose that no policy declares. That is only a warning if customers may already have
/// made choices for it, or if the check cannot see the policies.
pub(crate) fn check_reference(reader: &mut Reader<'_, '_>, node: &Node, purpose: &str) {
    let Some(known) = &reader.known.purposes else {
        return;
    };
    if known.declared.contains(purpose) {
        return;
    }
    let declared = known.declared.iter().map(String::as_str);
    let is_respelled = |id: &&str| id.eq_ignore_ascii_case(purpose.trim());
    let near = declared.clone().find(is_respelled);
    let near = near.or_else(|| nearest(purpose, declared));
    let declare = format!("add `purposes: {{ {purpose}: {{ default: denied }} }}` to a policy");
    let advice = match near {
        Some(near) => format!("did you mean `{near}`? For a new topic, {declare}"),
        None => declare,
    };
    let message = format!("no policy declares the purpose `{purpose}`");
    let span = node.span.clone();
    if known.in_use.contains(purpose) {
        let message = format!("{message}, so it needs an opt-in");
        reader.problems.warning(span, message, advice);
    } else if known.is_complete || near.is_some() {
        reader.problems.error(span, message, advice);
    } else {
        let message = format!("{message} in these files; publishing needs that policy");
        reader.problems.warning(span, message, advice);
    }
}

#[cfg(test)]
mod tests;
