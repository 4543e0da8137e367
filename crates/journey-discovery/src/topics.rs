//! What people talk about: the topics of mentions, counted.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_model::SENTIMENT;
use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::encoding::pairs;
use crate::error::{DiscoveryError, at_most};
use crate::exact_sum::ExactSum;
use crate::fields::{Grouping, items, number, property, says};
use crate::limits::KINDS_MAX;
use crate::names::{Name, Names};
use crate::sighting::{Seen, Sighting};
use crate::totals::Mergeable;

/// The properties in which people say something.
const TEXTS: [&str; 4] = ["text", "comment", "note", "feedback"];

/// Finds every [`Topic`].
#[derive(Debug, Serialize, Deserialize)]
pub struct TopicStudy {
    by: Option<Grouping>,
    /// By group; the sentiment is a sum, beside how many had one.
    #[serde(with = "pairs")]
    topics: BTreeMap<(Option<String>, Name), (Topic, ExactSum, u64)>,
}

/// One topic.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Topic {
    /// Where mentions are grouped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// Its name; `None` for mentions without one.
    pub topic: Option<String>,
    /// How often it came up.
    pub mentions: u64,
    /// Among how many people.
    pub people: u64,
    /// Mentions with a sentiment below 0.
    pub negative: u64,
    /// The mean of those that have one.
    pub sentiment: Option<f64>,
}

impl TopicStudy {
    /// Nothing seen yet.
    #[must_use]
    pub const fn new(by: Option<Grouping>) -> Self {
        let topics = BTreeMap::new();
        Self { by, topics }
    }
}

impl Mergeable for TopicStudy {
    const KIND: &'static str = "topics/1";

    fn empty(&self) -> Self {
        Self::new(self.by.clone())
    }

    fn merge(&mut self, other: Self) -> Result<(), DiscoveryError> {
        for (key, (topic, sum, n)) in other.topics {
            let (own, own_sum, own_n) = self.topics.entry(key).or_default();
            own.mentions += topic.mentions;
            own.people += topic.people;
            own.negative += topic.negative;
            *own_sum += sum;
            *own_n += n;
        }
        at_most(self.topics.len(), KINDS_MAX, "topics of groups")
    }
}

impl Study for TopicStudy {
    type Report = Vec<Topic>;

    fn look_at(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let sentiment = number(event, SENTIMENT).filter(|it| it.abs() <= 1.0);
        let mut topics = items(event, "topic");
        topics.extend(items(event, "topics"));
        topics.sort();
        topics.dedup();
        let speaks = sentiment.is_some() || TEXTS.iter().any(|it| !property(event, it).is_empty());
        if !says(event.name.as_str(), &["mention"]) && (topics.is_empty() || !speaks) {
            return None;
        }
        if topics.is_empty() {
            topics.push("".into());
        }
        Some(Seen {
            step: self
                .by
                .as_ref()
                .map_or(Name::NONE, |by| by.label(event, names)),
            mark: sentiment.unwrap_or(f64::NAN).to_bits(),
            labels: topics.iter().map(|it| names.learn(it)).collect(),
            ..Seen::default()
        })
    }

    fn take(
        &mut self,
        person: &[Sighting],
        names: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
        let mut spoken_of = BTreeSet::new();
        for Sighting { seen, at, .. } in person {
            let group = self
                .by
                .as_ref()
                .map(|by| by.group(names.text(seen.step), *at));
            let sentiment = f64::from_bits(seen.mark);
            for name in &seen.labels {
                let (topic, sum, n) = self.topics.entry((group.clone(), *name)).or_default();
                topic.mentions += 1;
                topic.people += u64::from(spoken_of.insert((group.clone(), *name)));
                if !sentiment.is_nan() {
                    topic.negative += u64::from(sentiment < 0.0);
                    *sum += ExactSum::of(sentiment);
                    *n += 1;
                }
            }
        }
        at_most(self.topics.len(), KINDS_MAX, "topics of groups")
    }

    fn report(self, names: &Names) -> Vec<Topic> {
        let topics = self.topics.into_iter();
        let topics = topics.map(|((group, name), (topic, sum, n))| Topic {
            group,
            topic: (name != Name::NONE).then(|| names.text(name).to_owned()),
            sentiment: (n > 0).then(|| (sum.get() / n as f64 * 1e3).round() / 1e3),
            ..topic
        });
        let mut topics: Vec<Topic> = topics.collect();
        topics.sort_by_cached_key(|it| (it.group.clone(), Reverse(it.mentions), it.topic.clone()));
        topics
    }
}
