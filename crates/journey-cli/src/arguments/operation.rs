//! `journeyctl op`, and the commands that begin operations.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use journey_model::limits::PRIORITY_MAX;
use journey_model::{CanarySize, DirectiveText, Verb};
use journey_types::{StepId, TimeSpan};

use super::number;

/// `journeyctl op …`
#[derive(Debug, Subcommand)]
pub enum OperationCommand {
    /// The latest 250 operations, the newest first.
    List,
    /// Show one, with what it has done so far.
    Describe {
        /// Its number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
    },
    /// Wait until every customer has followed.
    Wait {
        /// Its number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
    },
    /// End one for all who have not followed it yet.
    Cancel {
        /// Its number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
        /// Who says so, for others to read.
        #[arg(long, env = "USER", default_value = "", hide_env_values = true)]
        by: String,
    },
    /// Take back what one did: pauses end, positions, timers and versions come back, whoever it let in
    /// leaves. What was sent stays sent.
    Revert {
        /// Its number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
        /// How to go about it.
        #[command(flatten)]
        care: CareArguments,
    },
    /// Ask all that the file of a change-set lists, as one operation.
    Apply {
        /// A YAML file with `change_set` and `changes`.
        file: PathBuf,
        /// How to go about it.
        #[command(flatten)]
        care: CareArguments,
    },
}

/// How an operation is begun.
#[derive(Debug, Args)]
pub struct CareArguments {
    /// Say how many people it touches, and do nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask.
    #[arg(long)]
    pub yes: bool,
    /// Neither count first nor ask.
    #[arg(long, conflicts_with = "dry_run")]
    pub now: bool,
    /// Who asks, and why.
    #[command(flatten)]
    pub asker: AskerArguments,
}

/// Who asks for an operation, and why.
#[derive(Debug, Args)]
pub struct AskerArguments {
    /// Who asks for it, for others to read.
    #[arg(
        long,
        value_name = "NAME",
        env = "USER",
        default_value = "",
        hide_env_values = true
    )]
    pub said_by: String,
    /// Why, for `op describe` and the audit chain.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
}

/// Who of those inside a journey is meant. An empty filter is refused: a variable that was not set must
/// not mean everybody.
#[derive(Debug, Args)]
pub struct FilterArguments {
    /// The journey.
    pub journey: String,
    /// Only of whom this holds, such as `customer.traits.region == "north"`.
    #[arg(long = "where", value_name = "CONDITION", value_parser = NonEmptyStringValueParser::new())]
    pub condition: Option<String>,
    /// Only who is in this segment.
    #[arg(long)]
    pub segment: Option<String>,
    /// Only at this step.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    pub step: Option<String>,
}

impl FilterArguments {
    /// That verb, asked of them.
    pub(crate) fn directive(self, verb: Verb) -> DirectiveText {
        let condition = DirectiveText::condition_of(self.condition, self.segment.as_deref());
        DirectiveText {
            journey: self.journey,
            verb,
            step: self.step,
            condition,
        }
    }
}

/// Something asked of those inside a journey.
#[derive(Debug, Args)]
pub struct InsideArguments {
    /// Of whom.
    #[command(flatten)]
    pub filter: FilterArguments,
    /// How to go about it.
    #[command(flatten)]
    pub care: CareArguments,
}

/// `journeyctl journey launch …`
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("whom").required(true).multiple(true).args(["condition", "segment", "file", "everybody"]))]
pub struct LaunchArguments {
    /// The journey; it has an entry `api: enroll`.
    pub journey: String,
    /// Whoever meets this, such as `customer.traits.region == "north"`.
    #[arg(
        long = "where",
        value_name = "CONDITION",
        value_parser = NonEmptyStringValueParser::new()
    )]
    pub condition: Option<String>,
    /// Whoever is in this segment.
    #[arg(long)]
    pub segment: Option<String>,
    /// Whoever is listed in this file, as `enroll --ids` reads it.
    #[arg(long, conflicts_with_all = ["condition", "segment"])]
    pub file: Option<PathBuf>,
    /// Everybody.
    #[arg(long, conflicts_with_all = ["condition", "segment", "file"])]
    pub everybody: bool,
    /// Spread their first steps evenly over so long, such as `2d`.
    #[arg(long, value_name = "TIME", value_parser = TimeSpan::parse)]
    pub over: Option<TimeSpan>,
    /// How to go about it.
    #[command(flatten)]
    pub care: CareArguments,
}

/// The one way in which `journeyctl journey accelerate` does it.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct AccelerationArguments {
    /// Nobody waits longer than that from now on, such as `2h`, or `0s` for not at all.
    #[arg(long, value_name = "TIME", value_parser = TimeSpan::parse)]
    to: Option<TimeSpan>,
    /// How much shorter everybody waits than is left, such as `50%`.
    #[arg(long, value_name = "PERCENT", value_parser = Verb::parse_percent)]
    by: Option<Verb>,
    /// Those at --step go on at this step now.
    #[arg(long, value_name = "STEP", requires = "step")]
    skip_to: Option<StepId>,
    /// Their messages have at least this priority among those of other journeys.
    #[arg(long, value_parser = number::<u8>(0..=u64::from(PRIORITY_MAX), 90))]
    priority: Option<u8>,
}

impl AccelerationArguments {
    pub(crate) fn verb(self) -> Verb {
        let of_waits = self.to.map(Verb::WaitAtMost).or(self.by);
        let others = self
            .skip_to
            .map(Verb::SkipTo)
            .or(self.priority.map(Verb::Prioritize));
        of_waits.or(others).expect("the group requires one")
    }
}

/// `journeyctl journey publish …`
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("edit").multiple(true), mut_arg("reason", |it| it.requires("edit")))]
pub struct PublishArguments {
    /// YAML files or folders.
    #[arg(required = true)]
    pub paths: Vec<PathBuf>,
    /// Do what `journey plan` showed under this id: those inside move, and it can be reverted for 7 days.
    #[arg(long, value_name = "ID", group = "edit", value_parser = NonEmptyStringValueParser::new())]
    pub plan: Option<String>,
    /// Only a share of the customers (`5%`) or a number of them (`500`) enter the new version at first. It
    /// is widened by itself, or taken back when more steps fail, more are upset or fewer reach a goal.
    #[arg(long, value_name = "SIZE", group = "edit")]
    pub canary: Option<CanarySize>,
    /// How long each stage of the canary lasts at least; an hour by default. Give goals their time.
    #[arg(long, value_name = "TIME", requires = "canary", value_parser = TimeSpan::parse)]
    pub bake: Option<TimeSpan>,
    /// Who asks, and why.
    #[command(flatten)]
    pub asker: AskerArguments,
}
