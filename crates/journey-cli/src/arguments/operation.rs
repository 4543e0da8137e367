//! `journeyctl op`, and the arguments of the commands that start operations.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use journey_model::CanarySize;
use journey_types::limits::PRIORITY_MAX;
use journey_types::{DirectiveText, StepId, TimeSpan, Verb};

use super::number;

/// `journeyctl op …`
#[derive(Debug, Subcommand)]
pub enum OperationCommand {
    /// List the latest 250 operations, newest first.
    #[command(after_help = "Examples:
  journeyctl op list")]
    List,
    /// Show an operation and its progress.
    #[command(after_help = "Examples:
  journeyctl op describe 12")]
    Describe {
        /// Operation number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
    },
    /// Wait until an operation has been applied to every customer.
    #[command(after_help = "Examples:
  journeyctl op wait 12")]
    Wait {
        /// Operation number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
    },
    /// Cancel an operation for the customers it has not yet been applied to.
    #[command(after_help = "Examples:
  journeyctl op cancel 12")]
    Cancel {
        /// Operation number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
        /// Name to record as the author of the change.
        #[arg(long, env = "USER", default_value = "", hide_env_values = true)]
        by: String,
    },
    /// Undo an operation.
    ///
    /// Pauses end, and steps, timers and versions are restored. Customers that the operation
    /// enrolled leave the journey. Sent messages are not recalled.
    #[command(after_help = "Examples:
  journeyctl op revert 12 --dry-run
  journeyctl op revert 12 --reason 'wrong segment'")]
    Revert {
        /// Operation number.
        #[arg(value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        number: u32,
        /// The preview and confirmation options.
        #[command(flatten)]
        care: CareArguments,
    },
    /// Apply a change set: several changes as one operation.
    #[command(after_help = "Examples:
  journeyctl op apply cold_week.yaml --dry-run
  journeyctl op apply cold_week.yaml")]
    Apply {
        /// YAML file with the keys `change_set` and `changes`.
        file: PathBuf,
        /// The preview and confirmation options.
        #[command(flatten)]
        care: CareArguments,
    },
}

/// The preview and confirmation options of an operation.
#[derive(Debug, Args)]
pub struct CareArguments {
    /// Count the affected customers without changing anything.
    #[arg(long)]
    pub dry_run: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    pub yes: bool,
    /// Skip both the preview count and the confirmation.
    #[arg(long, conflicts_with = "dry_run")]
    pub now: bool,
    /// The requester and the reason.
    #[command(flatten)]
    pub asker: AskerArguments,
}

/// The requester of an operation, and the reason.
#[derive(Debug, Args)]
pub struct AskerArguments {
    /// Name to record as the requester.
    #[arg(
        long = "requested-by",
        value_name = "NAME",
        env = "USER",
        default_value = "",
        hide_env_values = true
    )]
    pub said_by: String,
    /// Reason to record in `op describe` and the audit log.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
}

/// Selects customers in a journey. An empty filter is rejected, so that an unset shell variable
/// does not select all customers.
#[derive(Debug, Args)]
pub struct FilterArguments {
    /// Journey ID.
    pub journey: String,
    /// Only customers who match this condition, such as `customer.traits.region == "north"`.
    #[arg(long = "where", value_name = "CONDITION", value_parser = NonEmptyStringValueParser::new())]
    pub condition: Option<String>,
    /// Only customers in this segment.
    #[arg(long)]
    pub segment: Option<String>,
    /// Only instances at this step.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    pub step: Option<String>,
}

impl FilterArguments {
    /// Returns the directive that applies `verb` to the selected customers.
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

/// The arguments of an operation on the running instances of a journey.
#[derive(Debug, Args)]
pub struct InsideArguments {
    /// The journey and the customer filter.
    #[command(flatten)]
    pub filter: FilterArguments,
    /// The preview and confirmation options.
    #[command(flatten)]
    pub care: CareArguments,
}

/// `journeyctl journey launch …`
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("whom").required(true).multiple(true).args(["condition", "segment", "file", "everybody"]))]
pub struct LaunchArguments {
    /// Journey ID; the journey must have an `api: enroll` trigger.
    pub journey: String,
    /// Enroll the customers who match this condition, such as `customer.traits.region == "north"`.
    #[arg(
        long = "where",
        value_name = "CONDITION",
        value_parser = NonEmptyStringValueParser::new()
    )]
    pub condition: Option<String>,
    /// Enroll the customers in this segment.
    #[arg(long)]
    pub segment: Option<String>,
    /// Enroll the customers in this file, in the format of `enroll --ids`.
    #[arg(long, conflicts_with_all = ["condition", "segment"])]
    pub file: Option<PathBuf>,
    /// Enroll all customers.
    #[arg(long = "all", conflicts_with_all = ["condition", "segment", "file"])]
    pub everybody: bool,
    /// Throttle the launch: spread the first steps evenly over this time, such as `2d`.
    #[arg(long, value_name = "DURATION", value_parser = TimeSpan::parse)]
    pub over: Option<TimeSpan>,
    /// The preview and confirmation options.
    #[command(flatten)]
    pub care: CareArguments,
}

/// The kind of acceleration. Exactly one is required.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub struct AccelerationArguments {
    /// Shorten each remaining wait to at most this time, such as `2h`; `0s` ends the waits.
    #[arg(long, value_name = "DURATION", value_parser = TimeSpan::parse)]
    to: Option<TimeSpan>,
    /// Shorten each remaining wait by this percentage, such as `50%`.
    #[arg(long, value_name = "PERCENT", value_parser = Verb::parse_percent)]
    by: Option<Verb>,
    /// Move the instances at --step to this step now.
    #[arg(long, value_name = "STEP", requires = "step")]
    skip_to: Option<StepId>,
    /// Raise the priority of the instances' messages, relative to other journeys, to at least this
    /// value.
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
    /// YAML files or directories.
    #[arg(required = true)]
    pub paths: Vec<PathBuf>,
    /// Apply the plan with this ID from `journey plan`, which also migrates running instances. You
    /// can revert it for 7 days.
    #[arg(long, value_name = "ID", group = "edit", value_parser = NonEmptyStringValueParser::new())]
    pub plan: Option<String>,
    /// Start a canary release with a share (`5%`) or a number (`500`) of the entering customers.
    ///
    /// The release widens automatically. It is rolled back if more steps fail, more customers are
    /// upset or fewer customers reach a goal.
    #[arg(long, value_name = "SIZE", group = "edit")]
    pub canary: Option<CanarySize>,
    /// Minimum duration of each canary stage; allow enough time for goals [default: 1h].
    #[arg(long, value_name = "TIME", requires = "canary", value_parser = TimeSpan::parse)]
    pub bake: Option<TimeSpan>,
    /// Also archive the journeys, segments and contents that were published from these directories
    /// and are no longer in them.
    ///
    /// Without --plan, shows the plan and asks for confirmation. Like --plan, it migrates running
    /// instances.
    #[arg(long, conflicts_with = "canary")]
    pub prune: bool,
    /// Do not ask for confirmation of lost safeguards, failed tests or --prune.
    #[arg(long)]
    pub yes: bool,
    /// Publish nothing if a test in the files fails. By default, a failed test is a warning.
    #[arg(long)]
    pub require_tests: bool,
    /// The requester and the reason.
    #[command(flatten)]
    pub asker: AskerArguments,
}
