//! Widens canaries, and takes them back, by what their two sides show. The node that leads the first
//! partition does it; two that both believe so cannot act twice, since each writes by compare-and-set.

mod guards;

use std::sync::Arc;

use journey_consensus::AuditNote;
use journey_model::{Canary, Directive, JourneyControl};
use journey_node::control::write;
use journey_node::error::ServerError;
use journey_node::job::{Job, JobSpec, Next, Scope, next_change};
use journey_node::node::Node;
use journey_node::operations::{Asker, documents_of};
use journey_node::router::scope::RequestScope;
use journey_node::{control, results};
use journey_types::{JourneyId, PartitionId, Verb};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use self::guards::{Judgement, judge};
use crate::limits::CANARY_CHECK_INTERVAL;

/// Who has asked, where the cluster acts by itself.
const GUARD: &str = "canary guard";

/// Widens or rolls back canaries.
#[derive(Clone)]
pub(crate) struct CanaryGuard {
    node: Arc<Node>,
    catalogs: watch::Receiver<()>,
}

impl CanaryGuard {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        let catalogs = node.hosted().watch_catalog();
        Self { node, catalogs }
    }
}

impl Job for CanaryGuard {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Leader,
            start_delay: CANARY_CHECK_INTERVAL,
            ..JobSpec::new("canary-guard")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &self.node;
        self.catalogs.mark_unchanged();
        let catalog = node.catalog();
        if catalog.controls.values().all(|it| it.canary.is_none()) {
            return Next::OnChange;
        }
        if node
            .partition(PartitionId::new(0))
            .is_some_and(|first| first.leads())
        {
            for (journey, control) in catalog.controls.iter() {
                if let Err(status) = look_after(node, journey, control).await {
                    tracing::debug!(%journey, %status, "failed to evaluate a canary");
                }
            }
        }
        Next::After(CANARY_CHECK_INTERVAL)
    }

    async fn changed(&mut self) {
        next_change(&mut self.catalogs).await;
    }
}

async fn look_after(
    node: &Node,
    journey: &JourneyId,
    control: &JourneyControl,
) -> Result<(), Status> {
    let Some(canary) = &control.canary else {
        return Ok(());
    };
    let results = results::answer(node, &RequestScope::default(), journey).await?;
    let (verb, reason) = match judge(canary, &results.experiments, node.now()) {
        Judgement::Harms(reason) => (Verb::Revert(canary.operation), reason),
        // Nothing can go wrong in a pause, so it proves nothing.
        Judgement::Holds(reason) if control.paused.is_none() => (Verb::Promote, reason),
        Judgement::Holds(_) | Judgement::Open => return Ok(()),
    };
    Ok(act(
        node,
        canary,
        Directive::of_all(journey.clone(), verb),
        &reason,
    )
    .await?)
}

async fn act(
    node: &Node,
    canary: &Canary,
    directive: Directive,
    reason: &str,
) -> Result<(), ServerError> {
    let journey = &directive.journey;
    let wider = canary
        .widened(node.now())
        .filter(|_| directive.verb == Verb::Promote);
    let deed = wider.as_ref().map_or_else(
        || directive.verb.to_string(),
        |it| format!("widen the canary to {}", it.size()),
    );
    let written = write(node, |metadata, catalog| {
        let control = catalog.controls.get(journey);
        let Some(control) = control.filter(|it| it.canary.as_ref() == Some(canary)) else {
            return Ok(Vec::new());
        };
        if wider.is_some() {
            let widened = JourneyControl {
                canary: wider.clone(),
                ..control.clone()
            };
            return Ok(vec![control::document_of(journey, &widened)]);
        }
        let mut draft = Asker {
            by: GUARD,
            reason,
            id: "",
        }
        .draft(node, catalog)?;
        draft
            .add(directive.clone())
            .map_err(|reason| ServerError::Precondition { reason })?;
        documents_of(&draft, metadata)
    });
    if written.await?.1 {
        tracing::info!(%journey, deed, reason, "canary guard triggered");
        node.record(AuditNote {
            at_ms: node.now().unix_ms(),
            caller: GUARD.to_owned(),
            call: "GuardCanary".to_owned(),
            subject: format!("{journey}: {deed}; {reason}"),
            call_id: 0,
        })
        .await?;
    }
    Ok(())
}
