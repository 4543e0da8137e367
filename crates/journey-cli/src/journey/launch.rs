//! `journeyctl journey launch`. The nodes find those who meet a condition; a list is read here, once to
//! count and once to enroll.

use std::collections::HashSet;
use std::hash::BuildHasher as _;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::wire;
use journey_model::Operation;
use journey_types::{DirectiveText, Verb};
use journey_wire::add_effect;

use super::enroll::{self, Read};
use crate::arguments::{EnrollArguments, LaunchArguments};
use crate::nodes::Nodes;
use crate::operation;
use crate::output::{Output, remark};

/// Lines of a list that are remembered, so that a repeated one counts once in the preview: some 150 MB.
const LINES_REMEMBERED_MAX: usize = 14_000_000;

pub(super) async fn run(
    arguments: LaunchArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let LaunchArguments {
        journey,
        condition,
        segment,
        file,
        over,
        care,
        everybody: _,
    } = arguments;
    let directives = [DirectiveText {
        journey: journey.clone(),
        verb: Verb::Launch {
            over: over.unwrap_or_default(),
            is_by_list: file.is_some(),
        },
        step: None,
        condition: DirectiveText::condition_of(condition, segment.as_deref()),
    }];
    let Some(file) = file else {
        return operation::carry_out(&directives, &care, nodes, output).await;
    };
    let is_stream = file.as_os_str() == "-" || (file.exists() && !file.is_file() && !file.is_dir());
    anyhow::ensure!(
        !is_stream || care.now || care.dry_run,
        "the list is read twice, to count and to enroll, so it cannot be a pipe; specify a file, \
         or add --now"
    );
    let mut list = EnrollArguments {
        journey,
        customers: Vec::new(),
        ids: Some(file),
        input: None,
        id: None,
    };
    enroll::ensure_list(&list)?;
    let request = wire::PreviewOperationRequest {
        workspace: workspace.to_owned(),
        ..operation::preview_request(&directives)
    };
    let begun = operation::begin(
        &directives,
        preview(request, &list, nodes),
        &care,
        nodes,
        output,
    );
    let Some(number) = begun.await? else {
        return Ok(ExitCode::SUCCESS);
    };
    list.id = Some(Operation::enrollment_id(number));
    enroll::run(list, nodes, workspace, output).await
}

async fn preview(
    mut request: wire::PreviewOperationRequest,
    list: &EnrollArguments,
    nodes: &Nodes,
) -> anyhow::Result<wire::OperationEffect> {
    let (_, mut batches, reader) = enroll::read(list)?;
    let (mut sum, mut seen, mut n_bad) = (wire::OperationEffect::default(), HashSet::new(), 0_u64);
    while let Some(batch) = batches.recv().await {
        match batch {
            Read::Bad(bad) => {
                n_bad += 1;
                if n_bad <= enroll::SHOWN_MAX {
                    remark(format_args!("journeyctl: {bad}"));
                }
            }
            Read::Batch(mut customers) => {
                customers.retain(|it| {
                    let hash = seen.hasher().hash_one(&it.customer_id);
                    if seen.len() < LINES_REMEMBERED_MAX {
                        seen.insert(hash)
                    } else {
                        !seen.contains(&hash)
                    }
                });
                request.customers = customers;
                add_effect(&mut sum, operation::preview_page(&request, nodes).await?);
            }
        }
    }
    reader.await.context("the reader of the file failed")??;
    Ok(sum)
}
