//! The flags of `journeyctl forecast`.

use std::path::PathBuf;

use clap::Args;
use journey_dry_run::{FORECAST_DAYS_MAX, REPEAT_DAYS_MAX};

use super::number;

/// The period of a forecast, and the change to compare.
#[derive(Debug, Args)]
pub struct ForecastArguments {
    /// Number of calendar days, starting with the rest of today; at most 366.
    #[arg(long, default_value_t = 30, value_parser = number::<u32>(1..=u64::from(FORECAST_DAYS_MAX), 30))]
    pub days: u32,
    /// Time zone of the days, such as Europe/Berlin.
    #[arg(
        long,
        value_name = "ZONE",
        default_value = "UTC",
        allow_hyphen_values = true
    )]
    pub time_zone: String,
    /// Assume that customers keep repeating their events of this many past days, such as 7; at most 28.
    #[arg(long, value_name = "DAYS", value_parser = number::<u32>(0..=u64::from(REPEAT_DAYS_MAX), 7))]
    pub repeat_days: Option<u32>,
    /// Run every customer, however long that takes. Otherwise, a forecast that needs more than five
    /// seconds is estimated from a sample.
    #[arg(long)]
    pub all: bool,
    /// Show the difference that publishing these files or directories would make.
    #[arg(long, value_name = "PATH", num_args = 1..)]
    pub journeys: Vec<PathBuf>,
    /// Show the difference that publishing this draft of the console would make. The ID is in the
    /// draft's URL: /console/drafts/ID.
    #[arg(long, value_name = "ID", conflicts_with = "journeys")]
    pub draft: Option<String>,
    /// Show the difference that this change set would make.
    #[arg(long, value_name = "FILE")]
    pub change_set: Option<PathBuf>,
    /// Show the difference that one operation would make. Write it as a change of a change set, such
    /// as 'pause: upsell' or 'launch: offer, everybody: true'.
    #[arg(long, value_name = "CHANGE", conflicts_with = "change_set")]
    pub operation: Option<String>,
}
