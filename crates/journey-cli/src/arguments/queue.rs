//! `journeyctl queue`.

use clap::Subcommand;

/// What `journeyctl queue` does.
#[derive(Debug, Subcommand)]
pub enum QueueCommand {
    /// List the queues with how many tasks are open and overdue.
    List,
    /// Show the most urgent tasks of a queue with what is known of each.
    Show {
        /// The queue.
        queue: String,
    },
    /// Say that a task is done: its journey goes on.
    Done {
        /// Its id, as `show` tells it.
        task: String,
        /// What the journey gets as `vars.<step>`.
        #[arg(long, value_name = "JSON")]
        result: Option<String>,
    },
}
