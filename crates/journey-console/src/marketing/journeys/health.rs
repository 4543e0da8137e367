//! The health of a journey, with its reason.

use journey_client::wire::ObstacleCount;
use journey_client::{FAILURE_CODES, failing_step};

use crate::widgets::format::{count, counted};

/// Ordered from the most to the least urgent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Condition {
    /// Customers are parked until an operator retries them.
    Parked,
    /// A step fails often, and has failed today.
    Failing,
    /// The journey was triggered, but rejected every entry.
    Rejecting,
    Healthy,
    /// The journey has not been triggered yet.
    #[default]
    Unused,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Health {
    pub(super) condition: Condition,
    /// Empty if the journey has no problem.
    pub(super) reason: String,
}

impl Condition {
    pub(super) const fn label(self) -> &'static str {
        match self {
            Self::Parked => "Customers parked",
            Self::Failing => "Steps failing",
            Self::Rejecting => "Entries rejected",
            Self::Healthy => "OK",
            Self::Unused => "No entries",
        }
    }

    pub(super) const fn css_class(self) -> &'static str {
        match self {
            Self::Parked | Self::Failing => "bad",
            Self::Rejecting => "warn",
            Self::Healthy => "good",
            Self::Unused => "quiet",
        }
    }
}

impl Health {
    /// `n_arrivals` returns the number of arrivals at a step.
    pub(super) fn of(
        entered: u64,
        parked: u64,
        skip_reasons: &[ObstacleCount],
        n_arrivals: impl Fn(&str) -> u64,
    ) -> Self {
        let worst = |is_match: fn(&ObstacleCount) -> bool| {
            let matching = skip_reasons.iter().filter(|it| is_match(it));
            matching.max_by_key(|it| (it.today, it.count))
        };
        let at = |skip: &ObstacleCount| {
            let text =
                journey_customer::kernel::describe_cause(&skip.code, &skip.detail, &skip.text);
            format!("at {}: {text}", skip.name)
        };
        let (condition, reason) = if parked > 0 {
            let cause = worst(|it| it.code == PARKED).map(at);
            let cause = cause.unwrap_or_else(|| "waiting for an operator".to_owned());
            (Condition::Parked, format!("{} {cause}", count(parked)))
        } else if let Some(skip) = failing_step(skip_reasons, n_arrivals) {
            let reason = format!("{} today {}", count(skip.today), at(skip));
            (Condition::Failing, reason)
        } else if entered > 0 {
            (Condition::Healthy, String::new())
        } else if let Some(skip) = worst(is_entry) {
            let reason = format!("{}: {}", counted(skip.count, "time"), skip.text);
            (Condition::Rejecting, reason)
        } else {
            (Condition::Unused, String::new())
        };
        Self { condition, reason }
    }
}

/// The code of a skip reason that parked a customer.
pub(super) const PARKED: &str = "parked";

pub(super) fn is_failure(skip: &ObstacleCount) -> bool {
    skip.code == PARKED || FAILURE_CODES.contains(&skip.code.as_str())
}

/// Whether the skip reason prevented an entry.
fn is_entry(skip: &ObstacleCount) -> bool {
    !matches!(&*skip.place, "exit" | "goal" | "step")
}
