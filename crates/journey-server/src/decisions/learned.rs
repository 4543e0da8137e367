//! Summarizes the learned models for users.

use journey_analysis::requests::admitted_workspace;
use journey_customer::insight::Learned;
use journey_model::DecisionPoint;
use journey_node::error::ServerError;
use journey_node::learned::{gather, models};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::WorkspaceId;
use tonic::Status;

pub(super) async fn report(
    node: &Node,
    scope: &RequestScope,
    request: &wire::GetLearnedRequest,
) -> Result<wire::GetLearnedResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    let learned = models(gather(node, scope).await?)?;
    let catalog = node.catalog().within(&workspace).serving(&workspace);
    let bad_outcomes = super::bad_outcomes::reports(&learned, &catalog, &workspace, &request.name);
    let point = catalog
        .decision_points()
        .find(|it| it.placement.as_str() == request.name);
    let plan = request
        .name
        .parse()
        .ok()
        .and_then(|id| catalog.newest_plan(&id));
    let predicted = plan.filter(|it| it.prediction.is_some());
    if point.is_none() && bad_outcomes.is_empty() && predicted.is_none() {
        return Err(ServerError::NotFound {
            kind: "placement",
            name: request.name.clone(),
            hint: "specify a decision or a bad outcome of a policy, a `decide` step, or a journey that predicts",
        }
        .into());
    }
    let rows = predicted.map(|plan| learned.calibration(plan, Some(&workspace)));
    let calibration = rows.into_iter().flatten().map(|row| {
        let (low, high) = row.interval.unzip();
        wire::Calibration {
            fate: row.fate.to_owned(),
            cases: row.cases,
            foreseen: row.predicted,
            met: row.observed,
            low,
            high,
        }
    });
    Ok(wire::GetLearnedResponse {
        bad_outcomes,
        arms: point
            .map(|it| arms_of(&learned, &workspace, it))
            .unwrap_or_default(),
        calibration: calibration.collect(),
        partitions_missing: Vec::new(),
    })
}

fn arms_of(
    learned: &Learned,
    workspace: &WorkspaceId,
    point: &DecisionPoint,
) -> Vec<wire::LearnedArm> {
    let standings = learned.standings(workspace, point);
    let arms = point.arms.iter().zip(&standings).map(|(arm, it)| {
        // Without random exploration, the arms reach different populations and are not comparable.
        let verdict = match it
            .bounds
            .zip(standings[0].bounds)
            .filter(|_| point.explore > 0.0)
        {
            _ if it.is_retired => "retired",
            _ if *arm == point.arms[0] => "control",
            Some(((low, _), (_, high))) if low > high => "better",
            Some(((_, high), (low, _))) if high < low => "worse",
            _ => "undecided",
        };
        let (low, high) = it.bounds.unzip();
        wire::LearnedArm {
            arm: arm.clone(),
            cases: it.model.cases(),
            harmed: it.model.harmed(),
            value: it.value,
            low,
            high,
            verdict: verdict.to_owned(),
        }
    });
    arms.collect()
}
