//! Collects the facts that decide whether and how a draft can be published.

use journey_client::wire::diagnostic::Severity;
use journey_client::{Client, ClientError, wire};
use journey_dry_run::Verdict;
use journey_edit::EditError;
use maud::{Html, html};

use super::choice::{Choice, LiveJourney, Rollout};
use super::compared::Compared;
use crate::editors::advice;
use crate::editors::drafts::{OpenDraft, published};
use crate::editors::yaml::draft::files_of;
use crate::editors::yaml::state::WriteState;
use crate::shell::fault::Fault;
use crate::widgets::links::titled_journey;
use crate::widgets::prose::prose;

/// The state of a draft relative to the cluster.
#[derive(Debug)]
pub(super) struct Assessment {
    pub(super) documents: Vec<Compared>,
    /// The text that `diagnostics` refer to.
    pub(super) checked_text: String,
    pub(super) diagnostics: Vec<wire::Diagnostic>,
    /// Why the cluster does not accept the draft now, for example during a canary.
    pub(super) blocker: Option<Html>,
    /// The verdicts, or why the tests did not run.
    pub(super) tests: Result<Vec<Verdict>, String>,
    /// The plan for new customers only. `None` if the draft cannot be published.
    pub(super) plan: Option<wire::PlanEditResponse>,
    pub(super) journeys: Vec<LiveJourney>,
}

impl Assessment {
    pub(super) async fn of(
        client: &Client,
        state: &WriteState,
        draft: &OpenDraft,
    ) -> Result<Self, Fault> {
        let documents = Compared::read(client, draft).await?;
        // The check must also see the parts of the text that are not documents.
        let parsed = journey_model::yaml::parse(&draft.text).map_or(0, |all| all.len());
        let is_complete = parsed > 0 && parsed == documents.len();
        let current = documents.iter().filter(|it| !it.is_superseded());
        let sources: Result<Vec<_>, _> = current.map(Compared::own_source).collect();
        let mut this = Self {
            checked_text: if is_complete {
                published::joined(sources?)
            } else {
                draft.text.clone()
            },
            documents,
            diagnostics: Vec::new(),
            blocker: None,
            tests: Ok(Vec::new()),
            plan: None,
            journeys: Vec::new(),
        };
        if is_complete && this.changed().next().is_none() {
            return Ok(this);
        }
        let sources: Result<Vec<_>, _> = this.changed().map(|it| it.source_with(None)).collect();
        match this
            .check(client, state, &published::joined(sources?))
            .await
        {
            Err(error) if error.is_retryable() => return Err(error.into()),
            Err(error) => this.blocker = Some(this.explain(client, error).await),
            Ok(()) => {}
        }
        Ok(this)
    }

    /// Checks, tests and plans the draft. `changed` is the text for new customers only.
    async fn check(
        &mut self,
        client: &Client,
        state: &WriteState,
        changed: &str,
    ) -> Result<(), ClientError> {
        let files = files_of(&self.checked_text);
        let checked = client.check_journeys(wire::CheckJourneysRequest { files });
        let checked = checked.await?;
        self.diagnostics = checked.diagnostics;
        advice::reword(&self.checked_text, &mut self.diagnostics);
        if self.n_errors() > 0 {
            return Ok(());
        }
        let tests = state.run_tests(client, &self.checked_text, &checked.documents);
        self.tests = tests.await?;
        let plan = client.plan_edit(plan_request(changed)).await?;
        for (idx, journey) in self.documents.iter().enumerate() {
            let is_live = journey.document.kind == "journey" && journey.active().is_some();
            if is_live && journey.is_changed() {
                let planned = plan.documents.iter().find(|it| journey.is(it));
                let is_same = planned.is_none_or(|it| it.differences.is_empty());
                self.journeys.push(LiveJourney {
                    idx,
                    inside: inside(client, &journey.document.id).await?,
                    is_cosmetic: is_same && journey.document.value.get("migrate").is_none(),
                    has_same_hash: planned.is_none(),
                });
            }
        }
        if !plan.documents.is_empty() || !self.journeys.is_empty() {
            self.plan = Some(plan);
        }
        Ok(())
    }

    /// Explains a rejection. The API's message for a running canary names shell commands.
    async fn explain(&self, client: &Client, error: ClientError) -> Html {
        for document in &self.documents {
            if document.document.kind != "journey" || !document.is_changed() {
                continue;
            }
            let id = &document.document.id;
            let request = wire::GetJourneyRequest {
                id: id.clone(),
                ..Default::default()
            };
            let live = client.get_journey(request).await.unwrap_or_default();
            if live.journey.is_some_and(|it| !it.canary.is_empty()) {
                return html! {
                    (titled_journey(id, &document.name)) " has a running canary release. "
                    "Wait until it ends, promote it, or revert it. Your draft stays saved."
                };
            }
        }
        prose(Fault::from(error).text())
    }

    pub(super) fn changed(&self) -> impl Iterator<Item = &Compared> {
        self.documents.iter().filter(|it| it.is_changed())
    }

    pub(super) fn n_errors(&self) -> usize {
        let all = self.diagnostics.iter();
        all.filter(|it| it.severity() == Severity::Error).count()
    }

    /// Whether every change of the draft is live.
    pub(super) fn is_live(&self) -> bool {
        self.plan.is_none() && self.blocker.is_none() && self.n_errors() == 0
    }

    /// The safeguards that the draft removes or loosens.
    pub(super) fn risks(&self) -> &[wire::PublishRisk] {
        self.plan.as_ref().map_or(&[], |it| it.risks.as_slice())
    }

    pub(super) fn tests_pass(&self) -> bool {
        let verdicts = self.tests.as_ref();
        verdicts.is_ok_and(|all| all.iter().all(Verdict::has_passed))
    }

    pub(super) fn has_conflict(&self) -> bool {
        self.documents.iter().any(Compared::has_conflict)
    }

    /// Identifies the live versions that the review shows.
    pub(super) fn live_versions(&self) -> String {
        let versions = self.documents.iter().map(|it| {
            if it.is_changed() {
                it.live.as_ref().map_or(0, |it| it.number).to_string()
            } else {
                "-".to_owned()
            }
        });
        versions.collect::<Vec<_>>().join(".")
    }

    /// The text that is published: the changed documents, each journey with the `migrate` section
    /// of the choice and no other.
    pub(super) fn text(&self, rollout: Rollout, choice: Choice<'_>) -> Result<String, EditError> {
        let mut sources = Vec::new();
        for (idx, document) in self.documents.iter().enumerate() {
            if document.is_changed() {
                let live = self.journeys.iter().find(|it| it.idx == idx);
                let migrate = live.and_then(|live| choice.migration(rollout, document, live));
                sources.push(document.source_with(migrate)?);
            }
        }
        Ok(published::joined(sources))
    }
}

pub(super) fn plan_request(text: &str) -> wire::PlanEditRequest {
    wire::PlanEditRequest {
        files: files_of(text),
        ..Default::default()
    }
}

async fn inside(client: &Client, journey: &str) -> Result<Vec<(String, u64)>, ClientError> {
    let request = wire::GetJourneyCountsRequest {
        id: journey.to_owned(),
        ..Default::default()
    };
    let response = client.get_journey_counts(request).await?;
    let steps = response.counts.unwrap_or_default().steps.into_iter();
    let occupied = steps.filter(|(_, counts)| counts.now > 0);
    let mut inside: Vec<_> = occupied.map(|(id, counts)| (id, counts.now)).collect();
    let position = |id: &String| response.steps.iter().position(|it| it == id);
    inside.sort_by_key(|(id, _)| position(id).unwrap_or(usize::MAX));
    Ok(inside)
}
