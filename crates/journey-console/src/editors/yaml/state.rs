//! The state that all editors share: the document cache, and the runners.

use journey_client::wire::DocumentSummary;
use journey_client::{Client, ClientError};
use journey_dry_run::{Verdict, run_tests};

use super::library::Library;
use super::runnable::Runnable;
use super::runner::Runner;
use crate::shell::limits::{
    DRY_RUN_TIMEOUT, DRY_RUNS_AT_ONCE_MAX, SIMULATION_PATIENCE, SIMULATIONS_AT_ONCE_MAX,
};

/// One for each console.
#[derive(Debug)]
pub(crate) struct WriteState {
    pub(super) library: Library,
    /// For the previews and the tests while a user types.
    pub(super) dry_runs: Runner,
    /// For replays of event files.
    pub(super) simulations: Runner,
}

impl WriteState {
    /// Runs the tests of a text without errors. The inner error says why they did not run.
    pub(crate) async fn run_tests(
        &self,
        client: &Client,
        text: &str,
        documents: &[DocumentSummary],
    ) -> Result<Result<Vec<Verdict>, String>, ClientError> {
        if !text.contains("tests") {
            return Ok(Ok(Vec::new()));
        }
        let around = self.library.around(client, text, documents).await?;
        let text = text.to_owned();
        let tested = self.dry_runs.run(move |is_over| {
            let runnable = Runnable::new(&text, around)?;
            run_tests(&runnable.compiled, &is_over).map_err(|error| error.to_string())
        });
        Ok(tested.await.flatten())
    }
}

impl Default for WriteState {
    fn default() -> Self {
        Self {
            library: Library::default(),
            dry_runs: Runner::new(DRY_RUNS_AT_ONCE_MAX, DRY_RUN_TIMEOUT),
            simulations: Runner::new(SIMULATIONS_AT_ONCE_MAX, SIMULATION_PATIENCE),
        }
    }
}
