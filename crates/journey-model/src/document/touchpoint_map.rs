//! A `touchpoint_map` document: the experience that a team intends for a persona, in stages and
//! touchpoints that link to journey steps. It does not affect any customer.

mod link;
pub(crate) mod read;

use journey_types::{SegmentId, TouchpointMapId, Value};

pub use self::link::{LinkedSteps, TouchpointLink};
use crate::document::canonical::{map, text, texts};

/// A customer journey map for one persona.
#[derive(Debug, Clone)]
pub struct TouchpointMap {
    /// Its id.
    pub id: TouchpointMapId,
    /// The display name.
    pub title: Option<String>,
    /// The kind of customer that it describes.
    pub persona: Persona,
    /// The stages, in order.
    pub stages: Vec<TouchpointStage>,
}

/// A kind of customer, defined by a segment.
#[derive(Debug, Clone)]
pub struct Persona {
    /// The display name.
    pub name: String,
    /// One line about the persona.
    pub description: Option<String>,
    /// The customers who belong to the persona.
    pub segment: SegmentId,
}

/// One stage of a map.
#[derive(Debug, Clone)]
pub struct TouchpointStage {
    /// The display name.
    pub title: String,
    /// The persona's goal.
    pub goal: Option<String>,
    /// The touchpoints, in order.
    pub touchpoints: Vec<Touchpoint>,
}

/// One interaction of the persona with the company.
#[derive(Debug, Clone)]
pub struct Touchpoint {
    /// The display name.
    pub title: String,
    /// Where the interaction happens, as free text.
    pub channel: Option<String>,
    /// The persona's thought.
    pub thought: Option<String>,
    /// The emotion that the team expects.
    pub expected: Mood,
    /// The steps that measure the touchpoint. `None` if it happens outside of all journeys.
    pub link: Option<TouchpointLink>,
}

/// Valence on a scale of five words.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Mood(i8);

impl Mood {
    const WORDS: [(&str, Self); 5] = [
        ("very_negative", Self(-2)),
        ("negative", Self(-1)),
        ("neutral", Self(0)),
        ("positive", Self(1)),
        ("very_positive", Self(2)),
    ];
    /// The valence between two words. The ends of the scale are then at 0.6, which is the effect of
    /// the best or worst CSAT score on a neutral customer.
    const VALENCE_PER_WORD: f64 = 0.3;

    /// The mood nearest to a valence.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, reason = "clamped to -2..=2")]
    pub fn of_valence(valence: f64) -> Self {
        Self((valence / Self::VALENCE_PER_WORD).round().clamp(-2.0, 2.0) as i8)
    }

    /// The valence that the mood stands for.
    #[must_use]
    pub fn valence(self) -> f64 {
        f64::from(self.0) * Self::VALENCE_PER_WORD
    }

    /// The word in documents and in the API.
    #[must_use]
    pub fn word(self) -> &'static str {
        let found = Self::WORDS.iter().find(|(_, mood)| *mood == self);
        found.map_or("", |(word, _)| word)
    }
}

impl TouchpointMap {
    /// The touchpoints of all stages, in order.
    pub fn touchpoints(&self) -> impl Iterator<Item = &Touchpoint> {
        self.stages.iter().flat_map(|stage| &stage.touchpoints)
    }

    /// The links of all touchpoints, in order.
    pub fn links(&self) -> impl Iterator<Item = &TouchpointLink> {
        self.touchpoints().filter_map(|it| it.link.as_ref())
    }

    /// The canonical form. It includes the titles, because they are the content of a map.
    pub(crate) fn canonical(&self) -> Value {
        let touchpoint = |it: &Touchpoint| {
            map([
                ("title", text(&it.title)),
                ("channel", texts(&it.channel)),
                ("thought", texts(&it.thought)),
                ("expect", text(it.expected.word())),
                ("journey", texts(it.link.iter().map(|link| &link.journey))),
                ("steps", texts(it.link.iter().flat_map(|link| &link.steps))),
            ])
        };
        let stage = |it: &TouchpointStage| {
            let touchpoints = it.touchpoints.iter().map(touchpoint).collect();
            map([
                ("title", text(&it.title)),
                ("goal", texts(&it.goal)),
                ("touchpoints", Value::List(touchpoints)),
            ])
        };
        let persona = map([
            ("name", text(&self.persona.name)),
            ("description", texts(&self.persona.description)),
            ("segment", text(&self.persona.segment)),
        ]);
        let stages = self.stages.iter().map(stage).collect();
        map([
            ("touchpoint_map", text(&self.id)),
            ("title", texts(&self.title)),
            ("persona", persona),
            ("stages", Value::List(stages)),
        ])
    }
}

#[cfg(test)]
mod tests;
