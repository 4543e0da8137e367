//! The results of a journey's holdout and A/B tests, as tables and plots.

use std::collections::BTreeSet;

use journey_client::wire::arm_comparison::Verdict;
use journey_client::wire::{ArmComparison, ArmResults, ExperimentResults};
use journey_model::GlobalHoldout;
use journey_types::report::Dimension;
use maud::{Html, html};

use super::report::Rates;
use crate::widgets::format::{count, share};
use crate::widgets::table::Table;

/// Empty for a journey without a holdout or an experiment.
pub(super) fn section(experiments: &[ExperimentResults], arm_rates: &Rates) -> Html {
    html! {
        @for experiment in experiments {
            section.experiment {
                h2 {
                    @match &*experiment.step { "" => "Holdout", step => { "A/B test " (step) } }
                    @if experiment.is_over { " " span.tag { "ended" } }
                }
                (details(experiment))
                @let rates = arm_rates.select(Dimension::Experiment, &experiment.step);
                @if !rates.is_empty() {
                    h3 { "Message rates" }
                    (rates.table(Dimension::Arm, "Variant", &|arm| html! { (arm.replace('_', " ")) }))
                    p.hint { "Shares of the messages that were sent after the split, in all phases of the test." }
                }
            }
        }
    }
}

/// The table and the comparisons of one experiment or holdout.
pub(crate) fn details(experiment: &ExperimentResults) -> Html {
    let is_global = experiment.step == GlobalHoldout::EXPERIMENT;
    html! {
        (arms(&experiment.arms, is_global))
        @for comparison in &experiment.comparisons {
            (interval(comparison, extent(comparison, &experiment.comparisons), is_global))
        }
    }
}

fn arms(arms: &[ArmResults], is_global: bool) -> Table<&ArmResults> {
    let goals: BTreeSet<&String> = arms.iter().flat_map(|arm| arm.goals.keys()).collect();
    let has_value = arms.iter().any(|arm| arm.value_squares > 0.0);
    let mut table = Table::of(arms)
        .key(if is_global { "Group" } else { "Variant" }, |it| {
            it.arm.replace('_', " ")
        })
        .number("Customers", |it| count(it.people))
        .when(!is_global, |table| {
            table.number("Messages", |it| count(it.messages))
        });
    for goal in goals {
        table = table.text(&format!("Goal: {goal}"), |it| rate(it, goal, arms));
    }
    table.when(has_value, |table| {
        table
            .number("Revenue", |it| format!("{:.2}", it.value))
            .number("Per customer", |it| format!("{:.2}", it.value_per_customer))
    })
}

/// The width of the longest bar, and of half an axis, in pixels.
const BAR_WIDTH: f64 = 120.0;

/// An arm's conversion rate, with a bar that is scaled to the best arm.
fn rate(arm: &ArmResults, goal: &String, arms: &[ArmResults]) -> Html {
    let reached = |arm: &ArmResults| arm.goals.get(goal).copied().unwrap_or(0);
    let best = arms.iter().map(|arm| ratio(reached(arm), arm.people));
    let best = best.fold(f64::MIN_POSITIVE, f64::max);
    let width = BAR_WIDTH * ratio(reached(arm), arm.people) / best;
    html! {
        svg.plot width=(BAR_WIDTH) height="10" aria-hidden="true" {
            rect.bar width=(format!("{width:.0}")) height="10" rx="2" {}
        }
        " " (share(reached(arm), arm.people)) " " span.quiet { "(" (count(reached(arm))) ")" }
    }
}

#[expect(
    clippy::cast_precision_loss,
    reason = "the result only sets the width of a bar"
)]
fn ratio(part: u64, whole: u64) -> f64 {
    part as f64 / whole.max(1) as f64
}

/// The range of an axis. All comparisons of one goal have the same scale.
fn extent(comparison: &ArmComparison, all: &[ArmComparison]) -> f64 {
    let of_goal = all.iter().filter(|it| it.goal == comparison.goal);
    let ends = of_goal.flat_map(|it| [it.low, it.high, it.difference]);
    ends.map(f64::abs).fold(f64::MIN_POSITIVE, f64::max)
}

/// The difference to the other arm with its bounds, on an axis with zero in its middle.
fn interval(comparison: &ArmComparison, extent: f64, is_global: bool) -> Html {
    let class = match comparison.verdict() {
        Verdict::Better => "good",
        Verdict::Worse => "bad",
        Verdict::Undecided | Verdict::Unspecified => "quiet",
    };
    let x = |value: f64| BAR_WIDTH + (BAR_WIDTH - MARGIN) * value / extent;
    let text = |x: f64| format!("{x:.1}");
    let (low, high) = (x(comparison.low), x(comparison.high));
    let is_known = comparison.low < comparison.high;
    html! {
        div.comparison {
            @if is_known {
                svg class={ "plot " (class) }
                    width=(2.0 * BAR_WIDTH) height="32" aria-hidden="true" {
                    line.axis x1="0" x2=(2.0 * BAR_WIDTH) y1="16" y2="16" {}
                    line.axis x1=(BAR_WIDTH) x2=(BAR_WIDTH) y1="2" y2="30" {}
                    text.zero x=(BAR_WIDTH + 4.0) y="9" { "0" }
                    rect.range x=(text(low)) y="10" width=(text(high - low)) height="12" rx="3" {}
                    circle.found cx=(text(x(comparison.difference))) cy="16" r="4" {}
                }
            }
            p {
                b { @match &*comparison.goal { "" => "Revenue", goal => (goal) } ": " }
                (comparison.text)
                @if let Some(lift) = comparison.lift.filter(|_| is_global || comparison.goal.is_empty()) {
                    br; b { @if comparison.goal.is_empty() { "Revenue lift: " } @else { "Lift: " } }
                    (format!("{:+.1} %", lift.percent)) " "
                    span.quiet { (format!("({:+.1} % to {:+.1} %)", lift.low, lift.high)) }
                }
            }
        }
    }
}

/// The space at both ends of an axis that keeps a marker from being clipped, in pixels.
const MARGIN: f64 = 6.0;
