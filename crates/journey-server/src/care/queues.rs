//! Open tasks by queue. They lie with their customers, so those with open effects are looked through.

use journey_customer::{
    Command, CustomerState, EffectStatus, OutboxRow, Outcome, Reply, WorkBody, WorkKind,
};
use journey_model::StepKind;
use journey_node::convert::{id_text, workspace_id};
use journey_node::error::{ServerError, internal};
use journey_node::limits::CUSTOMERS_READ_AT_ONCE;
use journey_node::node::Node;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Target;
use journey_node::workers::settle::SettledOne;
use journey_partition::{Answer, PartitionHandle};
use journey_proto::v1 as wire;
use journey_proto::v1::care_service_client::CareServiceClient;
use journey_types::limits::VARS_SIZE_BYTES_MAX;
use journey_types::{Destination, EffectId, Value, WorkspaceId};
use journey_wire::{read_value, timestamp_from_wire, timestamp_to_wire};
use tonic::Status;

use crate::limits::{
    TASK_CLAIM_SPAN, TASK_HOLDERS_LOOKED_AT_MAX, TASK_LINE_SIZE_BYTES_MAX, TASK_LINES_MAX,
    TASKS_LISTED_MAX,
};
use crate::waits_for::held_by_operation;

pub(super) async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListQueuesRequest,
) -> Result<wire::ListQueuesResponse, Status> {
    let workspace = workspace_id(&request.workspace)
        .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
    scope.workspaces.admit(&workspace)?;
    let mut all = wire::ListQueuesResponse::default();
    let catalog = node.catalog().serving(&workspace);
    for step in catalog
        .journeys
        .values()
        .flat_map(|it| it.versions.values())
        .flat_map(|plan| &plan.steps)
    {
        if let StepKind::Task(task) = &step.kind {
            let named = task
                .sla
                .iter()
                .flat_map(|sla| &sla.escalate)
                .chain([&task.queue]);
            all.queues
                .extend(named.map(|queue| (queue.to_string(), wire::Queue::default())));
        }
    }
    if !request.queue.is_empty() && !all.queues.contains_key(&request.queue) {
        return Err(ServerError::NotFound {
            kind: "queue",
            name: request.queue.clone(),
            hint: "`journeyctl queue list` lists the queues of published tasks",
        }
        .into());
    }
    if all.queues.is_empty() {
        return Ok(all);
    }
    let scatter = node.scatter(scope).await?;
    for handle in &scatter.here {
        look_through(node, handle, &workspace, &request.queue, &mut all).await?;
    }
    let call =
        |channel, request| async { CareServiceClient::new(channel).list_queues(request).await };
    for there in scatter.ask(node, request, call).await? {
        there
            .queues
            .into_iter()
            .for_each(|(name, queue)| count(&mut all, name, queue));
        all.tasks.extend(there.tasks);
        all.is_partial |= there.is_partial;
    }
    keep_most_urgent(&mut all.tasks);
    Ok(all)
}

async fn look_through(
    node: &Node,
    handle: &PartitionHandle,
    workspace: &WorkspaceId,
    wanted: &str,
    all: &mut wire::ListQueuesResponse,
) -> Result<(), ServerError> {
    let mut after = None;
    for _ in 0..TASK_HOLDERS_LOOKED_AT_MAX
        .div_ceil(CUSTOMERS_READ_AT_ONCE * node.n_partitions() as usize)
    {
        let mut page = handle
            .open_effects(after.as_ref(), CUSTOMERS_READ_AT_ONCE)
            .map_err(internal)?;
        for place in page.iter().filter(|it| it.customer.workspace == *workspace) {
            let Some(state) = node.listed_customer(handle, &place.customer)? else {
                continue;
            };
            for (queue, task) in state
                .outbox
                .values()
                .filter_map(|row| task_of(node, &state, row))
            {
                let one = wire::Queue {
                    open: 1,
                    overdue: task.overdue.into(),
                    escalated: task.escalated.into(),
                    taken: task.taken.into(),
                };
                all.tasks.extend((queue == wanted).then_some(task));
                count(all, queue, one);
            }
        }
        keep_most_urgent(&mut all.tasks);
        if page.len() < CUSTOMERS_READ_AT_ONCE {
            return Ok(());
        }
        after = page.pop();
        tokio::task::yield_now().await;
    }
    all.is_partial = true;
    Ok(())
}

fn count(all: &mut wire::ListQueuesResponse, name: String, more: wire::Queue) {
    let queue = all.queues.entry(name).or_default();
    queue.open += more.open;
    queue.overdue += more.overdue;
    queue.escalated += more.escalated;
    queue.taken += more.taken;
}

fn keep_most_urgent(tasks: &mut Vec<wire::Task>) {
    tasks.sort_by_key(|it| {
        (
            it.due_at.is_none(),
            it.due_at
                .or(it.created_at)
                .as_ref()
                .map(timestamp_from_wire),
        )
    });
    tasks.truncate(TASKS_LISTED_MAX);
}

fn task_in(row: &OutboxRow) -> Option<&WorkBody> {
    row.work().filter(|it| it.kind == WorkKind::Task)
}

fn task_of(node: &Node, state: &CustomerState, row: &OutboxRow) -> Option<(String, wire::Task)> {
    let (work, Destination::Queue(queue)) = (task_in(row)?, &row.destination) else {
        return None;
    };
    let (catalog, now) = (node.catalog(), node.now());
    let step = catalog
        .plan(&row.journey, row.version)
        .and_then(|plan| Some(plan.step(plan.step_idx(&row.step)?)));
    let pause = pause_of(node, state, row);
    let task = wire::Task {
        id: id_text(node.origin(), &state.key, row.generation, row.effect),
        customer_id: state.key.customer.to_string(),
        journey: row.journey.to_string(),
        step: step
            .and_then(|it| it.title.clone())
            .unwrap_or_else(|| row.step.to_string()),
        created_at: Some(timestamp_to_wire(row.created_at)),
        due_at: work.due_at.map(timestamp_to_wire),
        overdue: pause.is_none() && work.due_at.is_some_and(|at| at < now),
        escalated: step
            .is_some_and(|it| matches!(&it.kind, StepKind::Task(task) if task.queue != *queue)),
        taken: matches!(row.status, EffectStatus::Claimed { until } if until > now),
        lines: pause
            .map(|it| format!("paused: {it}"))
            .into_iter()
            .chain(lines(work))
            .collect(),
    };
    Some((queue.to_string(), task))
}

/// Why nobody can do a task now, if so.
fn pause_of(node: &Node, state: &CustomerState, row: &OutboxRow) -> Option<String> {
    let catalog = node.catalog();
    if catalog.is_paused(&row.journey) {
        return Some("it waits until its journey is resumed".to_owned());
    }
    let instance = state.instances.get(&row.position.instance)?;
    held_by_operation(instance, state, &catalog).map(|it| format!("it waits for {it}"))
}

/// What the author gave, then the briefing.
fn lines(work: &WorkBody) -> Vec<String> {
    let briefing = work
        .input
        .get("briefing")
        .filter(|it| it.field("feels").is_some());
    let own = work
        .input
        .iter()
        .filter(|(_, value)| Some(*value) != briefing)
        .map(|(name, value)| (name.as_str(), value));
    let told = ["feels", "struggle", "happened", "tried"]
        .into_iter()
        .filter_map(|name| Some((name, briefing?.field(name)?)));
    let items = own.chain(told).flat_map(|(name, value)| {
        let items = if let Value::List(items) = value {
            items
        } else {
            std::slice::from_ref(value)
        };
        items.iter().map(move |it| {
            (
                name,
                it.as_text().map_or_else(
                    || it.to_string(),
                    |text| text.replace(char::is_control, " "),
                ),
            )
        })
    });
    let lines = items
        .filter(|(_, text)| !text.is_empty())
        .map(|(name, text)| {
            match text.split_at(text.floor_char_boundary(TASK_LINE_SIZE_BYTES_MAX)) {
                (whole, "") => format!("{name}: {whole}"),
                (start, _) => format!("{name}: {start}…"),
            }
        });
    lines.take(TASK_LINES_MAX).collect()
}

pub(super) async fn complete(
    node: &Node,
    scope: &RequestScope,
    request: &wire::CompleteTaskRequest,
) -> Result<wire::CompleteTaskResponse, Status> {
    let id = request
        .id
        .parse::<EffectId>()
        .ok()
        .filter(|it| it.origin == node.origin());
    let id = id.ok_or_else(|| {
        ServerError::invalid(
            "id",
            "is not a task id of this cluster; `journeyctl queue show` lists the ids",
        )
    })?;
    scope.workspaces.admit(&id.customer.workspace)?;
    let result = read_value(None, &request.result_json)
        .map_err(|fault| ServerError::invalid("result_json", fault.to_string()))?;
    if result.size_bytes() > VARS_SIZE_BYTES_MAX || !result.depth_is_fine() {
        return Err(ServerError::invalid(
            "result_json",
            format!("exceeds {VARS_SIZE_BYTES_MAX} bytes, or is nested too deeply"),
        )
        .into());
    }
    let attempt = || complete_once(node, scope, request, &id, result.clone());
    node.follow_moves(scope, attempt).await
}

async fn complete_once(
    node: &Node,
    scope: &RequestScope,
    request: &wire::CompleteTaskRequest,
    id: &EffectId,
    result: Value,
) -> Result<wire::CompleteTaskResponse, Status> {
    let partition = node.partition_of(&id.customer);
    match node.reader_of(scope, partition).await? {
        Target::Here(handle) => Ok(complete_here(node, &handle, id, result).await?),
        Target::There(leader) => {
            let call = |channel| async {
                CareServiceClient::new(channel)
                    .complete_task(peer_request(request.clone(), &[]))
                    .await
            };
            node.forward(partition, leader, call).await
        }
        Target::Nowhere => Err(node.not_leader(partition).into()),
    }
}

async fn complete_here(
    node: &Node,
    handle: &PartitionHandle,
    id: &EffectId,
    result: Value,
) -> Result<wire::CompleteTaskResponse, ServerError> {
    let gone = || ServerError::Precondition {
        reason: "this task is no longer open: it was completed, or its journey has moved on"
            .to_owned(),
    };
    let ask = |command| async {
        let submitted = node.submit(
            handle.partition(),
            vec![(id.customer.clone(), command)],
            None,
        );
        match submitted
            .answers(1, node.answer_max())
            .await
            .pop()
            .ok_or_else(gone)?
        {
            Answer::Done { reply, .. } => Ok(reply),
            Answer::Rejected(rejection) => Err(ServerError::Precondition {
                reason: rejection.to_string(),
            }),
            Answer::Refused(refusal) => Err(ServerError::refused(&refusal)),
        }
    };
    let (state, effect) = (handle.customer(&id.customer)?.ok_or_else(gone)?, id.key());
    let row = state
        .outbox
        .get(&effect)
        .filter(|row| task_in(row).is_some());
    if let Some(pause) = pause_of(node, &state, row.ok_or_else(gone)?) {
        let reason = format!("this task is paused: {pause}");
        return Err(ServerError::Precondition { reason });
    }
    let claim = Command::Claim {
        effect,
        until: node.now().plus(TASK_CLAIM_SPAN),
        worker: "by hand".to_owned(),
    };
    let Reply::Claimed { row, .. } = ask(claim).await? else {
        return Err(gone());
    };
    let settle = Command::Settle {
        generation: row.generation,
        effect,
        attempt: row.attempt,
        outcome: Outcome::Completed { result },
    };
    match ask(settle.clone()).await {
        Err(ServerError::SlotMoving) => settle_in_target(node, handle, id, settle).await?,
        answered => drop(answered?),
    }
    Ok(wire::CompleteTaskResponse {})
}

/// Settles a task whose customer has moved after the claim. Repeating the call would find the task
/// claimed.
async fn settle_in_target(
    node: &Node,
    source: &PartitionHandle,
    id: &EffectId,
    settle: Command,
) -> Result<(), ServerError> {
    let unavailable = || ServerError::Unavailable {
        reason: "the task's customer is moving to another partition".to_owned(),
    };
    let departed = node.await_departure(source.partition(), &id.customer).await;
    departed.map_err(|_| unavailable())?;
    match Box::pin(node.settle_one(&id.customer, settle)).await {
        SettledOne::Recorded => Ok(()),
        SettledOne::Rejected(reason) => Err(ServerError::Precondition { reason }),
        SettledOne::Refused { .. } => Err(unavailable()),
    }
}
