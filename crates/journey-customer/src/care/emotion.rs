//! An emotion as a fold over signals: `x ← clamp(x·2^(−Δt/h) + w·v)`.

use std::collections::VecDeque;
use std::fmt;

use journey_model::EMOTIONS;
use journey_types::{SourceName, TimeSpan, Timestamp};

use super::Level;

/// The half-life in hours and the minimum of each of the [`EMOTIONS`].
const DIMENSIONS: [(i64, f64); 4] = [(72, -1.0), (720, -1.0), (24, 0.0), (6, 0.0)];

/// A customer's emotion, or the change that a signal makes to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Emotion {
    /// How positive or negative the customer feels.
    pub valence: Level,
    /// Trust.
    pub trust: Level,
    /// Perceived effort.
    pub effort: Level,
    /// Time pressure.
    pub urgency: Level,
}

/// A signal, and the emotion after it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CurvePoint {
    /// When the signal was ingested.
    pub at: Timestamp,
    /// The event, or the detector.
    pub signal: String,
    /// The source of the signal.
    pub source: SourceName,
    /// The source's confidence.
    pub confidence: Level,
    /// The change in emotion.
    pub change: Emotion,
    /// The resulting emotion.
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

    /// The emotion after decay over `age`.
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

/// Merges two curves. Each point adds the other curve's emotion at that time.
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
