//! `journeyctl decision`.

use clap::Subcommand;

use super::SeenArguments;

/// What `journeyctl decision` does.
#[derive(Debug, Subcommand)]
pub enum DecisionCommand {
    /// Ask what to show a customer now. It counts as a decision, like one that a page asks for.
    Ask {
        /// The customer.
        customer: String,
        /// One of the `placements` of a policy.
        placement: String,
        /// What its expressions read as `input`.
        #[arg(long, value_name = "JSON")]
        input: Option<String>,
    },
    /// Show how the arms of a placement have done, or how true the predictions of a journey have come.
    Report {
        /// The placement or journey.
        name: String,
    },
    /// Estimate from the decision log what another way of choosing would have brought.
    Evaluate {
        /// The placement.
        placement: String,
        /// An expression over the logged `event` that gives an arm, a list of arms, or the chance of the logged arm.
        #[arg(long, value_name = "CEL")]
        policy: String,
        /// The log.
        #[command(flatten)]
        seen: SeenArguments,
    },
}
