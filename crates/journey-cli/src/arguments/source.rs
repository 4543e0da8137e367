//! `journeyctl source`.

use clap::{Subcommand, ValueEnum};

/// `journeyctl source …`
#[derive(Debug, Subcommand)]
pub enum SourceCommand {
    /// Every source with its state, its lag, its errors and how much it has set aside.
    List,
    /// One source: how it does on each node, how far it has come, and what it has set aside.
    Show {
        /// Its name in the configuration.
        name: String,
    },
    /// Print a record that was set aside, as its source has it, and say what is wrong with it.
    Record {
        /// The source.
        name: String,
        /// Where the record lies, as `source show` names it.
        #[arg(allow_negative_numbers = true)]
        place: String,
    },
    /// Let a source go on whose history was cut or replaced.
    ///
    /// An event that is read a second time is known by its id for 7 days, and counts twice after that.
    Resume {
        /// The source.
        name: String,
        /// Where it goes on.
        #[arg(long)]
        from: ResumeFrom,
        /// Also where it waits for nothing: to read all again, or to skip what is there.
        #[arg(long)]
        anew: bool,
    },
    /// Forget how far a source was read that no node has any more.
    Forget {
        /// The source.
        name: String,
    },
}

/// Where a source goes on.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum ResumeFrom {
    /// With the oldest record that is there.
    Earliest,
    /// With what comes from now on.
    Latest,
    /// Where it stood: the history has moved and kept its numbers.
    Same,
}
