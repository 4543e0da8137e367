//! Counts the topics that customers mention.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_model::SENTIMENT;
use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::encoding::pairs;
use crate::error::{DiscoveryError, check_limit};
use crate::exact_sum::ExactSum;
use crate::fields::{Grouping, has_word_with_prefix, items, number, property};
use crate::limits::KINDS_MAX;
use crate::names::{Name, Names};
use crate::sighting::{Seen, Sighting};
use crate::totals::Mergeable;

/// The properties that contain free text from a customer.
const TEXTS: [&str; 4] = ["text", "comment", "note", "feedback"];

/// Computes every [`Topic`].
#[derive(Debug, Serialize, Deserialize)]
pub struct TopicStudy {
    by: Option<Grouping>,
    /// By group and topic: the counts, the sum of sentiments, and the number of sentiments.
    #[serde(with = "pairs")]
    topics: BTreeMap<(Option<String>, Name), (Topic, ExactSum, u64)>,
}

/// One topic.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Topic {
    /// The group, if the report is grouped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// The topic, or `None` for mentions without a topic.
    pub topic: Option<String>,
    /// The number of mentions.
    pub mentions: u64,
    /// The number of customers who mentioned the topic.
    pub people: u64,
    /// Mentions with a sentiment below 0.
    pub negative: u64,
    /// The mean sentiment of the mentions that have one.
    pub sentiment: Option<f64>,
}

impl TopicStudy {
    /// Creates a study without totals.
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
        check_limit(self.topics.len(), KINDS_MAX, "topics of groups")
    }
}

impl Study for TopicStudy {
    type Report = Vec<Topic>;

    fn extract(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let sentiment = number(event, SENTIMENT).filter(|it| it.abs() <= 1.0);
        let mut topics = items(event, "topic");
        topics.extend(items(event, "topics"));
        topics.sort();
        topics.dedup();
        let has_feedback =
            sentiment.is_some() || TEXTS.iter().any(|it| !property(event, it).is_empty());
        if !has_word_with_prefix(event.name.as_str(), &["mention"])
            && (topics.is_empty() || !has_feedback)
        {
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
            labels: topics.iter().map(|it| names.intern(it)).collect(),
            ..Seen::default()
        })
    }

    fn process(
        &mut self,
        person: &[Sighting],
        names: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
        let mut mentioned = BTreeSet::new();
        for Sighting { seen, at, .. } in person {
            let group = self
                .by
                .as_ref()
                .map(|by| by.group(names.text(seen.step), *at));
            let sentiment = f64::from_bits(seen.mark);
            for name in &seen.labels {
                let (topic, sum, n) = self.topics.entry((group.clone(), *name)).or_default();
                topic.mentions += 1;
                topic.people += u64::from(mentioned.insert((group.clone(), *name)));
                if !sentiment.is_nan() {
                    topic.negative += u64::from(sentiment < 0.0);
                    *sum += ExactSum::of(sentiment);
                    *n += 1;
                }
            }
        }
        check_limit(self.topics.len(), KINDS_MAX, "topics of groups")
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
