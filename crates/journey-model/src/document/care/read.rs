//! Reads `signals`, `detectors`, `contagion`, `intents` and `bad_outcomes` of a policy.

use journey_expression::{Position, is_name};
use journey_types::{EventName, JourneyId, TimeSpan};

use super::bad_outcome::{BAD_OUTCOMES, BadOutcome};
use super::{
    CareRules, Contagion, Detector, DetectorRule, EMOTIONS, IntentRule, STRUGGLE_BEGINS_AT, Signal,
};
use crate::document::policy::names::{named, read_key, read_patterns};
use crate::limits::{DEFER_SPAN_DEFAULT, DETECTOR_TIMES_MAX, RULES_PER_LIST_MAX};
use crate::reader::{ExpressionSite, Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// Maximum number of bad outcomes in a policy. Each one adds an open case to every active customer.
const BAD_OUTCOMES_MAX: usize = 8;

pub(crate) fn read_care(reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>) -> CareRules {
    let parts = ["signals", "detectors", "contagion", "intents"].map(|name| fields.take(name));
    let [signals, detectors, contagion, intents] = parts;
    let mut rules = CareRules {
        is_used: parts.iter().any(Option::is_some),
        signals: listed(reader, signals, "signals", read_signal),
        contagion: listed(reader, contagion, "contagion rules", read_contagion),
        intents: named(reader, intents, "intents", read_intent),
        ..CareRules::default()
    };
    let bad_outcomes = fields.take(BAD_OUTCOMES);
    rules.bad_outcomes = named(reader, bad_outcomes, BAD_OUTCOMES, read_bad_outcome);
    if let Some(node) = bad_outcomes {
        rules.is_used = true;
        if rules.bad_outcomes.len() > BAD_OUTCOMES_MAX {
            let message = format!("a policy has at most {BAD_OUTCOMES_MAX} bad outcomes");
            reader.problems.error_only(node.span.clone(), message);
        }
    }
    if let Some(mut fields) =
        detectors.and_then(|node| Fields::of(node, "`detectors`", reader.problems))
    {
        for detector in Detector::ALL {
            let rule = fields
                .take(detector.word())
                .and_then(|node| read_detector(reader, detector, node));
            rules.detectors.extend(rule.map(|rule| (detector, rule)));
        }
        fields.finish(reader.problems);
    }
    rules
}

fn listed<T>(
    reader: &mut Reader<'_, '_>,
    node: Option<&Node>,
    of: &str,
    read: fn(&mut Reader<'_, '_>, &Node) -> Option<T>,
) -> Vec<T> {
    let items = node.map_or(&[][..], |node| reader.items(node, of));
    if let Some(beyond) = items.get(RULES_PER_LIST_MAX) {
        reader.problems.error_only(
            beyond.span.clone(),
            format!("a policy has at most {RULES_PER_LIST_MAX} {of}"),
        );
        return Vec::new();
    }
    items.iter().filter_map(|item| read(reader, item)).collect()
}

/// A number from `min` to 1.
fn read_share(reader: &mut Reader<'_, '_>, node: &Node, min: f64) -> Option<f64> {
    reader.problems.note_as(node, || [Form::Number]);
    let number = if let NodeValue::Int(number) = node.value {
        number as f64
    } else if let NodeValue::Double(number) = node.value {
        number
    } else {
        reader.expected(node, "a number");
        return None;
    };
    if !(min..=1.0).contains(&number) {
        reader.problems.error_only(
            node.span.clone(),
            format!("{number} is not between {min} and 1"),
        );
        return None;
    }
    Some(number)
}

fn read_signal(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Signal> {
    let mut fields = Fields::of(node, "a signal", reader.problems)?;
    let event = fields.require("event", reader.problems);
    let value = fields.take("value");
    let weights = fields.require("weights", reader.problems);
    fields.finish(reader.problems);
    let event = event.and_then(|node| reader.id(node));
    if let Some(event) = event
        .as_ref()
        .filter(|it: &&EventName| it.as_str().contains('*'))
    {
        reader.problems.warning(
            node.span.clone(),
            format!("a signal applies to one event, and `{event}` is read as a single event name"),
            "write a signal for each event",
        );
    }
    let site = ExpressionSite::of_event(Position::Signal, event.as_ref());
    let value = value.and_then(|node| {
        reader.expression(node, site, "an expression that gives a number from -1 to 1")
    });
    let mut fields = Fields::of(weights?, "the `weights` of a signal", reader.problems)?;
    let weights = EMOTIONS.map(|name| {
        fields
            .take(name)
            .and_then(|node| read_share(reader, node, -1.0))
            .unwrap_or_default()
    });
    fields.finish(reader.problems);
    Some(Signal {
        event: event?,
        value,
        weights,
    })
}

fn read_detector(
    reader: &mut Reader<'_, '_>,
    detector: Detector,
    node: &Node,
) -> Option<DetectorRule> {
    let mut rule = DetectorRule {
        is_on: true,
        ..detector.standard()
    };
    reader.problems.note_as(node, || [Form::Flag]);
    if let NodeValue::Bool(is_on) = node.value {
        if is_on && detector == Detector::NoProgress {
            reader.problems.error(
                node.span.clone(),
                "`no_progress` needs a definition of progress",
                "write `{ from: ordered, to: activated, within: 2d }`",
            );
        }
        return Some(DetectorRule { is_on, ..rule });
    }
    if let NodeValue::Text(_) = node.value {
        reader.expected(node, "`true`, `false` or a map of settings");
        return None;
    }
    let what = format!("detector `{}`", detector.word());
    let mut fields = Fields::of(node, what, reader.problems)?;
    if detector == Detector::NoProgress {
        let [from, to] = ["from", "to"].map(|name| {
            fields
                .require(name, reader.problems)
                .and_then(|node| reader.id(node))
        });
        rule.from_to = from.zip(to);
    } else if let Some(events) = fields.take("events") {
        rule.events = listed(reader, Some(events), "names of events", read_event_pattern);
    }
    if let Some(events) = detector.follow_up_key().and_then(|key| fields.take(key)) {
        rule.follow_ups = listed(reader, Some(events), "names of events", read_event_pattern);
    }
    rule.weight = fields
        .take("weight")
        .and_then(|node| read_share(reader, node, 0.01))
        .unwrap_or(rule.weight);
    if rule.times > 0
        && let Some(times) = fields
            .take("times")
            .and_then(|node| reader.whole_number(node, 2, DETECTOR_TIMES_MAX))
    {
        rule.times = usize::try_from(times).ok()?;
    }
    if rule.within > TimeSpan::ZERO {
        rule.within = fields
            .take("within")
            .and_then(|node| reader.positive_duration(node))
            .unwrap_or(rule.within);
    }
    fields.finish(reader.problems);
    Some(rule)
}

fn read_event_pattern(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let pattern = reader.line(node)?;
    if pattern.trim_matches('*').contains('*') {
        reader.problems.error_only(
            node.span.clone(),
            "`*` is only allowed at the start or end of a name: `\"*_failed\"`",
        );
    }
    Some(pattern)
}

fn read_contagion(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Contagion> {
    let mut fields = Fields::of(node, "a contagion rule", reader.problems)?;
    let journey = fields
        .require("struggle_in", reader.problems)
        .and_then(|node| reader.id(node));
    let above = fields
        .take("above")
        .and_then(|node| read_share(reader, node, 0.05));
    fields.needs_any_of(&["suspend", "slow"]);
    let [suspend, slow] =
        ["suspend", "slow"].map(|name| fields.take(name).map(|node| read_patterns(reader, node)));
    let lasts = fields
        .take("for")
        .and_then(|node| reader.positive_duration(node));
    if suspend.is_none() && slow.is_none() {
        reader.problems.error(
            fields.span(),
            "this rule does nothing",
            "name journeys in `suspend` or `slow`",
        );
    }
    fields.finish(reader.problems);
    Some(Contagion {
        struggle_in: journey?,
        above: above.unwrap_or(STRUGGLE_BEGINS_AT),
        suspend: suspend.unwrap_or_default(),
        slow: slow.unwrap_or_default(),
        lasts: lasts.unwrap_or(DEFER_SPAN_DEFAULT),
    })
}

fn read_intent(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(String, IntentRule)> {
    let name = entry.key.text.clone();
    if !is_name(&name) {
        reader.problems.error_only(
            entry.key.span.clone(),
            "an intent name can only contain letters, digits and `_`",
        );
    }
    let mut fields = Fields::of(&entry.value, format!("intent `{name}`"), reader.problems)?;
    let events = fields.require("events", reader.problems);
    let half_life = fields
        .take("half_life")
        .and_then(|node| reader.positive_duration(node));
    fields.finish(reader.problems);
    let events = named(reader, events, "events", |reader, entry| {
        read_key(reader, entry).zip(read_share(reader, &entry.value, -1.0))
    });
    Some((
        name,
        IntentRule {
            events,
            half_life: half_life.unwrap_or(TimeSpan::from_days(1)),
        },
    ))
}

fn read_bad_outcome(reader: &mut Reader<'_, '_>, entry: &Entry) -> Option<(String, BadOutcome)> {
    let name = entry.key.text.clone();
    let subject = JourneyId::new(format!("journeyd/{BAD_OUTCOMES}/{name}")).ok();
    let subject = subject.filter(|_| is_name(&name));
    if subject.is_none() {
        let message = format!("`{name}` is not a valid name for a bad outcome");
        let help =
            "use a short name of lowercase letters, digits and `_` that starts with a letter";
        reader.problems.error(entry.key.span.clone(), message, help);
    }
    let mut fields = Fields::of(
        &entry.value,
        format!("bad outcome `{name}`"),
        reader.problems,
    )?;
    fields.needs_any_of(&["event", "without"]);
    let [after, event, without, ignore] =
        ["after", "event", "without", "ignore"].map(|it| fields.take(it));
    let within = fields.require("within", reader.problems);
    if event.is_some() == without.is_some() {
        let message = "a bad outcome needs either `event` or `without`";
        let help = "write `event: cancelled` for an event that is bad, or `without: purchase` for one that is missing";
        reader.problems.error(fields.span(), message, help);
    }
    fields.finish(reader.problems);
    let [after, event] = [after, event.or(without)].map(|node| {
        let node = node?;
        let name: EventName = reader.id(node)?;
        if name.as_str().contains('*') {
            let message = format!("`{name}` is read as a single event name, not as a pattern");
            reader.problems.warning(
                node.span.clone(),
                message,
                "write the exact name of the event",
            );
        }
        Some(name)
    });
    if after.is_some() && after == event {
        let message = "the event in `after` also decides the outcome, so every case would have the same result";
        reader.problems.error(
            entry.key.span.clone(),
            message,
            "remove `after`, or name an earlier event",
        );
    }
    let ignored = listed(reader, ignore, "names of events", read_event_pattern);
    let within = reader.positive_duration(within?)?;
    let outcome = BadOutcome {
        subject: subject?,
        after,
        event: event?,
        is_absence: without.is_some(),
        within,
        ignored,
    };
    Some((name, outcome))
}
