//! Shows the risks of a change before it is live, and asks the user to accept them.

use std::io::IsTerminal as _;

use journey_client::wire;

use crate::output::{counted, must_confirm, remark};

/// Journeys that a line names. A shared rule can affect hundreds.
const JOURNEYS_NAMED_MAX: usize = 10;

/// A heading and one entry for each risk; empty if there is none.
pub(crate) fn lines(risks: &[wire::PublishRisk]) -> Vec<String> {
    let mut lines = Vec::new();
    if !risks.is_empty() {
        lines.push(format!(
            "warning: this change has {}:",
            counted(risks.len(), "risk")
        ));
    }
    for risk in risks {
        lines.push(format!("  - {}", risk.description));
        let named = &risk.journeys[..risk.journeys.len().min(JOURNEYS_NAMED_MAX)];
        if !named.is_empty() {
            let more = match (risk.journey_count as usize).saturating_sub(named.len()) {
                0 => String::new(),
                n => format!(" and {n} more"),
            };
            lines.push(format!("    affects {}{more}", named.join(", ")));
        }
    }
    lines
}

/// Prints the risks to standard error.
pub(super) fn show(risks: &[wire::PublishRisk]) {
    for line in lines(risks) {
        remark(line);
    }
}

/// Asks whether to go on despite the risks, if a person can see the question and answer it. Returns
/// whether it asked.
///
/// # Errors
/// The answer is not `y`.
pub(super) fn ask(risks: &[wire::PublishRisk], question: &str) -> anyhow::Result<bool> {
    let asks =
        !risks.is_empty() && std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
    if asks {
        must_confirm(question)?;
    }
    Ok(asks)
}
