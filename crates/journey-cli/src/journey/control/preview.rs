//! Previews a pause, resume or stop. For a resume, it counts the pending entries that would start.

use std::fmt;
use std::process::ExitCode;

use journey_client::wire;
use journey_types::{DirectiveText, Verb};
use journey_wire::n_entered;

use super::{ControlAction, intention};
use crate::nodes::Nodes;
use crate::operation;
use crate::output::{Output, counted, remark};

/// The pending entries that a resume starts or discards.
pub(super) struct Pending {
    n_instances: u64,
    is_skipped: bool,
}

impl Pending {
    /// Returns `None` for other actions, and if no entry is pending. A failed count is only
    /// reported: it must not prevent the resume, which needs fewer permissions.
    pub(super) async fn count(action: ControlAction, journey: &str, nodes: &Nodes) -> Option<Self> {
        let counted = Self::try_count(action, journey, nodes).await;
        counted.filter(|it| it.n_instances > 0)
    }

    async fn try_count(action: ControlAction, journey: &str, nodes: &Nodes) -> Option<Self> {
        let ControlAction::Resume { skip_pending } = action else {
            return None;
        };
        let resume = DirectiveText {
            journey: journey.to_owned(),
            verb: Verb::Resume,
            step: None,
            condition: None,
        };
        let effect = operation::preview(&[resume], nodes).await;
        let effect = effect
            .inspect_err(|error| remark(format!("cannot count the pending entries: {error:#}")));
        Some(Self {
            n_instances: n_entered(&effect.ok()?, journey),
            is_skipped: skip_pending,
        })
    }
}

impl fmt::Display for Pending {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let instances = counted(self.n_instances, "instance");
        if self.is_skipped {
            write!(
                out,
                "pending entries are discarded; they would start {instances}"
            )
        } else {
            write!(
                out,
                "pending entries start {instances}; --skip-pending discards them"
            )
        }
    }
}

/// `--dry-run`.
pub(super) async fn dry_run(
    action: ControlAction,
    before: &wire::JourneyControl,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let pending = Pending::try_count(action, &before.journey, nodes).await;
    let mut status = serde_json::to_value(before)?;
    let mut lines = vec![format!("would {}", intention(action, before))];
    if let Some(pending) = pending {
        status["pendingEntries"] = pending.n_instances.into();
        lines.extend((pending.n_instances > 0).then(|| pending.to_string()));
    }
    output.print_lines(&status, lines)?;
    Ok(ExitCode::SUCCESS)
}
