//! How a journey is, in a word with its reason.

use journey_client::wire::ObstacleCount;
use journey_client::{FAILURE_CODES, failing_step};

use crate::widgets::format::{count, counted};

/// From what needs a look most to what needs none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Condition {
    /// People stay where they are until somebody helps.
    Stuck,
    /// A step fails often, and has failed today.
    Failing,
    /// People came, and none got in.
    Closed,
    Well,
    /// Nobody has come yet.
    #[default]
    Unused,
}

/// A condition with its reason.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Health {
    pub(super) condition: Condition,
    /// For people; empty where there is nothing to say.
    pub(super) reason: String,
}

impl Condition {
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Stuck => "Customers parked",
            Self::Failing => "Steps failing",
            Self::Closed => "Entries rejected",
            Self::Well => "OK",
            Self::Unused => "No entries",
        }
    }

    /// Its class in the style.
    pub(super) const fn class(self) -> &'static str {
        match self {
            Self::Stuck | Self::Failing => "bad",
            Self::Closed => "warn",
            Self::Well => "good",
            Self::Unused => "quiet",
        }
    }
}

impl Health {
    /// Of a journey that so many entered and where so many are parked. `n_arrivals` gives the
    /// arrivals at a step.
    pub(super) fn of(
        entered: u64,
        parked: u64,
        skip_reasons: &[ObstacleCount],
        n_arrivals: impl Fn(&str) -> u64,
    ) -> Self {
        let worst = |is_meant: fn(&ObstacleCount) -> bool| {
            let meant = skip_reasons.iter().filter(|it| is_meant(it));
            meant.max_by_key(|it| (it.today, it.count))
        };
        let at = |met: &ObstacleCount| {
            let text = journey_customer::kernel::describe_cause(&met.code, &met.detail, &met.text);
            format!("at {}: {text}", met.name)
        };
        let (condition, reason) = if parked > 0 {
            let cause = worst(|it| it.code == PARKED).map(at);
            let cause = cause.unwrap_or_else(|| "waiting for an operator".to_owned());
            (Condition::Stuck, format!("{} {cause}", count(parked)))
        } else if let Some(met) = failing_step(skip_reasons, n_arrivals) {
            let reason = format!("{} today {}", count(met.today), at(met));
            (Condition::Failing, reason)
        } else if entered > 0 {
            (Condition::Well, String::new())
        } else if let Some(met) = worst(is_entry) {
            let reason = format!("{}: {}", counted(met.count, "time"), met.text);
            (Condition::Closed, reason)
        } else {
            (Condition::Unused, String::new())
        };
        Self { condition, reason }
    }
}

/// The code of what parked somebody.
pub(super) const PARKED: &str = "parked";

/// Whether a step did not do what it is for.
pub(super) fn is_failure(met: &ObstacleCount) -> bool {
    met.code == PARKED || FAILURE_CODES.contains(&met.code.as_str())
}

/// Whether it stood in the way of entering.
fn is_entry(met: &ObstacleCount) -> bool {
    !matches!(&*met.place, "exit" | "goal" | "step")
}
