//! Caches the traits and events that the cluster has sampled.

use std::collections::VecDeque;
use std::time::Duration;

use journey_client::{Client, ClientError, wire};
use parking_lot::Mutex;
use tokio::time::Instant;

/// How long sampled fields are reused. Every edit shows a page, and a sample takes up to a second.
const FIELDS_AGE_MAX: Duration = Duration::from_secs(30);
/// Number of callers whose fields are cached, at up to 1 MiB each. The oldest entry is dropped.
const CALLERS_CACHED_MAX: usize = 16;

/// The latest samples, by caller: example values are personal data, which depends on the role.
#[derive(Debug, Default)]
pub(crate) struct FieldCache(Mutex<VecDeque<(wire::Caller, Instant, wire::ListFieldsResponse)>>);

impl FieldCache {
    /// Makes new traits appear at once.
    pub(crate) fn clear(&self) {
        self.0.lock().clear();
    }

    pub(super) async fn get(
        &self,
        client: &Client,
    ) -> Result<wire::ListFieldsResponse, ClientError> {
        let caller = client.get_caller(wire::GetCallerRequest {}).await?;
        {
            let mut cached = self.0.lock();
            cached.retain(|(_, at, _)| at.elapsed() < FIELDS_AGE_MAX);
            if let Some((.., fields)) = cached.iter().find(|(it, ..)| *it == caller) {
                return Ok(fields.clone());
            }
        }
        let workspace = caller.workspaces.first().cloned().unwrap_or_default();
        let fields = client
            .list_fields(wire::ListFieldsRequest { workspace })
            .await?;
        // The first customers of a new cluster must show up without a delay.
        if !fields.traits.is_empty() {
            let mut cached = self.0.lock();
            cached.truncate(CALLERS_CACHED_MAX - 1);
            cached.push_front((caller, Instant::now(), fields.clone()));
        }
        Ok(fields)
    }
}
