//! The review page: the findings on one side, and the form that publishes on the other.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_client::Client;
use journey_client::wire::diagnostic::Severity;
use journey_edit::{Location, Value};
use journey_model::{Catalog, DocumentKind};
use maud::{Html, html};

use super::assessment::Assessment;
use super::changes;
use super::choice::{Choice, Rollout};
use super::compared::Compared;
use super::customers::{Customers, Preview};
use crate::editors::drafts::{self, Editor, OpenDraft, kind_name};
use crate::editors::yaml::draft::files_of;
use crate::editors::yaml::state::WriteState;
use crate::editors::yaml::verdicts;
use crate::marketing::forecast;
use crate::marketing::journeys::comparison::difference;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::FINDINGS_SHOWN_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::condition::{self, Warning};
use crate::widgets::format::{counted, instant};
use crate::widgets::graph::{Diagram, Subjects};
use crate::widgets::prose::prose;
use crate::widgets::ui::{empty, field};

pub(super) async fn show(state: Arc<WriteState>, app: App, visit: Visit) -> Result<Page, Fault> {
    let draft = drafts::open(&app, &visit).await?;
    let assessment = Assessment::of(&app.client, &state, &draft).await?;
    let query = visit.query_as_form();
    let choice = Choice(&query);
    let preview = Preview::of(&app.client, &assessment, choice).await?;
    let subjects = subjects(&app.client, &assessment).await;
    let suggestions = condition::suggestions(&app).await;
    let warnings = condition::warnings(&app, &assessment.checked_text, &suggestions).await;
    let tracking = condition::tracking::note(&app, &assessment.checked_text).await?;
    let catalog = app
        .published
        .with_draft(&app.client, &app.memory, &assessment.checked_text);
    let opt_in_topics = opt_in_topics(&catalog.await?.catalog, &assessment);
    let review = Review {
        warnings: &warnings,
        opt_in_topics: &opt_in_topics,
        draft: &draft,
        assessment: &assessment,
        subjects: &subjects,
        visit: &visit,
    };
    let customers = assessment.plan.as_ref().map(|plan| Customers {
        assessment: &assessment,
        plan,
        preview: &preview,
        subjects: &subjects,
        choice,
    });
    let shown = visit.query("revision");
    let main = html! {
        (drafts::toolbar(&draft, Editor::Review, visit.may_post(routes::DRAFT_UNDO)))
        @if assessment.is_live() {
            (empty(
                "Nothing to publish",
                "This draft changes nothing in the live version. Comments and formatting are published together with the next change.",
                &html! { a.button href=(routes::draft(&draft.id)) { "Keep editing" } },
            ))
        } @else {
            div.split.review {
                div {
                    @if !shown.is_empty() && shown != draft.revision.to_string() {
                        p.callout.warn { (drafts::last_change(&draft)) ". Review it again." }
                    }
                    (crate::editors::risks::callout(assessment.risks()))
                    (review.problems())
                    (tracking)
                    @for document in &assessment.documents { (review.document(document)) }
                    @if let Some(customers) = customers { (customers.tables()) (review.tests()) (review.forecast(choice)) }
                }
                (review.form(customers))
            }
        }
    };
    let title = format!("Review {}", drafts::name_of(&draft));
    Ok(Page::new(Section::Drafts, title, main))
}

/// The labels of the topics that the draft's journeys send messages for, and that need an opt-in.
fn opt_in_topics(catalog: &Catalog, assessment: &Assessment) -> BTreeSet<String> {
    let documents = assessment
        .documents
        .iter()
        .map(|compared| &compared.document);
    let topics = documents
        .filter(|document| document.kind == "journey")
        .filter_map(|journey| {
            let catalog = catalog.around(catalog.owners.of(DocumentKind::Journey, &journey.id));
            let plan = catalog.newest_plan(&journey.id.parse().ok()?)?;
            let purpose = plan.policy.purpose.as_str();
            let needs_opt_in =
                plan.sends_messages() && !catalog.policies.grants_by_default(purpose);
            needs_opt_in.then(|| {
                catalog
                    .topics
                    .label(purpose, None)
                    .unwrap_or(purpose)
                    .to_owned()
            })
        });
    topics.collect()
}

async fn subjects(client: &Client, assessment: &Assessment) -> Subjects {
    let documents = assessment.documents.iter().map(|it| it.document.clone());
    let mut subjects = Subjects::of(&documents.collect::<Vec<_>>());
    for document in &assessment.documents {
        subjects = subjects
            .with_published(client, &document.document.value)
            .await;
        if let Some(live) = &document.live {
            subjects = subjects.with_published(client, &live.value).await;
        }
    }
    subjects
}

#[derive(Clone, Copy)]
struct Review<'r> {
    opt_in_topics: &'r BTreeSet<String>,
    draft: &'r OpenDraft,
    assessment: &'r Assessment,
    warnings: &'r [Warning],
    subjects: &'r Subjects,
    visit: &'r Visit,
}

impl Review<'_> {
    fn problems(self) -> Html {
        let mut all: Vec<_> = self.assessment.diagnostics.iter().collect();
        all.sort_by_key(|it| it.severity() != Severity::Error);
        let n_hidden = all.len().saturating_sub(FINDINGS_SHOWN_MAX);
        all.truncate(FINDINGS_SHOWN_MAX);
        let positions: Vec<_> = all.iter().map(|it| (it.line, it.column)).collect();
        let locations = journey_edit::locate(&self.assessment.checked_text, &positions);
        html! { @if !all.is_empty() || !self.warnings.is_empty() { section.panel {
            h2 { "Problems" }
            ul.changes { @for (problem, location) in all.iter().zip(locations) { li {
                @if problem.severity() == Severity::Error { span.tag.bad { "Error" } }
                @else { span.tag.warn { "Warning" } }
                div {
                    (self.link_to(location.as_ref())) ": " (prose(&problem.message))
                    @if !problem.suggestion.is_empty() { span.hint { (prose(&problem.suggestion)) } }
                }
            } } @for it in self.warnings.iter().take(FINDINGS_SHOWN_MAX) { li {
                span.tag.warn { "Warning" }
                div { (self.link_to(Some(&it.location))) ": " (prose(&it.message)) span.hint { (it.advice) } }
            } } }
            @if n_hidden > 0 { p.quiet { (n_hidden) " more will appear after you fix these." } }
        } } }
    }

    /// A link to the step or the document that has a problem.
    fn link_to(self, location: Option<&Location>) -> Html {
        let found = location.and_then(|at| {
            let mut all = self.assessment.documents.iter();
            Some((
                at,
                all.find(|it| it.document.kind == at.kind && it.document.id == at.id)?,
            ))
        });
        let Some((at, document)) = found else {
            return html! { a href=(routes::draft_yaml(&self.draft.id)) { "YAML" } };
        };
        let url = drafts::address(&self.draft.id, Editor::of(&at.kind, &at.id));
        match at.path.as_slice() {
            [key, step, ..] if key == "steps" => {
                let name = Diagram::of(&document.document.value, self.subjects).name_of(step);
                let url = with_query(url, &[("journey", &at.id), ("step", step)]);
                html! { a href=(url) { "Step “" (name) "”" } }
            }
            _ => html! { a href=(url) { (kind_name(&at.kind)) " “" (document.name) "”" } },
        }
    }

    fn document(self, document: &Compared) -> Html {
        let (kind, live) = (document.document.kind.as_str(), document.live.as_ref());
        let title = format!("{} “{}”", kind_name(kind), document.name);
        if !document.is_changed() {
            return html! { @if document.is_superseded() { p.callout {
                (title) " was published again after this draft was started. "
                "This draft does not change it, so the newer version stays live."
            } } };
        }
        let old = live.map_or(&Value::Null, |it| &it.value);
        let found = changes::between(kind, old, &document.document.value, self.subjects);
        let effect = match (kind, document.active()) {
            ("journey", None) => "Customers can enter as soon as you publish.",
            ("content", Some(_)) => {
                "Every message sent from now on uses the new text, also for customers who are inside a journey."
            }
            ("segment", _) => "The members are counted after you publish.",
            _ => "",
        };
        html! { section.panel {
            h2 {
                (title) " "
                @match live {
                    None => span.tag.good { "New" },
                    Some(live) if live.is_archived => span.tag { "Restored from the archive" },
                    Some(live) => span.tag { "Version " (live.number + 1) },
                }
            }
            @if document.has_conflict() { (self.conflict(document)) }
            @if !effect.is_empty() { p.quiet { (effect) } }
            @if found.is_empty() { p { "Only the order or the migration rules change." } }
            @else { (changes::list(&found)) }
            details.source {
                summary { "Show the YAML changes" }
                (difference(live.map_or("", |it| &it.source), &document.own_source().unwrap_or_default()))
            }
        } }
    }

    fn conflict(self, document: &Compared) -> Html {
        html! { div.callout.bad { @match (&document.base, &document.live) {
            (_, None) => p { strong { "It was deleted after this draft was started." } " Publishing creates it again." },
            (_, Some(live)) if live.is_archived => p { strong { "It has been archived." } " Publishing restores it." },
            (None, Some(_)) => p { strong { "A published document already has this id." } " Publishing replaces it." },
            (Some(base), Some(live)) => {
                p {
                    strong { "Version " (live.number) " was published after this draft was started" }
                    " (" (instant(live.published_at.as_ref())) "). Publishing overwrites its changes:"
                }
                (changes::list(&changes::between(&document.document.kind, &base.value, &live.value, self.subjects)))
            },
        } } }
    }

    fn tests(self) -> Html {
        html! { @match &self.assessment.tests {
            Ok(all) if all.is_empty() => {},
            Ok(all) => section.panel { h2 { "Tests" } (verdicts::list(all)) },
            Err(reason) => p.callout.bad { "The tests did not run: " (prose(reason)) },
        } }
    }

    /// The forecast of the text that Publish would send, in the workspace of the first changed
    /// document that has one.
    fn forecast(self, choice: Choice<'_>) -> Html {
        let rollout = choice.rollout();
        let mut changed = self.assessment.changed();
        let workspace = changed.find_map(|it| it.document.value.get("workspace")?.as_text());
        let text = self.assessment.text(rollout, choice).ok();
        html! { @if let Some(text) = text {
            (forecast::publish_panel(workspace.unwrap_or_default(), files_of(&text)))
            @if rollout == Rollout::Canary { p.hint { "The forecast assumes that all new entrants get the new version." } }
        } }
    }

    /// The form is a GET that updates the preview. Its Publish button makes it a POST.
    fn form(self, customers: Option<Customers<'_>>) -> Html {
        let Self {
            draft,
            assessment,
            visit,
            ..
        } = self;
        let Some(customers) = customers else {
            return html! { section.panel {
                h2 { "Not ready to publish" }
                @if let Some(reason) = &assessment.blocker { p.callout.bad { (reason) } }
                @else { p { "Fix the " (counted(assessment.n_errors() as u64, "error")) " first." } }
            } };
        };
        let journey = assessment
            .documents
            .iter()
            .find(|it| it.document.kind == "journey");
        let main = journey
            .or(assessment.documents.first())
            .map(|it| &it.document);
        let confirm = |name: &str, label: &str| html! { label { input type="checkbox" name=(name); (label) } };
        let n_tests = assessment.tests.as_ref().map_or(0, Vec::len);
        html! { form #publish .panel.fields action=(routes::draft_review(&draft.id)) data-enhance aria-label="Publish options" {
            h2 { "Ready to publish" }
            (drafts::revision_field(draft))
            input type="hidden" name="live" value=(assessment.live_versions());
            @if let Some(main) = main {
                input type="hidden" name="kind" value=(main.kind);
                input type="hidden" name="document" value=(main.id);
            }
            p {
                span.tag.good { "No errors" } " "
                @if !assessment.tests_pass() { span.tag.bad { "Tests failed" } }
                @else if n_tests > 0 { span.tag.good { (counted(n_tests as u64, "test")) " passed" } }
                @else { span.tag { "No tests" } }
            }
            @for topic in self.opt_in_topics {
                p.hint { "Only customers who have opted in to " (topic) " get these messages." }
            }
            (customers.choices())
            button.no-script { "Update preview" }
            @if visit.may_post(routes::DRAFT_PUBLISH) {
                (field("Note (optional)", "Appears in the audit log.", &html! {
                    input name="reason" maxlength="250" value=(visit.query("reason")) autocomplete="off";
                }))
                @if assessment.has_conflict() { (confirm("overwrite", "Overwrite the other changes")) }
                @if !assessment.risks().is_empty() { (confirm("accept_risks", "Publish despite weaker safeguards")) }
                @if !assessment.tests_pass() { (confirm("ignore_tests", "Publish despite failed tests")) }
                @if customers.plan.requires_approval {
                    p.callout { "A second person must open this page, make the same choices and approve them before you can publish." }
                }
                div.actions {
                    button.first formmethod="post" formaction=(routes::draft_publish(&draft.id)) { "Publish" }
                    @if customers.plan.requires_approval {
                        button formmethod="post" formaction=(routes::draft_approve(&draft.id)) { "Approve" }
                    }
                }
            }
        } }
    }
}
