//! A node that was told to lead nothing: what it leads, and whatever it comes to lead, goes to others
//! until that is lifted or the node is started again.
//!
//! It still takes part in elections. Where it alone has everything that was accepted it leads for a
//! moment, rather than nobody.

use std::sync::{Arc, Weak};
use std::time::Duration;

use journey_proto::internal::DrainLeadersAnswer;
use tokio::time::{sleep, timeout};
use tokio_util::task::TaskTracker;

use crate::node::bulk_transfer::{BulkTransfer, TransferTargets};
use crate::node::members::LocalMember;

/// How long whoever asks for it is let wait until others lead everything.
pub(crate) const DRAINED_WAIT_MAX: Duration = Duration::from_secs(10);
/// Pause between two looks at what this node leads.
const LOOK_PAUSE: Duration = Duration::from_millis(50);
/// Pause after a transfer that did not take everything: nobody else may be there.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Gives leaderships away while the node is to have none, until the tasks are closed.
pub(crate) fn spawn(tasks: &TaskTracker, own: &Arc<LocalMember>) {
    let (tracker, own) = (tasks.clone(), Arc::clone(own));
    tasks.spawn(async move {
        let mut drains = own.drains_leaders.subscribe();
        while drains.wait_for(|drains| *drains).await.is_ok() {
            if tracker.is_closed() {
                return;
            }
            if n_led(&own) == 0 {
                sleep(LOOK_PAUSE).await;
                continue;
            }
            let Some(partitions) = own.partitions.get().and_then(Weak::upgrade) else {
                return;
            };
            let n_transferred = match BulkTransfer::of(&own, &partitions) {
                Some(bulk_transfer) => bulk_transfer.run(TransferTargets::Willing).await,
                None => 0,
            };
            tracing::info!(
                n_handed_over = n_transferred,
                "leaderships transferred because this node is excluded from leadership"
            );
            if n_led(&own) > 0 {
                sleep(RETRY_PAUSE).await;
            }
        }
    });
}

/// Lets this node lead nothing, or lifts that, and waits until others lead what it led.
///
/// # Cancel safety
/// Safe: it goes on by itself.
pub(crate) async fn drain_leaders(own: &LocalMember, begins: bool) -> DrainLeadersAnswer {
    let led = n_led(own);
    let before = own.drains_leaders.send_replace(begins);
    if before != begins {
        tracing::info!(leads_nothing = begins, "leadership exclusion changed");
    }
    if begins {
        let drained = async {
            while n_led(own) > 0 {
                sleep(LOOK_PAUSE).await;
            }
        };
        // What is left then is told, and goes by itself.
        drop(timeout(DRAINED_WAIT_MAX, drained).await);
    }
    DrainLeadersAnswer {
        changed: before != begins,
        led,
        leads: n_led(own),
    }
}

/// Groups that this node leads, the metadata group among them.
fn n_led(own: &LocalMember) -> u32 {
    let groups = own.consensus.groups();
    let led = groups
        .iter()
        .filter(|group| group.leadership().borrow().is_leader);
    u32::try_from(led.count()).unwrap_or(u32::MAX)
}
