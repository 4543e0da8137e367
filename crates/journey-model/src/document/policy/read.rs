//! Reads a `policy` document.

use journey_expression::{Position, optional};
use journey_types::{Channel, ChannelKind, Rate};

use super::attribution::AttributionPolicy;
use super::attribution::read::read_currency;
use super::global_holdout::read::read as read_global_holdout;
use super::hours::{read_action, read_quiet_hours};
use super::names::{check_purpose, named, read_key, read_patterns};
use super::purposes::{read_message_purpose, read_rule};
use super::safety_brake::read::read_safety_brake;
use super::tracking::read::read_tracking;
use super::{
    ChannelRule, ExclusiveGroup, Policies, PolicyDocument, SuppressionCause, caps, message_log,
    retention,
};
use crate::document::care::read::read_care;
use crate::document::care::read_scorer::read_scorer;
use crate::document::learning::read::read_inbound;
use crate::document::learning::{LearningRules, PurchasePolicy};
use crate::document::owners;
use crate::reader::{ExpressionSite, Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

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
    let retention = fields.take("retention");
    let report_retention = fields.take("report_retention");
    let tracking = fields.take("tracking");
    let safe_defaults = fields.take("safe_defaults");
    let safety_brake = fields.take("safety_brake");
    let message_log = fields.take("message_log");
    let global_holdout = fields.take("global_holdout");
    let attribution = fields.take("attribution");
    let currency = fields.take("currency");
    let placements = fields.take("placements");
    let purchases = fields.take("purchases");
    let sentiment = fields.take("sentiment");
    let mut care = read_care(reader, &mut fields);
    care.scorer = sentiment.and_then(|node| read_scorer(reader, node).map(Box::new));
    care.is_used |= care.scorer.is_some();
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id = id.and_then(|node| reader.id(node));
    let mut rules = Policies {
        purposes: named(reader, purposes, "purposes", read_rule),
        default_purpose: default_purpose.and_then(|node| read_message_purpose(reader, node)),
        channels: named(reader, channels, "channels", read_channel),
        caps: named(reader, caps, "caps", caps::read),
        quiet_hours: quiet_hours
            .and_then(|node| read_quiet_hours(reader, node))
            .into_iter()
            .collect(),
        exclusive: named(reader, exclusive, "exclusive", read_group),
        retention: named(reader, retention, "retention", retention::read),
        report_retention: report_retention.and_then(|it| retention::read_of_reports(reader, it)),
        tracking: tracking.and_then(|node| read_tracking(reader, node).map(Box::new)),
        safe_defaults: safe_defaults.and_then(|node| reader.flag(node)),
        is_brake_off: safety_brake.is_some_and(|it| matches!(it.value, NodeValue::Bool(false))),
        safety_brake: safety_brake.and_then(|node| read_safety_brake(reader, node).map(Box::new)),
        message_log: message_log
            .and_then(|node| message_log::read::read(reader, node).map(Box::new)),
        global_holdout: global_holdout.and_then(|it| read_global_holdout(reader, it).map(Box::new)),
        attribution: attribution.and_then(|it| AttributionPolicy::read(reader, it).map(Box::new)),
        currency: currency.and_then(|node| read_currency(reader, node)),
        care,
        learning: LearningRules {
            placements: named(reader, placements, "placements", read_inbound),
            uses_habits: false,
            purchases: purchases.and_then(|it| PurchasePolicy::read(reader, it).map(Box::new)),
        },
    };
    rules.care.is_used |= rules.caps.values().any(|cap| cap.shrinks_to.is_some());
    (reader.problems.n_errors() == n_errors).then_some(PolicyDocument { id: id?, rules })
}

#[expect(clippy::cast_possible_truncation, reason = "the range is checked")]
fn read_cost(reader: &mut Reader<'_, '_>, node: &Node) -> Option<u64> {
    /// Above the price of a letter in any currency, and far from an overflow in sums.
    const COST_MAX: f64 = 1e6;
    reader.problems.note_as(node, || [Form::Number]);
    let cost = if let NodeValue::Int(cost) = node.value {
        Some(cost as f64)
    } else if let NodeValue::Double(cost) = node.value {
        Some(cost)
    } else {
        None
    };
    let cost = cost.filter(|it| (0.0..=COST_MAX).contains(it));
    if cost.is_none() {
        reader.expected(
            node,
            "the price of one message from 0 to 1000000, such as `0.05`,",
        );
    }
    Some((cost? * 1e6).round() as u64)
}

fn read_channel(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(Channel, ChannelRule)> {
    let channel = read_key(reader, entry);
    let what = format!("channel `{}`", entry.key.text);
    let mut fields = Fields::of(&entry.value, what, reader.problems)?;
    let kind = fields.take("kind");
    let address = fields.take("address");
    let rate = fields.take("rate");
    let warm_up = fields.take("warm_up");
    let suppress_on = fields.take("suppress_on");
    let soft_bounce_limit = fields.take("soft_bounce_limit");
    let inbox = fields.take("inbox");
    let devices = fields.take("devices");
    let cost = fields.take("cost");
    fields.finish(reader.problems);
    let devices = devices.filter(|node| reader.flag(node) == Some(true));
    if let Some(node) = devices.filter(|_| address.is_some()) {
        let message = "a channel sends either to `devices` or to an `address`";
        let help = "remove `address`, and register each token as a device";
        reader.problems.error(node.span.clone(), message, help);
    }
    let site = ExpressionSite::at(Position::Address);
    let address = optional(address, |node| {
        let expected = "an expression such as `customer.traits.email`";
        reader.expression(node, site, expected)
    });
    let rate = optional(rate, |node| read_rate(reader, node));
    let causes = suppress_on.map(|node| read_causes(reader, node));
    let soft_bounce_limit = soft_bounce_limit
        .and_then(|node| u8::try_from(reader.whole_number(node, 0, u8::MAX.into())?).ok());
    let inbox = inbox.and_then(|node| super::inbox::read::read(reader, node));
    let rule = ChannelRule {
        kind: kind.and_then(|node| read_kind(reader, node, &entry.key.text)),
        address: address?,
        rate: rate?,
        warm_up: warm_up.and_then(|node| super::WarmUp::read(reader, node)),
        suppresses_nothing: causes.as_ref().is_some_and(Vec::is_empty),
        suppress_on: causes.unwrap_or_default(),
        soft_bounce_limit,
        inbox,
        has_devices: devices.is_some(),
        cost_millionths: cost.and_then(|node| read_cost(reader, node)),
    };
    Some((channel?, rule))
}

fn read_kind(reader: &mut Reader<'_, '_>, node: &Node, channel: &str) -> Option<ChannelKind> {
    let kind = reader.word(node, &ChannelKind::ALL.map(|it| (it.word(), it)))?;
    if ChannelKind::of_main_channel(channel).is_some_and(|own| own != kind) {
        let message = format!("the channel `{channel}` is always of the kind `{channel}`");
        let help = "remove `kind`, or give the channel another name";
        reader.problems.error(node.span.clone(), message, help);
    }
    Some(kind)
}

/// Unlike other lists, this one may be empty, which turns the default off.
fn read_causes(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<SuppressionCause> {
    let items = if let NodeValue::List(items) = &node.value
        && items.len() <= CAUSES.len()
    {
        reader
            .problems
            .note_as(node, || [Form::List { n_items_min: 0 }]);
        items.iter()
    } else {
        reader.items(node, "reasons to suppress an address").iter()
    };
    items
        .filter_map(|item| reader.word(item, &CAUSES))
        .collect()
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

impl SuppressionCause {
    /// The keyword in documents.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Bounced => CAUSES[0].0,
            Self::Complained => CAUSES[1].0,
        }
    }
}
