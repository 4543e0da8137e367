//! Predicts purchases and their value from the table of [`super::purchases`].
//!
//! Purchases follow the BG/NBD model of Fader, Hardie and Lee (2005): each customer buys at an own
//! rate, and leaves after each repeat purchase with an own probability. Values follow the
//! Gamma-Gamma model, whose prediction is a weighted mean of the customer's and the workspace's
//! mean value. The weight is estimated from the variances within and between customers.

use std::collections::BTreeMap;
use std::fmt;

use journey_model::PurchasePolicy;
use journey_types::{TimeSpan, Timestamp};
use libm::lgamma;

use super::purchases::{N_CELL_TERMS, N_VALUE_TERMS, Purchases, VALUE_ROW, days};
use super::sums::Sums;

/// The minimum number of repeat buyers to distinguish slow buyers from churned ones.
const REPEAT_BUYERS_MIN: f64 = 50.0;
/// The model needs this many days of purchases to observe that customers leave.
const DAYS_MIN: f64 = 28.0;
/// A fit is reused until the number of purchases changes by this share, or for [`REFIT_AFTER`].
const REFIT_AT_CHANGE: f64 = 0.01;
const REFIT_AFTER: TimeSpan = TimeSpan::from_days(7);
/// The logarithms of typical parameters. A weak prior around them keeps a fit finite if the data
/// does not determine a parameter, for example if nobody has left.
const PRIOR_MEANS: [f64; 4] = [0.0, 3.0, 0.0, 1.0];
const PRIOR_VARIANCE: f64 = 9.0;
/// The least and the most purchases that the workspace's mean value counts for. The estimate is
/// noisy in a small workspace.
const MEAN_WEIGHTS: (f64, f64) = (0.25, 10.0);
/// Customers whose mean value is over 5 doublings above that of 95% of all customers do not affect
/// the predictions for others. Such a value is often a test order, or cents sent as whole units.
const USUAL_SHARE: f64 = 0.95;
const N_DOUBLINGS_MAX: usize = 5;
/// Bounds the time of a prediction. It allows two purchases a day over the longest horizon.
const FUTURE_PURCHASES_MAX: u32 = 10_000;

/// The search ends when the values at all vertices differ by less than this.
const TOLERANCE: f64 = 1e-4;
/// Bounds the time of a search. A purchase model needs a few hundred steps.
const STEPS_MAX: usize = 1_000;

/// The predictions for one customer.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct CustomerPrediction {
    /// The probability of no purchase within the policy's `churn_after`.
    pub churn_risk: f64,
    /// The expected number of purchases within the policy's `horizon`.
    pub expected_purchases: f64,
    /// Their expected value.
    pub expected_value: f64,
    /// The value of past purchases plus `expected_value`.
    pub lifetime_value: f64,
}

/// Why a customer has no prediction.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum NoPrediction {
    /// The customer has made no purchase.
    NoPurchase,
    /// The node has not received a model.
    NotLoaded,
    /// The workspace has too few purchases.
    TooLittleData {
        /// The customers with more than one purchase.
        repeat_buyers: f64,
        /// The days that the purchases cover.
        days: f64,
    },
}

impl fmt::Display for NoPrediction {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoPurchase => formatter.write_str("The customer has no purchase."),
            Self::NotLoaded => formatter.write_str("The model is loading. Try again shortly."),
            Self::TooLittleData {
                repeat_buyers,
                days,
            } => write!(
                formatter,
                "Too little data. The model needs {REPEAT_BUYERS_MIN} repeat buyers and \
                 {DAYS_MIN} days of purchases, and has {repeat_buyers} and {}.",
                days.floor()
            ),
        }
    }
}

/// The model of one workspace.
#[derive(Debug, Clone)]
pub(crate) struct PurchaseModel {
    pub(super) n_customers: f64,
    mean_value: f64,
    /// The number of purchases that `mean_value` counts for beside a customer's own.
    mean_weight: f64,
    pub(super) fit: Result<Fit, NoPrediction>,
}

/// The parameters of BG/NBD, with times in days.
#[derive(Debug, Clone, Copy)]
pub(super) struct Fit {
    /// `r` and `α` of the gamma distribution of rates; `a` and `b` of the beta distribution of the
    /// probability to leave.
    parameters: [f64; 4],
    n_purchases: f64,
    as_of: Timestamp,
}

/// The inputs of BG/NBD for one customer, or their means in one cell.
#[derive(Clone, Copy)]
struct Buyer {
    repeats: f64,
    /// Days from the first purchase to the last.
    span: f64,
    /// Days since the first purchase.
    age: f64,
}

impl Buyer {
    /// The logarithm of the odds that the customer has left.
    fn log_odds_of_leaving(self, [r, alpha, a, b]: [f64; 4]) -> f64 {
        if self.repeats == 0.0 {
            return f64::NEG_INFINITY;
        }
        let silence = ((alpha + self.age) / (alpha + self.span)).ln();
        (a / (b + self.repeats - 1.0)).ln() + (r + self.repeats) * silence
    }

    /// Without the terms that are the same for all customers.
    fn log_likelihood(self, parameters: [f64; 4]) -> f64 {
        let ([r, alpha, a, b], x) = (parameters, self.repeats);
        let odds = self.log_odds_of_leaving(parameters);
        let active = lgamma(r + x) + lgamma(b + x) - lgamma(a + b + x);
        active - (r + x) * (alpha + self.age).ln() + odds.max(0.0) + (-odds.abs()).exp().ln_1p()
    }

    /// The purchases expected of an active customer. Purchase `k + 1` happens if a negative
    /// binomial count exceeds `k` and the customer has stayed `k` times. Unlike the closed form,
    /// this series has no pole at `a = 1`.
    fn purchases_if_active(self, [r, alpha, a, b]: [f64; 4], horizon: f64) -> f64 {
        let (shape, share) = (r + self.repeats, horizon / (alpha + self.age + horizon));
        let mut log_exactly = shape * (-share).ln_1p();
        let (mut exceeds, mut stays, mut sum) = (1.0, 1.0, 0.0);
        for k in (0..FUTURE_PURCHASES_MAX).map(f64::from) {
            exceeds -= log_exactly.exp();
            if exceeds * stays < 1e-7 {
                break;
            }
            sum += exceeds * stays;
            log_exactly += (share * (shape + k) / (k + 1.0)).ln();
            stays *= (b + self.repeats + k) / (a + b + self.repeats + k);
        }
        sum
    }
}

impl PurchaseModel {
    /// Fits the model to the rows of a table, or reuses the fit of `previous` if it is recent.
    ///
    /// The observation ends at the newest purchase, not at the present. Otherwise, an import that
    /// ends last month would imply that all customers had churned.
    pub(super) fn of(table: &BTreeMap<String, Sums>, previous: Option<&Self>) -> Option<Self> {
        let values = table.get(VALUE_ROW)?;
        let numbers = values.numbers();
        let (value_cells, _) = numbers.as_chunks::<N_VALUE_TERMS>();
        let [n_customers, n, ..] = sum_of(value_cells);
        if n_customers < 1.0 {
            return None;
        }
        let (mean_value, mean_weight) = mean_value_and_weight(value_cells, n_customers);
        let known = previous.and_then(|it| it.fit.ok()).filter(|it| {
            (n - it.n_purchases).abs() < REFIT_AT_CHANGE * n
                && values.at.since(it.as_of) < REFIT_AFTER
        });
        let fit_anew = || {
            fit(&cells(table, values.at)).map(|parameters| Fit {
                parameters,
                n_purchases: n,
                as_of: values.at,
            })
        };
        Some(Self {
            n_customers,
            mean_value,
            mean_weight,
            fit: known.map_or_else(fit_anew, Ok),
        })
    }

    /// Probabilities and counts are rounded to four decimal places, and values to two.
    pub(super) fn predict(
        &self,
        purchases: &Purchases,
        policy: &PurchasePolicy,
        now: Timestamp,
    ) -> Result<CustomerPrediction, NoPrediction> {
        let parameters = self.fit?.parameters;
        let [r, alpha, ..] = parameters;
        let n = purchases.count as f64;
        let buyer = Buyer {
            repeats: n - 1.0,
            span: days(purchases.last.since(purchases.first)),
            age: days(now.since(purchases.first)),
        };
        let active = 1.0 / (1.0 + buyer.log_odds_of_leaving(parameters).exp());
        let exposure = alpha + buyer.age;
        let idle = (exposure / (exposure + days(policy.churn_after))).powf(r + buyer.repeats);
        let expected = active * buyer.purchases_if_active(parameters, days(policy.horizon));
        let value = (purchases.total + self.mean_weight * self.mean_value) / (n + self.mean_weight);
        let round = |number: f64, steps: f64| (number * steps).round() / steps;
        Ok(CustomerPrediction {
            churn_risk: round(1.0 - active * (1.0 - idle), 1e4),
            expected_purchases: round(expected, 1e4),
            expected_value: round(expected * value, 1e2),
            lifetime_value: round(purchases.total + expected * value, 1e2),
        })
    }
}

fn sum_of(value_cells: &[[f64; N_VALUE_TERMS]]) -> [f64; N_VALUE_TERMS] {
    std::array::from_fn(|term| value_cells.iter().map(|it| it[term]).sum())
}

/// The workspace's mean value of a purchase, and its weight by an analysis of variance.
fn mean_value_and_weight(value_cells: &[[f64; N_VALUE_TERMS]], n_all: f64) -> (f64, f64) {
    let mut n_below = 0.0;
    let usual = value_cells.iter().take_while(|it| {
        n_below += it[0];
        n_below < USUAL_SHARE * n_all
    });
    let n_cells = (usual.count() + 1 + N_DOUBLINGS_MAX).min(value_cells.len());
    let [n_customers, n, n_squared, total, means_squared, squares] =
        sum_of(&value_cells[..n_cells]);
    let mean = total / n;
    let within = (squares - means_squared) / (n - n_customers);
    let between =
        (means_squared - total * mean - (n_customers - 1.0) * within) / (n - n_squared / n);
    let (least, most) = MEAN_WEIGHTS;
    if between > 0.0 {
        (mean, (within / between).clamp(least, most))
    } else {
        (mean, most)
    }
}

/// The number of customers and their mean, for each cell that has any.
fn cells(table: &BTreeMap<String, Sums>, as_of: Timestamp) -> Vec<(f64, Buyer)> {
    let today = days(as_of.since(Timestamp::EPOCH));
    let mut cells = Vec::new();
    for (_, row) in table.iter().filter(|(name, _)| *name != VALUE_ROW) {
        let numbers = row.numbers();
        let (row, _) = numbers.as_chunks::<N_CELL_TERMS>();
        for &[n, repeats, span, last_day] in row.iter().filter(|it| it[0] > 0.0) {
            let buyer = Buyer {
                repeats: repeats / n,
                span: span / n,
                age: span / n + (today - last_day / n).max(0.0),
            };
            cells.push((n, buyer));
        }
    }
    cells
}

/// Finds the most likely parameters.
fn fit(cells: &[(f64, Buyer)]) -> Result<[f64; 4], NoPrediction> {
    let repeating = cells.iter().filter(|(_, it)| it.repeats > 0.0);
    let repeat_buyers = repeating.fold(0.0, |sum, (n, _)| sum + n);
    let days = cells.iter().map(|(_, it)| it.age).fold(0.0, f64::max);
    if repeat_buyers < REPEAT_BUYERS_MIN || days < DAYS_MIN {
        return Err(NoPrediction::TooLittleData {
            repeat_buyers,
            days,
        });
    }
    let cost = |logs: &[f64; 4]| {
        let parameters = logs.map(f64::exp);
        let [r, alpha, a, b] = parameters;
        let common = r * alpha.ln() - lgamma(r) + lgamma(a + b) - lgamma(b);
        let of_cell = |(n, it): &(f64, Buyer)| n * (common + it.log_likelihood(parameters));
        let offsets = logs.iter().zip(PRIOR_MEANS).map(|(it, mean)| it - mean);
        let penalty = offsets.map(|it| it * it).sum::<f64>() / (2.0 * PRIOR_VARIANCE);
        penalty - cells.iter().map(of_cell).sum::<f64>()
    };
    // A restart escapes from a simplex that has collapsed before the minimum.
    Ok(minimize(cost, minimize(cost, PRIOR_MEANS)).map(f64::exp))
}

/// Returns a local minimum of `cost` near `start`.
fn minimize<const N: usize>(cost: impl Fn(&[f64; N]) -> f64, start: [f64; N]) -> [f64; N] {
    let vertex = |point: [f64; N]| {
        let value = cost(&point);
        (if value.is_nan() { f64::INFINITY } else { value }, point)
    };
    let between = |from: [f64; N], to: [f64; N], share: f64| {
        vertex(std::array::from_fn(|i| from[i] + share * (to[i] - from[i])))
    };
    let corner = |axis| vertex(std::array::from_fn(|i| start[i] + f64::from(i == axis)));
    let mut simplex: Vec<(f64, [f64; N])> = (0..=N).map(corner).collect();
    for _ in 0..STEPS_MAX {
        simplex.sort_by(|one, other| one.0.total_cmp(&other.0));
        let (best, worst) = (simplex[0], simplex[N]);
        if worst.0 - best.0 < TOLERANCE {
            break;
        }
        let mean = |i: usize| simplex[..N].iter().map(|it| it.1[i]).sum::<f64>() / N as f64;
        let center: [f64; N] = std::array::from_fn(mean);
        let reflected = between(center, worst.1, -1.0);
        let other = match reflected.0 {
            value if value < best.0 => between(center, worst.1, -2.0),
            value if value < simplex[N - 1].0 => reflected,
            _ => between(center, worst.1, 0.5),
        };
        let next = if other.0 < reflected.0 {
            other
        } else {
            reflected
        };
        if next.0 < worst.0 {
            simplex[N] = next;
        } else {
            for it in &mut simplex[1..] {
                *it = between(best.1, it.1, 0.5);
            }
        }
    }
    simplex[0].1
}
