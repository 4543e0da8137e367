//! `journeyctl queue`: list, show, done.

use std::process::ExitCode;

use journey_client::wire;

use crate::arguments::QueueCommand;
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant, remark};

pub(crate) async fn run(
    command: QueueCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    let queue = match command {
        QueueCommand::List => String::new(),
        QueueCommand::Show { queue } => queue,
        QueueCommand::Done { task, result } => {
            let done = client
                .complete_task(wire::CompleteTaskRequest {
                    id: task,
                    result_json: result.unwrap_or_default(),
                })
                .await?;
            if output.is_json() {
                output.json(&done)?
            } else {
                output.text("done")?
            }
            return Ok(ExitCode::SUCCESS);
        }
    };
    let listed = client
        .list_queues(wire::ListQueuesRequest {
            workspace: workspace.to_owned(),
            queue: queue.clone(),
        })
        .await?;
    if listed.is_partial {
        remark(
            "the list may be incomplete: too many effects are waiting for workers to scan them all",
        );
    }
    if output.is_json() {
        output.json(&listed)?;
    } else if let Some(counts) = listed.queues.get(&queue) {
        output.text(&format!(
            "{} open in {queue}, {} overdue",
            counted(counts.open, "task"),
            counts.overdue
        ))?;
        listed
            .tasks
            .iter()
            .try_for_each(|task| output.text(&described(task)))?;
    } else if listed.queues.is_empty() {
        output.text("no published journey has a `task`")?;
    } else {
        let rows = listed.queues.into_iter().map(|(name, it)| {
            [name]
                .into_iter()
                .chain([it.open, it.overdue, it.escalated, it.taken].map(|n| n.to_string()))
                .collect()
        });
        output.table(
            &["queue", "open", "overdue", "escalated", "claimed"],
            rows.collect(),
        )?;
    }
    Ok(ExitCode::SUCCESS)
}

fn described(task: &wire::Task) -> String {
    let due = task
        .due_at
        .as_ref()
        .map_or_else(String::new, |at| format!(", due {}", instant(Some(at))));
    let marks = [
        (task.overdue, ", overdue"),
        (task.escalated, ", escalated"),
        (task.taken, ", claimed by a worker"),
    ];
    let marks: String = marks
        .into_iter()
        .filter_map(|(is_so, mark)| is_so.then_some(mark))
        .collect();
    let head = format!(
        "\n{}: {} of {}{due}{marks}\n  id: {}",
        task.customer_id, task.step, task.journey, task.id
    );
    task.lines
        .iter()
        .fold(head, |text, line| format!("{text}\n  {line}"))
}
