//! The loop that runs the steps of one job.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::BoxFuture;
use journey_proto::v1::job::State;
use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};
use tracing::Instrument as _;

use crate::job::{Job, JobSpec, Next, Scope};
use crate::job_status::JobStatuses;

/// Interval at which a job on standby checks its scope. It is short compared to an election.
const STANDBY_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Long waits end at multiples of this interval, so that periodic jobs share one wake-up.
const TIMER_SLACK: Duration = Duration::from_millis(50);
/// Shorter waits are exact. The slack extends a longer one by at most 5%.
const SLACK_DELAY_MIN: Duration = Duration::from_secs(1);

/// Tests whether this node is in a scope.
pub(super) type Roles = Arc<OnceLock<Box<dyn Fn(Scope) -> bool + Send + Sync>>>;

/// The state of a job that survives its restarts.
pub(super) struct JobControl {
    pub(super) spec: JobSpec,
    pub(super) statuses: JobStatuses,
    pub(super) injected_panic: Notify,
    roles: Roles,
    /// When the supervisor started.
    origin: Instant,
    stop: CancellationToken,
    ended: CancellationToken,
}

impl JobControl {
    pub(super) fn new(spec: JobSpec, statuses: JobStatuses, roles: Roles, origin: Instant) -> Self {
        statuses.add(&spec.name, spec.scope);
        Self {
            spec,
            statuses,
            injected_panic: Notify::new(),
            roles,
            origin,
            stop: CancellationToken::new(),
            ended: CancellationToken::new(),
        }
    }

    pub(super) async fn stop(&self) {
        self.stop.cancel();
        self.ended.cancelled().await;
    }

    fn is_active(&self) -> bool {
        let scope = self.spec.scope;
        scope == Scope::Node || self.roles.get().is_some_and(|is_in| is_in(scope))
    }

    /// Extends a long delay to the next multiple of [`TIMER_SLACK`].
    fn with_slack(&self, delay: Duration) -> Duration {
        if delay < SLACK_DELAY_MIN {
            return delay;
        }
        let end_ns = self.origin.elapsed().saturating_add(delay).as_nanos();
        let slack_ns = end_ns.next_multiple_of(TIMER_SLACK.as_nanos()) - end_ns;
        delay.saturating_add(Duration::from_nanos(u64::try_from(slack_ns).unwrap_or(0)))
    }

    fn set_state(&self, state: State) {
        self.statuses.set_state(&self.spec.name, state);
    }
}

/// A job with its type erased. Dropping it marks the job as ended.
pub(super) struct Runner {
    pub(super) control: Arc<JobControl>,
    pub(super) runtime: Handle,
    steps: Box<dyn Fn() -> BoxFuture<'static, ()> + Send + Sync>,
    /// The last field, so that the job has released its resources before a stop returns.
    _ended: DropGuard,
}

impl Runner {
    pub(super) fn new(job: impl Job, control: Arc<JobControl>, runtime: Handle) -> Self {
        let shared = Arc::clone(&control);
        Self {
            _ended: control.ended.clone().drop_guard(),
            control,
            runtime,
            steps: Box::new(move || Box::pin(run_steps(job.clone(), Arc::clone(&shared)))),
        }
    }

    /// Runs the job after a delay, until it has finished or is stopped.
    pub(super) async fn run(&self, delay: Duration) {
        let control = &self.control;
        let steps = async {
            if control
                .stop
                .run_until_cancelled(sleep(delay))
                .await
                .is_some()
            {
                (self.steps)().await;
            }
        };
        let grace = async {
            control.stop.cancelled().await;
            sleep(control.spec.stop_grace).await;
        };
        let span = tracing::info_span!(parent: None, "job", name = control.spec.name);
        tokio::select! {
            // The steps come before the grace, so that a step that is ready to return does so.
            biased;
            () = control.injected_panic.notified() => panic!("a test injected this panic"),
            () = steps.instrument(span) => {}
            () = grace => {}
        }
    }
}

impl Drop for Runner {
    fn drop(&mut self) {
        self.control.set_state(State::Finished);
    }
}

async fn run_steps<J: Job>(initial: J, control: Arc<JobControl>) {
    let stop = &control.stop;
    let mut active: Option<J> = None;
    control.set_state(State::Idle);
    stop.run_until_cancelled(sleep(control.spec.start_delay))
        .await;
    while !stop.is_cancelled() {
        if !control.is_active() {
            active = None;
            control.set_state(State::Standby);
            stop.run_until_cancelled(sleep(STANDBY_POLL_INTERVAL)).await;
            continue;
        }
        let job = active.get_or_insert_with(|| initial.clone());
        control.set_state(State::Running);
        let delay = match job.step(stop).await {
            Next::After(delay) => delay,
            Next::OnChange => Duration::MAX,
            Next::Done => return,
        };
        control.set_state(State::Idle);
        if delay.is_zero() {
            tokio::task::yield_now().await;
        } else {
            let woken = timeout(control.with_slack(delay), job.changed());
            stop.run_until_cancelled(woken).await;
        }
    }
}
