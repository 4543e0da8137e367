//! Commands about journeys, with a node and without one.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use journey_model::Verb;
use journey_types::{StepId, Value, read_json};

use super::operation::{
    AccelerationArguments, CareArguments, FilterArguments, InsideArguments, LaunchArguments,
    PublishArguments,
};
use super::{PastInstant, number};

/// `journeyctl journey …`
#[derive(Debug, Subcommand)]
pub enum JourneyCommand {
    /// Report every problem of the files, with line, column and suggestion; needs no node.
    Check {
        /// YAML files or folders.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
        /// Check on the node, against what is published there.
        #[arg(long)]
        online: bool,
    },
    /// Run the tests embedded in the journeys, in virtual time; needs no node. The exit code is 1
    /// when one fails.
    Test {
        /// YAML files or folders.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
        /// Show what was sent, as the customer reads it.
        #[arg(long)]
        messages: bool,
    },
    /// Print the JSON Schema of journey files, by which editors complete and check them; needs no
    /// node.
    ///
    /// Write it beside the files, and name it in them: `# yaml-language-server:
    /// $schema=journeyd.schema.json`.
    Schema,
    /// Show each message as it will read, on every channel and in every locale. The exit code is 1
    /// when one cannot be written.
    ///
    /// Without --customer and --traits it is for somebody of whom nothing is known.
    Preview(PreviewArguments),
    /// Check and publish the files, all or none; live when it returns.
    Publish(PublishArguments),
    /// Show how two versions of a journey differ, in words.
    Diff {
        /// The journey.
        id: String,
        /// The earlier version; by default the one before the later.
        #[arg(long, value_name = "VERSION", value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        from: Option<u32>,
        /// The later version; the newest by default.
        #[arg(long, value_name = "VERSION", value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        to: Option<u32>,
    },
    /// Show what publishing the files would change, and what would become of those inside, step by step.
    Plan {
        /// YAML files or folders.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
    },
    /// Let somebody else publish these files, where the cluster wants a second person to look at them.
    Approve {
        /// YAML files or folders: all that is to be published at once.
        #[arg(required = true)]
        paths: Vec<PathBuf>,
    },
    /// List the published journeys.
    List,
    /// Show one journey as its author wrote it.
    Show {
        /// The journey.
        id: String,
        /// A version; the newest by default.
        #[arg(long, value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        version: Option<u32>,
    },
    /// Count instances, steps, goals, messages and refusals of one journey.
    Counts {
        /// The journey.
        id: String,
        /// A version; all versions together by default.
        #[arg(long, value_parser = number::<u32>(1..=u64::from(u32::MAX), 2))]
        version: Option<u32>,
    },
    /// Show which messages were held back today, in all journeys: by which policy or condition, how
    /// often, and a customer to look at.
    ///
    /// The most frequent come first; `journeyctl customer explain` says more of the customer.
    Obstacles {
        /// Everything that stood in the way: also of entries, exits, goals and steps, and on
        /// earlier days.
        #[arg(long)]
        all: bool,
    },
    /// Show what the experiments and the holdout of a journey have shown so far.
    ///
    /// Look as often as you like: the bounds hold at every look.
    Results {
        /// The journey.
        id: String,
    },
    /// Let customers enter a journey that has an entry `api: enroll`.
    ///
    /// The exit code is 1 when one of them did not enter. Repeating the command with the same --id
    /// is safe: who entered before is a duplicate.
    Enroll(EnrollArguments),
    /// Pause a journey: nobody enters, nothing of it moves or is handed over, exits and goals work.
    ///
    /// When the command returns it is in force everywhere. Events that come meanwhile are kept for
    /// those inside.
    Pause {
        /// Whom and by whom.
        #[command(flatten)]
        control: ControlArguments,
        /// Whether timers move by the length of the pause, or run on and fire at the resume.
        #[arg(long, value_parser = ["hold", "run"], default_value = "hold")]
        timers: String,
    },
    /// Let a paused journey go on, and a stopped one take entries again.
    ///
    /// Without a filter every pause and stop of the journey ends.
    Resume(ControlArguments),
    /// Close a journey for new entries.
    Stop {
        /// Whom and by whom.
        #[command(flatten)]
        control: ControlArguments,
        /// End the journey for everybody who is inside now, as `exited:stopped`; asks first.
        #[arg(long)]
        end_running: bool,
        /// Do not ask.
        #[arg(long, requires = "end_running")]
        yes: bool,
    },
    /// Let parked instances of a journey run their step anew.
    Retry(RetryArguments),
    /// Let everybody enter who meets a condition, or is on a list: once, with all who are there now.
    Launch(LaunchArguments),
    /// Let customers inside wait shorter, skip to a step, or come first.
    Accelerate {
        /// Whom.
        #[command(flatten)]
        inside: InsideArguments,
        /// How.
        #[command(flatten)]
        how: AccelerationArguments,
    },
    /// Let the waits of customers inside end later, earlier, or at one instant.
    Reschedule {
        /// Whose.
        #[command(flatten)]
        inside: InsideArguments,
        /// How much later everybody's wait ends, such as `+60d`; `-2d` is earlier. Or when it ends, such as
        /// `2027-03-01T09:00:00Z`; a day alone means its midnight in UTC.
        #[arg(long, value_name = "TIME", value_parser = Verb::parse_reschedule, allow_hyphen_values = true)]
        to: Verb,
    },
    /// Move customers inside earlier versions to the newest one, as its `migrate` says.
    ///
    /// Without `migrate` each goes to the step of the same id, and their wait ends when it would have.
    Migrate(InsideArguments),
    /// Let everybody enter the version that is a canary, without waiting for its stages.
    Promote {
        /// The journey.
        journey: String,
        /// How to go about it.
        #[command(flatten)]
        care: CareArguments,
    },
}

/// `journeyctl journey preview …`
#[derive(Debug, Args)]
pub struct PreviewArguments {
    /// YAML files or folders.
    #[arg(required = true)]
    pub paths: Vec<PathBuf>,
    /// A customer of the node, whose traits are taken.
    #[arg(long, value_name = "ID", conflicts_with = "traits")]
    pub customer: Option<String>,
    /// The traits, as a JSON object such as `{"first_name": "Ann", "locale": "de"}`.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub traits: Option<JsonObject>,
    /// The properties of the event by which the customer entered.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub properties: Option<JsonObject>,
    /// What an enroll call brought.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub input: Option<JsonObject>,
    /// The variables of the instance.
    #[arg(long, value_name = "JSON", value_parser = json_object)]
    pub vars: Option<JsonObject>,
}

/// What pause, resume and stop have in common.
#[derive(Debug, Args)]
pub struct ControlArguments {
    /// Whom.
    #[command(flatten)]
    pub filter: FilterArguments,
    /// Why, for `op describe` and the audit chain.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Who says it, for those who read of it later.
    #[arg(
        long,
        value_name = "NAME",
        env = "USER",
        hide_env_values = true,
        default_value = ""
    )]
    pub by: String,
    /// Say how many people it touches, and do nothing.
    #[arg(long)]
    pub dry_run: bool,
}

/// `journeyctl journey retry …`
#[derive(Debug, Args)]
pub struct RetryArguments {
    /// The journey.
    pub journey: String,
    /// Only instances at this step.
    #[arg(long)]
    pub step: Option<String>,
    /// Only instances that are parked with this text in their reason.
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Say how many people it touches, and do nothing.
    #[arg(long)]
    pub dry_run: bool,
}

/// `journeyctl journey enroll …`
#[derive(Debug, Args)]
pub struct EnrollArguments {
    /// The journey.
    pub journey: String,
    /// A customer; may be given several times.
    #[arg(long = "customer", value_name = "ID", required_unless_present = "ids")]
    pub customers: Vec<String>,
    /// A file of customers, `-` for standard input, plain or gzip: one id a line, a table with a
    /// column `customer_id`, or JSON `{"customer_id": …, "id": …, "input": {…}}` of which only
    /// `customer_id` must be there.
    #[arg(long, value_name = "FILE")]
    pub ids: Option<PathBuf>,
    /// A JSON object that the journey reads as `input`, for every customer that brings none of its
    /// own.
    #[arg(long, value_name = "JSON")]
    pub input: Option<String>,
    /// The idempotency id, for every customer that brings none of its own; a new one by default,
    /// which is printed.
    #[arg(long, value_name = "ID")]
    pub id: Option<String>,
}

/// `journeyctl simulate …`
#[derive(Debug, Args)]
pub struct SimulateArguments {
    /// YAML files or folders of journeys.
    #[arg(long, required = true, num_args = 1..)]
    pub journeys: Vec<PathBuf>,
    /// Files of events, `-` for standard input: JSON (native, CloudEvents or Segment, also mixed),
    /// or delimited text with --map; each may be packed with gzip. A line that cannot be read is
    /// reported and counted, and the rest goes on; the exit code is then 1.
    #[arg(long, required_unless_present = "archive", num_args = 1..)]
    pub events: Vec<PathBuf>,
    /// Take the events from the cluster's archive: those that the workspace received in so long a
    /// time (30d), or since a day or an instant.
    #[arg(long, value_name = "SINCE", conflicts_with_all = ["events", "map"])]
    pub archive: Option<PastInstant>,
    /// Say what differs from other journeys over the same events: from a YAML file or folder, or
    /// from those that are published (`live`), on top of which --journeys then run.
    #[arg(long, value_name = "live|PATH")]
    pub compare: Option<PathBuf>,
    /// A YAML file with a `map` document that says how to read lines that are not JSON.
    #[arg(long)]
    pub map: Option<PathBuf>,
    /// Stop virtual time here (RFC 3339); timers due at this very instant still fire. Events after
    /// it are left out and counted as rejected, which is no failure.
    #[arg(long)]
    pub until: Option<String>,
    /// The answer to every call or task of a step, such as `score={"points":7}`; may be given
    /// several times. Where nothing is said the answer is null.
    #[arg(long = "answer", value_name = "STEP=JSON", value_parser = step_answer)]
    pub answers: Vec<(StepId, Value)>,
    /// Show what is sent, as the customer reads it: the first 100 messages.
    #[arg(long)]
    pub messages: bool,
}

/// The fields of a JSON object.
#[derive(Debug, Clone, Default)]
pub struct JsonObject(pub BTreeMap<String, Value>);

fn json_object(text: &str) -> Result<JsonObject, String> {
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
