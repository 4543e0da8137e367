//! Runs the background jobs of a node under one supervision tree.
//!
//! ```text
//!   root actor ─┬─ job actor: step ─► wait ─► step ─► …
//!               └─ job actor: panics ─► recorded in its status ─► restarted after a backoff
//! ```

mod actor;
mod runner;

use std::fmt;
use std::sync::{Arc, OnceLock};

use futures::future::join_all;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::time::Instant;

use self::actor::RootHandle;
use self::runner::{JobControl, Roles, Runner};
use crate::job::{Job, Scope, StopStage};
use crate::job_status::JobStatuses;

/// The owner of a node's jobs. Dropping it aborts all of them.
pub struct Supervisor {
    root: RootHandle,
    statuses: JobStatuses,
    roles: Roles,
    started: Instant,
    jobs: Mutex<Vec<Arc<JobControl>>>,
    /// The names of jobs that panic as soon as they are spawned.
    pending_panics: Mutex<Vec<String>>,
}

impl fmt::Debug for Supervisor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Supervisor({} jobs)", self.jobs.lock().len())
    }
}

impl Supervisor {
    /// Starts a supervisor without jobs on the current runtime. It reports to `statuses`.
    #[must_use]
    pub fn start(statuses: JobStatuses) -> Self {
        Self {
            root: RootHandle::start(),
            statuses,
            roles: Arc::new(OnceLock::new()),
            started: Instant::now(),
            jobs: Mutex::default(),
            pending_panics: Mutex::default(),
        }
    }

    /// Sets the test for whether this node is in a scope. Until then, only jobs of [`Scope::Node`]
    /// are active.
    pub fn set_roles(&self, is_in_scope: impl Fn(Scope) -> bool + Send + Sync + 'static) {
        self.roles.get_or_init(|| Box::new(is_in_scope));
    }

    /// Starts a job on the current runtime.
    pub fn spawn(&self, job: impl Job) {
        self.spawn_on(Handle::current(), job);
    }

    /// Starts a job on another runtime.
    pub fn spawn_on(&self, runtime: Handle, job: impl Job) {
        let (statuses, roles) = (self.statuses.clone(), Arc::clone(&self.roles));
        let control = JobControl::new(job.spec(), statuses, roles, self.started);
        let control = Arc::new(control);
        if self.pending_panics.lock().contains(&control.spec.name) {
            control.injected_panic.notify_one();
        }
        self.jobs.lock().push(Arc::clone(&control));
        self.root.add(Runner::new(job, control, runtime));
    }

    /// Stops the jobs of one stage, and waits until they have ended.
    ///
    /// # Cancel safety
    /// Safe: the jobs still stop.
    pub async fn stop(&self, stage: StopStage) {
        let mut jobs = self.jobs.lock().clone();
        jobs.retain(|job| job.spec.stop_stage == stage);
        join_all(jobs.iter().map(|job| job.stop())).await;
    }

    /// Makes a job panic wherever it is waiting, or when it is spawned, to test its recovery.
    pub fn inject_panic(&self, name: &str) {
        let jobs = self.jobs.lock();
        match jobs.iter().find(|job| job.spec.name == name) {
            Some(job) => job.injected_panic.notify_one(),
            None => self.pending_panics.lock().push(name.to_owned()),
        }
    }
}

#[cfg(test)]
mod tests;
