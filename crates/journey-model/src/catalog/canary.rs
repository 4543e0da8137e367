//! A new version of a journey that only some customers enter at first.

use std::fmt;
use std::str::FromStr;

use journey_types::{CustomerKey, DefinitionVersion, JourneyId, TimeSpan, Timestamp, draw, stored};
use serde::{Deserialize, Serialize};

use crate::document::share::{share_of, share_text};
use crate::plan::HOLDOUT_WHOLE;

/// Number of stages before the full rollout.
const N_STAGES: u32 = 2;
/// Growth factor between stages: 5 %, 25 %, then all customers.
const WIDENING: u16 = 5;
/// The maximum share after widening, and the share of a canary with a customer limit. The other
/// half is the control group.
const HALF: u16 = HOLDOUT_WHOLE / 2;

/// The canary rollout of a journey's newest version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Canary {
    /// The operation that published it.
    pub operation: u32,
    /// The version that all others enter.
    #[serde(with = "stored::version")]
    pub baseline: DefinitionVersion,
    /// The requested settings.
    pub settings: CanarySettings,
    /// How many times the canary was widened.
    pub stage: u32,
    /// When this stage began.
    #[serde(with = "stored::instant")]
    pub since: Timestamp,
}

/// How a canary is run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CanarySettings {
    /// The size of the first stage.
    pub size: CanarySize,
    /// The minimum duration of each stage.
    #[serde(with = "stored::span")]
    pub bake: TimeSpan,
}

/// How many customers enter the new version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CanarySize {
    /// A share, out of [`HOLDOUT_WHOLE`].
    Share(u16),
    /// A maximum number of customers.
    People(u32),
}

impl Canary {
    /// The key that replaces the step id in canary results. No step can have this id.
    pub const EXPERIMENT: &str = "(canary)";
    /// The arm of the customers who enter the new version.
    pub const NEW: &str = "new";
    /// The arm of the control group.
    pub const CONTROL: &str = "control";

    /// The size of the current stage.
    #[must_use]
    pub fn size(&self) -> CanarySize {
        let times = WIDENING.saturating_pow(self.stage);
        match self.settings.size {
            CanarySize::Share(share) => {
                CanarySize::Share(share.saturating_mul(times).min(HALF).max(share))
            }
            CanarySize::People(n) => CanarySize::People(n.saturating_mul(times.into())),
        }
    }

    /// Each stage is evaluated separately, because earlier entrants had more time to reach a goal.
    #[must_use]
    pub const fn phase(&self) -> u32 {
        self.operation * N_STAGES + self.stage
    }

    /// Whether that phase is one of its stages.
    #[must_use]
    pub const fn has_phase(&self, phase: u32) -> bool {
        phase / N_STAGES == self.operation
    }

    /// Whether a customer is assigned to the new version. Stable across nodes and after widening.
    #[must_use]
    pub fn draws(&self, customer: &CustomerKey) -> bool {
        let share = match self.size() {
            CanarySize::Share(share) => share,
            CanarySize::People(_) => HALF,
        };
        let (workspace, id) = (customer.workspace.as_str(), customer.customer.as_str());
        let drawn = draw(["canary", workspace, &self.operation.to_string(), id]);
        drawn % u64::from(HOLDOUT_WHOLE) < u64::from(share)
    }

    /// The next stage; `None` if the full rollout is next.
    #[must_use]
    pub fn widened(&self, now: Timestamp) -> Option<Self> {
        let (stage, since) = (self.stage + 1, now);
        (stage < N_STAGES).then(|| Self {
            stage,
            since,
            ..self.clone()
        })
    }

    /// The error message for an attempt to change the journey during the canary.
    #[must_use]
    pub fn refusal(&self, journey: &JourneyId) -> String {
        format!(
            "journey `{journey}` has an active canary; end it first with `journeyctl journey promote {journey}` or `journeyctl op revert {}`",
            self.operation
        )
    }
}

impl FromStr for CanarySize {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let share = share_of(text).filter(|share| (1..HOLDOUT_WHOLE).contains(share));
        let people = text.parse().ok().filter(|n| *n > 0);
        let size = share.map(Self::Share).or(people.map(Self::People));
        size.ok_or_else(|| {
            "write a share between 0% and 100%, such as `5%`, or a number of customers, such as `500`"
                .to_owned()
        })
    }
}

impl fmt::Display for CanarySize {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Share(share) => out.write_str(&share_text(*share)),
            Self::People(n) => n.fmt(out),
        }
    }
}
