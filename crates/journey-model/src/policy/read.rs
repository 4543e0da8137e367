//! Reads a `policy` document.

use std::collections::BTreeMap;
use std::str::FromStr;

use journey_types::{Channel, InvalidId, Rate};

use super::hours::{read_action, read_quiet_hours};
use super::{
    ChannelRule, ExclusiveGroup, JourneyPattern, Policies, PolicyDocument, PurposeRule,
    SuppressionCause, caps,
};
use crate::care::read_care;
use crate::expression::Position;
use crate::fields::Fields;
use crate::learning::{LearningRules, read_inbound};
use crate::limits::{PURPOSE_SIZE_BYTES_MAX, RULES_PER_LIST_MAX};
use crate::owners;
use crate::reading::{ExpressionSite, Reader};
use crate::yaml::{Entry, Node};

const DEFAULTS: [(&str, bool); 2] = [("granted", true), ("denied", false)];
const CAUSES: [(&str, SuppressionCause); 2] = [
    ("bounced", SuppressionCause::Bounced),
    ("complained", SuppressionCause::Complained),
];

/// Reads `policy: id` with its rules.
pub(crate) fn read_policy(reader: &mut Reader<'_, '_>, root: &Node) -> Option<PolicyDocument> {
    let n_errors = reader.problems.n_errors();
    let mut fields = Fields::of(root, "a policy", reader.problems)?;

    let id = fields.require("policy", reader.problems);
    let purposes = fields.take("purposes");
    let default_purpose = fields.take("default_purpose");
    let channels = fields.take("channels");
    let caps = fields.take("caps");
    let quiet_hours = fields.take("quiet_hours");
    let exclusive = fields.take("exclusive");
    let placements = fields.take("placements");
    let care = read_care(reader, &mut fields);
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id = id.and_then(|node| reader.id(node));
    let mut rules = Policies {
        purposes: named(reader, purposes, "purposes", read_purpose_rule),
        default_purpose: default_purpose.and_then(|node| read_purpose(reader, node)),
        channels: named(reader, channels, "channels", read_channel),
        caps: named(reader, caps, "caps", caps::read),
        quiet_hours: quiet_hours
            .and_then(|node| read_quiet_hours(reader, node))
            .into_iter()
            .collect(),
        exclusive: named(reader, exclusive, "exclusive", read_group),
        care,
        learning: LearningRules {
            placements: named(reader, placements, "placements", read_inbound),
            uses_habits: false,
        },
    };
    rules.care.is_used |= rules.caps.values().any(|cap| cap.shrinks_to.is_some());
    (reader.problems.n_errors() == n_errors).then_some(PolicyDocument { id: id?, rules })
}

/// The things of a map, each under its name.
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

fn read_purpose_rule(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(String, PurposeRule)> {
    let name = &entry.key.text;
    let name = check_purpose(reader, name, &entry.key.span);
    let what = format!("purpose `{}`", entry.key.text);
    let mut fields = Fields::of(&entry.value, what, reader.problems)?;
    let default = fields.require("default", reader.problems);
    let channels = fields.take("channels");
    fields.finish(reader.problems);
    let is_granted = default.and_then(|node| reader.word(node, &DEFAULTS));
    let channels = channels.map_or_else(Vec::new, |node| {
        let items = reader.items(node, "channels").iter();
        items.filter_map(|item| reader.id(item)).collect()
    });
    let rule = PurposeRule {
        is_granted: is_granted?,
        channels,
    };
    Some((name?, rule))
}

fn read_channel(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(Channel, ChannelRule)> {
    let channel = read_key(reader, entry);
    let what = format!("channel `{}`", entry.key.text);
    let mut fields = Fields::of(&entry.value, what, reader.problems)?;
    let address = fields.take("address");
    let rate = fields.take("rate");
    let suppress_on = fields.take("suppress_on");
    fields.finish(reader.problems);
    let site = ExpressionSite::at(Position::Address);
    let address = address.map(|node| {
        let expected = "an expression such as `customer.traits.email`";
        reader.expression(node, site, expected)
    });
    let rate = rate.map(|node| read_rate(reader, node));
    let causes = suppress_on.map_or_else(Vec::new, |node| {
        let items = reader.items(node, "reasons to suppress an address").iter();
        items
            .filter_map(|item| reader.word(item, &CAUSES))
            .collect()
    });
    let rule = ChannelRule {
        address: address.map_or(Some(None), |address| address.map(Some))?,
        rate: rate.map_or(Some(None), |rate| rate.map(Some))?,
        suppress_on: causes,
    };
    Some((channel?, rule))
}

fn read_rate(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Rate> {
    let text = reader.text(node, "a rate such as the text `500/s`")?;
    match text.parse() {
        Ok(rate) => Some(rate),
        Err(problem) => {
            let problem: String = problem;
            reader.problems.error_only(node.span.clone(), problem);
            None
        }
    }
}

fn read_group(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(String, ExclusiveGroup)> {
    let what = format!("exclusive group `{}`", entry.key.text);
    let mut fields = Fields::of(&entry.value, what, reader.problems)?;
    let journeys = fields.require("journeys", reader.problems);
    let action = read_action(reader, &mut fields);
    fields.finish(reader.problems);
    let name = check_purpose(reader, &entry.key.text, &entry.key.span);
    let group = ExclusiveGroup {
        journeys: read_patterns(reader, journeys?),
        action: action?,
    };
    Some((name?, group))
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

/// The name of a purpose: what consent platforms call it, so any short line.
pub(crate) fn read_purpose(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let text = reader.text(node, "the name of a purpose, as text,")?;
    check_purpose(reader, text, &node.span)
}

pub(super) fn read_purposes(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<String> {
    let items = reader.items(node, "purposes").iter();
    items
        .filter_map(|item| read_purpose(reader, item))
        .collect()
}

fn check_purpose(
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

/// Journeys by id or by the beginning of their ids.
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

impl SuppressionCause {
    /// Its word in documents.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Bounced => CAUSES[0].0,
            Self::Complained => CAUSES[1].0,
        }
    }
}
