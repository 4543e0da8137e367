//! `journeyctl contact`.

use clap::{Args, Subcommand};
use journey_types::TimeSpan;

/// `journeyctl contact …`
#[derive(Debug, Subcommand)]
pub enum ContactCommand {
    /// Check whether a customer may be contacted now, without a reservation.
    ///
    /// The exit code is 10 if the contact is denied.
    #[command(after_help = "Examples:
  journeyctl contact check ann --channel phone_call --purpose marketing")]
    Check(ContactArguments),
    /// Reserve a place under the customer's frequency caps, if the contact is allowed.
    ///
    /// The exit code is 10 if the contact is denied. Confirm or release the reservation afterwards.
    #[command(after_help = "Examples:
  journeyctl contact reserve ann --channel phone_call --purpose marketing --sender sales
  journeyctl contact reserve ann --channel sms,email --purpose marketing --idempotency-key sale-7")]
    Reserve {
        /// The contact.
        #[command(flatten)]
        contact: ContactArguments,
        /// Key that makes a repeated command return the same reservation [default: random].
        #[arg(long, value_name = "KEY")]
        idempotency_key: Option<String>,
        /// How long the place is held, from `1s` to `24h` [default: 15m].
        #[arg(long, value_name = "DURATION", value_parser = TimeSpan::parse)]
        ttl: Option<TimeSpan>,
    },
    /// Report that the customer was contacted.
    ///
    /// The contact counts toward the caps, even if the reservation has expired or was released.
    #[command(after_help = "Examples:
  journeyctl contact confirm ann r5c1e0b7a92d4f368")]
    Confirm(ReservationArguments),
    /// Report that the customer was not contacted, and free the place.
    #[command(after_help = "Examples:
  journeyctl contact release ann r5c1e0b7a92d4f368")]
    Release(ReservationArguments),
}

/// A planned contact.
#[derive(Debug, Args)]
pub struct ContactArguments {
    /// Customer ID.
    pub customer: String,
    /// Channel of any name, or several in order of preference, separated by commas.
    #[arg(long, required = true, value_delimiter = ',')]
    pub channel: Vec<String>,
    /// Consent purpose: `service`, or one that a policy declares.
    #[arg(long)]
    pub purpose: String,
    /// Name of the tool or team that makes the contact [default: api].
    #[arg(long, value_name = "NAME")]
    pub sender: Option<String>,
}

/// An existing reservation.
#[derive(Debug, Args)]
pub struct ReservationArguments {
    /// Customer ID.
    pub customer: String,
    /// Reservation ID, as printed by `journeyctl contact reserve`.
    pub reservation: String,
}
