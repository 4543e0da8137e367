//! The facts of care, and what they do to the state.

use std::collections::VecDeque;

use journey_model::Detector;
use journey_types::{DefinitionVersion, InstanceNumber, JourneyId, TimeSpan, Timestamp};

use super::{CareCounts, CurvePoint, DetectorHit, IntentScore, Struggles, UnscoredReason};
use crate::kernel::stored_constants::{CURVE_POINTS_MAX, DETECTOR_HITS_MAX};
use crate::kernel::{Change, Count, CustomerState, FactMeta};

/// A change to the customer's care state.
#[derive(Debug, Clone, PartialEq)]
pub enum CareFact {
    /// A signal changed the emotion.
    Felt(Box<CurvePoint>),
    /// A detector counts an event.
    Sighted {
        /// The detector.
        detector: Detector,
        /// The stored details of the event.
        sighting: DetectorHit,
    },
    /// The customer left a page.
    Dwelt {
        /// The page.
        page: String,
        /// The dwell time.
        span: TimeSpan,
    },
    /// Replaces the struggles and their evidence.
    StrugglesSet(Box<Struggles>),
    /// The timeline entry for the start or end of a struggle.
    StruggleReported {
        /// Whether the struggle began rather than ended.
        has_begun: bool,
        /// Where and why.
        words: String,
        /// The instance that the struggle pauses, if the entry reports a pause.
        pauses: Option<InstanceNumber>,
    },
    /// An intent score changed.
    IntentSet {
        /// The intent's name.
        name: String,
        /// The new score; `None` removes the intent.
        intent: Option<IntentScore>,
    },
    /// A turn's increments to a journey's care counts.
    Counted {
        /// The journey.
        journey: JourneyId,
        /// The journey version.
        version: DefinitionVersion,
        /// The increments.
        counts: CareCounts,
    },
    /// A text waits for the scorer. Follows the fact that emitted its call.
    TextQueued {
        /// The instance number that the call has used.
        instance: InstanceNumber,
        /// The time of the text's event.
        occurred_at: Timestamp,
    },
    /// The scorer returned a score. The signal and the event `text_scored` follow.
    TextScored {
        /// The time of the text's event.
        occurred_at: Timestamp,
    },
    /// A text will never get a score.
    TextUnscored {
        /// The time of the text's event.
        occurred_at: Timestamp,
        /// Why.
        reason: UnscoredReason,
        /// The scorer's error or the defect of its result; otherwise empty.
        detail: String,
    },
}

impl CareFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        let changing = FactMeta::new().changing(Change::Care);
        match self {
            Self::Felt(point) => changing.payload(&point.signal),
            // Conditions read page views directly, but other sightings only once they are evidence.
            Self::Sighted { detector, sighting } if *detector == Detector::BackAndForth => {
                changing.payload(&sighting.about)
            }
            Self::Sighted { sighting, .. } => FactMeta::new().payload(&sighting.about),
            Self::StrugglesSet(struggles) => changing.payload(struggles),
            Self::IntentSet { name, .. } => changing.payload(name),
            Self::TextQueued { .. } | Self::TextScored { .. } => changing,
            // These are routine, and would push other entries out of the timeline.
            Self::TextUnscored {
                reason: UnscoredReason::NoScorer | UnscoredReason::Imported,
                ..
            } => changing,
            Self::TextUnscored { detail, .. } => changing.shown().payload(detail),
            Self::Dwelt { page, .. } => FactMeta::new().payload(page),
            Self::StruggleReported { words, pauses, .. } => pauses
                .map_or(FactMeta::new().shown(), |it| FactMeta::new().shown_for(it))
                .payload(words),
            Self::Counted {
                journey,
                version,
                counts,
            } => FactMeta::new().counting(journey, *version, Count::Care(counts)),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let care = &mut state.care;
        match self {
            Self::Felt(point) => keep_latest(&mut care.curve, point, CURVE_POINTS_MAX),
            Self::Sighted { detector, sighting } => keep_latest(
                care.sightings.entry(*detector).or_default(),
                sighting,
                DETECTOR_HITS_MAX,
            ),
            Self::StrugglesSet(struggles) => care.struggles.clone_from(struggles),
            Self::IntentSet {
                name,
                intent: Some(intent),
            } => drop(care.intents.insert(name.clone(), intent.clone())),
            Self::IntentSet { name, intent: None } => drop(care.intents.remove(name)),
            Self::TextQueued {
                instance,
                occurred_at,
            } => {
                care.add_unscored_text(*occurred_at, state.stamp);
                state.next_instance = instance.next();
            }
            Self::TextScored { occurred_at } => care.remove_unscored_text(*occurred_at),
            Self::TextUnscored {
                occurred_at,
                reason,
                ..
            } => {
                if !reason.follows_call() {
                    care.add_unscored_text(*occurred_at, state.stamp);
                }
            }
            Self::Dwelt { .. } | Self::StruggleReported { .. } | Self::Counted { .. } => {}
        }
    }
}

fn keep_latest<T: Clone>(list: &mut VecDeque<T>, newest: &T, n_max: usize) {
    list.drain(..(list.len() + 1).saturating_sub(n_max));
    list.push_back(newest.clone());
}
