//! `journeyctl segment`: list, show, members.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, wire};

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
    let mut segments = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = wire::ListSegmentsRequest {
            page_token,
            ..Default::default()
        };
        let page = client.list_segments(request).await?;
        segments.extend(page.segments);
        if page.next_page_token.is_empty() {
            return Ok(segments);
        }
        page_token = page.next_page_token;
    }
}

fn list(segments: &[wire::Segment], missing: &[u32], output: &Output) -> anyhow::Result<()> {
    if output.is_json() {
        return output.json(&partial::json(&segments, missing)?);
    }
    if segments.is_empty() {
        return output.text("no segments are published");
    }
    let row = |segment: &wire::Segment| {
        vec![
            segment.id.clone(),
            segment.members.to_string(),
            segment.when.clone(),
        ]
    };
    output.table(
        &["segment", "customers", "when"],
        segments.iter().map(row).collect(),
    )?;
    match segments
        .iter()
        .map(|segment| segment.partitions_behind)
        .max()
    {
        Some(n_behind) if n_behind > 0 => output.text(&still_counting(n_behind)),
        Some(_) | None => Ok(()),
    }
}

fn show(segment: &wire::Segment, missing: &[u32], output: &Output) -> anyhow::Result<()> {
    if output.is_json() {
        return output.json(&partial::json(segment, missing)?);
    }
    let published_at = instant(segment.published_at.as_ref());
    let mut text = format!(
        "segment    {}\ncustomers  {}\nwhen       {}\nversion    {}, published {published_at}",
        segment.id, segment.members, segment.when, segment.version
    );
    if segment.partitions_behind > 0 {
        text.push('\n');
        text.push_str(&still_counting(segment.partitions_behind));
    }
    output.text(&text)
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
    let mut page_token = String::new();
    while n_left > 0 {
        let request = wire::ListCustomersRequest {
            workspace: workspace.to_owned(),
            page_size: u32::try_from(n_left)
                .unwrap_or(u32::MAX)
                .min(MEMBERS_PAGE_SIZE),
            page_token,
            segment: segment.clone(),
            only_ids: true,
            ..Default::default()
        };
        let page = client.list_customers(request).await?;
        for customer in &page.customers {
            if output.is_json() {
                output.json(&serde_json::json!({ "customer_id": customer.customer_id }))?;
            } else {
                output.text(&customer.customer_id)?;
            }
        }
        n_left -= page.customers.len().min(n_left);
        if page.next_page_token.is_empty() {
            return Ok(());
        }
        page_token = page.next_page_token;
    }
    Ok(())
}
