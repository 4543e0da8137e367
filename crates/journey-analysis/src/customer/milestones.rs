//! An instance's milestones and its ETA in wire form, for staff and for the customer.

use journey_customer::journeys::Instance;
use journey_model::{Milestone, Plan};
use journey_proto::v1 as wire;
use journey_proto::v1::eta::Estimate;
use journey_types::{Timestamp, Value};
use journey_wire::timestamp_to_wire;

/// The reached milestones, followed by those ahead. A milestone is no longer ahead once a later
/// one is reached, because a carrier may never report it.
pub fn milestones_to_wire(instance: &Instance, plan: &Plan) -> Vec<wire::Milestone> {
    let to_wire = |milestone: &Milestone, at: Option<Timestamp>| wire::Milestone {
        id: milestone.id.clone(),
        public_title: milestone.public_title.clone(),
        reached_at: at.map(timestamp_to_wire),
    };
    let reached = instance.reached_milestones(plan);
    let is_reached =
        |milestone: &Milestone| reached.iter().any(|it| it.milestone.id == milestone.id);
    let declared = plan.customer_view.milestones.iter();
    let expected: Vec<&Milestone> = declared.filter(|it| !it.is_optional).collect();
    let furthest = expected.iter().rposition(|it| is_reached(it));
    let ahead = expected.iter().skip(furthest.map_or(0, |idx| idx + 1));
    let past = reached.iter().map(|it| to_wire(it.milestone, Some(it.at)));
    past.chain(ahead.map(|it| to_wire(it, None))).collect()
}

/// The ETA of the latest milestone.
pub fn eta_to_wire(instance: &Instance, plan: &Plan) -> Option<wire::Eta> {
    let eta = instance.reached_milestones(plan).last()?.eta?;
    let estimate = if let Value::Time(at) = eta {
        Estimate::At(timestamp_to_wire(*at))
    } else {
        Estimate::Date(eta.as_text()?.to_owned())
    };
    Some(wire::Eta {
        estimate: Some(estimate),
    })
}
