//! The detectors that count events. They use the time at which an event occurred, because clicks arrive in batches.

use std::collections::BTreeSet;

use journey_model::{Detector, DetectorRule, Normaliser};
use journey_types::{CustomerEvent, Value};

use super::DetectorHit;
use super::fact::CareFact;
use super::signals::{property, sentiment};
use crate::kernel::Turn;
use crate::kernel::limits::HIT_SIZE_BYTES_MAX;

/// The weight of each failure after the first evidence.
const FURTHER_FAILURE_WEIGHT: f64 = 0.3;

/// A text is evidence below this sentiment.
const NEGATIVE_BELOW: f64 = -0.5;

/// The properties that name a page.
const PAGES: [&str; 4] = ["page", "path", "screen", "step"];

/// Segment's `page` and `screen`, which have the page in `name`.
const VIEWS: [&str; 2] = ["page_viewed", "screen_viewed"];

/// The `channel` of a sighting whose page a property has named.
const REAL_PAGE: &str = "page";

/// A sign of struggle that a detector found.
pub(super) struct Finding {
    pub(super) detector: Detector,
    /// The event name, page, target or topic that the finding concerns.
    pub(super) about: String,
    pub(super) weight: f64,
}

fn hit_of(event: &CustomerEvent, about: &str, channel: &str) -> DetectorHit {
    DetectorHit {
        at: event.occurred_at,
        about: about.to_owned(),
        channel: channel.to_owned(),
    }
}

impl Turn<'_> {
    pub(super) fn detect(&mut self, event: &CustomerEvent) -> Vec<Finding> {
        let rules = &self.context.catalog.policies.care;
        let name = event.name.as_str();
        let covers = |detector| {
            rules
                .detectors
                .get(&detector)
                .is_some_and(|it| it.covers(name))
        };
        let has_moved = (rules.reads_hesitation
            || covers(Detector::BackAndForth)
            || covers(Detector::LongDwell))
            && self.record_page(event);
        let mut findings = Vec::new();
        let detectors = rules.detectors.iter();
        let immediate = detectors.filter(|(detector, _)| !detector.has_follow_ups());
        for (detector, rule) in immediate.filter(|(_, it)| it.covers(name)) {
            let mut weight = rule.weight;
            let about = match detector {
                Detector::RepeatedFailure => {
                    let sighting = hit_of(event, name, "");
                    let n = self.record_hit(*detector, rule, sighting).len() + 1;
                    weight = if n > rule.times {
                        weight.min(FURTHER_FAILURE_WEIGHT)
                    } else {
                        weight
                    };
                    (n >= rule.times).then(|| name.to_owned())
                }
                Detector::RageClicks => {
                    text(event, "target").filter(|it| self.is_rage_click(rule, event, it))
                }
                Detector::ChannelHopping => {
                    text(event, "topic").filter(|it| self.hops_channels(rule, event, it))
                }
                Detector::ErrorCodes => has_error(event).then(|| name.to_owned()),
                Detector::NegativeText => sentiment(event)
                    .filter(|it| *it < NEGATIVE_BELOW)
                    .map(|_| name.to_owned()),
                Detector::BackAndForth => has_moved
                    .then(|| self.goes_back_and_forth(rule, event))
                    .flatten(),
                Detector::LongDwell => has_moved.then(|| self.is_long_dwell(event)).flatten(),
                Detector::NoProgress
                | Detector::FailedPayment
                | Detector::ErrorThenSupport
                | Detector::ErrorThenExit => None,
            };
            findings.extend(about.map(|about| Finding {
                detector: *detector,
                about,
                weight,
            }));
        }
        findings
    }

    /// Records an event for a detector. Returns the channels of the similar events in its window.
    fn record_hit(
        &mut self,
        detector: Detector,
        rule: &DetectorRule,
        sighting: DetectorHit,
    ) -> Vec<String> {
        let (about, channel) = (sighting.about.as_str(), sighting.channel.as_str());
        let is_alike = |it: &&DetectorHit| {
            it.about == about && (it.at.unix_ms() - sighting.at.unix_ms()).abs() <= rule.within.ms()
        };
        let known = self
            .state
            .care
            .sightings
            .get(&detector)
            .into_iter()
            .flatten();
        let alike: Vec<String> = known
            .filter(is_alike)
            .map(|it| it.channel.clone())
            .collect();
        // A long chat must not push out the call before it.
        if channel.is_empty() || alike.last().is_none_or(|last| last != channel) {
            self.record(CareFact::Sighted { detector, sighting });
        }
        alike
    }

    /// A click counts toward one piece of evidence only.
    fn is_rage_click(&mut self, rule: &DetectorRule, event: &CustomerEvent, target: &str) -> bool {
        let click = hit_of(event, target, "");
        let n_clicks = self.record_hit(Detector::RageClicks, rule, click).len() + 1;
        let at = event.occurred_at.min(self.stamp);
        let found = self.state.care.struggles.evidence.iter().filter(|it| {
            it.detector == Detector::RageClicks
                && it.about == target
                && at.since(it.at).ms().abs() <= rule.within.ms()
        });
        n_clicks >= rule.times * (found.count() + 1)
    }

    fn hops_channels(&mut self, rule: &DetectorRule, event: &CustomerEvent, topic: &str) -> bool {
        event
            .channel
            .clone()
            .or_else(|| text(event, "channel"))
            .is_some_and(|channel| {
                let sighting = hit_of(event, topic, &channel);
                let mut channels =
                    BTreeSet::from_iter(self.record_hit(Detector::ChannelHopping, rule, sighting));
                channels.insert(channel) && channels.len() >= rule.times
            })
    }

    /// Records the page of an event, and returns whether the page has changed. Event names count as pages
    /// only until the visit has a real page, so that a click is not a page change.
    fn record_page(&mut self, event: &CustomerEvent) -> bool {
        let is_view = VIEWS.contains(&event.name.as_str());
        let mut names = PAGES.into_iter().chain(is_view.then_some("name"));
        let page = names.find_map(|name| text(event, name));
        let channel = if page.is_some() { REAL_PAGE } else { "" };
        let (about, at) = (
            page.as_deref().unwrap_or(event.name.as_str()),
            event.occurred_at.min(self.stamp),
        );
        let has_moved = self.state.care.visit(at).next().is_none_or(|last| {
            last.about != about && last.at <= at && (page.is_some() || last.channel != REAL_PAGE)
        });
        if has_moved {
            self.record(CareFact::Sighted {
                detector: Detector::BackAndForth,
                sighting: DetectorHit {
                    at,
                    about: about.to_owned(),
                    channel: channel.to_owned(),
                },
            });
        }
        has_moved
    }

    /// Finds evidence at each complete round trip, from `times` round trips on.
    fn goes_back_and_forth(&self, rule: &DetectorRule, event: &CustomerEvent) -> Option<String> {
        let at = event.occurred_at.min(self.stamp);
        let pages: Vec<&String> = self
            .state
            .care
            .visit(at)
            .take_while(|it| at.since(it.at) <= rule.within)
            .map(|it| &it.about)
            .collect();
        let n = pages
            .iter()
            .enumerate()
            .take_while(|(idx, page)| **page == pages[idx % 2])
            .count();
        (n >= 2 * rule.times && n.is_multiple_of(2))
            .then(|| format!("{} and {}", pages[1], pages[0]))
    }

    fn is_long_dwell(&mut self, event: &CustomerEvent) -> Option<String> {
        let at = event.occurred_at.min(self.stamp);
        let (page, span) = self
            .state
            .care
            .visit(at)
            .nth(1)
            .map(|left| (left.about.clone(), at.since(left.at)))?;
        self.record(CareFact::Dwelt {
            page: page.clone(),
            span,
        });
        self.context
            .dwell_norms
            .is_long(&self.state.key.workspace, &page, span)
            .then_some(page)
    }
}

/// A property as text. Of a long text, keeps the end, where selectors and paths differ.
fn text(event: &CustomerEvent, name: &str) -> Option<String> {
    let text = Normaliser::text_of(event.properties.get(name)?)?;
    Some(text[text.ceil_char_boundary(text.len().saturating_sub(HIT_SIZE_BYTES_MAX))..].to_owned())
}

/// Senders report "no error" as null, false, 0 or an empty text.
pub(super) fn has_error(event: &CustomerEvent) -> bool {
    let is_none = |value: &Value| {
        matches!(value, Value::Null | Value::Bool(false))
            || value.as_integer() == Some(0)
            || value
                .as_text()
                .is_some_and(|it| ["", "0", "false"].contains(&it.trim()))
    };
    let says = |name| event.properties.get(name).is_some_and(|it| !is_none(it));
    says("error") || says("error_code") || property(event, "status").is_some_and(|it| it >= 500.0)
}
