//! `journeyctl journey` and `journeyctl simulate`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use journey_types::{StepId, Value, Verb, read_json};

use super::operation::{
    AccelerationArguments, CareArguments, FilterArguments, InsideArguments, LaunchArguments,
    PublishArguments,
};
use super::{PastInstant, number};

/// `journeyctl journey …`
#[derive(Debug, Subcommand)]
pub enum JourneyCommand {
    /// Validate journey files; needs no node.
    ///
    /// Reports every problem with its line, its column and a suggested fix.
    #[command(after_help = "Examples:
  journeyctl journey check journeys/
  journeyctl journey check welcome.yaml --online")]
    Check {
        /// YAML files or directories.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
        /// Validate on the node, against the published documents.
        #[arg(long)]
        online: bool,
    },
    /// Run the tests in journey files, in virtual time; needs no node.
    ///
    /// The exit code is 1 if a test fails.
    #[command(after_help = "Examples:
  journeyctl journey test journeys/
  journeyctl journey test welcome.yaml --messages")]
    Test(JourneyTestArguments),
    /// Print the JSON Schema of journey files, for editors; needs no node.
    ///
    /// For completion and validation in your editor, save the schema next to your files. Then add
    /// this line to each file: `# yaml-language-server: $schema=journeyd.schema.json`
    #[command(after_help = "Examples:
  journeyctl journey schema > journeyd.schema.json")]
    Schema,
    /// Render each message for every channel and locale.
    ///
    /// Without --customer or --traits, messages are rendered for a customer who has no traits. The
    /// exit code is 1 if a message cannot be rendered.
    #[command(after_help = r#"Examples:
  journeyctl journey preview welcome.yaml --traits '{"first_name":"Ann"}'
  journeyctl journey preview newsletter.yaml --customer ann"#)]
    Preview(PreviewArguments),
    /// Validate and publish journeys and other documents.
    ///
    /// Either all files are published or none. They are live when the command returns.
    ///
    /// First lists the safeguards that the files remove or loosen, and the tests that fail. On a
    /// terminal, it then asks for confirmation. A script needs --yes only if live journeys would
    /// stop sending messages, or if a parallel run ends with a send log that does not cover its pause.
    #[command(after_help = "Examples:
  journeyctl journey publish journeys/
  # Roll out a new version gradually
  journeyctl journey publish welcome.yaml --canary 5% --bake 1d")]
    Publish(PublishArguments),
    /// Describe the differences between two versions of a journey.
    #[command(after_help = "Examples:
  journeyctl journey diff welcome
  journeyctl journey diff welcome --from 1 --to 3")]
    Diff {
        /// Journey ID.
        id: String,
        /// Earlier version [default: the version before --to].
        #[arg(long, value_name = "VERSION", value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        from: Option<u32>,
        /// Later version [default: the newest].
        #[arg(long, value_name = "VERSION", value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        to: Option<u32>,
    },
    /// Preview a publish and its effect on running instances, step by step.
    #[command(after_help = "Examples:
  journeyctl journey plan welcome.yaml
  journeyctl journey plan journeys/ --prune")]
    Plan {
        /// YAML files or directories.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
        /// Preview `publish --prune`.
        #[arg(long)]
        prune: bool,
    },
    /// Approve files for another person to publish (two-person rule).
    ///
    /// An approval is needed only if the cluster is configured to require one.
    #[command(after_help = "Examples:
  journeyctl journey approve journeys/")]
    Approve(ApproveArguments),
    /// Archive journeys: they accept no entries and leave the lists, but keep their reports.
    #[command(after_help = "Examples:
  journeyctl journey archive spring_sale")]
    Archive(super::DocumentsArguments),
    /// Restore archived journeys, with the segments and contents that they use.
    #[command(after_help = "Examples:
  journeyctl journey restore spring_sale")]
    Restore(super::DocumentsArguments),
    /// Delete journeys and their reports permanently.
    #[command(after_help = "Examples:
  journeyctl journey delete spring_sale --yes")]
    Delete {
        /// The journeys.
        #[command(flatten)]
        documents: super::DocumentsArguments,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
    },
    /// List the published journeys.
    #[command(after_help = "Examples:
  journeyctl journey list")]
    List,
    /// Print the YAML source of a journey.
    #[command(after_help = "Examples:
  journeyctl journey show welcome
  journeyctl journey show welcome --version 2")]
    Show {
        /// Journey ID.
        id: String,
        /// Version to show [default: the newest].
        #[arg(long, value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        version: Option<u32>,
    },
    /// Show a journey's funnel: instances, steps, goals, messages and rejections.
    #[command(after_help = "Examples:
  journeyctl journey counts welcome
  journeyctl journey counts welcome --version 2")]
    Counts {
        /// Journey ID.
        id: String,
        /// Only this version [default: the total of all versions].
        #[arg(long, value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        version: Option<u32>,
    },
    /// Show why messages were skipped or held back today, across all journeys.
    ///
    /// Lists each policy or condition, such as a frequency cap, with a count and an example
    /// customer. The most frequent reason comes first. For details about that customer, use
    /// `journeyctl customer explain`.
    #[command(after_help = "Examples:
  journeyctl journey skip-reasons
  journeyctl journey skip-reasons --all")]
    #[command(name = "skip-reasons")]
    Obstacles {
        /// Also show the reasons for entries, exits, goals and steps, and include earlier days.
        #[arg(long)]
        all: bool,
    },
    /// Show the results of a journey's A/B tests (experiments) and holdout.
    ///
    /// The tests are sequential: the confidence intervals stay valid however often you check.
    #[command(after_help = "Examples:
  journeyctl journey results trial_upgrade")]
    Results {
        /// Journey ID.
        id: String,
    },
    /// Enroll specific customers in a journey.
    ///
    /// The journey must have an `api: enroll` trigger. The exit code is 1 if a customer did not
    /// enter. It is safe to repeat the command with the same --id: customers who already entered
    /// are reported as duplicates.
    #[command(after_help = r#"Examples:
  journeyctl journey enroll receipt --customer ann --id order-1001 --input '{"total":49.9}'
  journeyctl journey enroll trial_upgrade --ids customers.txt --id first-run"#)]
    Enroll(EnrollArguments),
    /// Pause a journey.
    ///
    /// Nobody enters, no instance advances and no effect is dispatched. Exit rules and goals still
    /// apply. Events for running instances are buffered until you resume.
    ///
    /// Entries by `qualify`, segments and schedules wait for the resume. Other entries are rejected,
    /// unless you pass --queue-events.
    ///
    /// The pause is in effect on all nodes when the command returns.
    #[command(after_help = "Examples:
  journeyctl journey pause upsell
  journeyctl journey pause upsell --segment north --reason storm --dry-run")]
    Pause {
        /// The customer filter, the requester and the reason.
        #[command(flatten)]
        control: ControlArguments,
        /// `hold` shifts timers by the length of the pause; `run` keeps them running, and due
        /// timers fire on resume.
        #[arg(long, value_parser = ["hold", "run"], default_value = "hold")]
        timers: String,
        /// Keep entries by events and by other journeys, and start them in order on resume.
        #[arg(long)]
        queue_events: bool,
    },
    /// Resume a paused or stopped journey.
    ///
    /// Without a filter, this ends every pause and stop of the journey. Entries that waited during
    /// the pause start if their trigger's condition still holds; --dry-run counts them.
    #[command(after_help = "Examples:
  journeyctl journey resume upsell --dry-run
  journeyctl journey resume upsell --skip-pending
  journeyctl journey resume upsell --segment north")]
    Resume {
        /// The customer filter, the requester and the reason.
        #[command(flatten)]
        control: ControlArguments,
        /// Discard the entries that waited during the pause; only without a filter.
        #[arg(long)]
        skip_pending: bool,
    },
    /// Stop new entries into a journey.
    #[command(after_help = "Examples:
  journeyctl journey stop upsell
  journeyctl journey stop upsell --end-running")]
    Stop {
        /// The customer filter, the requester and the reason.
        #[command(flatten)]
        control: ControlArguments,
        /// Also end all running instances as `exited:stopped`; asks for confirmation.
        #[arg(long)]
        end_running: bool,
        /// Do not ask for confirmation.
        #[arg(long, requires = "end_running")]
        yes: bool,
    },
    /// Retry the failed step of parked instances.
    #[command(after_help = "Examples:
  journeyctl journey retry welcome --dry-run
  journeyctl journey retry welcome --step greet")]
    Retry(RetryArguments),
    /// Enroll an audience once, such as for a broadcast or newsletter.
    ///
    /// Enrolls the customers who are in a segment, match a condition or are listed in a file at the
    /// time of the launch.
    #[command(after_help = r#"Examples:
  journeyctl journey launch newsletter --segment uk_customers --dry-run
  journeyctl journey launch newsletter --where 'customer.traits.region == "north"'
  journeyctl journey launch newsletter --all --over 2d"#)]
    Launch(LaunchArguments),
    /// Shorten waits, skip to a step or raise the priority of running instances.
    #[command(after_help = "Examples:
  journeyctl journey accelerate upsell --to 2h
  journeyctl journey accelerate upsell --step wait --skip-to offer
  journeyctl journey accelerate upsell --segment vip --priority 90")]
    Accelerate {
        /// The instances to change.
        #[command(flatten)]
        inside: InsideArguments,
        /// The kind of acceleration.
        #[command(flatten)]
        how: AccelerationArguments,
    },
    /// Move the current waits and later dates of running instances to a later or earlier time.
    #[command(after_help = "Examples:
  journeyctl journey reschedule meter_visit --to +60d --segment north
  journeyctl journey reschedule meter_visit --to 2027-03-01T09:00:00Z")]
    Reschedule {
        /// The instances to change.
        #[command(flatten)]
        inside: InsideArguments,
        /// Offset for each wait (`+60d` is later, `-2d` is earlier), or the time at which the waits
        /// end (`2027-03-01T09:00:00Z`). A date alone means midnight UTC.
        #[arg(long, value_name = "TIME", value_parser = Verb::parse_reschedule, allow_hyphen_values = true)]
        to: Verb,
    },
    /// Move running instances to the newest version of a journey.
    ///
    /// The `migrate` section of that version defines how. Without it, each instance moves to the
    /// step with the same ID, and its wait ends at the original time.
    #[command(after_help = "Examples:
  journeyctl journey migrate welcome --dry-run
  journeyctl journey migrate welcome")]
    Migrate(InsideArguments),
    /// Promote a canary version to all customers, skipping the remaining stages.
    #[command(after_help = "Examples:
  journeyctl journey promote welcome")]
    Promote {
        /// Journey ID.
        journey: String,
        /// The preview and confirmation options.
        #[command(flatten)]
        care: CareArguments,
    },
}

/// `journeyctl journey approve …`
#[derive(Debug, Args)]
pub struct ApproveArguments {
    /// YAML files or directories: everything that will be published together.
    #[arg(required = true)]
    pub paths: Vec<PathBuf>,
    /// Approve `publish --prune`, with the documents that it archives.
    #[arg(long)]
    pub prune: bool,
    /// Approve only one canary release, with at most this share (`5%`) or number (`500`) of the
    /// entering customers.
    #[arg(long, value_name = "SIZE", conflicts_with = "prune")]
    pub canary: Option<journey_model::CanarySize>,
    /// Do not ask for confirmation of lost safeguards, failed tests or an incomplete send log.
    #[arg(long)]
    pub yes: bool,
}

/// `journeyctl journey preview …`
#[derive(Debug, Args)]
pub struct PreviewArguments {
    /// YAML files or directories.
    #[arg(required = true)]
    pub paths: Vec<PathBuf>,
    /// The public URL of the nodes, to count the links in an SMS at their real length. Default:
    /// a URL of 25 characters.
    #[arg(long, value_name = "URL")]
    pub public_url: Option<String>,
    /// The data to render the messages with.
    #[command(flatten)]
    pub recipient: RecipientArguments,
}

/// The customer and the instance that a message is rendered for.
#[derive(Debug, Args)]
pub struct RecipientArguments {
    /// Use the traits of this customer from the cluster.
    #[arg(long, value_name = "ID", conflicts_with = "traits")]
    pub customer: Option<String>,
    /// Traits as a JSON object, such as `{"first_name": "Ann", "locale": "de"}`.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub traits: Option<JsonObject>,
    /// Properties of the trigger event, as a JSON object.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub properties: Option<JsonObject>,
    /// Data of a transactional message or input of an enroll call, as a JSON object.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub input: Option<JsonObject>,
    /// Variables of the instance, as a JSON object.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub vars: Option<JsonObject>,
}

/// The arguments that pause, resume and stop share.
#[derive(Debug, Args)]
pub struct ControlArguments {
    /// The journey and the customer filter.
    #[command(flatten)]
    pub filter: FilterArguments,
    /// Reason to record in `op describe` and the audit log.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Name to record as the requester.
    #[arg(
        long,
        value_name = "NAME",
        env = "USER",
        hide_env_values = true,
        default_value = ""
    )]
    pub by: String,
    /// Count the affected customers without changing anything.
    #[arg(long)]
    pub dry_run: bool,
}

/// `journeyctl journey retry …`
#[derive(Debug, Args)]
pub struct RetryArguments {
    /// Journey ID.
    pub journey: String,
    /// Only instances at this step.
    #[arg(long)]
    pub step: Option<String>,
    /// Only instances whose failure reason contains this text.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Count the affected customers without changing anything.
    #[arg(long)]
    pub dry_run: bool,
}

/// `journeyctl journey enroll …`
#[derive(Debug, Args)]
pub struct EnrollArguments {
    /// Journey ID.
    pub journey: String,
    /// Customer to enroll; repeatable.
    #[arg(long = "customer", value_name = "ID", required_unless_present = "ids")]
    pub customers: Vec<String>,
    /// File that lists the customers, or `-` for standard input.
    ///
    /// The file has one ID per line, a table with a `customer_id` column, or JSON lines such as
    /// `{"customer_id": …, "id": …, "input": {…}}`, where only `customer_id` is required. It may be
    /// compressed with gzip.
    #[arg(long, value_name = "FILE")]
    pub ids: Option<PathBuf>,
    /// JSON object that the journey reads as `input`, for customers without their own in the file.
    #[arg(long, value_name = "JSON")]
    pub input: Option<String>,
    /// Idempotency key, for customers without their own in the file [default: a new key, which is
    /// printed].
    #[arg(long, value_name = "ID")]
    pub id: Option<String>,
}

/// `journeyctl simulate …`
#[derive(Debug, Args)]
pub struct SimulateArguments {
    /// YAML files or directories of the journeys to simulate.
    #[arg(long, required = true, num_args = 1..)]
    pub journeys: Vec<PathBuf>,
    /// Event files, or `-` for standard input.
    ///
    /// A file contains JSON (native, CloudEvents or Segment, in any mix), XES, or delimited text such as
    /// CSV with --map. It may be compressed with gzip. Invalid lines are reported, counted and
    /// skipped; the exit code is then 1.
    #[arg(long, required_unless_present = "archive", num_args = 1..)]
    pub events: Vec<PathBuf>,
    /// Read the workspace's events from the cluster's archive, from this time on: a duration ago
    /// (30d), a day or a timestamp.
    #[arg(long, value_name = "SINCE", conflicts_with_all = ["events", "map"])]
    pub archive: Option<PastInstant>,
    /// If the files refer to published documents, simulate them together with all of those; needs
    /// a node. This is the default with --archive.
    #[arg(long)]
    pub online: bool,
    /// Where to replay the archive.
    #[arg(long, value_enum, default_value_t, value_name = "PLACE", conflicts_with_all = ["events", "journey"])]
    pub run_on: super::RunOn,
    /// Compare the results with those of other journeys on the same events.
    ///
    /// Pass a YAML file or directory, or `live` for the published journeys. With `live`, --journeys
    /// is applied on top of the published documents.
    #[arg(long, value_name = "live|PATH")]
    pub compare: Option<PathBuf>,
    /// YAML file with a `map` document, for CSV and other delimited files.
    #[arg(long)]
    pub map: Option<PathBuf>,
    /// Stop virtual time at this RFC 3339 timestamp [default: when no timer is left, at most 400
    /// days after the last event].
    ///
    /// Timers that are due at exactly this time still fire. Later events are skipped and counted as
    /// rejected, but do not make the command fail.
    #[arg(long)]
    pub until: Option<String>,
    /// Result of every call or task of a step, such as `score={"points":7}`; repeatable [default:
    /// null].
    #[arg(long = "answer", value_name = "STEP=JSON", value_parser = step_answer)]
    pub answers: Vec<(StepId, Value)>,
    /// Show the first 100 rendered messages.
    #[arg(long)]
    pub messages: bool,
    /// Print the results of this journey over virtual time, as `journeyctl report` does.
    #[arg(long = "report", value_name = "JOURNEY", conflicts_with_all = ["compare", "messages"])]
    pub journey: Option<String>,
    /// The range and the layout of that report.
    #[command(flatten)]
    pub report: super::ReportOptions,
}

/// `journeyctl journey test`
#[derive(Debug, Args)]
pub struct JourneyTestArguments {
    /// YAML files or directories.
    #[arg(required = true)]
    pub paths: Vec<PathBuf>,
    /// Show the rendered messages.
    #[arg(long)]
    pub messages: bool,
    /// If the files refer to published documents, test them on top of those; needs a node.
    #[arg(long)]
    pub online: bool,
}

/// The fields of a JSON object.
#[derive(Debug, Clone, Default)]
pub struct JsonObject(pub BTreeMap<String, Value>);

pub(super) fn json_object(text: &str) -> Result<JsonObject, String> {
    let value = read_json(text).map_err(|fault| fault.to_string())?;
    let kind = value.kind();
    if let Value::Map(fields) = value {
        Ok(JsonObject(fields))
    } else {
        Err(format!(
            "write a JSON object such as {{\"first_name\": \"Ann\"}}, not {kind}"
        ))
    }
}

fn step_answer(text: &str) -> Result<(StepId, Value), String> {
    let (step, answer) = text
        .split_once('=')
        .ok_or("write the step and its answer, such as score={\"points\":7}")?;
    let step = step.parse().map_err(|fault| format!("{fault}"))?;
    let answer = read_json(answer).map_err(|fault| format!("the answer of `{step}`: {fault}"))?;
    Ok((step, answer))
}
