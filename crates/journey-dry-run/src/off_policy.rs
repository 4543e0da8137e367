//! Off-policy evaluation: estimates the reward of another policy from decisions that were logged
//! with their propensity.

use std::collections::BTreeMap;

use journey_expression::{
    CustomerScope, DEFAULT_ZONE, Derived, Expression, NoHistory, Position, Scope, Site,
};
use journey_types::{CustomerEvent, Value};
use serde::Serialize;

/// Sums over a decision log.
#[derive(Debug)]
pub struct OffPolicy {
    policy: Expression,
    /// The sums of `1, r, r², w, w·r, w², w²·r, w²·r²`, where `r` is the reward and `w` is the
    /// logged arm's probability under the new policy divided by its propensity.
    sums: [f64; 8],
}

/// A mean reward with its 95% confidence interval.
#[derive(Debug, Serialize)]
pub struct Estimate {
    /// The mean.
    pub value: f64,
    /// The lower bound.
    pub low: f64,
    /// The upper bound.
    pub high: f64,
}

/// The result of an off-policy evaluation.
#[derive(Debug, Serialize)]
pub struct Evaluation {
    /// The number of logged decisions.
    pub decisions: f64,
    /// The effective sample size for the new policy.
    pub effective_decisions: f64,
    /// The mean weight. It is near 1 if the log covers all choices of the new policy.
    pub coverage: f64,
    /// The mean reward of the logged decisions.
    pub logged: Estimate,
    /// The estimate by inverse propensity weighting.
    pub weighted: Estimate,
    /// The self-normalised estimate, which has less variance and a small bias.
    pub normalised: Estimate,
}

impl OffPolicy {
    /// `policy` is an expression over the logged `event`. It returns an arm, a list of equally
    /// likely arms, or the probability of choosing the logged arm.
    ///
    /// # Errors
    /// If the expression is invalid.
    pub fn new(policy: &str) -> Result<Self, String> {
        let policy = Expression::compile(policy, &Site::at(Position::LoggedPolicy));
        let policy = policy.map_err(|problems| {
            problems
                .iter()
                .map(|it| it.message.as_str())
                .collect::<Vec<_>>()
                .join("; ")
        })?;
        Ok(Self {
            policy,
            sums: [0.0; 8],
        })
    }

    /// Adds one decision: an event with `arm`, `propensity` and `reward`.
    ///
    /// # Errors
    /// If a property is missing or invalid, or if the policy cannot be evaluated.
    pub fn add(&mut self, event: &CustomerEvent) -> Result<(), String> {
        let property = |name: &str| {
            event
                .properties
                .get(name)
                .ok_or_else(|| format!("it has no `{name}`"))
        };
        let propensity = number(property("propensity")?)
            .filter(|it| *it > 0.0 && *it <= 1.0)
            .ok_or("its `propensity` must be a number above 0 and at most 1")?;
        let (arm, r) = (
            property("arm")?,
            number(property("reward")?).ok_or("its `reward` is not a number")?,
        );
        arm.as_text().ok_or("its `arm` is not text")?;
        let customer = CustomerScope {
            id: &event.customer.customer,
            traits: &BTreeMap::new(),
            lifecycle: None,
            zone: DEFAULT_ZONE,
        };
        let scope = Scope {
            event: Some(event),
            entry: None,
            input: None,
            instance: None,
            vars: None,
            customer,
            history: &NoHistory,
            journeys: &NoHistory,
            derived: Derived::nothing(),
            now: event.occurred_at,
        };
        let chosen = self.policy.evaluate(&scope).map_err(|error| error.reason)?;
        let probability = if let Value::List(arms) = &chosen {
            arms.iter().filter(|it| *it == arm).count() as f64 / arms.len().max(1) as f64
        } else if chosen.as_text().is_some() {
            f64::from(chosen == *arm)
        } else {
            number(&chosen)
                .filter(|it| (0.0..=1.0).contains(it))
                .ok_or("the policy must return an arm, a list of arms or a probability")?
        };
        let w = probability / propensity;
        let terms = [1.0, r, r * r, w, w * r, w * w, w * w * r, w * w * r * r];
        self.sums
            .iter_mut()
            .zip(terms)
            .for_each(|(sum, more)| *sum += more);
        Ok(())
    }

    /// Returns `None` if the policy could have made none of the logged decisions.
    #[must_use]
    pub fn evaluation(&self) -> Option<Evaluation> {
        let [n, r, rr, w, wr, ww, wwr, wwrr] = self.sums;
        let around = |value: f64, variance: f64| {
            let half = 1.96 * variance.max(0.0).sqrt();
            Estimate {
                value,
                low: value - half,
                high: value + half,
            }
        };
        let mean = |sum: f64, squares: f64| around(sum / n, (squares / n - (sum / n).powi(2)) / n);
        let value = wr / w;
        (w > 0.0).then(|| Evaluation {
            decisions: n,
            effective_decisions: w * w / ww,
            coverage: w / n,
            logged: mean(r, rr),
            weighted: mean(wr, wwrr),
            normalised: around(
                value,
                (wwrr - 2.0 * value * wwr + value * value * ww) / (w * w),
            ),
        })
    }
}

fn number(value: &Value) -> Option<f64> {
    if let Value::Int(it) = value {
        Some(*it as f64)
    } else if let Value::Double(it) = value {
        Some(*it)
    } else {
        None
    }
}
