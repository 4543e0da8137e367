//! The canonical form of a policy's care rules.

use journey_types::Value;

use super::CareRules;
use crate::document::canonical::{map, text, texts};

pub(crate) fn canonical(rules: &CareRules) -> Value {
    let signals = rules.signals.iter().map(|it| {
        map([
            ("event", text(&it.event)),
            ("value", texts(it.value.iter().map(|it| it.source()))),
            ("weights", texts(it.weights)),
        ])
    });
    let detectors = rules.detectors.iter().map(|(detector, it)| {
        map([
            (detector.word(), Value::Bool(it.is_on)),
            ("events", texts(&it.events)),
            ("weight", text(it.weight)),
            ("times", text(it.times)),
            ("within", text(it.within)),
            (
                "from_to",
                texts(it.from_to.iter().flat_map(|(from, to)| [from, to])),
            ),
        ])
    });
    let contagion = rules.contagion.iter().map(|it| {
        map([
            ("struggle_in", text(&it.struggle_in)),
            ("above", text(it.above)),
            ("suspend", texts(&it.suspend)),
            ("slow", texts(&it.slow)),
            ("for", text(it.lasts)),
        ])
    });
    let intents = rules.intents.iter().map(|(name, it)| {
        map([
            ("intent", text(name)),
            ("events", texts(it.events.keys())),
            ("weights", texts(it.events.values())),
            ("half_life", text(it.half_life)),
        ])
    });
    // Separate items, so that the hash of an older policy does not change.
    let follow_ups = rules.detectors.iter().filter_map(|(detector, it)| {
        Some(map([(detector.follow_up_key()?, texts(&it.follow_ups))]))
    });
    let bad_outcomes = rules.bad_outcomes.iter().map(|(name, it)| {
        map([
            ("bad_outcome", text(name)),
            ("after", texts(&it.after)),
            (
                if it.is_absence { "without" } else { "event" },
                text(&it.event),
            ),
            ("within", text(it.within)),
            ("ignore", texts(&it.ignored)),
        ])
    });
    Value::List(
        signals
            .chain(detectors)
            .chain(contagion)
            .chain(intents)
            .chain(follow_ups)
            .chain(bad_outcomes)
            .chain(rules.scorer.as_deref().map(super::Scorer::canonical))
            .collect(),
    )
}
