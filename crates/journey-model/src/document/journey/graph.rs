//! Checks the step graph for unreachable steps and for loops without a wait.

use crate::check::cycles::cycles;
use crate::document::step::{Rest, StepNames, TransitionCause, rest_of, transitions_of};
use crate::plan::{Step, StepIdx, StepKind, Target};
use crate::reader::Reader;

/// Reports unreachable steps and loops without a wait, and marks the steps of such loops.
pub(super) fn check(
    reader: &mut Reader<'_, '_>,
    names: &StepNames,
    steps: &mut [Step],
    start: StepIdx,
) {
    let reached = reached_from(steps, usize::from(start.0));
    for (step_idx, step) in steps.iter().enumerate() {
        check_branches(reader, names, steps, step_idx);
        if !reached[step_idx] {
            let message = format!("step `{}` is unreachable", step.id);
            let advice = "point a `next` to it, or remove it";
            reader.problems.error(names.span(step_idx), message, advice);
        }
    }
    for members in loops(steps, |rest| rest >= Rest::UntilAnswered) {
        report_loop(reader, names, steps, &members);
    }
    for members in loops(steps, |rest| rest == Rest::Always) {
        report_answered_loop(reader, names, steps, &members);
        for member in members {
            steps[member].loops_without_wait = true;
        }
    }
}

/// Reports branches of a `parallel` that continue where they should end.
fn check_branches(reader: &mut Reader<'_, '_>, names: &StepNames, steps: &[Step], at: usize) {
    let step = &steps[at];
    let StepKind::Parallel(parallel) = &step.kind else {
        return;
    };
    let is_in_branch = |idx: StepIdx| idx.is_reached_from(&parallel.branches, steps);
    if u16::try_from(at).is_ok_and(|own| is_in_branch(StepIdx(own))) {
        let message = format!("a branch of `{}` leads back to it", step.id);
        let advice = "end the branch with `next: join`, and loop after the `parallel`";
        reader.problems.error(names.span(at), message, advice);
    } else if let Target::Step(next) = step.next
        && is_in_branch(next)
    {
        let message = format!(
            "step `{}` runs in a branch of `{}`, and again after the join",
            steps[usize::from(next.0)].id,
            step.id
        );
        let advice = "end the branch with `next: join`";
        reader.problems.warning(names.span(at), message, advice);
    }
}

fn report_loop(reader: &mut Reader<'_, '_>, names: &StepNames, steps: &[Step], members: &[usize]) {
    let has_way_out = members.iter().any(|member| {
        transitions_of(&steps[*member])
            .into_iter()
            .any(|(target, way)| way != TransitionCause::Failed && !is_among(target, members))
    });
    let span = names.span(members[0]);
    let going = going(steps, members);
    let may_rest = members
        .iter()
        .any(|member| rest_of(&steps[*member]) != Rest::Never);
    if has_way_out || may_rest {
        let message = format!("{going} in a loop that does not always wait");
        let advice = "an instance is parked after 4,352 steps in one turn, or before the 11th message of one step: make sure that the loop waits or ends";
        reader.problems.warning(span, message, advice);
    } else {
        let message = format!("{going} in an infinite loop without waiting");
        let advice = "add a `delay` or `wait_until` to the loop, or a `split` that leaves it";
        reader.problems.error(span, message, advice);
    }
}

/// Reports a loop that waits only for workers, and so repeats as fast as they respond.
fn report_answered_loop(
    reader: &mut Reader<'_, '_>,
    names: &StepNames,
    steps: &[Step],
    members: &[usize],
) {
    let is_answered = |member: &usize| rest_of(&steps[*member]) == Rest::UntilAnswered;
    if !members.iter().any(is_answered) {
        return;
    }
    let message = format!(
        "{} in a loop as fast as workers respond",
        going(steps, members)
    );
    let advice = "a response within 10 s does not count as a wait: an instance is parked after 4,352 such steps, or before the 11th message of one step; add a `delay` to the loop";
    let span = names.span(members[0]);
    reader.problems.warning(span, message, advice);
}

/// The subject and verb of a loop diagnostic, such as "step `a` runs".
fn going(steps: &[Step], members: &[usize]) -> String {
    let ids = members
        .iter()
        .map(|member| format!("`{}`", steps[*member].id));
    let ids: Vec<String> = ids.collect();
    match ids.as_slice() {
        [only] => format!("step {only} runs"),
        _ => format!("steps {} run", ids.join(", ")),
    }
}

fn is_among(target: Target, members: &[usize]) -> bool {
    match target {
        Target::End => false,
        Target::Step(step_idx) => members.contains(&usize::from(step_idx.0)),
    }
}

fn successors(step: &Step) -> impl Iterator<Item = (usize, TransitionCause)> + use<> {
    let ways = transitions_of(step).into_iter();
    ways.filter_map(|(target, way)| match target {
        Target::End => None,
        Target::Step(step_idx) => Some((usize::from(step_idx.0), way)),
    })
}

fn reached_from(steps: &[Step], start: usize) -> Vec<bool> {
    let mut reached = vec![false; steps.len()];
    let mut pending = vec![start];
    while let Some(step_idx) = pending.pop() {
        if !std::mem::replace(&mut reached[step_idx], true) {
            pending.extend(successors(&steps[step_idx]).map(|(to, _)| to));
        }
    }
    reached
}

/// Groups of steps that are mutually reachable without passing a waiting step.
fn loops(steps: &[Step], is_wait: impl Fn(Rest) -> bool) -> Vec<Vec<usize>> {
    let waits: Vec<bool> = steps.iter().map(|step| is_wait(rest_of(step))).collect();
    let edges = steps.iter().enumerate().map(|(step_idx, step)| {
        let leads = successors(step).filter(|(to, way)| {
            !waits[step_idx] && !waits[*to] && (*way != TransitionCause::TimedOut)
        });
        leads.map(|(to, _)| to).collect()
    });
    cycles(&edges.collect::<Vec<_>>())
}
