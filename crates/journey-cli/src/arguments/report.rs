//! `journeyctl overview` and `journeyctl report`, and the same options of `journeyctl simulate --report`.

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use journey_types::report::{Dimension, Interval, InvalidReport, Metric};

/// `journeyctl overview …`
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  journeyctl overview
  journeyctl overview --from 2026-01-01 --to 2026-01-31 --sort sent")]
pub struct OverviewArguments {
    /// First day (2026-01-05), an RFC 3339 timestamp, or a number of days (7d) [default: 30d].
    #[arg(long)]
    pub from: Option<String>,
    /// Last day (inclusive), or an RFC 3339 timestamp (exclusive) [default: today].
    #[arg(long)]
    pub to: Option<String>,
    /// Time zone of days, such as Europe/Berlin or -05:00 [default: UTC].
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true)]
    pub time_zone: Option<String>,
    /// Sort the journeys by this metric, highest first.
    #[arg(long, value_name = "METRIC", default_value = "attributed_revenue")]
    #[arg(value_parser = one_of(&journey_client::overview::COLUMNS, Metric::as_str))]
    pub sort: Metric,
}

/// `journeyctl report …`
#[derive(Debug, Args)]
pub struct ReportArguments {
    /// The journey, `*` for all, or `transactional:CONTENT` or `transactional:*` for transactional
    /// messages.
    #[arg(required_unless_present_any = ["global_holdout", "definitions"])]
    pub journey: Option<String>,
    /// Show the lift of all journeys together, measured against the global holdout (global control
    /// group) of the workspace.
    #[arg(long, conflicts_with_all = [
        "journey", "from", "to", "time_zone", "interval", "by", "metrics", "filter", "funnel", "csv",
    ])]
    pub global_holdout: bool,
    /// Show the definition of every metric and rate.
    #[arg(long, conflicts_with_all = ["journey", "global_holdout"])]
    pub definitions: bool,
    /// The range and the layout.
    #[command(flatten)]
    pub options: ReportOptions,
}

/// The options of a report. Each command that has them also has an argument with the ID `journey`.
#[derive(Debug, Args)]
#[command(next_help_heading = "Report options")]
pub struct ReportOptions {
    /// First day (2026-01-05), an RFC 3339 timestamp, or a number of days (7d) [default: 30d, or
    /// the first event of a simulation].
    #[arg(long, requires = "journey")]
    pub from: Option<String>,
    /// Last day (inclusive), or an RFC 3339 timestamp (exclusive) [default: today, or the end of a
    /// simulation].
    #[arg(long, requires = "journey")]
    pub to: Option<String>,
    /// Time zone of days and hours, such as Europe/Berlin or -05:00 [default: UTC].
    #[arg(
        long,
        value_name = "ZONE",
        allow_hyphen_values = true,
        requires = "journey"
    )]
    pub time_zone: Option<String>,
    /// Period of each row [default: day].
    #[arg(long, value_parser = one_of(Interval::ALL, Interval::as_str), requires = "journey")]
    pub interval: Option<Interval>,
    /// Break the metrics down by these dimensions, separated by commas.
    #[arg(
        long,
        value_name = "DIMENSION",
        value_delimiter = ',',
        requires = "journey"
    )]
    #[arg(value_parser = one_of(Dimension::ALL, Dimension::as_str))]
    pub by: Vec<Dimension>,
    /// Show only these metrics, separated by commas.
    #[arg(
        long,
        value_name = "METRIC",
        value_delimiter = ',',
        requires = "journey"
    )]
    #[arg(value_parser = one_of(Metric::ALL, Metric::as_str))]
    pub metrics: Vec<Metric>,
    /// Count only this label of a dimension, such as `channel=email`; repeatable.
    #[arg(long, value_name = "DIMENSION=LABEL", value_parser = label, requires = "journey")]
    pub filter: Vec<(Dimension, String)>,
    /// Show the funnel: the drop-off and the mean time of each step.
    #[arg(long, conflicts_with_all = ["interval", "by", "metrics", "filter"], requires = "journey")]
    pub funnel: bool,
    /// Print CSV.
    #[arg(long, requires = "journey")]
    pub csv: bool,
}

/// Parses a name, and lists all names in the help.
fn one_of<T>(all: &[T], name: fn(T) -> &'static str) -> impl TypedValueParser<Value = T> + use<T>
where
    T: Copy + Send + Sync + std::str::FromStr<Err = InvalidReport> + 'static,
{
    PossibleValuesParser::new(all.iter().copied().map(name)).try_map(|text| text.parse::<T>())
}

fn label(text: &str) -> Result<(Dimension, String), String> {
    let parts = text.split_once('=');
    let (dimension, label) = parts.ok_or("write DIMENSION=LABEL, such as channel=email")?;
    let invalid = |error: InvalidReport| format!("the dimension {}", error.problem);
    Ok((dimension.parse().map_err(invalid)?, label.to_owned()))
}
