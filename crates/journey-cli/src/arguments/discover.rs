//! `journeyctl discover …`

use std::path::PathBuf;

use clap::builder::RangedU64ValueParser;
use clap::{Args, Subcommand, ValueEnum, value_parser};
use journey_discovery::limits::EXAMPLES_MAX;
use journey_discovery::{Condition, Grouping};
use journey_types::{TimeSpan, nfc};

use super::PastInstant;

/// Without a command: which events follow which, paths, loops, and where people give up.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct DiscoverArguments {
    /// Another question.
    #[command(subcommand)]
    pub command: Option<DiscoverCommand>,
    /// What is asked of the map.
    #[command(flatten)]
    pub map: MapArguments,
}

/// The other questions.
#[derive(Debug, Subcommand)]
pub enum DiscoverCommand {
    /// Show where people leave the design of a published journey, and its moment of truth.
    Journey(LivedArguments),
    /// Show what is different from the weeks before: the alerts of the cluster, or those that
    /// files of events would have raised.
    Changes {
        /// Files of events, as for `ingest`.
        files: Vec<PathBuf>,
        /// A `map` document, for delimited files.
        #[arg(long, value_name = "FILE", requires = "files")]
        map: Option<PathBuf>,
    },
    /// Show exposures and clicks by page, zone and device, as heat maps.
    Zones(EventArguments),
    /// Credit goals to the features and contents that people touched before.
    Credit(CreditArguments),
    /// Count the topics of mentions.
    Topics {
        /// Which events.
        #[command(flatten)]
        events: EventArguments,
        /// Count each day, week, month, channel or value of a property by itself.
        #[arg(long, value_name = "FIELD")]
        by: Option<Grouping>,
    },
    /// Count what people prefer, for others to use: never about fewer than a stated number.
    Preferences(PreferenceArguments),
}

/// The events that are looked at.
#[derive(Debug, Default, Args)]
pub struct EventArguments {
    /// Files of events, as for `ingest`; without any, the cluster's archive.
    pub files: Vec<PathBuf>,
    /// A `map` document, for delimited files.
    #[arg(long, value_name = "FILE", requires = "files")]
    pub map: Option<PathBuf>,
    /// Only events that occurred since then: so long ago (7d), a day in UTC, or an RFC 3339 instant.
    #[arg(long, value_name = "WHEN")]
    pub since: Option<PastInstant>,
    /// Only events that occurred before then.
    #[arg(long, value_name = "WHEN")]
    pub until: Option<PastInstant>,
    /// Only events whose name, channel, device, source or property is so (channel=web) or is not
    /// (name!=identify); may be given several times.
    #[arg(long = "where", value_name = "FIELD=VALUE")]
    pub conditions: Vec<Condition>,
    /// Only customers who are in this segment of the cluster now.
    #[arg(long, value_name = "ID", value_parser = name)]
    pub segment: Option<String>,
}

/// `journeyctl discover`
#[derive(Debug, Args)]
pub struct MapArguments {
    /// Which events.
    #[command(flatten)]
    pub events: EventArguments,
    /// The event at which a case has succeeded, and ends.
    #[arg(long, value_name = "EVENT", value_parser = name)]
    pub goal: Option<String>,
    /// Print a journey that follows the common path to the goal, in place of the map.
    #[arg(long, requires = "goal", conflicts_with = "by")]
    pub draft: bool,
    /// The property that tells the cases of a customer apart, such as session_id [default: each
    /// customer is one case].
    #[arg(long, value_name = "PROPERTY", value_parser = name)]
    pub case: Option<String>,
    /// Begin a new case after a longer pause, such as 30m.
    #[arg(long, value_name = "SPAN", value_parser = TimeSpan::parse)]
    pub gap: Option<TimeSpan>,
    /// Tell events of one name apart by this property, such as page.
    #[arg(long, value_name = "PROPERTY", value_parser = name)]
    pub detail: Option<String>,
    /// Also a map of each day, week, month, channel, device or value of a property.
    #[arg(long, value_name = "FIELD")]
    pub by: Option<Grouping>,
    /// Lines of each list; JSON has all steps and transitions.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = RangedU64ValueParser::<usize>::new().range(1..=1_000_000))]
    pub top: usize,
    /// Name so many of the cases behind each figure.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = n_examples())]
    pub examples: usize,
}

/// `journeyctl discover journey`
#[derive(Debug, Args)]
pub struct LivedArguments {
    /// The journey.
    pub id: String,
    /// Which events.
    #[command(flatten)]
    pub events: EventArguments,
    /// The version [default: the newest].
    #[arg(long, value_name = "N", conflicts_with = "journeys", value_parser = value_parser!(u32).range(1..))]
    pub version: Option<u32>,
    /// Take the design from this file or folder, and not from the cluster.
    #[arg(long, value_name = "PATH")]
    pub journeys: Vec<PathBuf>,
    /// Name so many of the cases behind each figure.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = n_examples())]
    pub examples: usize,
}

/// `journeyctl discover credit`
#[derive(Debug, Args)]
pub struct CreditArguments {
    /// Which events.
    #[command(flatten)]
    pub events: EventArguments,
    /// The event that is credited.
    #[arg(long, value_name = "EVENT", value_parser = name)]
    pub goal: String,
    /// Its property that says what it is worth.
    #[arg(long, value_name = "PROPERTY", value_parser = name)]
    pub value: Option<String>,
    /// The fields whose values get the credit, each by itself.
    #[arg(long, value_name = "FIELDS", value_delimiter = ',', default_value = "feature,content", value_parser = name)]
    pub of: Vec<String>,
    /// Which of those that a person touched.
    #[arg(long, value_enum, default_value_t = Rule::Last)]
    pub rule: Rule,
    /// How long before the goal a touch counts.
    #[arg(long, value_name = "SPAN", default_value = "7d", value_parser = TimeSpan::parse)]
    pub within: TimeSpan,
}

/// Who gets a goal.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum Rule {
    /// The last.
    Last,
    /// The first.
    First,
    /// Each an equal part.
    Even,
}

/// `journeyctl discover preferences`
#[derive(Debug, Args)]
pub struct PreferenceArguments {
    /// Which events.
    #[command(flatten)]
    pub events: EventArguments,
    /// The properties, such as colour,size.
    #[arg(long, value_name = "PROPERTIES", value_delimiter = ',', required = true, value_parser = name)]
    pub of: Vec<String>,
    /// Count each day, week, month, channel or value of a property by itself.
    #[arg(long, value_name = "FIELD")]
    pub by: Option<Grouping>,
    /// No row is about fewer people, and counts are rounded down to a multiple of it.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u64).range(2..=1_000_000))]
    pub min_people: u64,
    /// Write Parquet to a file that ends in .parquet, else JSON Lines; - is standard output.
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
