//! The data of the privacy page. The page adds the wording in the customer's language.

use std::collections::{BTreeMap, BTreeSet};

use journey_analysis::customer::milestones::{eta_to_wire, milestones_to_wire};
use journey_customer::journeys::{Instance, TimerKind};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::ConsentReader;
use journey_customer::profile::{ALSO_KNOWN_AS, DEFAULT_TRAIT_SET_AT};
use journey_customer::reporting::TimelineItem;
use journey_expression::zone_of_traits;
use journey_model::{
    Catalog, DefaultReasons, Plan, SERVICE_PURPOSE, Step, StepKind, Target, WaitTrigger,
};
use journey_proto::v1 as wire;
use journey_types::{Timestamp, Value};
use journey_wire::timestamp_to_wire;

use super::estimates::{self, is_inferred_event};
use super::messages::{messages, offers};
use super::titles::PublicJourney;

pub(super) fn of(
    state: &CustomerState,
    items: &[TimelineItem],
    catalog: &Catalog,
    correctable: &BTreeSet<String>,
    language: &str,
) -> wire::OwnView {
    let profile = &state.profile;
    // Candidates may be other people.
    let names: BTreeSet<&String> = profile
        .traits
        .keys()
        .chain(correctable)
        .filter(|it| *it != ALSO_KNOWN_AS)
        .collect();
    let traits = names.into_iter().map(|name| wire::OwnTrait {
        name: name.clone(),
        value: profile.traits.get(name).map(plain).unwrap_or_default(),
        source: profile
            .sources
            .get(name)
            .map(ToString::to_string)
            .unwrap_or_default(),
        set_at: profile
            .set_at
            .get(name)
            .copied()
            .filter(|at| *at != DEFAULT_TRAIT_SET_AT)
            .map(timestamp_to_wire),
        correctable: correctable.contains(name),
    });
    let segments = state.segments(&catalog.conditions);
    let public_title = |id: &Value| catalog.segments.get(id.as_text()?)?.public_title.clone();
    let inferred = segments.iter().filter_map(public_title).chain(
        profile
            .interests
            .keys()
            .chain(&profile.lifecycle)
            .chain(state.care.intents.keys())
            .cloned(),
    );
    let inside = state.instances.values().filter(|it| !it.held_out);
    let locale = profile.traits.get("locale").map(plain).unwrap_or_default();
    let defaults = DefaultReasons::of([locale.as_str(), language]);
    wire::OwnView {
        locale,
        zone: zone_of_traits(&profile.traits).map_or_else(|| "UTC".to_owned(), |it| it.to_string()),
        identifiers: [&state.key.customer]
            .into_iter()
            .chain(state.identifiers())
            .map(ToString::to_string)
            .collect(),
        traits: traits.collect(),
        paused: state.contact.has_paused(),
        journeys: inside
            .filter_map(|it| journey(it, state, catalog))
            .collect(),
        messages: messages(items, catalog, defaults),
        offers: offers(items, defaults),
        estimates: estimates::kinds(state),
        inferred: inferred.collect(),
        ..Default::default()
    }
}

fn plain(value: &Value) -> String {
    if let Value::Time(at) = value {
        return at.to_string();
    }
    value
        .as_text()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// Every purpose that a policy, a journey or the customer has named, with whether the customer has
/// consent on one of its channels.
pub(super) fn purposes(
    state: &CustomerState,
    consent: &ConsentReader<'_>,
) -> BTreeMap<String, bool> {
    let mut statuses = consent.statuses(state);
    statuses.push(consent.status(state, SERVICE_PURPOSE, None));
    let mut purposes = BTreeMap::new();
    for status in statuses.into_iter().filter(|it| !it.purpose.is_empty()) {
        if consent.is_hidden(state, &status.purpose) {
            continue;
        }
        let has_consent = status.has_consent();
        *purposes.entry(status.purpose).or_insert(false) |= has_consent;
    }
    purposes
}

fn journey(
    instance: &Instance,
    state: &CustomerState,
    catalog: &Catalog,
) -> Option<wire::OwnJourney> {
    let public = PublicJourney::of(catalog, &instance.journey)?;
    let plan = catalog.plan(&instance.journey, instance.version)?;
    let step_idx = plan.step_idx(&instance.step)?;
    let step = plan.step(step_idx);
    let paused = instance.parked.is_some()
        || catalog.is_paused(&instance.journey)
        || state.overrides.pauses.contains_key(&instance.number);
    let timers = instance.wait.timers.iter();
    let by_time = timers.filter_map(|timer| {
        Some((
            timer.due_at,
            target_of(timer.kind, step, Target::Step(step_idx))?,
        ))
    });
    let by_time: Option<(Timestamp, Target)> = by_time.min_by_key(|(at, _)| *at);
    let ahead = steps_from(
        plan,
        by_time.map_or_else(|| usual_target(step), |(_, target)| target),
    );
    let title = public.step_title(step);
    let next_title = ahead.first().and_then(|it| public.step_title(it));
    // The kind and the time of an internal step are internal too.
    let shows_next = ahead.is_empty() || next_title.is_some();
    let n_public_ahead = ahead.iter().filter_map(|it| public.step_title(it)).count();
    let next_kind = match ahead.first().map(|it| &it.kind) {
        None => "end",
        Some(_) if !shows_next => "",
        Some(StepKind::Message(_)) => "message",
        Some(StepKind::Task(_)) => "task",
        Some(_) => "step",
    };
    Some(wire::OwnJourney {
        title: public.title.to_owned(),
        step: title.unwrap_or_default().to_owned(),
        entered_at: Some(timestamp_to_wire(instance.entered_at)),
        next_kind: next_kind.to_owned(),
        next_step: next_title.unwrap_or_default().to_owned(),
        next_at: by_time
            .filter(|_| shows_next && !paused)
            .map(|(at, _)| timestamp_to_wire(at)),
        waits_for: step
            .awaited_events()
            .filter(|(_, it)| title.is_some() && !is_inferred_event(it.event.as_str()))
            .map(|(_, it)| it.event.to_string())
            .collect(),
        steps_left: u32::try_from(n_public_ahead).unwrap_or(u32::MAX),
        paused,
        ..with_milestones(instance, plan, &public)
    })
}

/// The key, the milestones and the ETA. Parallel branches do not repeat the milestones.
fn with_milestones(
    instance: &Instance,
    plan: &Plan,
    public: &PublicJourney<'_>,
) -> wire::OwnJourney {
    let is_root = instance.parent.is_none();
    let all = milestones_to_wire(instance, plan).into_iter();
    let shown = all.filter(|_| is_root).filter_map(|it| {
        Some(wire::Milestone {
            id: String::new(),
            public_title: public.milestone_title(&it.id)?.to_owned(),
            reached_at: it.reached_at,
        })
    });
    let milestones: Vec<_> = shown.collect();
    let key = instance.key.clone().filter(|_| public.shows_key());
    wire::OwnJourney {
        key: key.unwrap_or_default(),
        eta: eta_to_wire(instance, plan).filter(|_| !milestones.is_empty()),
        milestones,
        ..Default::default()
    }
}

fn target_of(timer: TimerKind, step: &Step, itself: Target) -> Option<Target> {
    match (timer, &step.kind) {
        (TimerKind::Delay, _) => Some(step.next),
        (TimerKind::StepTimeout, _) => step.timeout.map(|it| it.next),
        (TimerKind::Deferral, _) => Some(itself),
        (TimerKind::Branch(idx), StepKind::WaitUntil(branches)) => {
            branches.get(usize::from(idx)).map(|it| it.next)
        }
        (TimerKind::Branch(_) | TimerKind::Recheck | TimerKind::Sla, _) => None,
    }
}

/// Where a step leads if the customer does nothing and no condition holds.
fn usual_target(step: &Step) -> Target {
    let special = if let StepKind::WaitUntil(branches) = &step.kind {
        let by_time = branches.iter().find(|it| {
            matches!(
                it.trigger,
                WaitTrigger::After { .. } | WaitTrigger::At { .. }
            )
        });
        by_time.or(branches.first()).map(|it| it.next)
    } else if let StepKind::Split(arms) = &step.kind {
        arms.last().map(|it| it.next)
    } else {
        None
    };
    special.unwrap_or(step.next)
}

/// The steps on the usual path that the customer would notice, each once.
fn steps_from(plan: &Plan, mut target: Target) -> Vec<&Step> {
    let mut steps: Vec<&Step> = Vec::new();
    while let Target::Step(idx) = target
        && steps.iter().all(|it| it.id != plan.step(idx).id)
    {
        steps.push(plan.step(idx));
        target = usual_target(plan.step(idx));
    }
    steps.retain(|it| {
        !matches!(
            it.kind,
            StepKind::Split(_)
                | StepKind::Experiment(_)
                | StepKind::Update(_)
                | StepKind::Emit(_)
                | StepKind::Decide(_)
                | StepKind::StartJourney(_)
                | StepKind::Parallel(_)
        )
    });
    steps
}
