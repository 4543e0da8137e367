//! Combines the status of sources from all nodes and partitions.

use std::collections::BTreeMap;

use futures::future::{join, join_all};
use journey_proto::v1 as wire;
use journey_proto::v1::SourceState;
use journey_proto::v1::source_service_client::SourceServiceClient;
use journey_sources::State;
use journey_types::NodeId;
use tokio::time::timeout;

use super::hosted::HostedSource;
use crate::error::ServerError;
use crate::limits::SOURCE_ANSWER_MAX;
use crate::node::Node;
use crate::producers;
use crate::router::scope::{RequestScope, peer_request};
use crate::routes::Leader;

/// Of several nodes, a source is as the first of these that one of them is.
const TELLING: [SourceState; 5] = [
    SourceState::Reading,
    SourceState::Waiting,
    SourceState::Failing,
    SourceState::Starting,
    SourceState::Standby,
];

/// This node's ID, or 0 if it is not known yet.
pub fn own_id(node: &Node) -> u64 {
    let only = || {
        node.metadata()
            .current()
            .nodes()
            .find(|it| it.is_member())
            .map(|it| it.id)
    };
    node.routes().own().or_else(only).map_or(0, NodeId::get)
}

/// The source of that name or, without one, all: as this node alone has them.
pub fn own(node: &Node, name: &str) -> wire::ListSourcesResponse {
    let sources = node.sources().all().iter();
    let meant = sources.filter(|it| name.is_empty() || it.options.name.as_str() == name);
    let sources = meant.map(|source| wire::Source {
        name: source.options.name.to_string(),
        nodes: vec![on_node(own_id(node), source)],
        ..wire::Source::default()
    });
    wire::ListSourcesResponse {
        sources: sources.collect(),
        gaps: Vec::new(),
    }
}

/// The same of every other node, and who did not answer.
pub async fn of_others(node: &Node, name: &str) -> (Vec<wire::Source>, Vec<String>) {
    let routes = node.routes().table();
    let asked = routes.addresses.iter().map(|(id, address)| async move {
        let other = Leader {
            node: *id,
            address: address.clone(),
        };
        let call = |channel| {
            let name = name.to_owned();
            let request = peer_request(wire::ListSourcesRequest { name }, &[]);
            async move {
                SourceServiceClient::new(channel)
                    .list_sources(request)
                    .await
            }
        };
        let answered = timeout(
            SOURCE_ANSWER_MAX,
            node.try_forward(&other, &[].into(), &call),
        )
        .await;
        let answered = answered.ok().and_then(Result::ok);
        answered.ok_or_else(|| format!("node {id} does not answer"))
    });
    let (mut sources, mut gaps) = (Vec::new(), Vec::new());
    for answer in join_all(asked).await {
        match answer {
            Ok(answer) => sources.extend(answer.sources),
            Err(gap) => gaps.push(gap),
        }
    }
    (sources, gaps)
}

/// Lists the named source, or all sources if `name` is empty, across the cluster.
///
/// # Errors
/// [`ServerError::NotFound`] when the named source is unknown.
pub async fn of_cluster(node: &Node, name: &str) -> Result<wire::ListSourcesResponse, ServerError> {
    let scope = RequestScope::default();
    let producers = timeout(SOURCE_ANSWER_MAX, producers::list(node, &scope, name));
    let ((others, mut gaps), producers) = join(of_others(node, name), producers).await;
    let mut found: BTreeMap<String, wire::Source> = BTreeMap::new();
    for source in own(node, name).sources.into_iter().chain(others) {
        let nodes = &mut found.entry(source.name).or_default().nodes;
        nodes.extend(source.nodes);
    }
    let producers = producers.ok().and_then(Result::ok);
    if producers.is_none() {
        gaps.push("a partition does not answer: positions and rejected records are missing".into());
    }
    for producer in producers.into_iter().flatten() {
        let source = found.entry(producer.name.clone()).or_default();
        source.producer = Some(producer);
    }
    if !name.is_empty() && found.is_empty() {
        return Err(unknown(name));
    }
    let sources = found.into_iter().map(|(name, it)| summed_up(name, it));
    Ok(wire::ListSourcesResponse {
        sources: sources.collect(),
        gaps,
    })
}

/// Returns one source, and a message for each node or partition that did not respond.
///
/// # Errors
/// [`ServerError::NotFound`] when the source is unknown.
pub async fn one(node: &Node, name: &str) -> Result<(wire::Source, Vec<String>), ServerError> {
    let listed = of_cluster(node, name).await?;
    let source = listed.sources.into_iter().find(|it| it.name == name);
    Ok((source.ok_or_else(|| unknown(name))?, listed.gaps))
}

/// Which two nodes would make other events under the one name.
pub fn difference(nodes: &[wire::SourceOnNode]) -> Option<String> {
    let first = nodes.first()?;
    let other = nodes.iter().find(|it| it.digest != first.digest)?;
    Some(format!(
        "nodes {} and {} differ in what they read, or in its workspace, map or mode; give them the same configuration",
        first.node, other.node
    ))
}

fn unknown(name: &str) -> ServerError {
    ServerError::NotFound {
        kind: "source",
        name: name.to_owned(),
        hint: "`journeyctl source list` lists the sources",
    }
}

fn summed_up(name: String, mut source: wire::Source) -> wire::Source {
    source.nodes.sort_by_key(|on| on.node);
    let nodes = &source.nodes;
    let is_there = |state: &SourceState| nodes.iter().any(|on| on.state() == *state);
    let state = TELLING.into_iter().find(is_there);
    let lags = nodes.iter().filter(|on| Some(on.state()) == state);
    let lags = lags.map(|on| on.lag);
    let has_own_directories = nodes.iter().all(|on| on.kind == "folder");
    let lag = if has_own_directories {
        lags.sum()
    } else {
        lags.max().unwrap_or(0)
    };
    let mut by_problem: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for on in nodes.iter().filter(|on| !on.problem.is_empty()) {
        by_problem
            .entry(&on.problem)
            .or_default()
            .push(on.node.to_string());
    }
    let problems = by_problem
        .into_iter()
        .map(|(problem, who)| match who.len() {
            n if n == nodes.len() => problem.to_owned(),
            _ => format!("node {}: {problem}", who.join(", ")),
        });
    wire::Source {
        name,
        state: state.unwrap_or(SourceState::Absent).into(),
        lag,
        errors: nodes.iter().map(|on| on.errors).sum(),
        problems: difference(nodes).into_iter().chain(problems).collect(),
        ..source
    }
}

fn on_node(node: u64, source: &HostedSource) -> wire::SourceOnNode {
    let progress = source.progress.lock().clone();
    let state = match progress.state {
        State::Starting => SourceState::Starting,
        State::Reading => SourceState::Reading,
        State::Standby => SourceState::Standby,
        State::Failing => SourceState::Failing,
        State::Waiting => SourceState::Waiting,
    };
    wire::SourceOnNode {
        node,
        kind: source.options.kind.word().to_owned(),
        reads: source.options.kind.to_string(),
        workspace: source.options.workspace().to_string(),
        digest: source.digest.clone(),
        state: state.into(),
        problem: progress.problem,
        lag: progress.lag,
        accepted: progress.n_accepted,
        duplicates: progress.n_duplicates,
        errors: progress.n_errors,
        last_error: progress.last_error,
    }
}
