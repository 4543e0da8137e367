//! Lists open tasks by queue. Tasks are stored per customer, so this scans customers with open
//! effects.

use journey_analysis::customer::waits::held_by_operation;
use journey_analysis::requests::admitted_workspace;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{EffectStatus, OutboxRow, WorkBody, WorkKind};
use journey_model::{Normaliser, StepKind};
use journey_node::convert::id_text;
use journey_node::error::{ServerError, internal};
use journey_node::limits::CUSTOMERS_READ_AT_ONCE;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::care_service_client::CareServiceClient;
use journey_types::{Destination, Value, WorkspaceId};
use journey_wire::{timestamp_from_wire, timestamp_to_wire};
use tonic::Status;

use super::result_fields::result_fields;
use crate::limits::{
    TASK_HOLDERS_LOOKED_AT_MAX, TASK_LINE_SIZE_BYTES_MAX, TASK_LINES_MAX, TASKS_LISTED_MAX,
};

pub(super) async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListQueuesRequest,
) -> Result<wire::ListQueuesResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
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
        look_through(node, handle, &workspace, request, &mut all).await?;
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
    request: &wire::ListQueuesRequest,
    all: &mut wire::ListQueuesResponse,
) -> Result<(), ServerError> {
    let agent = request.agent.as_ref().map_or("", |agent| &agent.id);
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
            for row in state.outbox.values() {
                let Some(task) = task_of(node, &state, row, agent) else {
                    continue;
                };
                let is_mine = task.claim.as_ref().is_some_and(|it| it.is_mine);
                let one = wire::Queue {
                    open: 1,
                    overdue: task.overdue.into(),
                    escalated: task.escalated.into(),
                    taken: task.taken.into(),
                    claimed: task.claim.is_some().into(),
                    mine: is_mine.into(),
                };
                count(all, task.queue.clone(), one);
                let is_wanted = if request.only_mine {
                    is_mine && (request.queue.is_empty() || task.queue == request.queue)
                } else {
                    task.queue == request.queue
                };
                if is_wanted {
                    all.tasks.push(with_details(node, task, &state, row));
                }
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
    queue.claimed += more.claimed;
    queue.mine += more.mine;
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

pub(super) fn task_in(row: &OutboxRow) -> Option<&WorkBody> {
    row.work().filter(|it| it.kind == WorkKind::Task)
}

fn task_of(node: &Node, state: &CustomerState, row: &OutboxRow, agent: &str) -> Option<wire::Task> {
    let (work, Destination::Queue(queue)) = (task_in(row)?, &row.destination) else {
        return None;
    };
    let (catalog, now) = (node.catalog(), node.now());
    let step = catalog
        .plan(&row.journey, row.version)
        .and_then(|plan| Some(plan.step(plan.step_idx(&row.step)?)));
    let pause = pause_of(node, state, row);
    let origin = node.origin_at(row.created_at);
    Some(wire::Task {
        id: id_text(origin, &state.key, row.generation, row.effect),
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
        queue: queue.to_string(),
        claim: work.assignee.as_ref().map(|it| wire::TaskClaim {
            agent_id: it.id.clone(),
            agent_name: it.name.clone(),
            claimed_at: Some(timestamp_to_wire(it.since)),
            is_mine: it.id == agent,
        }),
        is_paused: pause.is_some(),
        lines: pause
            .map(|it| format!("paused: {it}"))
            .into_iter()
            .chain(lines(work))
            .collect(),
        ..wire::Task::default()
    })
}

/// Adds the fields that only a listed task needs.
fn with_details(
    node: &Node,
    mut task: wire::Task,
    state: &CustomerState,
    row: &OutboxRow,
) -> wire::Task {
    let text = |name: &str| {
        let text = Normaliser::text_of(state.profile.traits.get(name)?)?;
        let text = &text[..text.floor_char_boundary(TASK_LINE_SIZE_BYTES_MAX)];
        Some(text.replace(char::is_control, " "))
    };
    let parts = [["first_name", "firstName"], ["last_name", "lastName"]];
    let parts = parts
        .into_iter()
        .filter_map(|names| names.into_iter().find_map(text));
    task.customer_name = text("name").unwrap_or_else(|| parts.collect::<Vec<_>>().join(" "));
    task.email = text("email").unwrap_or_default();
    task.phone = text("phone").unwrap_or_default();
    let catalog = node.catalog();
    if let Some(plan) = catalog.plan(&row.journey, row.version) {
        task.journey_title = plan.title.clone().unwrap_or_default();
        task.result_fields = result_fields(plan, row.step.as_str());
    }
    task
}

/// The reason why a task is paused, if it is.
pub(super) fn pause_of(node: &Node, state: &CustomerState, row: &OutboxRow) -> Option<String> {
    let catalog = node.catalog();
    if catalog.is_paused(&row.journey) {
        return Some("it waits until its journey is resumed".to_owned());
    }
    let instance = state.instances.get(&row.position.instance)?;
    held_by_operation(instance, state, &catalog).map(|it| format!("it waits for {it}"))
}

/// The input from the journey's author, followed by the briefing.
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
