//! An emotion as a fold over signals: `x ← clamp(x·2^(−Δt/h) + w·v)`.

use std::collections::VecDeque;
use std::fmt;

use journey_model::EMOTIONS;
use journey_types::{SourceName, TimeSpan, Timestamp};

use super::Level;

/// Of each of the [`EMOTIONS`]: its half-life in hours, and the least that it can be.
const DIMENSIONS: [(i64, f64); 4] = [(72, -1.0), (720, -1.0), (24, 0.0), (6, 0.0)];

/// How somebody feels, or what a signal adds to that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Emotion {
    /// Good or bad.
    pub valence: Level,
    /// Trust.
    pub trust: Level,
    /// How hard things are.
    pub effort: Level,
    /// Hurry.
    pub urgency: Level,
}

/// A signal, and the emotion after it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CurvePoint {
    /// When it was taken in.
    pub at: Timestamp,
    /// The event, or the detector.
    pub signal: String,
    /// Who sent it.
    pub source: SourceName,
    /// How sure that one was.
    pub confidence: Level,
    /// What it added.
    pub change: Emotion,
    /// What came of it.
    pub emotion: Emotion,
}

impl Emotion {
    pub(crate) fn of(numbers: [f64; 4]) -> Self {
        let [valence, trust, effort, urgency] = numbers.map(Level::of);
        Self {
            valence,
            trust,
            effort,
            urgency,
        }
    }

    /// In the order of [`EMOTIONS`].
    #[must_use]
    pub const fn levels(self) -> [Level; 4] {
        [self.valence, self.trust, self.effort, self.urgency]
    }

    /// What is left of it after a time.
    #[must_use]
    pub fn faded(self, age: TimeSpan) -> Self {
        Self::of(std::array::from_fn(|at| {
            self.levels()[at]
                .faded(age, TimeSpan::from_hours(DIMENSIONS[at].0))
                .get()
        }))
    }

    pub(crate) fn plus(self, change: Self) -> Self {
        Self::of(std::array::from_fn(|at| {
            (self.levels()[at].get() + change.levels()[at].get()).max(DIMENSIONS[at].1)
        }))
    }

    /// A word for each dimension that is far enough from zero.
    pub(super) fn notable_words(self) -> Vec<&'static str> {
        /// The least level that gets a word.
        const NOTABLE: f64 = 0.25;
        const WORDS: [[&str; 2]; 4] = [
            ["unhappy", "pleased"],
            ["wary", "trusting"],
            ["", "having a hard time"],
            ["", "in a hurry"],
        ];
        let notable = self
            .levels()
            .into_iter()
            .zip(WORDS)
            .filter(|(level, _)| level.get().abs() >= NOTABLE);
        notable
            .map(|(level, words)| words[usize::from(level.0 > 0)])
            .collect()
    }
}

impl fmt::Display for Emotion {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let told = EMOTIONS
            .iter()
            .zip(self.levels())
            .enumerate()
            .filter(|(at, (_, level))| *at == 0 || level.0 != 0);
        formatter.write_str(
            &told
                .map(|(_, (name, level))| format!("{name} {level}"))
                .collect::<Vec<_>>()
                .join(", "),
        )
    }
}

/// Each point of either curve gets what the other half felt then.
pub(super) fn unite(own: &mut VecDeque<CurvePoint>, other: VecDeque<CurvePoint>) {
    let with = |point: &CurvePoint, half: &VecDeque<CurvePoint>| {
        let felt = half
            .iter()
            .rfind(|it| it.at <= point.at)
            .map(|it| it.emotion.faded(point.at.since(it.at)));
        CurvePoint {
            emotion: point.emotion.plus(felt.unwrap_or_default()),
            ..point.clone()
        }
    };
    let mut points: Vec<_> = own
        .iter()
        .map(|it| with(it, &other))
        .chain(other.iter().map(|it| with(it, own)))
        .collect();
    points.sort_by_key(|it| it.at);
    *own = points
        .split_off(points.len().saturating_sub(crate::frozen::CURVE_POINTS_MAX))
        .into();
}
