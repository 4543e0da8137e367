//! `journeyctl queue`.

use clap::Subcommand;

/// `journeyctl queue …`
#[derive(Debug, Subcommand)]
pub enum QueueCommand {
    /// List the queues with their numbers of open and overdue tasks.
    #[command(after_help = "Examples:
  journeyctl queue list")]
    List,
    /// Show the most urgent tasks of a queue, with their details.
    #[command(after_help = "Examples:
  journeyctl queue show care")]
    Show {
        /// Queue name.
        queue: String,
    },
    /// Complete a task, so that its journey continues.
    #[command(after_help = r#"Examples:
  journeyctl queue done "$TASK_ID"
  journeyctl queue done "$TASK_ID" --result '{"refund":true}'"#)]
    Done {
        /// Task ID, from `queue show`.
        task: String,
        /// JSON result, which the journey reads as `vars.<step>`.
        #[arg(long, value_name = "JSON")]
        result: Option<String>,
    },
}
