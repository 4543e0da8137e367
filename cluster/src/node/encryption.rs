//! Encrypts, behind the traffic, what earlier formats stored in this node's directory, and takes
//! its customers' ids out of the keys of rows.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use journey_storage::StorageError;
use tokio_util::task::TaskTracker;

use crate::clock::monotonic_now;
use crate::node::context::NodeContext;
use crate::node::error::{Failed, NodeError};

/// It rests so many times as long as it works: whoever writes meanwhile hardly waits.
const REST_PER_WORK: u32 = 4;
/// The shortest rest.
const REST_MIN: Duration = Duration::from_millis(1);

/// Goes over the directory's rows until all are encrypted.
pub(crate) fn spawn(tasks: &TaskTracker, context: &NodeContext, failed: Failed) {
    let Some(mut pass) = context.data_directory.encryption_pass(context.identity.key) else {
        return;
    };
    let own = Arc::clone(&context.local_member);
    own.holds_unencrypted.store(true, Ordering::Release);
    let stopping = tasks.clone();
    tasks.spawn(async move {
        tracing::info!("encrypting data stored by an earlier release");
        while !stopping.is_closed() {
            let from = monotonic_now();
            let step = tokio::task::spawn_blocking(move || {
                let is_more = pass.step()?;
                Ok::<_, StorageError>((pass, is_more))
            });
            let step = step
                .await
                .map_err(|error| NodeError::Task(error.to_string()));
            let step = step.and_then(|step| step.map_err(NodeError::from));
            match step {
                Ok((_, false)) => {
                    own.holds_unencrypted.store(false, Ordering::Release);
                    tracing::info!("all data stored by an earlier release is encrypted");
                    return;
                }
                Ok((same, true)) => pass = same,
                Err(error) => {
                    failed.send_replace(Some(Arc::new(error)));
                    return;
                }
            }
            tokio::time::sleep(((monotonic_now() - from) * REST_PER_WORK).max(REST_MIN)).await;
        }
    });
}
