//! `journeyctl customer timeline`: the latest that happened to a customer, or what is kept of it by
//! journey, time and kind.

use anyhow::Context as _;
use journey_client::{Client, Pages, timestamp_to_wire, wire};
use journey_types::{TimeSpan, Timestamp};
use serde_json::json;

use crate::arguments::TimelineArguments;
use crate::output::{Output, instant, table_text};

/// Entries of one page.
const PAGE_SIZE: u32 = 500;

pub(super) async fn run(
    client: &Client,
    workspace: &str,
    arguments: TimelineArguments,
    output: Output,
) -> anyhow::Result<()> {
    let is_plain = arguments.journey.is_none()
        && arguments.since.is_none()
        && arguments.kinds.is_empty()
        && !arguments.all;
    let since = arguments.since.as_deref().map(read_since).transpose()?;
    let request = wire::GetTimelineRequest {
        workspace: workspace.to_owned(),
        customer_id: arguments.id,
        read: None,
        journey: arguments.journey.unwrap_or_default(),
        since: since.map(timestamp_to_wire),
        kinds: arguments.kinds,
        page_size: if is_plain { 0 } else { PAGE_SIZE },
        page_token: String::new(),
    };
    let pages = Pages::new(request, |it| client.get_timeline(it));
    let timeline = pages.all().await?;
    let json = json!({ "entries": timeline.entries, "completeSince": timeline.complete_since });
    let row = |entry: &wire::TimelineEntry| {
        let instance = if entry.instance == 0 {
            String::new()
        } else {
            entry.instance.to_string()
        };
        vec![
            instant(entry.at.as_ref()),
            entry.sequence.to_string(),
            instance,
            entry.text.clone(),
        ]
    };
    let rows = timeline.entries.iter().map(row).collect();
    let table = table_text(&["at", "sequence", "instance", "description"], rows);
    output.print(&json, table)
}

/// An instant, or how long ago it was.
fn read_since(text: &str) -> anyhow::Result<Timestamp> {
    if let Some(instant) = Timestamp::parse(text) {
        return Ok(instant);
    }
    let span = TimeSpan::parse(text).ok();
    let span = span.with_context(|| {
        format!("--since: `{text}` is neither a duration such as `7d` nor a timestamp such as `2026-01-05T09:00:00Z`")
    })?;
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    Ok(now.minus(span))
}
