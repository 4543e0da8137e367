//! The rollout choices of the review, and their effect on the customers at each step.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_client::{Client, Pages, wire};
use journey_edit::Document;
use maud::{Html, ToHtml as _, html};
use tokio::time::Instant;

use super::assessment::{Assessment, plan_request};
use super::choice::{Choice, LiveJourney, Rollout, is_removed, target_field, timers_field};
use super::compared::Compared;
use crate::shell::fault::Fault;
use crate::widgets::format::{count, counted};
use crate::widgets::graph::{Diagram, Subjects};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{field, select};

/// Time after which the preview requests no further page of customers, so that the review opens
/// promptly on a large cluster. The page then states that its numbers are partial.
const PREVIEW_TIME_MAX: Duration = Duration::from_secs(4);

const STAYING: &str = "Stay on their version";
const TIMERS: [(&str, &str); 3] = [
    ("keep", "Keep their current end"),
    ("recompute", "Recalculate from when the wait began"),
    ("restart", "Restart the wait now"),
];
const TARGETS: [(&str, &str); 3] = [
    ("keep", "Finish the current version"),
    ("exit", "Leave the journey"),
    ("restart", "Start again at the first step"),
];

/// The result of moving the customers inside, found by a dry run on copies of them.
#[derive(Debug, Default)]
pub(super) struct Preview {
    /// The number of instances by journey, step and outcome.
    outcomes: BTreeMap<(String, String), BTreeMap<String, u64>>,
    warnings: Vec<String>,
    /// The number of scanned customers, if the scan did not finish.
    partial: Option<u64>,
}

impl Preview {
    pub(super) async fn of(
        client: &Client,
        assessment: &Assessment,
        choice: Choice<'_>,
    ) -> Result<Self, Fault> {
        let mut preview = Self::default();
        if n_inside(assessment) == 0 {
            return Ok(preview);
        }
        let request = plan_request(&assessment.text(Rollout::Everyone, choice)?);
        let (deadline, mut n_scanned) = (Instant::now() + PREVIEW_TIME_MAX, 0);
        let mut pages = Pages::new(request, |it| client.plan_edit(it));
        while let Some(page) = pages.next().await? {
            let warnings = page.documents.into_iter().flat_map(|it| it.warnings);
            preview.warnings = warnings.collect();
            let effect = page.effect.unwrap_or_default();
            n_scanned += effect.customers;
            for line in effect.changes {
                let step = preview.outcomes.entry((line.journey, line.step));
                *step.or_default().entry(line.change).or_default() += line.instances;
            }
            if !effect.next_page_token.is_empty() && Instant::now() > deadline {
                preview.partial = Some(n_scanned);
                break;
            }
        }
        Ok(preview)
    }
}

/// The journeys whose behavior changes.
fn affected(assessment: &Assessment) -> impl Iterator<Item = &LiveJourney> {
    assessment.journeys.iter().filter(|it| !it.is_cosmetic)
}

fn n_inside(assessment: &Assessment) -> u64 {
    let steps = affected(assessment).flat_map(|it| &it.inside);
    steps.map(|(_, n)| n).sum()
}

/// The data of the section.
#[derive(Clone, Copy)]
pub(super) struct Customers<'r> {
    pub(super) assessment: &'r Assessment,
    pub(super) plan: &'r wire::PlanEditResponse,
    pub(super) preview: &'r Preview,
    pub(super) subjects: &'r Subjects,
    pub(super) choice: Choice<'r>,
}

impl Customers<'_> {
    /// The rollout choices. Empty if no live journey changes its behavior.
    pub(super) fn choices(self) -> Html {
        if affected(self.assessment).next().is_none() {
            return html! {};
        }
        let n_inside = n_inside(self.assessment);
        let option = |rollout: Rollout, name: &str, text: Html, is_possible: bool| {
            let hint = format!("about-{}", rollout.word());
            html! { label {
                input type="radio" name="rollout" value=(rollout.word()) disabled[!is_possible]
                    checked[rollout == self.choice.rollout()] aria-label=(name) aria-describedby=(hint);
                span { strong { (name) } span.hint id=(hint) { (text) } }
            } }
        };
        let moving = match n_inside {
            0 => "Nobody is inside at the moment.".to_owned(),
            n => format!(
                "Applies to the {} inside. You can revert this.",
                counted(n, "instance")
            ),
        };
        let canary = match self.plan.canary_problem.as_str() {
            "" => html! {
                "A share of new customers gets the change first. It is widened automatically, "
                "or rolled back if its results are worse."
            },
            problem => html! { "Not possible: " (self.canary_problem(problem)) "." },
        };
        let staying = html! { "Customers who are inside finish the version that they entered." };
        html! {
            fieldset.choices data-submit {
                legend { "Who gets the change?" }
                (option(Rollout::NewCustomers, "New customers only", staying, true))
                (option(Rollout::Everyone, "Also move the customers inside", html! { (moving) }, n_inside > 0))
                (option(Rollout::Canary, "Canary release", canary, self.plan.canary_problem.is_empty()))
            }
            div.fields.if-everyone data-submit {
                @for live in affected(self.assessment).filter(|it| !it.inside.is_empty()) {
                    (self.migration_fields(live))
                }
            }
            div.if-canary {
                (field("Share of new customers (%)", "", &html! {
                    input type="number" name="share" min="0.01" max="99.99" step="0.01" value=(self.choice.share());
                }))
            }
        }
    }

    /// The usual reasons in the console's terms, and any other as the API reports it.
    fn canary_problem(self, reported: &str) -> Html {
        for changed in self.assessment.changed() {
            let (Document { kind, value, .. }, name) = (&changed.document, &changed.name);
            let Some(live) = changed.active() else {
                continue;
            };
            if kind != "journey" {
                return html! { "the change to “" (name) "” would reach all customers at once" };
            }
            if live.value.get("entry") != value.get("entry") {
                return html! { "versions with different triggers cannot be compared" };
            }
        }
        prose(reported)
    }

    fn migration_fields(self, live: &LiveJourney) -> Html {
        let journey = &self.assessment.documents[live.idx];
        let (before, after) = self.diagrams(journey);
        let is_keyword = |id: &str| TARGETS.iter().any(|(word, _)| *word == id);
        let steps = after.steps.iter().filter(|it| !is_keyword(&it.id));
        let steps = steps.map(|it| (it.id.as_str(), format!("Continue at “{}”", it.name)));
        let steps = Vec::from_iter(steps);
        let steps = steps.iter().map(|(id, label)| (*id, label.as_str()));
        let targets = Vec::from_iter(TARGETS.into_iter().chain(steps));
        let hint = "A recalculated wait that is already over ends immediately.";
        html! {
            @if self.assessment.journeys.len() > 1 { h3 { (journey.name) } }
            (field("Running waits", hint, &select(&timers_field(journey), &TIMERS, &self.choice.timers(journey))))
            @for (step, _) in live.inside.iter().filter(|it| is_removed(journey, &it.0)) {
                @let control = select(&target_field(journey, step), &targets, &self.choice.target(journey, step));
                (field(&format!("Customers at the deleted step “{}”", before.name_of(step)), "", &control))
            }
        }
    }

    /// The customers at each step, and the effect of each choice on them.
    pub(super) fn tables(self) -> Html {
        html! {
            @for live in affected(self.assessment) {
                @let journey = &self.assessment.documents[live.idx];
                section.panel {
                    h2 { "Customers inside " (journey.name) }
                    @if live.inside.is_empty() { p.quiet { "Nobody is inside at the moment." } }
                    @else { (self.table(journey, live)) }
                }
            }
            @for warning in &self.preview.warnings { p.callout.warn { (prose(warning)) } }
            @if let Some(n) = self.preview.partial {
                p.callout {
                    "The outcomes of moving are a sample: they cover the first " (counted(n, "customer"))
                    " of the cluster. Publishing applies to everyone."
                }
            }
        }
    }

    fn table(self, journey: &Compared, live: &LiveJourney) -> Html {
        let (before, after) = self.diagrams(journey);
        Table::of(&live.inside)
            .key("Step", |(step, _)| {
                html! {
                    (before.name_of(step))
                    @if is_removed(journey, step) { " " span.tag.bad { "Deleted" } }
                }
            })
            .number("Inside", |(_, n_instances)| count(*n_instances))
            .text("New customers only, or canary", |_| STAYING)
            .text("If you move them", |(step, _)| {
                self.outcomes(journey, step, &after)
            })
            .to_html()
    }

    /// The result of moving the customers at one step.
    fn outcomes(self, journey: &Compared, step: &str, after: &Diagram) -> Html {
        let moved_to = is_removed(journey, step).then(|| self.choice.target(journey, step));
        let target = after.name_of(moved_to.as_deref().unwrap_or(step));
        let key = (journey.document.id.clone(), step.to_owned());
        html! { @match self.preview.outcomes.get(&key) {
            Some(outcomes) => @for (change, n) in outcomes {
                div { (outcome(change, &target)) ": " (count(*n)) }
            },
            None if self.preview.partial.is_some() => span.quiet { "Not in the sample" },
            None => (STAYING),
        } }
    }

    fn diagrams(self, journey: &Compared) -> (Diagram, Diagram) {
        let after = &journey.document.value;
        let before = journey.active().map_or(after, |it| &it.value);
        let diagram = |value| Diagram::of(value, self.subjects);
        (diagram(before), diagram(after))
    }
}

fn outcome(change: &str, target: &str) -> String {
    match change {
        "migrated" => format!("Continue at “{target}”"),
        "kept" => STAYING.to_owned(),
        "exited" => "Leave the journey".to_owned(),
        "restarted" => "Start again".to_owned(),
        "not_revertible" => "Cannot be reverted".to_owned(),
        other => crate::editors::drafts::kind_name(other),
    }
}
