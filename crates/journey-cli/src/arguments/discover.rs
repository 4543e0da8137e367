//! `journeyctl discover …`

use std::path::PathBuf;

use clap::builder::RangedU64ValueParser;
use clap::{Args, Subcommand, ValueEnum, value_parser};
use journey_discovery::limits::EXAMPLES_MAX;
use journey_discovery::{Condition, Grouping};
use journey_types::{TimeSpan, nfc};

use super::PastInstant;

/// `journeyctl discover …`
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct DiscoverArguments {
    /// An analysis other than the process map.
    #[command(subcommand)]
    pub command: Option<DiscoverCommand>,
    /// The options of the process map.
    #[command(flatten)]
    pub map: MapArguments,
}

/// The analyses other than the process map.
#[derive(Debug, Subcommand)]
pub enum DiscoverCommand {
    /// Compare a journey's design with real behavior (conformance checking).
    ///
    /// Shows where customers deviate from the design, and the moment of truth: the step whose
    /// outcome changes the conversion rate the most.
    #[command(after_help = "Examples:
  journeyctl discover journey checkout --since 30d
  journeyctl discover journey checkout events.jsonl --journeys journeys/")]
    Journey(LivedArguments),
    /// Show anomalies compared with the previous weeks.
    ///
    /// Lists the cluster's alerts. With event files, lists the alerts that those events would have
    /// raised.
    #[command(after_help = "Examples:
  journeyctl discover changes
  journeyctl discover changes events.jsonl")]
    Changes {
        /// Event files, as for `ingest`.
        files: Vec<PathBuf>,
        /// YAML file with a `map` document, for CSV and other delimited files.
        #[arg(long, value_name = "FILE", requires = "files")]
        map: Option<PathBuf>,
    },
    /// Show heat maps of exposures and clicks by page, zone and device.
    #[command(after_help = "Examples:
  journeyctl discover zones --since 7d")]
    Zones(EventArguments),
    /// Attribute conversions to the features and content that customers used.
    #[command(after_help = "Examples:
  journeyctl discover attribution --goal purchase --value total
  journeyctl discover attribution --goal purchase --of content --rule first --within 30d")]
    #[command(name = "attribution")]
    Credit(AttributionArguments),
    /// Count mentions by topic.
    #[command(after_help = "Examples:
  journeyctl discover topics --by week")]
    Topics {
        /// The events to analyze.
        #[command(flatten)]
        events: EventArguments,
        /// Group the counts by day, week, month, channel or a property.
        #[arg(long, value_name = "FIELD")]
        by: Option<Grouping>,
    },
    /// Aggregate customer preferences for sharing, with a minimum group size.
    #[command(after_help = "Examples:
  journeyctl discover preferences --of color,size --where name=purchase --min-people 20
  journeyctl discover preferences --of color --by week --to colors.parquet")]
    Preferences(PreferenceArguments),
}

/// The events that are looked at.
#[derive(Debug, Default, Args)]
pub struct EventArguments {
    /// Event files, as for `ingest` [default: the cluster's event archive].
    pub files: Vec<PathBuf>,
    /// YAML file with a `map` document, for CSV and other delimited files.
    #[arg(long, value_name = "FILE", requires = "files")]
    pub map: Option<PathBuf>,
    /// Only events that occurred from this time on: a duration ago (7d), a day in UTC, or an RFC
    /// 3339 timestamp.
    #[arg(long, value_name = "WHEN")]
    pub since: Option<PastInstant>,
    /// Only events that occurred before this time.
    #[arg(long, value_name = "WHEN")]
    pub until: Option<PastInstant>,
    /// Filter by name, channel, device, source or a property, such as `channel=web` or
    /// `name!=identify`; repeatable.
    #[arg(long = "where", value_name = "FIELD=VALUE")]
    pub conditions: Vec<Condition>,
    /// Only customers who are currently in this segment of the cluster.
    #[arg(long, value_name = "ID", value_parser = name)]
    pub segment: Option<String>,
}

/// `journeyctl discover`
#[derive(Debug, Args)]
pub struct MapArguments {
    /// The events to analyze.
    #[command(flatten)]
    pub events: EventArguments,
    /// Conversion event, which ends a case successfully.
    #[arg(long, value_name = "EVENT", value_parser = name)]
    pub goal: Option<String>,
    /// Print a draft journey that follows the common path to the goal, instead of the map.
    #[arg(long, requires = "goal", conflicts_with = "by")]
    pub draft: bool,
    /// Property that splits a customer's events into cases, such as session_id [default: one case
    /// per customer].
    #[arg(long, value_name = "PROPERTY", value_parser = name)]
    pub case: Option<String>,
    /// Start a new case after this much inactivity, such as 30m.
    #[arg(long, value_name = "DURATION", value_parser = TimeSpan::parse)]
    pub gap: Option<TimeSpan>,
    /// Distinguish events of the same name by this property, such as page.
    #[arg(long, value_name = "PROPERTY", value_parser = name)]
    pub detail: Option<String>,
    /// Add a map per day, week, month, channel, device or property value.
    #[arg(long, value_name = "FIELD")]
    pub by: Option<Grouping>,
    /// Number of rows in each list; JSON output has all steps and transitions.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = RangedU64ValueParser::<usize>::new().range(1..=1_000_000))]
    pub top: usize,
    /// Number of example cases to list for each result.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = n_examples())]
    pub examples: usize,
}

/// `journeyctl discover journey`
#[derive(Debug, Args)]
pub struct LivedArguments {
    /// Journey ID.
    pub id: String,
    /// The events to analyze.
    #[command(flatten)]
    pub events: EventArguments,
    /// Journey version [default: the newest].
    #[arg(long, value_name = "N", conflicts_with = "journeys", value_parser = value_parser!(u32).range(1..))]
    pub version: Option<u32>,
    /// Read the journey from this file or directory instead of the cluster.
    #[arg(long, value_name = "PATH")]
    pub journeys: Vec<PathBuf>,
    /// Where to replay the archive.
    #[arg(
        long,
        value_enum,
        default_value_t,
        value_name = "PLACE",
        conflicts_with = "files"
    )]
    pub run_on: RunOn,
    /// Number of example cases to list for each result.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = n_examples())]
    pub examples: usize,
}

/// `journeyctl discover attribution`
#[derive(Debug, Args)]
pub struct AttributionArguments {
    /// The events to analyze.
    #[command(flatten)]
    pub events: EventArguments,
    /// Conversion event to attribute.
    #[arg(long, value_name = "EVENT", value_parser = name)]
    pub goal: String,
    /// Property of the conversion event that holds its value.
    #[arg(long, value_name = "PROPERTY", value_parser = name)]
    pub value: Option<String>,
    /// Fields to attribute conversions to; each field is reported separately.
    #[arg(long, value_name = "FIELDS", value_delimiter = ',', default_value = "feature,content", value_parser = name)]
    pub of: Vec<String>,
    /// Attribution model.
    #[arg(long, value_enum, default_value_t = Rule::Last)]
    pub rule: Rule,
    /// Attribution window: how long before the conversion a touch counts.
    #[arg(long, value_name = "DURATION", default_value = "7d", value_parser = TimeSpan::parse)]
    pub within: TimeSpan,
}

/// The attribution model.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum Rule {
    /// Last touch.
    Last,
    /// First touch.
    First,
    /// Linear: an equal share for each touch.
    Even,
}

/// `journeyctl discover preferences`
#[derive(Debug, Args)]
pub struct PreferenceArguments {
    /// The events to analyze.
    #[command(flatten)]
    pub events: EventArguments,
    /// Properties to count, such as color,size.
    #[arg(long, value_name = "PROPERTIES", value_delimiter = ',', required = true, value_parser = name)]
    pub of: Vec<String>,
    /// Group the counts by day, week, month, channel or a property.
    #[arg(long, value_name = "FIELD")]
    pub by: Option<Grouping>,
    /// Minimum number of customers per row; counts are rounded down to a multiple of it.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u64).range(2..=1_000_000))]
    pub min_people: u64,
    /// Output file, or `-` for standard output: Parquet if the name ends in .parquet, otherwise
    /// JSON Lines.
    #[arg(long, value_name = "FILE")]
    pub to: Option<PathBuf>,
}

fn name(text: &str) -> Result<String, &'static str> {
    match text.trim() {
        "" => Err("it is empty"),
        name => Ok(nfc(name).into_owned()),
    }
}

fn n_examples() -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(0..=EXAMPLES_MAX as u64)
}

/// The place where a replay of the archive runs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum RunOn {
    /// On the nodes, unless merges, learned models or channel rates would change the result.
    #[default]
    Auto,
    /// On the nodes, even if the result is approximate.
    Nodes,
    /// In this process, which downloads the events.
    Local,
}
