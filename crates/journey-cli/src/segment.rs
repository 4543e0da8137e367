//! `journeyctl segment`: list, show, members.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, Pages, wire};

use crate::arguments::SegmentCommand;
use crate::nodes::Nodes;
use crate::output::{Output, instant};
use crate::partial;

/// Customers of one page of members.
const MEMBERS_PAGE_SIZE: u32 = 1_000;

pub(crate) async fn run(
    command: SegmentCommand,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?.with_partial_results();
    match command {
        SegmentCommand::List => {
            let segments = segments(&client).await?;
            list(&segments, &client.partitions_missing(), output)?;
        }
        SegmentCommand::Show { id } => {
            let mut segments = segments(&client).await?;
            segments.retain(|segment| segment.id == id);
            let segment = segments.first();
            let segment = segment.with_context(|| {
                format!("there is no segment `{id}`; `journeyctl segment list` lists all segments")
            })?;
            show(segment, &client.partitions_missing(), output)?;
        }
        SegmentCommand::Members { id, limit } => {
            members(&client, workspace, id, limit, output).await?;
        }
    }
    Ok(partial::warn(&client.partitions_missing()))
}

async fn segments(client: &Client) -> anyhow::Result<Vec<wire::Segment>> {
    let pages = Pages::new(Default::default(), |it| client.list_segments(it));
    Ok(pages.all().await?.segments)
}

fn list(segments: &[wire::Segment], missing: &[u32], output: &Output) -> anyhow::Result<()> {
    let json = partial::json(&segments, missing)?;
    let row = |segment: &wire::Segment| {
        let size = match segment.partitions_behind {
            0 => segment.members.to_string(),
            _ => format!("{} (counting)", segment.members),
        };
        vec![segment.id.clone(), size, segment.when.clone()]
    };
    let headings = ["segment", "customers", "when"];
    let empty = "no segments are published";
    output.print_list(&json, &headings, segments.iter().map(row), empty)?;
    match segments.iter().map(|it| it.partitions_behind).max() {
        Some(n @ 1..) => output.note(&still_counting(n)),
        Some(_) | None => Ok(()),
    }
}

fn show(segment: &wire::Segment, missing: &[u32], output: &Output) -> anyhow::Result<()> {
    let published_at = instant(segment.published_at.as_ref());
    let mut text = format!(
        "segment    {}\ncustomers  {}\nwhen       {}\nversion    {}, published {published_at}",
        segment.id, segment.members, segment.when, segment.version
    );
    if segment.partitions_behind > 0 {
        text.push('\n');
        text.push_str(&still_counting(segment.partitions_behind));
    }
    output.print(&partial::json(segment, missing)?, text)
}

/// What is said while a publish is on its way through all customers.
fn still_counting(n_behind: u32) -> String {
    let partitions = if n_behind == 1 {
        "partition"
    } else {
        "partitions"
    };
    format!("{n_behind} {partitions} still counting: the numbers are incomplete")
}

async fn members(
    client: &Client,
    workspace: &str,
    segment: String,
    limit: Option<usize>,
    output: &Output,
) -> anyhow::Result<()> {
    let mut n_left = limit.unwrap_or(usize::MAX);
    let page_size = |n| MEMBERS_PAGE_SIZE.min(u32::try_from(n).unwrap_or(u32::MAX));
    let request = wire::ListCustomersRequest {
        workspace: workspace.to_owned(),
        page_size: page_size(n_left),
        segment,
        only_ids: true,
        ..Default::default()
    };
    let mut pages = Pages::new(request, |it| client.list_customers(it));
    while n_left > 0
        && let Some(page) = pages.next().await?
    {
        // One write for the whole page.
        let ids = page.customers.iter().map(|it| it.customer_id.as_str());
        let lines: Vec<String> = if output.is_json() {
            let line = |id| serde_json::json!({ "customer_id": id }).to_string();
            ids.map(line).collect()
        } else {
            ids.map(str::to_owned).collect()
        };
        if !lines.is_empty() {
            output.text(&lines.join("\n"))?;
        }
        n_left -= page.customers.len().min(n_left);
        pages.request.page_size = page_size(n_left);
    }
    Ok(())
}
