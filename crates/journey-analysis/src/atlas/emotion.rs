//! The mean valence at steps. A step without signals has none, because zero would mean "neutral".

use journey_model::Plan;
use journey_proto::v1 as wire;
use journey_types::StepId;

/// The number of signals at these steps, and the mean valence after them.
pub(super) fn at_steps(counts: &wire::JourneyCounts, steps: &[StepId]) -> (u64, Option<f64>) {
    let (mut n_signals, mut sum) = (0, 0.0);
    for care in steps.iter().filter_map(|it| counts.care.get(it.as_str())) {
        n_signals += care.signals;
        sum += care.sums.get("valence").copied().unwrap_or_default();
    }
    // Rounded, so that the order in which the nodes answered does not show.
    let mean = || (sum / n_signals as f64 * 1e3).round() / 1e3;
    (n_signals, (n_signals > 0).then(mean))
}

/// The emotion at the start step, then at the other steps in document order.
pub(super) fn curve(plan: &Plan, counts: &wire::JourneyCounts) -> Vec<wire::StepEmotion> {
    let start = plan.step(plan.start);
    let others = plan.steps.iter().filter(|step| step.id != start.id);
    let points = [start].into_iter().chain(others).map(|step| {
        let (signals, valence) = at_steps(counts, std::slice::from_ref(&step.id));
        wire::StepEmotion {
            step: step.id.to_string(),
            signals,
            valence,
        }
    });
    points.collect()
}
