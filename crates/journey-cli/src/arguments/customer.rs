//! `journeyctl customer`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::number;

/// `journeyctl customer …`
#[derive(Debug, Subcommand)]
pub enum CustomerCommand {
    /// Profile, history and running instances of one customer.
    Show {
        /// The customer.
        id: String,
    },
    /// Who is inside a journey, since when at which step, and what they wait for.
    List {
        /// The journey.
        #[arg(long)]
        journey: String,
        /// Only those at this step.
        #[arg(long)]
        step: Option<String>,
        /// How many are shown at most.
        #[arg(long, default_value_t = 100, value_parser = number::<usize>(1..=1_000_000, 500))]
        limit: usize,
    },
    /// Why a customer is in a journey or not, what was sent and why, what comes next.
    Explain {
        /// The customer.
        id: String,
        /// Only this journey, also if the customer has had nothing to do with it.
        #[arg(long)]
        journey: Option<String>,
    },
    /// What a customer has agreed to; with --grant or --refuse, an answer on their behalf.
    Consent(ConsentArguments),
    /// What happened to one customer lately, and why.
    Timeline(TimelineArguments),
    /// Show how a customer feels, what she struggles with and intends, with the evidence.
    Emotion {
        /// The customer.
        id: String,
    },
    /// Write customers as JSON Lines; with an id, all that is known of that person as one signed document.
    Export {
        /// Any identifier of the person.
        #[arg(conflicts_with_all = ["ids", "segment"])]
        id: Option<String>,
        /// A file with one customer id a line, or a table with a column `customer_id`; all
        /// customers of the workspace by default.
        #[arg(long)]
        ids: Option<PathBuf>,
        /// Only customers in this segment.
        #[arg(long, conflicts_with = "ids")]
        segment: Option<String>,
    },
    /// One person behind many identifiers.
    #[command(flatten)]
    Identity(IdentityCommand),
}

/// What `journeyctl customer` does about identities.
#[derive(Debug, Subcommand)]
pub enum IdentityCommand {
    /// Make two customers one person. Both ids lead to her from then on.
    Merge {
        /// One of them.
        id: String,
        /// The other.
        other: String,
    },
    /// Undo the merge of an identifier, within 30 days.
    Split {
        /// The identifier that is to be a customer of its own again.
        id: String,
    },
    /// List customers who may be one person. Nobody is merged by it.
    Candidates {
        /// How many pairs at most, the likeliest first.
        #[arg(long, default_value_t = 100, value_parser = number::<usize>(1..=1_000_000, 500))]
        limit: usize,
    },
    /// Erase a person under all her identifiers, for good.
    Erase {
        /// Any of them.
        id: String,
        /// Do not ask.
        #[arg(long)]
        yes: bool,
    },
    /// Say which files still hold erased people; exits with 1 while any does.
    Erasures {
        /// Wait until none does.
        #[arg(long)]
        wait: bool,
        /// Also erase from the backups at this place, as the node reaches it.
        #[arg(long, value_name = "PLACE")]
        backups: Option<String>,
    },
    /// Take events of an erased identifier again: the person has come back.
    Readmit {
        /// The identifier.
        id: String,
    },
    /// Add traits, consents and history from a signed export.
    Import {
        /// What `customer export ID` wrote.
        file: PathBuf,
        /// The public key of the cluster that made it, as its operators tell it.
        #[arg(long, value_name = "KEY")]
        trust: Option<String>,
        /// Her id here, if it is another one.
        #[arg(long = "as", value_name = "ID")]
        id: Option<String>,
    },
    /// Make a link by which a person sees and decides what is kept of her.
    Link {
        /// Any identifier of hers.
        id: String,
        /// How long it holds: 7d unless set, at most 90d.
        #[arg(long = "for", value_name = "SPAN")]
        valid_for: Option<String>,
        /// Traits that she may correct: her locale, names and postal addresses unless set.
        #[arg(long, value_name = "TRAIT", value_delimiter = ',')]
        correct: Vec<String>,
    },
}

/// `journeyctl customer consent …`
#[derive(Debug, Args)]
pub struct ConsentArguments {
    /// The customer.
    pub id: String,
    /// Agrees to messages of this purpose; may be given several times.
    #[arg(long = "grant", value_name = "PURPOSE")]
    pub granted: Vec<String>,
    /// Refuses messages of this purpose; may be given several times.
    #[arg(long = "refuse", value_name = "PURPOSE")]
    pub refused: Vec<String>,
    /// On this channel alone.
    #[arg(long)]
    pub channel: Option<String>,
}

/// `journeyctl customer timeline …`
#[derive(Debug, Args)]
pub struct TimelineArguments {
    /// The customer.
    pub id: String,
    /// Only what is about this journey, of all that is kept.
    #[arg(long)]
    pub journey: Option<String>,
    /// Only what happened since: a duration such as `7d`, or an instant.
    #[arg(long, value_name = "WHEN")]
    pub since: Option<String>,
    /// Only this kind, such as `sent` or `not_entered`; may be given several times.
    #[arg(long = "kind", value_name = "KIND")]
    pub kinds: Vec<String>,
    /// All that is kept, and not only the latest.
    #[arg(long)]
    pub all: bool,
}
