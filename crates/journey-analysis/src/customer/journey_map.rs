//! `GetCustomerJourneyMap`: the graph of each running instance, with the state of every step.
//!
//! An instance stores only its current step. The steps behind it come from the timeline and from
//! the shape of the graph, so the map adds nothing to the stored customer.

mod paths;
mod trail;

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::journeys::Instance;
use journey_customer::kernel::CustomerState;
use journey_customer::reporting::TimelineItem;
use journey_model::{Catalog, JourneyGraph, Plan};
use journey_node::error::ServerError;
use journey_node::paging::{Page, not_of_this_list, token_parts, token_text};
use journey_partition::Remembered;
use journey_proto::v1 as wire;
use journey_proto::v1::step_progress::State;
use journey_types::limits::INSTANCES_PER_CUSTOMER_MAX;
use journey_types::{InstanceNumber, Sequence};
use journey_wire::timestamp_to_wire;

use self::paths::{Paths, branch_starts};
use self::trail::{Family, Trail};
use super::waits::instance_to_wire;
use crate::customer::milestones::{eta_to_wire, milestones_to_wire};
use crate::graph::step_to_wire;
use crate::requests::published_id;

/// The customer, with the timeline entries of each instance that entered and of its branches.
struct Source<'a> {
    state: &'a CustomerState,
    catalog: &'a Catalog,
    items: BTreeMap<u64, Vec<&'a TimelineItem>>,
    /// The timeline has every step from this fact on.
    steps_since: Sequence,
}

/// One page of the running instances.
pub fn answer(
    remembered: &Remembered,
    catalog: &Catalog,
    request: &wire::GetCustomerJourneyMapRequest,
) -> Result<wire::GetCustomerJourneyMapResponse, ServerError> {
    let state = &*remembered.state;
    if !request.journey.is_empty() {
        published_id(&catalog.serving(&state.key.workspace), &request.journey)?;
    }
    let after = match token_parts(&request.page_token)? {
        Some((_, last)) => last.parse::<u64>().map_err(|_| not_of_this_list())?,
        None => 0,
    };
    let items = remembered.timeline_items();
    let oldest = state.timeline.iter().next();
    let source = Source {
        state,
        catalog: catalog.within(&state.key.workspace),
        items: by_root(&items),
        steps_since: oldest.map_or(state.last_sequence, |it| it.sequence),
    };
    let mut page = Page::new(INSTANCES_PER_CUSTOMER_MAX);
    let instances = state.instances.values();
    let is_whole = instances
        .filter(|it| it.parent.is_none() && it.number.get() > after)
        .filter(|it| request.journey.is_empty() || it.journey.as_str() == request.journey)
        .all(|it| page.push(source.progress(it)));
    let last = page.last().filter(|_| !is_whole);
    let last = last.and_then(|it| it.instance.as_ref());
    let token = last.map(|it| token_text(0, &it.number.to_string()));
    Ok(wire::GetCustomerJourneyMapResponse {
        instances: page.into_items(),
        next_page_token: token.unwrap_or_default(),
    })
}

/// Groups the entries by the instance that entered, to which its parallel branches belong.
fn by_root(items: &[TimelineItem]) -> BTreeMap<u64, Vec<&TimelineItem>> {
    let mut roots: BTreeMap<u64, u64> = BTreeMap::new();
    let mut grouped: BTreeMap<u64, Vec<&TimelineItem>> = BTreeMap::new();
    for item in items {
        if let (Ok(branch), Ok(parent)) =
            (item.field("branch").parse(), item.field("parent").parse())
        {
            let root = roots.get(&parent).copied().unwrap_or(parent);
            roots.insert(branch, root);
        }
        if let Some(number) = item.instance.map(InstanceNumber::get) {
            let root = roots.get(&number).copied().unwrap_or(number);
            grouped.entry(root).or_default().push(item);
        }
    }
    grouped
}

impl<'a> Source<'a> {
    fn progress(&self, root: &'a Instance) -> wire::InstanceProgress {
        let to_wire = |it: &Instance| instance_to_wire(it, self.state, self.catalog);
        let family = Family {
            root,
            branches: self.branches_of(root.number),
            items: self
                .items
                .get(&root.number.get())
                .map_or(&[][..], Vec::as_slice),
            steps_since: self.steps_since,
        };
        let plan = self.catalog.plan(&root.journey, root.version);
        let newest = self.catalog.newest_plan(&root.journey);
        let graph = plan
            .zip(newest)
            .map(|(plan, newest)| on_graph(&family, plan, newest));
        wire::InstanceProgress {
            instance: Some(to_wire(root)),
            branches: family.branches.iter().map(|it| to_wire(it)).collect(),
            ..graph.unwrap_or_default()
        }
    }

    fn branches_of(&self, parent: InstanceNumber) -> Vec<&'a Instance> {
        let instances = self.state.instances.values();
        let own = instances.filter(|it| it.parent == Some(parent));
        own.flat_map(|it| [&**it].into_iter().chain(self.branches_of(it.number)))
            .collect()
    }
}

/// As on the privacy page, the `newest` version decides which titles are public.
fn on_graph(family: &Family<'_>, plan: &Plan, newest: &Plan) -> wire::InstanceProgress {
    let graph = JourneyGraph::of(plan);
    let paths = Paths::of(plan, &graph);
    // An instance in the holdout group takes no step.
    let running = family.members().filter(|it| !it.held_out);
    let current: BTreeSet<usize> = running
        .filter_map(|it| paths.index(it.step.as_str()))
        .collect();
    let mut next: BTreeSet<usize> = BTreeSet::new();
    for &idx in &current {
        let running_branches = branch_starts(&plan.steps[idx]);
        next.extend(
            paths
                .targets(idx)
                .filter(|to| !running_branches.contains(to)),
        );
    }
    let later = paths.reachable_from(next.iter().copied());
    let trail = Trail::of(family, plan, &paths);
    let steps = graph.steps.iter().filter_map(|step| {
        let idx = paths.index(step.id.as_str())?;
        let states = [
            (current.contains(&idx), State::Current),
            (trail.done.contains_key(&idx), State::Done),
            (next.contains(&idx), State::Next),
            (later.contains(&idx), State::Later),
            (trail.possible.contains(&idx), State::Unknown),
        ];
        let state = states.into_iter().find(|(applies, _)| *applies);
        let in_newest = newest.step_idx(&step.id).map(|it| newest.step(it));
        let public_title = in_newest.and_then(|it| it.public_title.clone());
        Some(wire::StepProgress {
            step: Some(step_to_wire(step)),
            state: state.map_or(State::NotTaken, |(_, state)| state).into(),
            left_at: trail
                .done
                .get(&idx)
                .copied()
                .flatten()
                .map(timestamp_to_wire),
            public_title: public_title.unwrap_or_default(),
        })
    });
    let at_root = graph.steps.iter().find(|it| it.id == family.root.step);
    let at_root = at_root.filter(|_| !family.root.held_out);
    wire::InstanceProgress {
        title: plan.title.clone().unwrap_or_default(),
        public_title: newest.public_title.clone().unwrap_or_default(),
        steps: steps.collect(),
        next_steps: next
            .iter()
            .map(|idx| plan.steps[*idx].id.to_string())
            .collect(),
        can_complete: at_root.is_some_and(|it| it.transitions.iter().any(|way| way.to.is_none())),
        milestones: milestones_to_wire(family.root, plan),
        eta: eta_to_wire(family.root, plan),
        ..Default::default()
    }
}
