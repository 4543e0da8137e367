//! `journeyctl journey pause`, `resume`, `stop` and `retry`: each says first how many people it
//! touches.

mod preview;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::{ClientError, Pages, wire};
use journey_types::Verb;
use serde_json::json;

use crate::arguments::{AskerArguments, CareArguments, ControlArguments, RetryArguments};
use crate::asking::{CHANGE_MAX, ask};
use crate::journey_status::{since, standing};
use crate::nodes::Nodes;
use crate::operation;
use crate::output::{Output, confirm, counted, people_text};

/// Pause between two looks at customers that are visited one after another.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// What is said of a journey.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ControlAction {
    Pause {
        timers_run: bool,
        queue_events: bool,
    },
    Resume {
        skip_pending: bool,
    },
    Stop,
    StopAndEnd {
        yes: bool,
    },
}

impl ControlAction {
    /// A pause with the values of `--timers` and `--queue-events`.
    pub(crate) fn pause(timers: &str, queue_events: bool) -> Self {
        Self::Pause {
            timers_run: timers == "run",
            queue_events,
        }
    }
}

pub(crate) async fn run(
    action: ControlAction,
    arguments: ControlArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let ControlArguments {
        filter,
        reason,
        by,
        dry_run,
    } = arguments;
    let (verb, asks) = match action {
        ControlAction::Pause {
            timers_run,
            queue_events,
        } => (
            Verb::Pause {
                timers_run,
                queue_events,
            },
            false,
        ),
        ControlAction::Resume { .. } => (Verb::Resume, false),
        ControlAction::Stop => (
            Verb::Stop {
                ends_running: false,
            },
            false,
        ),
        ControlAction::StopAndEnd { yes } => (Verb::Stop { ends_running: true }, !yes),
    };
    let directive = filter.directive(verb);
    let is_of_all = directive.step.is_none() && directive.condition.is_none();
    let skip_pending = action == ControlAction::Resume { skip_pending: true };
    anyhow::ensure!(
        is_of_all || !skip_pending,
        "--skip-pending applies to the whole journey; remove it or the filter"
    );
    if is_of_all
        && !matches!(
            action,
            ControlAction::Pause {
                timers_run: true,
                ..
            }
        )
    {
        let said = wire::ControlJourneyRequest {
            queue_events: matches!(
                action,
                ControlAction::Pause {
                    queue_events: true,
                    ..
                }
            ),
            skip_pending,
            id: directive.journey,
            by,
            reason: reason.unwrap_or_default(),
        };
        return of_whole_journey(action, &said, dry_run, nodes, output).await;
    }
    // What holds people back does not wait until they are counted.
    let care = CareArguments {
        dry_run,
        yes: !asks,
        now: !asks && !dry_run,
        asker: AskerArguments {
            said_by: by,
            reason,
        },
    };
    operation::carry_out(&[directive], &care, nodes, output).await
}

/// By the calls that authors may make too, and that need no count of single customers.
async fn of_whole_journey(
    action: ControlAction,
    request: &wire::ControlJourneyRequest,
    dry_run: bool,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let journey = &request.id;
    let before = standing(journey, nodes).await;
    if dry_run {
        return preview::dry_run(action, &before?, nodes, output).await;
    }
    match before {
        before if action == (ControlAction::StopAndEnd { yes: false }) => {
            confirm(&intention(action, &before?))?;
        }
        Ok(before) => {
            eprintln!("{}", intention(action, &before));
            if let Some(pending) = preview::Pending::count(action, journey, nodes).await {
                eprintln!("{pending}");
            }
        }
        Err(error) if is_final(&error) => return Err(error),
        // A partition that cannot be counted must not keep the others from pausing.
        Err(_) => {}
    }
    let said = ask(nodes, CHANGE_MAX, |client| {
        let request = request.clone();
        let wire::ControlJourneyRequest { id, by, reason, .. } = request.clone();
        async move {
            let stop = |end_running| wire::StopJourneyRequest {
                id,
                by,
                end_running,
                reason,
            };
            match action {
                ControlAction::Pause { .. } => client.pause_journey(request).await,
                ControlAction::Resume { .. } => client.resume_journey(request).await,
                ControlAction::Stop => client.stop_journey(stop(false)).await,
                ControlAction::StopAndEnd { .. } => client.stop_journey(stop(true)).await,
            }
        }
    });
    let said = said.await?;
    let control = said
        .control
        .context("the node's response contains no journey status")?;
    let behind = control.partitions_behind;
    let json = json!({ "changed": said.changed, "control": control, "operation": said.operation });
    output.print_with(&json, || {
        output.text(&result(action, said.changed, &control))?;
        if said.operation > 0 {
            eprintln!("recorded as operation {}", said.operation);
        }
        Ok(())
    })?;
    if behind > 0 {
        wait_for_visits(journey, nodes).await?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Whether asking again would be refused alike.
fn is_final(error: &anyhow::Error) -> bool {
    let refusal = error.downcast_ref::<ClientError>();
    refusal.is_some_and(|it| !it.is_retryable())
}

/// Customers whose journey goes on or ends have their turn one after another; the node sees to it
/// whether anybody looks or not.
async fn wait_for_visits(journey: &str, nodes: &Nodes) -> anyhow::Result<()> {
    let mut told = None;
    loop {
        let control = standing(journey, nodes).await?;
        let left = (control.partitions_behind, control.instances);
        if left.0 == 0 {
            eprintln!("all customers have been processed");
            return Ok(());
        }
        if told != Some(left) {
            let (partitions, inside) = (counted(left.0, "partition"), people(&control));
            eprintln!("processing customers: {partitions} left, {inside} in the journey");
            told = Some(left);
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}

/// `3 people`, and their instances where those are more.
fn people(control: &wire::JourneyControl) -> String {
    let people = people_text(control.people);
    if control.instances == control.people {
        return people;
    }
    format!("{people} ({})", counted(control.instances, "instance"))
}

/// What is going to happen, and to how many.
fn intention(action: ControlAction, before: &wire::JourneyControl) -> String {
    let (journey, people) = (&before.journey, people(before));
    match action {
        ControlAction::Pause { .. } => format!("pause journey {journey} with {people} in it"),
        ControlAction::Resume { .. } => format!("resume journey {journey} with {people} in it"),
        ControlAction::Stop => format!(
            "close journey {journey} to new entries; it continues for the {people} in it, unless \
             --end-running is given"
        ),
        ControlAction::StopAndEnd { .. } => {
            format!("close journey {journey} to new entries and end it for {people}")
        }
    }
}

/// What has happened.
fn result(action: ControlAction, changed: bool, control: &wire::JourneyControl) -> String {
    let journey = &control.journey;
    let said = |instruction: &Option<wire::Instruction>| {
        let instruction = instruction.as_ref();
        instruction.map(since).unwrap_or_default()
    };
    let mut text = match (action, changed) {
        (ControlAction::Pause { .. }, true) => {
            format!("journey {journey} is paused: no steps run and no effects are dispatched")
        }
        (ControlAction::Pause { .. }, false) => {
            format!(
                "journey {journey} was already paused, {}",
                said(&control.paused)
            )
        }
        (ControlAction::Resume { .. }, true) => {
            format!("journey {journey} is resumed and accepts entries")
        }
        (ControlAction::Resume { .. }, false) => format!("journey {journey} was already running"),
        (ControlAction::Stop, false) => {
            format!(
                "journey {journey} was already closed, {}",
                said(&control.stopped)
            )
        }
        (ControlAction::Stop, true) => format!("journey {journey} is closed to new entries"),
        (ControlAction::StopAndEnd { .. }, _) => {
            format!(
                "journey {journey} is closed to new entries, and its running instances are being ended"
            )
        }
    };
    if control.queues_events {
        text.push_str("; entries by events wait for the resume");
    }
    if control.unanswered > 0 {
        let more = if control.unanswered_is_partial {
            "more than "
        } else {
            ""
        };
        let held = counted(control.unanswered, "effect");
        text.push_str(&format!(
            "; workers still hold {more}{held} dispatched earlier and not yet acknowledged"
        ));
    }
    text
}

pub(crate) async fn retry(
    arguments: RetryArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let before = standing(&arguments.journey, nodes).await?;
    if !arguments.dry_run {
        eprintln!(
            "journey {} has {} parked",
            before.journey,
            counted(before.parked, "instance")
        );
    }
    let request = wire::RetryJourneyRequest {
        id: arguments.journey.clone(),
        step: arguments.step.clone().unwrap_or_default(),
        reason: arguments.reason.clone().unwrap_or_default(),
        dry_run: arguments.dry_run,
        page_token: String::new(),
    };
    let mut pages = Pages::new(request, |request| {
        ask(nodes, CHANGE_MAX, move |client| {
            let request = request.clone();
            async move { client.retry_journey(request).await }
        })
    });
    let (mut n_people, mut n_instances) = (0, 0);
    let failed = |n| format!("{n} were retried before the error; run the command again");
    while let Some(page) = pages.next().await.with_context(|| failed(n_instances))? {
        n_people += page.people;
        n_instances += page.instances;
    }
    let would = if arguments.dry_run {
        "would retry"
    } else {
        "retried"
    };
    let (instances, people) = (
        counted(n_instances, "parked instance"),
        people_text(n_people),
    );
    let json = json!({ "people": n_people, "instances": n_instances });
    output.print(&json, format!("{instances} of {people} {would} their step"))?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests;
