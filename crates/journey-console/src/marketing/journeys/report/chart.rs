//! Charts of time series, rendered on the server.
//!
//! The SVG stretches to the width of the page. The labels are HTML, so that they keep their size.

use std::fmt::Write as _;

use jiff::civil::Date;
use journey_types::Amount;
use journey_types::report::{Metric, UtcDay};
use maud::{Html, html};

use super::tables::{metric_title, number};

/// The height of the SVG's coordinate system. Each bucket is one unit wide.
const HEIGHT: f64 = 100.0;
/// The number of intervals that the vertical axis aims for.
const N_TICKS: i128 = 4;
/// Above this number of buckets, a bucket is too narrow for a tooltip.
const TOOLTIPS_MAX: usize = 400;
/// Above this number of buckets, the dots of a line would overlap on a phone.
const DOTS_MAX: usize = 31;
/// Maximum number of labels on the time axis. More would overlap on a phone.
const TIME_LABELS_MAX: usize = 6;

/// A bar chart of one series, or a line chart of several.
#[derive(Debug)]
pub(super) struct Chart<'a> {
    pub(super) title: &'a str,
    /// The name of each bucket.
    pub(super) times: &'a [String],
    /// The metric, the number of the color, and one value per bucket.
    pub(super) series: Vec<(Metric, usize, &'a [i64])>,
}

/// A vertical axis that includes 0, with ticks at round numbers.
#[derive(Debug, PartialEq, Eq)]
struct Axis {
    low: i128,
    high: i128,
    step: i128,
}

impl Axis {
    fn of(values: impl Iterator<Item = i64>, step_min: i128) -> Self {
        let (low, high) = values.fold((0, 0), |(low, high), it| (it.min(low), it.max(high)));
        let (low, high) = (i128::from(low), i128::from(high));
        let powers = std::iter::successors(Some(step_min), |it| it.checked_mul(10));
        let mut steps = powers.flat_map(|power| [power, 2 * power, 5 * power]);
        let step = steps.find(|step| step * N_TICKS >= high - low);
        let step = step.unwrap_or(step_min);
        let low = low.div_euclid(step) * step;
        let high = (-(-high).div_euclid(step) * step).max(low + step);
        Self { low, high, step }
    }

    /// The ticks from top to bottom.
    fn ticks(&self) -> impl Iterator<Item = i128> {
        (0..=(self.high - self.low) / self.step).map(|n| self.high - n * self.step)
    }

    fn y(&self, value: i128) -> String {
        let share = (self.high - value) as f64 / (self.high - self.low) as f64;
        format!("{:.1}", share * HEIGHT)
    }
}

/// Short labels at equal distances, with the index of their bucket: `Jan 5`, or `09:00` if the
/// buckets are the hours of one day.
fn time_labels(times: &[String]) -> Vec<(usize, String)> {
    let day_of = |time: &str| time.get(.."2026-01-05".len())?.parse::<Date>().ok();
    let is_hourly = times.first().is_some_and(|it| it.contains(' '));
    let is_one_day = times.first().map(|it| day_of(it)) == times.last().map(|it| day_of(it));
    let mut distance = times.len().div_ceil(TIME_LABELS_MAX).max(1);
    if is_hourly && !is_one_day {
        distance = distance.next_multiple_of(UtcDay::N_HOURS);
    }
    let label = |time: &String| match time.split_once(' ') {
        Some((_, hour)) if is_one_day => hour.to_owned(),
        Some(_) | None => {
            day_of(time).map_or_else(|| time.clone(), |it| it.strftime("%b %-d").to_string())
        }
    };
    // The last day has a label, because it is usually today.
    let first = if is_hourly {
        0
    } else {
        times.len().saturating_sub(1) % distance
    };
    let picked = times.iter().enumerate().skip(first).step_by(distance);
    picked.map(|(idx, time)| (idx, label(time))).collect()
}

impl Chart<'_> {
    pub(super) fn draw(&self) -> Html {
        let metric = self.series.first().map_or(Metric::Entered, |it| it.0);
        let step_min = if metric.is_amount() {
            Amount::CENT.micros()
        } else {
            1
        };
        let values = self.series.iter().flat_map(|it| it.2.iter().copied());
        let axis = Axis::of(values, step_min);
        let width = self.times.len();
        let tick_text = |tick| number(metric, tick).trim_end_matches(".00").to_owned();
        html! { figure.chart {
            figcaption {
                b { (self.title) }
                @for (metric, color, _) in &self.series {
                    @if self.series.len() > 1 || metric_title(*metric) != self.title {
                        span class={ "key color" (color) } { (metric_title(*metric)) }
                    }
                }
            }
            div.ticks aria-hidden="true" { @for tick in axis.ticks() { span { (tick_text(tick)) } } }
            svg viewBox={ "0 0 " (width) " " (HEIGHT) } preserveAspectRatio="none" role="img"
                aria-label={ (self.title) " over time. The data table has the numbers." } {
                @for tick in axis.ticks() {
                    path.grid.zero[tick == 0] d={ "M0 " (axis.y(tick)) "H" (width) } {}
                }
                @for (_, color, values) in &self.series {
                    g class={ "color" (color) } { (self.marks(values, &axis)) }
                }
                @if width <= TOOLTIPS_MAX { @for idx in 0..width {
                    rect.bucket x=(idx) width="1" height=(HEIGHT) { title { (self.tooltip(idx)) } }
                } }
            }
            svg.times aria-hidden="true" { @for (idx, label) in time_labels(self.times) {
                text x=(format!("{:.2}%", (idx as f64 + 0.5) * 100.0 / width as f64)) y="12" { (label) }
            } }
        } }
    }

    fn marks(&self, values: &[i64], axis: &Axis) -> Html {
        let path = |point: &dyn Fn(usize, &str) -> String| {
            let points = values.iter().enumerate();
            let points = points.map(|(idx, value)| point(idx, &axis.y((*value).into())));
            points.collect::<String>()
        };
        let zero = axis.y(0);
        let command = |idx| if idx == 0 { 'M' } else { 'L' };
        html! { @if self.series.len() == 1 {
            path.bars d=(path(&|idx, y| format!("M{idx}.1 {zero}V{y}h.8V{zero}z"))) {}
        } @else {
            path.line d=(path(&|idx, y| format!("{}{idx}.5 {y}", command(idx)))) {}
            @if values.len() <= DOTS_MAX {
                path.line.dots d=(path(&|idx, y| format!("M{idx}.5 {y}h0"))) {}
            }
        } }
    }

    fn tooltip(&self, idx: usize) -> String {
        let mut text = self.times[idx].clone();
        for (metric, _, values) in &self.series {
            let value = number(*metric, values[idx].into());
            write!(text, "\n{}: {value}", metric_title(*metric)).expect("a string has room");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_axis_has_round_ticks_and_includes_zero() {
        let ticks = |values: &[i64]| Vec::from_iter(Axis::of(values.iter().copied(), 1).ticks());
        assert_eq!(ticks(&[0]), [1, 0]);
        assert_eq!(ticks(&[3, 2]), [3, 2, 1, 0]);
        assert_eq!(ticks(&[730]), [800, 600, 400, 200, 0]);
        assert_eq!(ticks(&[-120, 510]), [600, 400, 200, 0, -200]);
        assert_eq!(ticks(&[-7]), [0, -2, -4, -6, -8]);
        assert!(ticks(&[i64::MIN, i64::MAX]).len() <= 6);
    }

    #[test]
    fn the_time_axis_has_labels_at_equal_distances() {
        let labels = |times: Vec<String>| {
            let labels = time_labels(&times).into_iter();
            Vec::from_iter(labels.map(|(idx, label)| format!("{idx}={label}"))).join(" ")
        };
        let days = (1..=14).map(|day| format!("2026-01-{day:02}"));
        let hours = |n| (0..n).map(|it| format!("2026-01-0{} {:02}:00", it / 24 + 1, it % 24));
        assert_eq!(
            labels(days.collect()),
            "1=Jan 2 4=Jan 5 7=Jan 8 10=Jan 11 13=Jan 14"
        );
        assert_eq!(
            labels(hours(9).collect()),
            "0=00:00 2=02:00 4=04:00 6=06:00 8=08:00"
        );
        assert_eq!(labels(hours(48).collect()), "0=Jan 1 24=Jan 2");
    }

    #[test]
    fn a_refund_is_drawn_below_zero() {
        let chart = Chart {
            title: "Revenue",
            times: &["2026-01-05".to_owned(), "2026-01-06".to_owned()],
            series: vec![(Metric::Revenue, 0, &[1_500_000_000, -499_995_000])],
        };
        let drawn = chart.draw().into_string();
        assert!(
            drawn.contains("M0.1 75.0V0.0h.8V75.0zM1.1 75.0V100.0h.8"),
            "{drawn}"
        );
        assert!(drawn.contains("2026-01-06\nGoal value: -500.00"), "{drawn}");
    }
}
