//! Emotions, struggles and intents.

use journey_customer::insight::{
    Care, CareCounts, CareFact, CurvePoint, DetectorHit, Emotion, Episode, Evidence, IntentScore,
    LastError, Level, NextMove, OutcomeCase, StepCare, Struggles, SurveyCounts, UnscoredReason,
};
use journey_model::Detector;

use crate::wire::field::Plain;
use crate::wire::message::{kinds, message};
use crate::wire::{Fault, Wire, Writer};

impl Plain for Level {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        self.0.put(number, out);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        i64::take(wire).map(Self)
    }

    fn implied() -> Option<Self> {
        Some(Self(0))
    }

    fn is_implied(&self) -> bool {
        self.0 == 0
    }
}

kinds! { CareFact as "Fact" {
    newtypes {
        86 => Felt,
        89 => StrugglesSet,
    }
    structs {
        87 => Sighted as "Sighted" {
            1 => detector,
            2 => sighting,
        },
        300 => TextQueued as "TextQueued" {
            1 => instance,
            2 => occurred_at,
        },
        301 => TextScored as "TextScored" {
            1 => occurred_at,
        },
        302 => TextUnscored as "TextUnscored" {
            1 => occurred_at,
            2 => reason,
            3 => detail,
        },
        88 => Dwelt as "Dwelt" {
            1 => page,
            2 => span,
        },
        90 => StruggleReported as "StruggleTold" {
            1 => has_begun,
            2 => words,
            3 => pauses,
        },
        91 => IntentSet as "IntentSet" {
            1 => name,
            2 => intent,
        },
        92 => Counted as "CareCounted" {
            1 => journey,
            2 => version,
            3 => counts,
        },
    }
}}

kinds! { Detector as "Detector" {
    units {
        1 => RepeatedFailure,
        2 => RageClicks,
        3 => ErrorCodes,
        4 => ChannelHopping,
        5 => NegativeText,
        6 => NoProgress,
        7 => BackAndForth,
        8 => LongDwell,
        310 => FailedPayment,
        311 => ErrorThenSupport,
        312 => ErrorThenExit,
    }
}}

kinds! { UnscoredReason as "UnscoredReason" {
    units {
        1 => NoScorer,
        2 => Imported,
        3 => BacklogFull,
        4 => Declined,
        5 => InvalidResult,
        6 => Failed,
        7 => Expired,
    }
}}

message! { Emotion as "Emotion" {
    1 => valence,
    2 => trust,
    3 => effort,
    4 => urgency,
}}

message! { CurvePoint as "CurvePoint" {
    1 => at,
    2 => signal,
    3 => source,
    4 => confidence,
    5 => change,
    6 => emotion,
}}

message! { DetectorHit as "Sighting" {
    1 => at,
    2 => about,
    3 => channel,
}}

message! { Struggles as "Struggles" {
    1 => evidence,
    2 => episodes,
    3 => contagions,
    4 => progress_due_at,
    5 => recheck_at,
    310 => last_error,
    311 => cases,
}}

message! { LastError as "LastError" {
    1 => event,
    2 => at,
    3 => journeys,
    4 => support_until,
    5 => exit_due_at,
}}

message! { OutcomeCase as "OutcomeCase" {
    1 => outcome,
    2 => shape,
    3 => closes_at,
    4 => signals,
    5 => risk_per_mille,
    6 => is_decided,
}}

message! { Evidence as "Evidence" {
    1 => at,
    2 => detector,
    3 => about,
    4 => weight,
    5 => journeys,
}}

message! { Episode as "Episode" {
    1 => journey,
    2 => since,
    3 => next_move,
}}

message! { IntentScore as "IntentScore" {
    1 => score,
    2 => evidence,
}}

message! { CareCounts as "CareCounts" {
    1 => steps,
    2 => next_moves,
}}

message! { StepCare as "StepCare" {
    1 => n_signals,
    2 => sum,
    3 => n_struggles,
    4 => surveys,
}}

message! { SurveyCounts as "SurveyCounts" {
    1 => n_answers,
    2 => sum,
    3 => n_expecting,
    4 => gap_sum,
}}

message! { NextMove as "NextMove" {
    1 => n_recovered,
    2 => n_faded,
}}

message! { Care as "Care" {
    1 => curve,
    2 => struggles,
    3 => sightings,
    4 => intents,
    300 => unscored_texts,
}}
