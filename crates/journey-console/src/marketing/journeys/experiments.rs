//! What the holdout and the experiments of a journey have shown: plots, with the words of the API.

use std::collections::BTreeSet;

use journey_client::wire::arm_comparison::Verdict;
use journey_client::wire::{ArmComparison, ArmResults, ExperimentResults};
use journey_model::GlobalHoldout;
use journey_types::report::Dimension;
use maud::{Html, html};

use super::report::Rates;
use crate::widgets::format::{count, share};

/// Nothing where nothing is compared.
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

fn arms(arms: &[ArmResults], is_global: bool) -> Html {
    let goals: BTreeSet<&String> = arms.iter().flat_map(|arm| arm.goals.keys()).collect();
    let has_value = arms.iter().any(|arm| arm.value_squares > 0.0);
    html! {
        div.scroll tabindex="0" { table {
            thead { tr {
                th scope="col" { @if is_global { "Group" } @else { "Variant" } }
                th.n scope="col" { "Customers" }
                @if !is_global { th.n scope="col" { "Messages" } }
                @for goal in &goals { th scope="col" { "Goal: " (goal) } }
                @if has_value { th.n scope="col" { "Revenue" } th.n scope="col" { "Per customer" } }
            } }
            tbody { @for arm in arms { tr {
                th scope="row" { (arm.arm.replace('_', " ")) }
                td.n { (count(arm.people)) }
                @if !is_global { td.n { (count(arm.messages)) } }
                @for goal in &goals { td { (rate(arm, goal, arms)) } }
                @if has_value {
                    td.n { (format!("{:.2}", arm.value)) }
                    td.n { (format!("{:.2}", arm.value_per_customer)) }
                }
            } } }
        } }
    }
}

/// Pixels of the longest bar, and of the half of an axis.
const BAR_WIDTH: f64 = 120.0;

/// The share of an arm that reached a goal, beside the best of all arms.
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

#[expect(clippy::cast_precision_loss, reason = "drawn some pixels wide")]
fn ratio(part: u64, whole: u64) -> f64 {
    part as f64 / whole.max(1) as f64
}

/// What an axis has to hold, so that all comparisons by one goal can be held against one another.
fn extent(comparison: &ArmComparison, all: &[ArmComparison]) -> f64 {
    let alike = all.iter().filter(|it| it.goal == comparison.goal);
    let ends = alike.flat_map(|it| [it.low, it.high, it.difference]);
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

/// Keeps what lies at the end of an axis whole, in pixels.
const MARGIN: f64 = 6.0;
