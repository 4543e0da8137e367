//! The ractor actors of the supervision tree: one root, and one child for each job.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_partition::Clock as _;
use journey_types::Backoff;
use ractor::{
    Actor, ActorCell, ActorId, ActorProcessingErr, ActorRef, ActorRuntime, SupervisionEvent,
};

use super::runner::Runner;
use crate::clock::SystemClock;

/// Owns the root actor. Dropping it kills the tree.
pub(super) struct RootHandle(ActorRef<Runner>);

impl RootHandle {
    pub(super) fn start() -> Self {
        let spawned = ActorRuntime::spawn_instant(None, Root, ());
        Self(spawned.expect("only a duplicate name fails a spawn").0)
    }

    pub(super) fn add(&self, runner: Runner) {
        if self.0.cast(runner).is_err() {
            tracing::debug!("job not started: the runtime is shutting down");
        }
    }
}

impl Drop for RootHandle {
    fn drop(&mut self) {
        self.0.kill();
    }
}

struct Root;

/// A job under the root.
struct Child {
    runner: Arc<Runner>,
    backoff: Backoff,
}

impl Child {
    /// Spawns an actor that runs the job after a delay.
    fn spawn(&self, root: ActorCell, delay: Duration) -> Result<ActorId, ActorProcessingErr> {
        let _entered = self.runner.runtime.enter();
        let runner = Arc::clone(&self.runner);
        let (actor, _) = ActorRuntime::spawn_linked_instant(None, JobActor, runner, root)?;
        // This fails only if the job's runtime is shutting down.
        drop(actor.cast(Run { delay }));
        Ok(actor.get_id())
    }

    /// Records a panic, and returns the delay before the restart.
    fn record_panic(&mut self) -> Duration {
        let control = &self.runner.control;
        let job = &control.spec.name;
        if control.statuses.record_panic(job, SystemClock.now()) {
            self.backoff.reset();
        }
        let delay = self.backoff.next_delay();
        // The panic hook has logged the place. The panic's text may name a customer.
        tracing::error!(job, ?delay, "background job panicked; restarting it");
        delay
    }
}

impl Actor for Root {
    type Msg = Runner;
    type State = BTreeMap<ActorId, Child>;
    type Arguments = ();

    async fn pre_start(
        &self,
        _myself: ActorRef<Runner>,
        (): (),
    ) -> Result<Self::State, ActorProcessingErr> {
        Ok(BTreeMap::new())
    }

    async fn handle(
        &self,
        myself: ActorRef<Runner>,
        runner: Runner,
        children: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        let child = Child {
            backoff: runner.control.spec.restart,
            runner: Arc::new(runner),
        };
        children.insert(child.spawn(myself.get_cell(), Duration::ZERO)?, child);
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        myself: ActorRef<Runner>,
        event: SupervisionEvent,
        children: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        if let SupervisionEvent::ActorTerminated(actor, ..) = &event {
            children.remove(&actor.get_id());
        } else if let SupervisionEvent::ActorFailed(actor, _) = &event
            && let Some(mut child) = children.remove(&actor.get_id())
        {
            let delay = child.record_panic();
            children.insert(child.spawn(myself.get_cell(), delay)?, child);
        }
        Ok(())
    }
}

struct JobActor;

/// The only message of a job's actor.
struct Run {
    delay: Duration,
}

impl Actor for JobActor {
    type Msg = Run;
    type State = Arc<Runner>;
    type Arguments = Arc<Runner>;

    async fn pre_start(
        &self,
        _myself: ActorRef<Run>,
        runner: Arc<Runner>,
    ) -> Result<Arc<Runner>, ActorProcessingErr> {
        Ok(runner)
    }

    async fn handle(
        &self,
        myself: ActorRef<Run>,
        run: Run,
        runner: &mut Arc<Runner>,
    ) -> Result<(), ActorProcessingErr> {
        runner.run(run.delay).await;
        myself.stop(None);
        Ok(())
    }
}
