//! Derives how many customers took each edge of a journey. The engine counts arrivals and departures
//! for each step, not for each edge, so only some edges are determined.

use journey_client::wire::JourneyCounts;

use super::diagram::Diagram;

/// The flows on these edges add up to `total`, or to at most `total`.
struct Sum {
    edges: Vec<usize>,
    total: u64,
    is_exact: bool,
}

/// The flow on each edge, from the counts of the diagram's version. All are `None` if customers
/// reached steps in other ways, such as a migration or a reverted operation.
pub(crate) fn flows(diagram: &Diagram, counts: &JourneyCounts) -> Vec<Option<u64>> {
    let mut flows = vec![None; diagram.edges.len()];
    let solved = sums(diagram, counts).and_then(|sums| solve(&sums, &mut flows));
    if solved.is_none() {
        flows.fill(None);
    }
    flows
}

/// `None` if instances moved into this version or out of it.
fn sums(diagram: &Diagram, counts: &JourneyCounts) -> Option<Vec<Sum>> {
    let n_exited: u64 = counts.exited.values().sum();
    let n_started = counts.entered.checked_sub(counts.held_out)?;
    if n_started != counts.active + counts.parked + counts.completed + n_exited {
        return None;
    }
    // An exit rule, a goal or a join takes an instance from a step without using an edge.
    let mut ending_goals = diagram.ending_goals.iter();
    let has_early_ends = n_exited > 0
        || ending_goals.any(|goal| counts.goals.get(goal).is_some_and(|n| *n > 0))
        || diagram.steps.iter().any(|step| step.kind == "parallel");
    let leaving = |step| diagram.edges_from(step).map(|(idx, _)| idx).collect();
    let mut sums = vec![Sum {
        edges: leaving(None),
        total: n_started,
        is_exact: true,
    }];
    for step in &diagram.steps {
        let of_step = counts.steps.get(&step.id).copied().unwrap_or_default();
        let edges = diagram.edges.iter().enumerate();
        let arriving = edges.filter(|(_, edge)| edge.to.as_ref() == Some(&step.id));
        sums.push(Sum {
            edges: arriving.map(|(idx, _)| idx).collect(),
            total: of_step.entered,
            is_exact: true,
        });
        // One instance takes all branches of a `parallel`.
        if step.kind != "parallel" {
            sums.push(Sum {
                edges: leaving(Some(&step.id)),
                total: of_step.left,
                is_exact: !has_early_ends,
            });
        }
    }
    Some(sums)
}

/// Fills in every flow that a sum determines. `None` if the sums contradict each other.
fn solve(sums: &[Sum], flows: &mut [Option<u64>]) -> Option<()> {
    let mut has_progress = true;
    while std::mem::take(&mut has_progress) {
        for sum in sums {
            let known: u64 = sum.edges.iter().filter_map(|idx| flows[*idx]).sum();
            let rest = sum.total.checked_sub(known)?;
            let edges = sum.edges.iter().copied();
            let unknown: Vec<usize> = edges.filter(|idx| flows[*idx].is_none()).collect();
            if unknown.is_empty() && sum.is_exact && rest > 0 {
                return None;
            }
            if rest == 0 || (sum.is_exact && unknown.len() == 1) {
                for idx in unknown {
                    flows[idx] = Some(rest);
                    has_progress = true;
                }
            }
        }
    }
    Some(())
}

#[cfg(test)]
mod tests;
