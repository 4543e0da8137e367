//! Finds the rows of an upload whose customers have been erased, so that no page shows them.

use std::collections::BTreeSet;

use futures::{StreamExt as _, stream};
use journey_client::wire::CheckContactRequest;
use journey_client::wire::contact_decision::Reason;
use journey_model::SERVICE_PURPOSE;

use super::uploads::{Stage, Upload};
use crate::shell::app::App;
use crate::shell::fault::Fault;

/// Maximum number of concurrent checks. A page shows values from a few hundred lines at most.
const CHECKS_AT_ONCE_MAX: usize = 16;

/// The lines of erased customers, among those whose values the pages show. A contact check reports
/// an erasure to every role that can import.
pub(super) async fn lines(app: &App, upload: &Upload) -> Result<BTreeSet<u64>, Fault> {
    let mut checks = Vec::new();
    {
        let state = upload.state.lock();
        // The progress page shows no values, and is refreshed often.
        let shown = state
            .reading
            .shown
            .iter()
            .filter(|_| state.stage != Stage::Running);
        for (line, customers) in shown {
            checks.extend(customers.iter().map(|customer| {
                let request = CheckContactRequest {
                    workspace: state.reading.options.workspace.to_string(),
                    customer_id: customer.to_string(),
                    channels: vec!["email".to_owned()],
                    purpose: SERVICE_PURPOSE.to_owned(),
                    ..Default::default()
                };
                (*line, request)
            }));
        }
    }
    let checks = stream::iter(checks).map(|(line, request)| async move {
        (line, Box::pin(app.client.check_contact(request)).await)
    });
    let mut checks = checks.buffer_unordered(CHECKS_AT_ONCE_MAX);
    let mut erased = BTreeSet::new();
    while let Some((line, checked)) = checks.next().await {
        match checked {
            Ok(response) => {
                let reason = response.decision.map(|decision| decision.reason());
                erased.extend((reason == Some(Reason::Erased)).then_some(line));
            }
            Err(error) if error.is_retryable() => return Err(error.into()),
            // The import rejects such an id or workspace too, and reports why.
            Err(_) => {}
        }
    }
    Ok(erased)
}
