//! Reads decision points, and `predict` of a journey.

use std::collections::BTreeMap;

use journey_content::PUBLIC_REASON;
use journey_expression::{Position, one_of};
use journey_types::{Channel, JourneyId, TimeSpan};

use super::{DecisionPoint, Features, InboundPoint, Learn, PredictionRule};
use crate::document::policy::names::read_key;
use crate::document::policy::purposes::read_purpose;
use crate::document::public_reason::read::read_public_reason;
use crate::document::share::share_of;
use crate::limits::{DECISION_ARMS_MAX, EXPLORE_MAX, FEATURES_MAX};
use crate::plan::{HOLDOUT_WHOLE, JourneyPolicy, Step};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::{Entry, Node};

pub(crate) fn read_inbound(
    reader: &mut Reader<'_, '_>,
    entry: &Entry,
) -> Option<(JourneyId, InboundPoint)> {
    let placement: Option<JourneyId> = read_key(reader, entry);
    if let Some(id) = placement.as_ref().filter(|it| it.is_transactional()) {
        let message = format!("the id `{id}` is reserved for transactional messages");
        reader.problems.error_only(entry.key.span.clone(), message);
    }
    let mut fields = Fields::of(
        &entry.value,
        format!("placement `{}`", entry.key.text),
        reader.problems,
    )?;
    let arms = fields
        .require("arms", reader.problems)
        .map_or(&[][..], |node| reader.items(node, "arms"));
    let mut policy = JourneyPolicy::standard();
    policy.purpose = fields
        .take("purpose")
        .and_then(|node| read_purpose(reader, node))
        .unwrap_or(policy.purpose);
    let channel = fields
        .take("channel")
        .map_or(Channel::new("web").ok(), |node| reader.id(node));
    let [reason, reasons] = [PUBLIC_REASON, "public_reasons"].map(|name| fields.take(name));
    let point = read_point(reader, fields, placement, arms, Position::EnrollWhere)?;
    let mut public_reasons = by_arm(reader, reasons, &point.arms, read_public_reason);
    if let Some(reason) = reason.and_then(|node| read_public_reason(reader, node)) {
        for arm in &point.arms {
            let own = public_reasons.entry(arm.clone());
            own.or_insert_with(|| reason.clone());
        }
    }
    Some((
        point.placement.clone(),
        InboundPoint {
            point,
            policy,
            channel: channel?,
            public_reasons,
        },
    ))
}

/// Takes the rest of the fields.
pub(crate) fn read_point(
    reader: &mut Reader<'_, '_>,
    mut fields: Fields<'_>,
    placement: Option<JourneyId>,
    listed: &[Node],
    position: Position,
) -> Option<DecisionPoint> {
    let [score, when, guard, learn, features, explore, window, reward] = [
        "score", "when", "guard", "learn", "features", "explore", "window", "reward",
    ]
    .map(|name| fields.take(name));
    fields.finish(reader.problems);
    let mut arms = Vec::new();
    for item in listed {
        let arm = reader.line(item)?;
        if arms.contains(&arm) {
            reader
                .problems
                .error_only(item.span.clone(), "this arm is listed twice");
            continue;
        }
        if arms.len() == DECISION_ARMS_MAX {
            reader.problems.error_only(
                item.span.clone(),
                format!("a decision has at most {DECISION_ARMS_MAX} arms"),
            );
        }
        arms.push(arm);
    }
    let site = ExpressionSite::at(position);
    let learn = learn
        .and_then(|node| reader.word(node, &Learn::WORDS))
        .unwrap_or(Learn::None);
    if let Some(score) = score.filter(|_| learn != Learn::None) {
        reader.problems.warning(
            score.span.clone(),
            "a learner ranks by outcomes, and uses `score` only to break ties",
            "list its inputs in `features`",
        );
    }
    let usual_share = if learn == Learn::None { 0.0 } else { 0.05 };
    Some(DecisionPoint {
        score: by_arm(reader, score, &arms, |reader, node| {
            reader.value_source(node, site)
        }),
        when: by_arm(reader, when, &arms, |reader, node| {
            reader.condition(node, site)
        }),
        guard: guard.and_then(|node| reader.condition(node, site)),
        features: read_features(reader, features, position),
        explore: explore
            .and_then(|node| read_explore(reader, node))
            .unwrap_or(usual_share),
        window: window
            .and_then(|node| reader.positive_duration(node))
            .unwrap_or(TimeSpan::from_days(1)),
        reward: reward.and_then(|node| reader.id(node)),
        placement: placement?,
        arms,
        learn,
    })
}

fn entries<'n>(reader: &mut Reader<'_, '_>, node: Option<&'n Node>, what: &str) -> Vec<&'n Entry> {
    node.and_then(|node| Fields::of(node, what, reader.problems))
        .map(Fields::rest)
        .unwrap_or_default()
}

fn by_arm<T>(
    reader: &mut Reader<'_, '_>,
    node: Option<&Node>,
    arms: &[String],
    read: impl Fn(&mut Reader<'_, '_>, &Node) -> Option<T>,
) -> BTreeMap<String, T> {
    let read = entries(reader, node, "an expression for each arm")
        .into_iter()
        .filter_map(|Entry { key, value }| {
            if !arms.contains(&key.text) {
                let advice = format!("expected {}", one_of(arms.iter().map(String::as_str)));
                reader.problems.error(
                    key.span.clone(),
                    format!("`{}` is not one of the `arms`", key.text),
                    advice,
                );
            }
            Some((key.text.clone(), read(reader, value)?))
        });
    read.collect()
}

fn read_features(reader: &mut Reader<'_, '_>, node: Option<&Node>, position: Position) -> Features {
    let entries = entries(reader, node, "`features`");
    if let Some(beyond) = entries.get(FEATURES_MAX) {
        reader.problems.error_only(
            beyond.key.span.clone(),
            format!("there are at most {FEATURES_MAX} features"),
        );
    }
    let expected = "an expression that gives a number, true or false";
    entries
        .into_iter()
        .filter_map(|it| {
            Some((
                it.key.text.clone(),
                reader.expression(&it.value, ExpressionSite::at(position), expected)?,
            ))
        })
        .collect()
}

fn read_explore(reader: &mut Reader<'_, '_>, node: &Node) -> Option<f64> {
    const EXPECTED: &str = "a share from `1%` to `50%`";
    let share =
        share_of(reader.text(node, EXPECTED)?).map(|it| f64::from(it) / f64::from(HOLDOUT_WHOLE));
    match share {
        Some(share) if (0.01..=EXPLORE_MAX).contains(&share) => return Some(share),
        Some(_) => reader
            .problems
            .error_only(node.span.clone(), format!("`explore` is {EXPECTED}")),
        None => reader.expected(node, EXPECTED),
    }
    None
}

/// A journey that reads `prediction` without `predict` gets a one-week horizon, with the step as
/// the only input.
pub(crate) fn read_prediction(
    reader: &mut Reader<'_, '_>,
    node: Option<&Node>,
    steps: &[Step],
) -> Option<PredictionRule> {
    let usual = PredictionRule {
        within: TimeSpan::from_days(7),
        features: Features::new(),
    };
    let Some(node) = node else {
        return steps.iter().any(Step::reads_prediction).then_some(usual);
    };
    let mut fields = Fields::of(node, "`predict`", reader.problems)?;
    let within = fields
        .take("within")
        .and_then(|node| reader.positive_duration(node))
        .unwrap_or(usual.within);
    let features = read_features(reader, fields.take("features"), Position::Step);
    fields.finish(reader.problems);
    if features.values().any(|it| it.dependencies().prediction) {
        reader.problems.error_only(
            node.span.clone(),
            "a prediction cannot be one of its own features",
        );
    }
    Some(PredictionRule { within, features })
}
