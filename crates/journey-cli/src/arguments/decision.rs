//! `journeyctl decision`.

use clap::Subcommand;

use super::SeenArguments;

/// `journeyctl decision …`
#[derive(Debug, Subcommand)]
pub enum DecisionCommand {
    /// Request the next best action for a customer.
    ///
    /// The request counts as a real decision, like one from your application.
    #[command(after_help = r#"Examples:
  journeyctl decision ask ann home
  journeyctl decision ask ann home --input '{"mobile":true}'"#)]
    Ask {
        /// Customer ID.
        customer: String,
        /// Placement name, from the `placements` of a policy.
        placement: String,
        /// JSON value that the placement's expressions read as `input`.
        #[arg(long, value_name = "JSON")]
        input: Option<String>,
    },
    /// Show the results of a placement's arms, or the accuracy of a journey's predictions.
    #[command(after_help = "Examples:
  journeyctl decision report bad_outcomes
  journeyctl decision report home")]
    Report {
        /// Name of a bad outcome (`bad_outcomes` for all), placement name or journey ID.
        name: String,
    },
    /// Estimate the results of another policy from the decision log (off-policy evaluation).
    #[command(after_help = r#"Examples:
  journeyctl decision evaluate home --policy '"sale"' --since 30d"#)]
    Evaluate {
        /// Placement name.
        placement: String,
        /// Expression over the logged `event` that returns an arm, a list of arms, or the
        /// probability of the logged arm.
        #[arg(long, value_name = "CEL")]
        policy: String,
        /// The events to analyze.
        #[command(flatten)]
        seen: SeenArguments,
    },
}
