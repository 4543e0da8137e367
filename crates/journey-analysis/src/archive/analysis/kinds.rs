//! The kinds of analyses that this release runs.

use std::sync::Arc;

use journey_discovery::{
    AttributionStudy, MapStudy, Mergeable as _, PreferenceStudy, TopicStudy, ZoneStudy,
};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use tonic::Status;

use super::events::paced;
use super::studies;
use super::task::ArchiveAnalysis;

/// Decodes the question of a request.
pub(super) async fn analysis_of(
    node: &Node,
    request: &wire::AnalyzeArchiveRequest,
) -> Result<Arc<dyn ArchiveAnalysis>, Status> {
    let request = request.clone();
    paced(node, move || open(&request)).await
}

fn open(request: &wire::AnalyzeArchiveRequest) -> Result<Arc<dyn ArchiveAnalysis>, Status> {
    let question = &request.question;
    match request.kind.as_str() {
        journey_dry_run::ReplayQuestion::KIND => super::replays::open_simulation(question),
        journey_discovery::LivedTotals::KIND => super::replays::open_conformance(question),
        MapStudy::KIND => studies::open::<MapStudy>(question),
        ZoneStudy::KIND => studies::open::<ZoneStudy>(question),
        AttributionStudy::KIND => studies::open::<AttributionStudy>(question),
        TopicStudy::KIND => studies::open::<TopicStudy>(question),
        PreferenceStudy::KIND => studies::open::<PreferenceStudy>(question),
        _ => Err(Status::unimplemented(
            "this release does not know the kind of analysis",
        )),
    }
}
