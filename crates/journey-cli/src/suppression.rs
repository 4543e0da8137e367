//! `journeyctl suppression`: lists, adds, imports and removes suppressed addresses.

mod add;
mod calls;
mod list;
mod list_file;
mod remove;

use std::process::ExitCode;

use journey_client::{timestamp_to_wire, wire};
use journey_types::Timestamp;

use self::calls::Calls;
use crate::arguments::{PastInstant, SuppressionCommand, SuppressionFilter, SuppressionReason};
use crate::nodes::Nodes;
use crate::output::Output;

pub(crate) async fn run(
    command: SuppressionCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let calls = Calls::connect(nodes, workspace).await?;
    match command {
        SuppressionCommand::List { lookup, filter } => {
            list::run(&calls, lookup, &filter_to_wire(filter), output).await
        }
        SuppressionCommand::Add {
            addresses,
            defaults,
        } => add::add(&calls, addresses, &defaults, output).await,
        SuppressionCommand::Import { file, defaults } => {
            add::import(&calls, &file, &defaults, output).await
        }
        SuppressionCommand::Remove {
            addresses,
            filter,
            yes,
        } if addresses.is_empty() => {
            remove::matching(&calls, &filter_to_wire(filter), yes, output).await
        }
        SuppressionCommand::Remove {
            addresses, filter, ..
        } => remove::named(&calls, &addresses, &filter_to_wire(filter), output).await,
    }
}

fn filter_to_wire(filter: SuppressionFilter) -> wire::SuppressionFilter {
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let instant = |when: PastInstant| timestamp_to_wire(when.seen_from(now));
    wire::SuppressionFilter {
        channel: filter.channel.unwrap_or_default(),
        reason: filter.reason.map(reason_to_wire).unwrap_or_default().into(),
        since: filter.since.map(instant),
        until: filter.until.map(instant),
    }
}

const fn reason_to_wire(reason: SuppressionReason) -> wire::SuppressionReason {
    match reason {
        SuppressionReason::Bounced => wire::SuppressionReason::Bounced,
        SuppressionReason::Complained => wire::SuppressionReason::Complained,
        SuppressionReason::Manual => wire::SuppressionReason::Manual,
        SuppressionReason::OptedOut => wire::SuppressionReason::OptedOut,
        SuppressionReason::Unsubscribed => wire::SuppressionReason::Unsubscribed,
    }
}

fn reason_name(suppression: &wire::AddressSuppression) -> String {
    let name = suppression.reason().as_str_name();
    name.trim_start_matches("SUPPRESSION_REASON_")
        .to_lowercase()
}

fn channel_name(suppression: &wire::AddressSuppression) -> &str {
    match suppression.channel.as_str() {
        "" => "all",
        channel => channel,
    }
}

fn count_of_addresses(count: usize) -> String {
    match count {
        1 => "1 address".to_owned(),
        _ => format!("{count} addresses"),
    }
}
