//! `journeyctl queue`.

use clap::{Args, Subcommand};

/// The arguments of `claim` and `release`.
#[derive(Debug, Args)]
pub struct ClaimArguments {
    /// Task ID, from `queue show`.
    pub task: String,
    /// Your name as an agent. Defaults to the name of your token.
    #[arg(long, value_name = "NAME")]
    pub agent: Option<String>,
    /// Take the task from the agent who has claimed it. `queue show` prints the agent's ID.
    #[arg(long, value_name = "AGENT_ID")]
    pub from: Option<String>,
}

impl From<ClaimArguments> for journey_client::wire::TaskClaimRequest {
    fn from(arguments: ClaimArguments) -> Self {
        Self {
            id: arguments.task,
            agent: Some(journey_client::wire::Agent {
                name: arguments.agent.unwrap_or_default(),
                id: String::new(),
            }),
            replaces: arguments.from.unwrap_or_default(),
        }
    }
}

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
    /// Show the tasks that you have claimed, in all queues.
    #[command(after_help = "Examples:
  journeyctl queue mine
  journeyctl queue mine --agent Ann")]
    Mine {
        /// Your name as an agent. Defaults to the name of your token.
        #[arg(long, value_name = "NAME")]
        agent: Option<String>,
    },
    /// Claim a task, so that other agents do not work on it.
    #[command(after_help = r#"Examples:
  journeyctl queue claim "$TASK_ID"
  journeyctl queue claim "$TASK_ID" --agent Ann --from "$AGENT_ID""#)]
    Claim(ClaimArguments),
    /// Release a claimed task.
    #[command(after_help = r#"Examples:
  journeyctl queue release "$TASK_ID""#)]
    Release(ClaimArguments),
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
