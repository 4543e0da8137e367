//! Branches, trials, habits and sums.

use journey_customer::insight::{Habit, Learning, LearningFact, ModelKey, Sums, Trial};
use journey_customer::journeys::BranchFact;

use journey_customer::insight::Purchases;

use crate::wire::message::{kinds, message, shared};

shared!(Trial);

kinds! { BranchFact as "Fact" {
    structs {
        93 => Forked as "Forked" {
            1 => branch,
            2 => parent,
            3 => step,
        },
        94 => Joined as "Joined" {
            1 => branch,
            2 => left,
            3 => was_parked,
        },
    }
}}

kinds! { LearningFact as "Fact" {
    newtypes {
        97 => Closed,
        98 => Unlearned,
        102 => Asked,
    }
    structs {
        95 => Opened as "TrialOpened" {
            1 => trial,
            2 => reason,
        },
        96 => Marked as "TrialMarked" {
            1 => id,
            2 => reward,
            3 => is_harmed,
        },
        320 => PurchasesCounted as "PurchasesCounted" {
            1 => before,
            2 => after,
        },
        99 => HabitSet as "HabitSet" {
            1 => name,
            2 => habit,
        },
    }
}}

message! { Trial as "Trial" {
    1 => id,
    2 => subject,
    3 => arm,
    4 => shape,
    5 => features,
    6 => propensity,
    7 => foreseen,
    8 => inputs,
    9 => instance,
    10 => rewarded_by,
    11 => closes_at,
    12 => reward,
    13 => is_harmed,
    310 => signals,
}}

message! { Habit as "Habit" {
    1 => at,
    2 => sent,
    3 => responses,
}}

message! { Learning as "Learning" {
    1 => open,
    2 => taught,
    3 => habits,
    4 => asked,
    240 => global_holdout,
    320 => purchases,
}}

message! { Purchases as "Purchases" {
    1 => shape,
    2 => count,
    3 => first,
    4 => last,
    5 => total,
    6 => squares,
    7 => awaits_model_since,
}}

message! { ModelKey as "ModelKey" {
    1 => workspace,
    2 => shape,
    3 => name,
}}

message! { Sums as "Sums" {
    1 => at,
    2 => terms,
}}
