//! The connector test of a provider with an HTTP API.

use std::pin::Pin;

use tokio::time::timeout;

use crate::check::{CheckStage, StageFailure, StagePlan, StageResult};
use crate::http_client::HttpClient;
use crate::limits::TEST_TIMEOUT;
use crate::verdict::Attempt;

/// A request of a connector test.
pub(crate) struct Probe<'p> {
    fix: &'static str,
    attempt: Pin<Box<dyn Future<Output = Attempt> + Send + 'p>>,
}

impl<'p> Probe<'p> {
    /// `fix` is the advice that is shown if the attempt fails.
    pub(crate) fn new(
        fix: &'static str,
        attempt: impl Future<Output = Attempt> + Send + 'p,
    ) -> Self {
        let attempt = Box::pin(attempt);
        Self { fix, attempt }
    }
}

impl HttpClient {
    /// Connects, then tests the credentials with `login`, then sends a test message with `send`.
    pub(crate) async fn check_stages(
        &self,
        login: Option<Probe<'_>>,
        send: Option<Probe<'_>>,
    ) -> Vec<StageResult> {
        let mut plan = StagePlan::default();
        plan.add_connection(&self.uri);
        if login.is_some() {
            plan.add(CheckStage::Login.passed("the provider accepted the credentials"));
        }
        plan.add_send(send.is_some(), "the provider accepted the test message");
        let mut stage = CheckStage::Connect;
        let checked = async {
            self.check().await?;
            stage = CheckStage::Login;
            run(login, stage).await?;
            stage = CheckStage::Send;
            run(send, stage).await
        };
        let checked = timeout(TEST_TIMEOUT, checked).await;
        plan.results(checked.unwrap_or_else(|_| Err(StageFailure::timed_out(stage))))
    }
}

async fn run(probe: Option<Probe<'_>>, stage: CheckStage) -> Result<(), StageFailure> {
    let Some(Probe { fix, attempt }) = probe else {
        return Ok(());
    };
    StageFailure::of_attempt(&attempt.await, stage, fix).map_or(Ok(()), Err)
}
