//! The side panel of the canvas: an overview, the step types for an edge, or a part's controls.

use journey_edit::journey::{Edge, STEP_KINDS, locked_reason};
use journey_types::report::Dimension;
use maud::{Html, html};

use super::gestures::subject_of;
use super::problems::Problems;
use super::selection::{Canvas, Selection};
use crate::editors::drafts::{OpenDraft, revision_field};
use crate::editors::panel::{self, PanelContext, Subject};
use crate::marketing::journeys::report::Rates;
use crate::routes;
use crate::widgets::condition::Suggestions;
use crate::widgets::graph::{Diagram, badge};
use crate::widgets::ui::{self, Icon, icon};

/// The step types that most journeys use. The others are listed under "More step types".
const COMMON_KINDS: [&str; 7] = [
    "message",
    "delay",
    "wait_until",
    "split",
    "experiment",
    "update",
    "task",
];

/// The data that the side panel shows.
pub(super) struct Aside<'a> {
    pub(super) canvas: Canvas<'a>,
    pub(super) draft: &'a OpenDraft,
    pub(super) diagram: &'a Diagram,
    pub(super) problems: &'a Problems,
    pub(super) suggestions: &'a Suggestions,
    /// The message rates of the published journey.
    pub(super) rates: &'a Rates,
    pub(super) may_edit: bool,
}

impl Aside<'_> {
    pub(super) fn render(&self, selection: &Selection) -> Html {
        let mut edges = self.diagram.edges.iter();
        let edge = edges.find(|it| self.may_edit && Selection::of_edge(it) == *selection);
        let content = match (edge, subject_of(selection)) {
            (Some(edge), _) => self.of_edge(edge, selection),
            (None, Some(subject)) => self.of_subject(&subject, selection),
            (None, None) => self.overview(),
        };
        // The page's script replaces an element whose id changes, so no input is carried over.
        let id = self.canvas.url(selection);
        html! { section.panel.side id=(id) aria-label="Side panel" { (content) } }
    }

    /// The form that the script submits when a "+" is dragged onto a step.
    pub(super) fn drag_form(&self) -> Html {
        let action = self.canvas.action(routes::canvas_connect, &Selection::None);
        html! { form #drag method="post" action=(action) data-enhance hidden {
            (revision_field(self.draft))
            @for name in ["from", "port", "to"] { input type="hidden" name=(name); }
        } }
    }

    fn head(&self, kind: &str, title: &str, note: &str, selection: &Selection) -> Html {
        html! { div.side-head {
            @if !kind.is_empty() { (badge(kind)) }
            div { h2 tabindex="-1" autofocus { (title) } p.quiet { (note) } }
            a.close href=(self.canvas.closed(selection)) data-enhance aria-label="Close panel" {
                (icon(Icon::Close))
            }
        } }
    }

    fn overview(&self) -> Html {
        let Diagram { goals, exits, .. } = self.diagram;
        html! {
            h2 { "Overview" }
            (self.problems.list(&Selection::None))
            (self.test_removal())
            @for (title, rules) in [("Goals", goals), ("Exit rules", exits)] {
                @if !rules.is_empty() {
                    h3 { (title) }
                    ul.plain { @for rule in rules { li { (rule) } } }
                }
            }
            @if self.may_edit {
                h3 { "How to edit" }
                ul.tips {
                    li { "Select the trigger or a step to change it." }
                    li { "Select a + to add a step there." }
                    li.needs-script { "Drag a + onto a step to lead its path there." }
                    li { "Nothing changes for customers until you publish." }
                }
            }
        }
    }

    /// A button for each test that blocks publishing.
    fn test_removal(&self) -> Html {
        let tests = self.problems.invalid_tests();
        let action = self
            .canvas
            .action(routes::canvas_remove_test, &Selection::None);
        html! { @if !tests.is_empty() {
            form.actions method="post" action=(action) data-enhance {
                (revision_field(self.draft))
                @for idx in tests {
                    button.danger name="test" value=(idx) {
                        (icon(Icon::Trash)) "Remove test " (idx + 1)
                    }
                }
            }
        } }
    }

    fn of_edge(&self, edge: &Edge, selection: &Selection) -> Html {
        let note = format!("After {}", self.diagram.origin_of(edge));
        let kinds = |is_common: bool| {
            html! { @for (kind, label, sentence) in STEP_KINDS {
                @if COMMON_KINDS.contains(kind) == is_common {
                    @let about = format!("about-{kind}");
                    div.step-type {
                        (badge(kind))
                        div {
                            button name="kind" value=(kind) aria-describedby=(about) { (label) }
                            small id=(about) { (sentence) }
                        }
                    }
                }
            } }
        };
        html! {
            (self.head("", "Add a step", &note, selection))
            form.step-types method="post" action=(self.canvas.action(routes::canvas_add, selection))
                data-enhance {
                (revision_field(self.draft))
                (kinds(true))
                details { summary { "More step types" } (kinds(false)) }
            }
            h3 { "Or go to an existing step" }
            (self.connection(edge, "Next step", selection))
        }
    }

    fn of_subject(&self, subject: &Subject, selection: &Selection) -> Html {
        let step = match subject {
            Subject::Step(id) => self.diagram.step(id),
            Subject::Trigger | Subject::Settings => None,
        };
        let is_settings = *selection == Selection::Settings;
        let (kind, title, note) = match step {
            Some(step) => (step.kind, step.title.as_str(), step.kind_label.as_str()),
            None if is_settings => ("", "Journey settings", "Name, goals and exit rules"),
            None => ("trigger", "Trigger", "Who enters the journey, and when"),
        };
        let (draft, journey) = (self.draft, self.canvas.journey);
        let is_locked =
            step.is_some_and(|it| locked_reason(&draft.text, journey, &it.id).is_some());
        let is_editable = self.may_edit && !is_locked;
        let context = PanelContext {
            draft,
            journey,
            suggestions: self.suggestions,
        };
        let fields = panel::fields(&context, subject);
        html! {
            (self.head(kind, title, note, selection))
            (self.problems.list(selection))
            @if let Some(step) = step { (self.results(&step.id)) }
            form method="post" action=(self.canvas.action(routes::canvas_save, selection)) data-autosave {
                (revision_field(draft))
                // Enter submits the first button, which would otherwise add or remove a row.
                @if is_editable { button.visually-hidden tabindex="-1" aria-hidden="true" {} }
                @match &fields {
                    Ok(fields) => { fieldset.fields { (fields) } }
                    Err(fault) => { p.callout.warn { (fault.text()) } }
                }
                @if is_editable { div.actions.side-actions {
                    @if fields.is_ok() { button.first { "Save" } }
                    @if step.is_some() {
                        button.danger formaction=(self.canvas.action(routes::canvas_delete, selection)) formnovalidate {
                            (icon(Icon::Trash)) "Delete step"
                        }
                    }
                } }
            }
            @if is_editable && !is_settings {
                h3 { "Next steps" }
                @for (_, edge) in self.diagram.edges_from(step.map(|it| it.id.as_str())) {
                    @let label = if edge.label.is_empty() { "Next step" } else { &edge.label };
                    (self.connection(edge, label, selection))
                }
            }
        }
    }

    /// The rates of a step that has sent messages.
    fn results(&self, step: &str) -> Html {
        let rates = self.rates.select(Dimension::Step, step);
        html! { @if !rates.is_empty() {
            details { summary { "Results" } (rates.cards(&html! {})) (rates.links_panel()) }
        } }
    }

    /// The form that leads an edge to another step.
    fn connection(&self, edge: &Edge, label: &str, selection: &Selection) -> Html {
        let steps = self.diagram.steps.iter();
        let mut options: Vec<(&str, &str)> = steps.map(|it| (&*it.id, &*it.name)).collect();
        // A journey cannot begin at its end.
        if edge.from.is_some() || options.is_empty() {
            options.push(("", self.diagram.end_after(edge)));
        }
        let target = ui::select("to", &options, edge.to.as_deref().unwrap_or(""));
        html! {
            form.connection method="post" action=(self.canvas.action(routes::canvas_connect, selection))
                data-autosave {
                (revision_field(self.draft))
                input type="hidden" name="from" value=[&edge.from];
                input type="hidden" name="port" value=(edge.port);
                (ui::field(label, "", &target))
                button aria-label={ "Connect: " (label) } { "Connect" }
            }
        }
    }
}
