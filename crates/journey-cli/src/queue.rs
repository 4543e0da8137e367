//! `journeyctl queue`: lists task queues, and claims, releases and completes tasks.

use std::process::ExitCode;

use journey_client::wire;
use journey_types::terminal_line;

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
    let mut request = wire::ListQueuesRequest {
        workspace: workspace.to_owned(),
        ..Default::default()
    };
    match command {
        QueueCommand::List => {}
        QueueCommand::Show { queue } => request.queue = queue,
        QueueCommand::Mine { agent } => {
            request.only_mine = true;
            request.agent.get_or_insert_default().name = agent.unwrap_or_default();
        }
        QueueCommand::Claim(arguments) => {
            let response = client.claim_task(arguments.into()).await?;
            return confirm(output, &response, "claimed");
        }
        QueueCommand::Release(arguments) => {
            let response = client.release_task(arguments.into()).await?;
            return confirm(output, &response, "released");
        }
        QueueCommand::Done { task, result } => {
            let request = wire::CompleteTaskRequest {
                id: task,
                result_json: result.unwrap_or_default(),
            };
            return confirm(output, &client.complete_task(request).await?, "done");
        }
    }
    let listed = client.list_queues(request.clone()).await?;
    if listed.is_partial {
        remark(
            "the list may be incomplete: too many effects are waiting for workers to scan them all",
        );
    }
    output.print_with(&listed, || print(&listed, &request, output))?;
    Ok(ExitCode::SUCCESS)
}

fn confirm(
    output: Output,
    response: &impl serde::Serialize,
    text: &str,
) -> anyhow::Result<ExitCode> {
    output.print(response, text)?;
    Ok(ExitCode::SUCCESS)
}

fn print(
    listed: &wire::ListQueuesResponse,
    request: &wire::ListQueuesRequest,
    output: Output,
) -> anyhow::Result<()> {
    let queue = &request.queue;
    let print_tasks = || {
        let mut tasks = listed.tasks.iter();
        tasks.try_for_each(|task| output.text(&described(task)))
    };
    if request.only_mine {
        let n_mine: u64 = listed.queues.values().map(|it| it.mine).sum();
        output.text(&format!("{} claimed by you", counted(n_mine, "task")))?;
        print_tasks()?;
    } else if let Some(counts) = listed.queues.get(queue) {
        output.text(&format!(
            "{} open in {queue}, {} overdue",
            counted(counts.open, "task"),
            counts.overdue
        ))?;
        print_tasks()?;
    } else if listed.queues.is_empty() {
        output.text("no published journey has a `task`")?;
    } else {
        let rows = listed.queues.iter().map(|(name, it)| {
            let claimed = it.taken + it.claimed;
            [name.clone()]
                .into_iter()
                .chain([it.open, it.overdue, it.escalated, claimed].map(|n| n.to_string()))
                .collect()
        });
        output.table(
            &["queue", "open", "overdue", "escalated", "claimed"],
            rows.collect(),
        )?;
    }
    Ok(())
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
    let contact = [
        ("name", &task.customer_name),
        ("email", &task.email),
        ("phone", &task.phone),
    ];
    let contact = contact.into_iter().filter(|(_, text)| !text.is_empty());
    let claim = task.claim.iter();
    claim
        .map(|it| format!("claimed by: {} (agent ID {})", it.agent_name, it.agent_id))
        .chain(contact.map(|(name, text)| format!("{name}: {text}")))
        .chain(task.lines.iter().cloned())
        .fold(head, |text, line| {
            format!("{text}\n  {}", terminal_line(&line))
        })
}
