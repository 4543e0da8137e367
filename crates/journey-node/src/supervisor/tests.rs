//! Restarts, standby and shutdown of jobs, in virtual time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use journey_proto::v1::job::State;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::Supervisor;
use crate::job::{Job, JobSpec, Next, Scope, StopStage};
use crate::job_status::JobStatuses;

const SECOND: Duration = Duration::from_secs(1);

/// Reports the number of each step, which takes `step_time`.
#[derive(Clone)]
struct Counter {
    spec: JobSpec,
    n_steps: u32,
    panics_at: u32,
    step_time: Duration,
    steps: mpsc::Sender<u32>,
}

impl Job for Counter {
    fn spec(&self) -> JobSpec {
        self.spec.clone()
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.n_steps += 1;
        self.steps.send(self.n_steps).await.unwrap();
        assert_ne!(self.n_steps, self.panics_at);
        sleep(self.step_time).await;
        Next::After(SECOND)
    }
}

fn counter(spec: JobSpec) -> (Counter, mpsc::Receiver<u32>) {
    let (steps, received) = mpsc::channel(100);
    let job = Counter {
        spec,
        n_steps: 0,
        panics_at: 0,
        step_time: Duration::ZERO,
        steps,
    };
    (job, received)
}

#[tokio::test(start_paused = true)]
async fn a_job_that_panics_restarts_from_its_initial_state_with_backoff() {
    let statuses = JobStatuses::default();
    let supervisor = Supervisor::start(statuses.clone());
    let (mut job, mut steps) = counter(JobSpec::new("flaky"));
    job.panics_at = 2;
    supervisor.spawn(job);
    for delay_ms in [0, 100, 200, 400] {
        let panicked_at = Instant::now();
        assert_eq!(steps.recv().await, Some(1));
        assert_eq!(panicked_at.elapsed().as_millis(), delay_ms);
        assert_eq!(steps.recv().await, Some(2));
    }
    assert_eq!(steps.recv().await, Some(1));
    let status = &statuses.all()["flaky"];
    assert_eq!((status.n_restarts, status.is_healthy()), (4, false));

    supervisor.stop(StopStage::AfterApi).await;
    sleep(300 * SECOND).await;
    assert!(statuses.all()["flaky"].is_healthy());
}

#[tokio::test(start_paused = true)]
async fn a_job_runs_only_in_its_scope_and_forgets_its_state_on_standby() {
    let statuses = JobStatuses::default();
    let supervisor = Supervisor::start(statuses.clone());
    let leads = Arc::new(AtomicBool::new(false));
    let shared = Arc::clone(&leads);
    supervisor.set_roles(move |_| shared.load(Ordering::Relaxed));
    let (job, mut steps) = counter(JobSpec {
        scope: Scope::Cluster,
        ..JobSpec::new("single")
    });
    supervisor.spawn(job);
    for _ in 0..2 {
        sleep(10 * SECOND).await;
        assert_eq!(statuses.all()["single"].state, State::Standby);
        assert!(steps.is_empty());
        leads.store(true, Ordering::Relaxed);
        assert_eq!(steps.recv().await, Some(1));
        assert_eq!(steps.recv().await, Some(2));
        leads.store(false, Ordering::Relaxed);
    }
}

#[tokio::test(start_paused = true)]
async fn a_stop_waits_for_a_step_up_to_its_grace_and_leaves_other_stages_running() {
    for (step_time, waited) in [(SECOND, SECOND), (100 * SECOND, 3 * SECOND)] {
        let supervisor = Supervisor::start(JobStatuses::default());
        let (mut early, mut early_steps) = counter(JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            stop_grace: 3 * SECOND,
            ..JobSpec::new("early")
        });
        early.step_time = step_time;
        let (late, mut late_steps) = counter(JobSpec::new("late"));
        supervisor.spawn(early);
        supervisor.spawn(late);
        assert_eq!(early_steps.recv().await, Some(1));

        let began = Instant::now();
        supervisor.stop(StopStage::BeforeTransfer).await;
        assert_eq!(began.elapsed(), waited);
        assert_eq!(early_steps.recv().await, None);
        while late_steps.recv().await.unwrap() < 10 {}

        drop(supervisor);
        assert_eq!(late_steps.recv().await, None);
    }
}

#[tokio::test(start_paused = true)]
async fn periodic_jobs_with_steps_of_different_length_wake_up_together() {
    let supervisor = Supervisor::start(JobStatuses::default());
    let mut receivers = Vec::new();
    for step_ms in [3, 20] {
        let (mut job, steps) = counter(JobSpec::new(format!("takes-{step_ms}")));
        job.step_time = Duration::from_millis(step_ms);
        supervisor.spawn(job);
        receivers.push(steps);
    }
    let began = Instant::now();
    for at_ms in [0, 1_050, 2_100] {
        for steps in &mut receivers {
            steps.recv().await.unwrap();
            assert_eq!(began.elapsed().as_millis(), at_ms);
        }
    }
}
