//! `journeyctl log-level`: what nodes write to their logs.

use std::process::ExitCode;

use journey_client::wire;

use crate::arguments::LogLevelCommand;
use crate::asking::{LOOK_MAX, ask};
use crate::diagnoses::members;
use crate::nodes::Nodes;
use crate::output::{Output, remark};

pub(crate) async fn run(
    command: LogLevelCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let (level, node, span) = match command {
        LogLevelCommand::Set { level, node, span } => (level, node, span),
        LogLevelCommand::Reset { node } => (String::new(), node, None),
    };
    let ids = match node.node {
        Some(node) => vec![node],
        None => members(nodes).await?,
    };
    let for_ms = span.map_or(0, |span| {
        u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
    });
    let mut all_set = Vec::new();
    let mut code = ExitCode::SUCCESS;
    for node in ids {
        let request = wire::SetLogLevelRequest {
            node,
            level: level.clone(),
            for_ms,
        };
        let set = ask(nodes, LOOK_MAX, |client| {
            let request = request.clone();
            async move { client.set_log_level(request).await }
        });
        match set.await {
            Ok(set) => all_set.push(set),
            Err(error) => {
                remark(format_args!("journeyctl: node {node}: {error:#}"));
                code = ExitCode::FAILURE;
            }
        }
    }
    let lines = all_set
        .iter()
        .map(|it| format!("node {} logs {}", it.node, it.level));
    output.print_lines(&all_set, lines)?;
    Ok(code)
}
