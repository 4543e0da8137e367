//! The canonical form of a policy.

use std::collections::BTreeMap;

use journey_types::Value;

use super::emails::texts;
use super::{
    Cap, ChannelRule, ExclusiveGroup, HoldAction, JourneyPattern, Policies, PolicyDocument,
    PurposeRule, QuietHours, RetentionRule,
};
use crate::document::canonical::{map, optional_text, zone_choice};
use crate::document::localized_text::LocalizedText;

/// The policy with its defaults.
pub(crate) fn canonical(policy: &PolicyDocument) -> Value {
    let rules = &policy.rules;
    let mut value = map([
        ("policy", Value::text(policy.id.as_str())),
        ("purposes", named(&rules.purposes, of_purpose)),
        ("channels", named(&rules.channels, of_channel)),
        ("caps", named(&rules.caps, of_cap)),
        ("quiet_hours", list(&rules.quiet_hours, of_hours)),
        ("exclusive", named(&rules.exclusive, of_group)),
    ]);
    if let (Value::Map(fields), true) = (&mut value, rules.care.is_used) {
        fields.insert(
            "care".to_owned(),
            crate::document::care::canonical(&rules.care),
        );
    }
    if let Value::Map(fields) = &mut value {
        fields.extend(optional_text(
            "default_purpose",
            rules.default_purpose.as_deref(),
        ));
        fields.extend(
            rules
                .learning
                .placements
                .iter()
                .map(|(name, it)| (format!("placement {name}"), it.canonical())),
        );
        fields.extend(rules.channels.iter().filter_map(|(name, it)| {
            let cost = it.cost_millionths?.cast_signed();
            Some((format!("cost {name}"), Value::Int(cost)))
        }));
        fields.extend(
            rules.channels.iter().filter_map(|(name, it)| {
                Some((format!("kind {name}"), Value::text(it.kind?.word())))
            }),
        );
        let with_devices = rules.channels.iter().filter(|(_, it)| it.has_devices);
        fields.extend(with_devices.map(|(name, _)| (format!("devices {name}"), Value::Bool(true))));
        fields.extend(rules.channels.iter().filter_map(|(name, it)| {
            Some((format!("inbox {name}"), Value::Int(it.inbox?.keep_for.ms())))
        }));
        let purchases = rules.learning.purchases.as_ref();
        fields.extend(purchases.map(|it| ("purchases".to_owned(), it.canonical())));
        let tracking = rules.tracking.as_ref();
        fields.extend(tracking.map(|it| ("tracking".to_owned(), it.canonical())));
        let safety_brake = rules.safety_brake.as_ref();
        fields.extend(safety_brake.map(|it| ("safety_brake".to_owned(), it.canonical())));
        fields.extend(of_safe_defaults(rules));
        let message_log = rules.message_log.as_ref();
        fields.extend(message_log.map(|it| ("message_log".to_owned(), it.canonical())));
        let global_holdout = rules.global_holdout.as_ref();
        fields.extend(global_holdout.map(|it| ("global_holdout".to_owned(), it.canonical())));
        let attribution = rules.attribution.as_ref();
        fields.extend(attribution.map(|it| ("attribution".to_owned(), it.canonical())));
        let currency = rules.currency.as_ref().map(journey_types::Currency::as_str);
        fields.extend(optional_text("currency", currency));
        let report_retention = rules.report_retention.map(|it| it.to_string());
        fields.extend(optional_text(
            "report_retention",
            report_retention.as_deref(),
        ));
        let retention = rules.retention.iter();
        fields.extend(retention.map(|(name, it)| (format!("retention {name}"), of_retention(it))));
    }
    value
}

/// Only what a policy sets, so that published policies keep their hash.
fn of_safe_defaults(rules: &Policies) -> BTreeMap<String, Value> {
    let mut fields = BTreeMap::new();
    if let Some(is_on) = rules.safe_defaults {
        fields.insert("safe_defaults".to_owned(), Value::Bool(is_on));
    }
    if rules.is_brake_off {
        fields.insert("safety_brake".to_owned(), Value::Bool(false));
    }
    for (name, rule) in &rules.channels {
        if let Some(warm_up) = rule.warm_up {
            fields.insert(format!("warm_up {name}"), Value::text(warm_up.canonical()));
        }
        if rule.suppresses_nothing {
            fields.insert(format!("suppress_on {name}"), Value::Bool(false));
        }
        if let Some(limit) = rule.soft_bounce_limit {
            fields.insert(
                format!("soft_bounce_limit {name}"),
                Value::Int(limit.into()),
            );
        }
    }
    fields
}

fn named<K: ToString, T>(things: &BTreeMap<K, T>, of: fn(&T) -> Value) -> Value {
    let things = things.iter();
    Value::Map(
        things
            .map(|(name, it)| (name.to_string(), of(it)))
            .collect(),
    )
}

fn list<T>(things: &[T], of: fn(&T) -> Value) -> Value {
    Value::List(things.iter().map(of).collect())
}

fn of_purpose(rule: &PurposeRule) -> Value {
    let default = if rule.is_granted { "granted" } else { "denied" };
    // Unused fields are left out, so that published policies keep their hash.
    let fields = [
        ("default", Some(Value::text(default))),
        ("channels", Some(texts(&rule.channels))),
        ("label", rule.label.as_ref().map(LocalizedText::canonical)),
        ("hidden", rule.is_hidden.then_some(Value::Bool(true))),
    ];
    let fields = fields.into_iter();
    Value::Map(
        fields
            .filter_map(|(name, value)| Some((name.to_owned(), value?)))
            .collect(),
    )
}

fn of_channel(rule: &ChannelRule) -> Value {
    let address = rule.address.as_ref();
    map([
        (
            "address",
            address.map_or(Value::Null, |address| Value::text(address.source())),
        ),
        (
            "rate",
            rule.rate
                .map_or(Value::Null, |rate| Value::text(rate.to_string())),
        ),
        (
            "suppress_on",
            list(&rule.suppress_on, |cause| Value::text(cause.word())),
        ),
    ])
}

fn of_cap(cap: &Cap) -> Value {
    let coverage = &cap.coverage;
    let journeys = coverage.journeys.as_ref();
    let per = match cap.period {
        Some(period) => period.word().to_owned(),
        None => cap.per.to_string(),
    };
    let mut value = map([
        ("max", Value::Int(i64::from(cap.max))),
        ("per", Value::text(per)),
        (
            "purposes",
            coverage.purposes.as_deref().map_or(Value::Null, texts),
        ),
        (
            "channels",
            coverage.channels.as_deref().map_or(Value::Null, texts),
        ),
        (
            "journeys",
            journeys.map_or(Value::Null, |journeys| texts::<JourneyPattern>(journeys)),
        ),
        ("scope", Value::text(cap.scope.word())),
        ("then", of_action(cap.action)),
        ("opt_in", Value::Bool(cap.opt_in)),
        (
            "content",
            cap.content
                .as_ref()
                .map_or(Value::Null, |content| Value::text(content.as_str())),
        ),
    ]);
    // Omitted if unset, so that published policies keep their hash.
    if let (Value::Map(fields), Some(least)) = (&mut value, cap.shrinks_to) {
        fields.insert("shrinks_to".to_owned(), Value::Int(least.into()));
    }
    value
}

/// The canonical quiet hours of a policy or a journey.
pub(crate) fn of_hours(hours: &QuietHours) -> Value {
    map([
        ("zone", zone_choice(&hours.zone)),
        ("from", Value::text(hours.from.to_string())),
        ("to", Value::text(hours.to.to_string())),
        ("then", of_action(hours.action)),
        ("except", texts(&hours.except)),
    ])
}

fn of_group(group: &ExclusiveGroup) -> Value {
    map([
        ("journeys", texts(&group.journeys)),
        ("then", of_action(group.action)),
    ])
}

fn of_retention(rule: &RetentionRule) -> Value {
    let condition = rule.condition.as_ref();
    let condition = condition.map_or(Value::Null, |it| Value::text(it.source()));
    map([
        ("anonymous", Value::Bool(rule.is_anonymous_only)),
        ("inactive_for", Value::text(rule.inactive_for.to_string())),
        ("where", condition),
    ])
}

/// `skip`, or `defer 3d`.
fn of_action(action: HoldAction) -> Value {
    let word = action.word();
    Value::text(match action.defers_for() {
        Some(span) => format!("{word} {span}"),
        None => word.to_owned(),
    })
}
