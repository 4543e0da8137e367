//! The titles of journeys, steps and messages, from the published documents. No partition is involved.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_dry_run::Compiled;
use journey_model::{DocumentKind, Plan, StepKind};
use journey_types::{ContentId, JourneyId, SegmentId};
use maud::Html;
use parking_lot::Mutex;

use crate::marketing::messages::headline::headline;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::widgets::format::segment_name;
use crate::widgets::graph::{Diagram, Subjects};
use crate::widgets::links;

/// How long a page waits for the titles before it shows ids. A pause must not wait for them.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// Falls back to ids for everything that it does not know.
#[derive(Debug, Default)]
pub(crate) struct Names {
    compiled: Option<Compiled>,
    /// The cached results of [`Self::steps`], by journey.
    steps: Mutex<BTreeMap<String, Vec<(String, String)>>>,
}

impl Names {
    /// Times out after [`WAIT_MAX`]. The compilation continues, for the next page.
    pub(crate) async fn load(app: &App) -> Self {
        let app = app.clone();
        let loading = tokio::spawn(async move { Self::require(&app).await.ok() });
        let loaded = tokio::time::timeout(WAIT_MAX, loading).await;
        loaded.ok().and_then(|it| it.ok()?).unwrap_or_default()
    }

    /// Loads the titles without a timeout.
    pub(super) async fn require(app: &App) -> Result<Self, Fault> {
        let compiled = app.published.compiled(&app.client).await?;
        Ok(Self {
            compiled: Some(compiled),
            ..Self::default()
        })
    }

    pub(super) fn plan(&self, journey: &str) -> Option<&Plan> {
        let catalog = &self.compiled.as_ref()?.catalog;
        let plan = catalog.newest_plan(&JourneyId::new(journey).ok()?);
        plan.map(Arc::as_ref)
    }

    pub(crate) fn journey<'n>(&'n self, id: &'n str) -> &'n str {
        let title = self.plan(id).and_then(|plan| plan.title.as_deref());
        title.unwrap_or(id)
    }

    /// The workspace of a journey. Empty if it applies to all.
    pub(crate) fn workspace(&self, journey: &str) -> &str {
        let compiled = self.compiled.as_ref();
        let own = compiled.and_then(|it| it.catalog.owners.of(DocumentKind::Journey, journey));
        own.map_or("", |it| it.as_str())
    }

    pub(crate) fn journey_link(&self, id: &str) -> Html {
        links::titled_journey(id, self.journey(id))
    }

    /// The id and the name of each step of the newest version, as the journey's diagram shows them.
    pub(super) fn steps(&self, journey: &str) -> Vec<(String, String)> {
        let mut known = self.steps.lock();
        let steps = known.entry(journey.to_owned()).or_insert_with(|| {
            let steps = self.diagram(journey).into_iter().flat_map(|it| it.steps);
            steps.map(|step| (step.id, step.name)).collect()
        });
        steps.clone()
    }

    fn diagram(&self, journey: &str) -> Option<Diagram> {
        let documents = &self.compiled.as_ref()?.documents;
        let read = |kind: DocumentKind, id: &str| {
            let found = documents.iter().find(|it| it.kind == kind && it.id == id)?;
            journey_edit::documents(&found.source).ok()?.pop()
        };
        let contents = self.plan(journey)?.steps.iter().filter_map(|step| {
            let StepKind::Message(message) = &step.kind else {
                return None;
            };
            read(DocumentKind::Content, message.content.as_str())
        });
        let subjects = Subjects::of(&contents.collect::<Vec<_>>());
        let journey = read(DocumentKind::Journey, journey)?;
        Some(Diagram::of(&journey.value, &subjects))
    }

    pub(crate) fn step(&self, journey: &str, id: &str) -> String {
        let found = self.steps(journey).into_iter().find(|it| it.0 == id);
        found.map_or_else(|| id.to_owned(), |(_, name)| name)
    }

    /// The name of a step when it sent a message with this subject. A title takes precedence.
    pub(crate) fn step_as_sent(&self, journey: &str, id: &str, subject: &str) -> String {
        let mut steps = self.plan(journey).into_iter().flat_map(|plan| &plan.steps);
        if subject.is_empty() || steps.any(|step| step.id.as_str() == id && step.title.is_some()) {
            self.step(journey, id)
        } else {
            subject.to_owned()
        }
    }

    pub(crate) fn step_link(&self, journey: &str, id: &str) -> Html {
        links::titled_step(journey, id, &self.step(journey, id))
    }

    /// The subject of a content, or else the start of its text.
    pub(crate) fn message(&self, id: &str) -> String {
        let known = self.compiled.as_ref().zip(ContentId::new(id).ok());
        let content = known.and_then(|(compiled, id)| compiled.catalog.contents.get(&id));
        content.map_or_else(|| id.to_owned(), |it| headline(it))
    }

    pub(crate) fn segment(&self, id: &str) -> String {
        let known = self.compiled.as_ref().zip(SegmentId::new(id).ok());
        let title = known.and_then(|(it, id)| it.catalog.segments.get(&id)?.title.clone());
        title.unwrap_or_else(|| segment_name(id))
    }

    pub(crate) fn segment_link(&self, id: &str) -> Html {
        links::titled_segment(id, &self.segment(id))
    }

    pub(super) fn segments(&self) -> Vec<String> {
        let segments = self
            .compiled
            .iter()
            .flat_map(|it| it.catalog.segments.keys());
        segments.map(ToString::to_string).collect()
    }
}
