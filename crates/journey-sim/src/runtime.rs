//! The paused, single-threaded runtime of one simulated process.
//!
//! A driver advances all runtimes in turn, one tick at a time. A crash drops a runtime, and a
//! frozen process misses its turns.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use journey_partition::Clock;
use journey_types::{TimeSpan, Timestamp};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::time::{Instant, advance, sleep_until};
use tokio_util::sync::CancellationToken;

/// Well below the heartbeat interval. A message waits for up to one tick.
pub(crate) const TICK: Duration = Duration::from_millis(5);
/// The real time after which a tick counts as stuck. Virtual time stops while any task is runnable,
/// so a busy loop would otherwise hang the run.
const TICK_REAL_TIME_MAX: Duration = Duration::from_secs(120);

pub(crate) struct VirtualRuntime {
    watchdog: Watchdog,
    clock: Arc<VirtualClock>,
    runtime: Runtime,
}

/// A thread that notices when the virtual time stops.
struct Watchdog {
    stuck: CancellationToken,
    /// Dropping it ends the thread.
    _running: mpsc::SyncSender<()>,
}

struct VirtualClock {
    runtime: Handle,
    /// The machine's time when the run began.
    origin: Timestamp,
    started: Instant,
    /// The time of the run at `started`.
    started_at: Duration,
}

impl VirtualRuntime {
    /// Starts at the time `now` of a run that began at `origin`.
    pub(crate) fn start(origin: Timestamp, now: Duration) -> Self {
        let mut builder = Builder::new_current_thread();
        let runtime = builder.enable_all().start_paused(true).build();
        let runtime = runtime.expect("a runtime without threads");
        let clock = Arc::new(VirtualClock {
            runtime: runtime.handle().clone(),
            origin,
            started: runtime.block_on(async { Instant::now() }),
            started_at: now,
        });
        Self {
            watchdog: Watchdog::start(Arc::clone(&clock)),
            clock,
            runtime,
        }
    }

    pub(crate) fn handle(&self) -> &Handle {
        self.runtime.handle()
    }

    pub(crate) fn clock(&self) -> Arc<dyn Clock> {
        Arc::<VirtualClock>::clone(&self.clock)
    }

    /// Runs all tasks up to that time of the run.
    pub(crate) fn run_until(&self, now: Duration) {
        let until = self.clock.started + (now - self.clock.started_at);
        self.runtime.block_on(async {
            // A process that was frozen finds all its timers overdue.
            let missed = until.duration_since(Instant::now()).saturating_sub(TICK);
            if missed > TICK {
                advance(missed).await;
            }
            let slept = self.watchdog.stuck.run_until_cancelled(sleep_until(until));
            assert!(slept.await.is_some(), "a task is in a busy loop at {now:?}");
        });
    }
}

impl Watchdog {
    fn start(clock: Arc<VirtualClock>) -> Self {
        let ((running, ended), stuck) = (mpsc::sync_channel(0), CancellationToken::new());
        let cancel_at_exit = stuck.clone().drop_guard();
        std::thread::spawn(move || {
            let (mut previous, _cancel) = (None, cancel_at_exit);
            while previous != Some(clock.now()) {
                previous = Some(clock.now());
                if ended.recv_timeout(TICK_REAL_TIME_MAX) != Err(mpsc::RecvTimeoutError::Timeout) {
                    return;
                }
            }
        });
        Self {
            stuck,
            _running: running,
        }
    }
}

impl Clock for VirtualClock {
    fn now(&self) -> Timestamp {
        let elapsed = self.monotonic_now() - self.started.into_std();
        (self.origin).plus(TimeSpan::from_duration(self.started_at + elapsed))
    }

    fn monotonic_now(&self) -> std::time::Instant {
        let _entered = self.runtime.enter();
        Instant::now().into_std()
    }
}
