//! Customer experience signals: emotion, struggle, hesitation and intent.
//!
//! All scores decay. Each is stored as a [`Level`] with a timestamp. `decide` computes new values
//! and facts carry them, so decay alone causes no writes.

mod counts;
mod detectors;
pub(crate) mod dwell;
pub(crate) mod episodes;
pub(crate) mod fact;
pub(crate) mod signals;
mod struggle;
pub(crate) mod text_scoring;
mod texts;

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use journey_expression::CareField;
use journey_model::{CareRules, Detector, EMOTIONS};
use journey_types::{EventName, SourceName, TimeSpan, Timestamp, Value};

pub use self::counts::{CareCounts, NextMove, StepCare, SurveyCounts};
pub use self::struggle::{Episode, Evidence, LastError, Struggles};
pub use self::texts::UnscoredReason;
use crate::kernel::limits::{INTENT_SCORE_MIN, VISIT_GAP_MAX};
use crate::kernel::stored_constants::CURVE_POINTS_MAX;
use crate::kernel::{Empty, Measure, MeasureInMemory, RECORD_SIZE_BYTES};

/// The half-life in hours and the minimum of each of the [`EMOTIONS`].
const DIMENSIONS: [(i64, f64); 4] = [(72, -1.0), (720, -1.0), (24, 0.0), (6, 0.0)];

/// The care part of a customer's state.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Care {
    /// The latest signals, each with the emotion after it; the oldest first.
    pub curve: VecDeque<CurvePoint>,
    /// Struggles and their evidence.
    pub struggles: Struggles,
    /// The latest events that each detector counts, the oldest first; pages under `back_and_forth`.
    pub sightings: BTreeMap<Detector, VecDeque<DetectorHit>>,
    /// Intent scores by name.
    pub intents: BTreeMap<String, IntentScore>,
    /// When the recent texts without a score occurred, oldest first.
    pub unscored_texts: Vec<Timestamp>,
}

/// A number from −1 to 1, in ten-thousandths.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Level(pub i64);

/// An event that a detector counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DetectorHit {
    /// When it occurred.
    pub at: Timestamp,
    /// The failure, target, topic or page.
    pub about: String,
    /// The channel, for detectors that count channels. For a page, empty if `about` is an event
    /// name instead.
    pub channel: String,
}

/// An intent as of its last evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IntentScore {
    /// From 0 to 1.
    pub score: Level,
    /// The latest events that changed the score, oldest first.
    pub evidence: VecDeque<(Timestamp, EventName)>,
}

impl Level {
    const WHOLE: f64 = 10_000.0;

    /// Clamps and rounds a number to the nearest level.
    #[must_use]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "it is whole and small by then"
    )]
    pub fn of(number: f64) -> Self {
        Self((number.clamp(-1.0, 1.0) * Self::WHOLE).round() as i64)
    }

    /// As a number.
    #[must_use]
    pub fn get(self) -> f64 {
        self.0 as f64 / Self::WHOLE
    }

    /// The level after exponential decay over `age`.
    #[must_use]
    pub fn decayed(self, age: TimeSpan, half_life: TimeSpan) -> Self {
        Self::of(self.get() * (-(age.ms().max(0) as f64) / half_life.ms() as f64).exp2())
    }
}

impl fmt::Display for Level {
    /// Rounds to two decimals for display.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hundredths = (self.0.abs() + 50) / 100;
        let sign = if self.0 < 0 && hundredths > 0 {
            "-"
        } else {
            ""
        };
        write!(
            formatter,
            "{sign}{}.{:02}",
            hundredths / 100,
            hundredths % 100
        )
    }
}

impl Care {
    /// The emotion at an instant.
    #[must_use]
    pub fn emotion(&self, now: Timestamp) -> Emotion {
        self.curve
            .back()
            .map(|last| last.emotion.decayed(now.since(last.at)))
            .unwrap_or_default()
    }

    /// The score of an intent; 0 once it has expired.
    #[must_use]
    pub fn intent(&self, name: &str, half_life: TimeSpan, now: Timestamp) -> Level {
        let faded = self.intents.get(name).and_then(|it| {
            Some(
                it.score
                    .decayed(now.since(it.evidence.back()?.0), half_life),
            )
        });
        faded
            .filter(|it| it.get() >= INTENT_SCORE_MIN)
            .unwrap_or_default()
    }

    /// The pages of the visit in progress at `next_at`, newest first.
    fn visit(&self, mut next_at: Timestamp) -> impl Iterator<Item = &DetectorHit> + Clone {
        let pages = self
            .sightings
            .get(&Detector::BackAndForth)
            .into_iter()
            .flatten()
            .rev();
        pages.take_while(move |page| {
            std::mem::replace(&mut next_at, page.at).since(page.at) <= VISIT_GAP_MAX
        })
    }

    /// The value of a care field in a condition at `now`.
    #[must_use]
    pub fn read(&self, field: CareField, rules: &CareRules, now: Timestamp) -> Value {
        let number = |level: Level| Value::Double(level.get());
        let mut visit = self.visit(now);
        let page = visit.next();
        let returns = visit
            .clone()
            .filter(|it| Some(&it.about) == page.map(|page| &page.about));
        let seconds = |earlier: Option<&DetectorHit>| {
            Value::Int(
                page.zip(earlier)
                    .map_or(0, |(page, it)| page.at.since(it.at).ms() / 1_000),
            )
        };
        match field {
            CareField::Valence | CareField::Trust | CareField::Effort | CareField::Urgency => {
                number(self.emotion(now).levels()[field as usize])
            }
            CareField::Unknown => Value::Bool(self.n_unscored_texts(now) > 0),
            CareField::Score => number(self.struggles.score(None, now)),
            CareField::Reasons => Value::List(
                self.struggles
                    .reasons(None, now)
                    .iter()
                    .map(|it| Value::text(it.word()))
                    .collect(),
            ),
            CareField::Active => Value::Bool(!self.struggles.episodes.is_empty()),
            CareField::Journeys => Value::List(
                self.struggles
                    .journeys()
                    .map(|it| Value::text(it.as_str()))
                    .collect(),
            ),
            CareField::Risk => {
                let names = rules.bad_outcomes.keys();
                let risk = |name: &str| self.struggles.risk(name, rules, now).unwrap_or_default();
                Value::Map(
                    names
                        .map(|it| (it.clone(), Value::Double(risk(it))))
                        .collect(),
                )
            }
            CareField::Page => Value::text(page.map_or("", |it| &it.about)),
            CareField::Returns => Value::Int(returns.map(|_| 1).sum()),
            CareField::Seconds => seconds(returns.last()),
            CareField::Dwell => seconds(visit.next()),
            CareField::Intent => Value::Map(
                rules
                    .intents
                    .iter()
                    .map(|(name, rule)| {
                        (name.clone(), number(self.intent(name, rule.half_life, now)))
                    })
                    .collect(),
            ),
        }
    }

    /// Merges the state of another customer into this one.
    pub(crate) fn merge_from(&mut self, other: Self) {
        merge_from(&mut self.curve, other.curve);
        self.struggles.merge_from(other.struggles);
        self.add_unscored_texts(other.unscored_texts);
        for (detector, sightings) in other.sightings {
            let own = self.sightings.entry(detector).or_default();
            own.extend(sightings);
            own.make_contiguous().sort_by_key(|it| it.at);
        }
        for (name, intent) in other.intents {
            if self
                .intents
                .get(&name)
                .is_none_or(|own| own.evidence.back() < intent.evidence.back())
            {
                self.intents.insert(name, intent);
            }
        }
    }
}

/// Binary search for the first instant in `(from, to]` from which `holds` is true. It must be true
/// at `to`.
pub(crate) fn first_instant(
    mut from: Timestamp,
    mut to: Timestamp,
    holds: impl Fn(Timestamp) -> bool,
) -> Timestamp {
    while to.since(from).ms() > 1 {
        let middle = from.plus(TimeSpan::from_ms(to.since(from).ms() / 2));
        *(if holds(middle) { &mut to } else { &mut from }) = middle;
    }
    to
}

impl Empty for Care {
    const EMPTY: &'static Self = &Self {
        curve: VecDeque::new(),
        struggles: Struggles {
            evidence: Vec::new(),
            episodes: Vec::new(),
            contagions: BTreeMap::new(),
            progress_due_at: None,
            recheck_at: None,
            last_error: None,
            cases: Vec::new(),
        },
        sightings: BTreeMap::new(),
        intents: BTreeMap::new(),
        unscored_texts: Vec::new(),
    };
}

impl Measure for Care {
    fn size_bytes(&self) -> usize {
        let points = self
            .curve
            .iter()
            .map(|it| it.signal.len() + it.source.as_str().len());
        let sightings = self
            .sightings
            .values()
            .flatten()
            .map(|it| it.about.len() + it.channel.len());
        let intents = self
            .intents
            .values()
            .flat_map(|it| &it.evidence)
            .map(|(_, event)| event.as_str().len());
        points
            .chain(sightings)
            .chain(intents)
            .map(|texts| RECORD_SIZE_BYTES + texts)
            .sum::<usize>()
            + self.struggles.size_bytes()
            + size_of_val(self.unscored_texts.as_slice())
    }
}

impl MeasureInMemory for Care {
    fn memory_size_bytes(&self) -> usize {
        // Lists grow by doubling.
        3 * self.size_bytes()
    }
}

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
    fn of(numbers: [f64; 4]) -> Self {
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
    pub fn decayed(self, age: TimeSpan) -> Self {
        Self::of(std::array::from_fn(|at| {
            self.levels()[at]
                .decayed(age, TimeSpan::from_hours(DIMENSIONS[at].0))
                .get()
        }))
    }

    fn plus(self, change: Self) -> Self {
        Self::of(std::array::from_fn(|at| {
            (self.levels()[at].get() + change.levels()[at].get()).max(DIMENSIONS[at].1)
        }))
    }

    /// A word for each dimension that is far enough from zero.
    fn notable_labels(self) -> Vec<&'static str> {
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
fn merge_from(own: &mut VecDeque<CurvePoint>, other: VecDeque<CurvePoint>) {
    let with = |point: &CurvePoint, half: &VecDeque<CurvePoint>| {
        let felt = half
            .iter()
            .rfind(|it| it.at <= point.at)
            .map(|it| it.emotion.decayed(point.at.since(it.at)));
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
        .split_off(points.len().saturating_sub(CURVE_POINTS_MAX))
        .into();
}
