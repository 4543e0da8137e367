//! `journeyctl event tail`: prints events as they arrive.

use std::time::Duration;

use journey_client::received_words::{customer_text, sender_text, status_word};
use journey_client::wire;
use tokio::time::{Instant, sleep};

use crate::arguments::{ReceivedFilter, TailArguments};
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant, remark};

/// Interval between polls. It is well below the time for which nodes hold events.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn run(
    arguments: TailArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<()> {
    let mut request = wire::TailEventsRequest {
        filter: Some(filter_of(arguments.filter, workspace)),
        rejected_only: arguments.rejected,
        cursor: String::new(),
    };
    let mut client = nodes.connect().await?;
    let mut page = client.tail_events(request.clone()).await?;
    remark(format_args!("waiting for events in workspace {workspace}"));
    let deadline = arguments
        .duration
        .map(|it| Instant::now() + it.to_duration());
    let mut n_left = arguments.count.unwrap_or(u64::MAX);
    let (mut notes, mut n_skipped) = (Vec::new(), page.skipped);
    loop {
        page.notes
            .iter()
            .filter(|it| !notes.contains(*it))
            .for_each(remark);
        notes.clone_from(&page.notes);
        if page.skipped > n_skipped {
            let events = counted(page.skipped - n_skipped, "event");
            remark(format_args!(
                "skipped {events}; narrow the filter to see all"
            ));
        }
        n_skipped = page.skipped;
        for received in std::mem::take(&mut page.events) {
            output.print(&received, line(&received))?;
            n_left -= 1;
            if n_left == 0 {
                return Ok(());
            }
        }
        if deadline.is_some_and(|it| it <= Instant::now()) {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
        request.cursor.clone_from(&page.cursor);
        match client.tail_events(request.clone()).await {
            Ok(next) => page = next,
            Err(error) if error.is_retryable() => {
                page.notes = vec!["the node does not respond; reconnecting".to_owned()];
                client = nodes.connect().await.unwrap_or(client);
            }
            Err(error) => return Err(error.into()),
        }
    }
}

pub(super) fn filter_of(filter: ReceivedFilter, workspace: &str) -> wire::ReceivedEventFilter {
    wire::ReceivedEventFilter {
        workspace: workspace.to_owned(),
        sender: filter.key.unwrap_or_default(),
        name: filter.name.unwrap_or_default(),
        customer_id: filter.customer.unwrap_or_default(),
        reason: filter.reason.unwrap_or_default(),
    }
}

/// Replaces the characters with which a sender could control the terminal or forge a line.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, "\u{fffd}")
}

fn line(received: &wire::ReceivedEvent) -> String {
    let result = if !received.reason.is_empty() {
        format!("{}: {}", received.reason, received.message)
    } else if received.journeys_unknown {
        "journeys unknown".to_owned()
    } else if received.journeys.is_empty() {
        String::new()
    } else {
        format!("entered {}", received.journeys.join(", "))
    };
    let line = format!(
        "{:<24}  {:<9}  {:<20}  {:<16}  {:<20}  {result}",
        instant(received.received_at.as_ref()),
        status_word(received.status()),
        received.event.as_ref().map_or("", |it| it.name.as_str()),
        customer_text(received),
        sender_text(received),
    );
    printable(line.trim_end())
}
