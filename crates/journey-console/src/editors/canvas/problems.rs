//! The errors and warnings of a draft, each assigned to the part of the canvas that fixes it.

use std::collections::BTreeSet;

use journey_client::wire::diagnostic::Severity;
use journey_client::wire::{CheckJourneysRequest, Diagnostic, SourceFile};
use journey_client::{Client, ClientError};
use journey_edit::Location;
use maud::{Html, html};

use super::selection::{Canvas, Selection};
use crate::editors::advice;
use crate::editors::drafts::{self, Editor};
use crate::shell::fault::Fault;
use crate::shell::limits::FINDINGS_SHOWN_MAX;
use crate::widgets::condition::Warning;
use crate::widgets::format::counted;
use crate::widgets::graph::{Diagram, Trouble};
use crate::widgets::prose::prose;

#[derive(Debug)]
pub(super) struct Problems {
    /// Errors first.
    all: Vec<Problem>,
    /// False if the node did not check the draft, for example because the user is not an author.
    is_checked: bool,
}

#[derive(Debug)]
struct Problem {
    /// `Selection::None` if the problem is not in this journey.
    part: Selection,
    /// The name of the part, and the page on which to fix it.
    link: (String, String),
    is_error: bool,
    /// The index of the journey test that has this error.
    test: Option<usize>,
    message: String,
    suggestion: Html,
}

pub(super) async fn check(client: &Client, text: &str) -> Result<Vec<Diagnostic>, ClientError> {
    let files = vec![SourceFile {
        name: "draft".to_owned(),
        text: text.to_owned(),
    }];
    let checked = client.check_journeys(CheckJourneysRequest { files }).await;
    Ok(checked?.diagnostics)
}

impl Problems {
    pub(super) fn of(
        canvas: Canvas<'_>,
        diagram: &Diagram,
        text: &str,
        checked: Result<Vec<Diagnostic>, ClientError>,
    ) -> Self {
        let mut problems = of_structure(canvas, diagram);
        let n_own = problems.len();
        let is_checked = checked.is_ok();
        let mut diagnostics = checked.unwrap_or_else(|error| {
            if !error.is_permission_denied() {
                let (message, fault) = ("The draft could not be checked.", Fault::from(error));
                let mut problem =
                    Problem::at(canvas, diagram, Selection::None, message, fault.text());
                problem.is_error = false;
                problems.push(problem);
            }
            Vec::new()
        });
        advice::reword(text, &mut diagnostics);
        let positions: Vec<_> = diagnostics.iter().map(|it| (it.line, it.column)).collect();
        for (it, location) in diagnostics
            .iter()
            .zip(journey_edit::locate(text, &positions))
        {
            let part = location.as_ref().map(|it| part_at(canvas, diagram, it));
            let part = part.unwrap_or(Selection::None);
            let is_error = it.severity() == Severity::Error;
            // The structure has clearer words. Further errors of the part appear once it is fixed.
            let is_step_list = location.as_ref().is_some_and(|it| it.path == ["steps"]);
            let is_covered = problems[..n_own].iter().any(|own| own.part == part)
                || (is_step_list && diagram.steps.is_empty());
            if is_error && is_covered {
                continue;
            }
            let mut problem = Problem::at(canvas, diagram, part, &it.message, &it.suggestion);
            problem.is_error = is_error;
            if let Some(advice) = location.as_ref().and_then(advice_for_blank) {
                (problem.message, problem.suggestion) = (advice.to_owned(), html! {});
            }
            let own = location
                .as_ref()
                .filter(|it| it.kind == "journey" && it.id == canvas.journey);
            problem.test = own.and_then(advice::test_at).filter(|_| is_error);
            if let Some(idx) = problem.test {
                problem.link.0 = format!("Test {}", idx + 1);
            }
            if let Some(content) = location.filter(|it| it.kind == "content") {
                problem.link.1 = drafts::address(canvas.draft, Editor::Message(&content.id));
            }
            problems.push(problem);
        }
        problems.sort_by_key(|problem| !problem.is_error);
        Self {
            all: problems,
            is_checked,
        }
    }

    /// Adds the console's own warnings.
    pub(super) fn with(
        mut self,
        canvas: Canvas<'_>,
        diagram: &Diagram,
        warnings: Vec<Warning>,
    ) -> Self {
        for warning in warnings {
            let (at, message) = (&warning.location, &warning.message);
            let mut problem =
                Problem::at(canvas, diagram, part_at(canvas, diagram, at), message, "");
            (problem.is_error, problem.suggestion) = (false, warning.advice);
            if at.kind == "content" {
                problem.link.1 = drafts::address(canvas.draft, Editor::Message(&at.id));
            }
            self.all.push(problem);
        }
        self
    }

    /// The indexes of the journey's tests that have errors, for example after a step was deleted.
    pub(super) fn invalid_tests(&self) -> BTreeSet<usize> {
        self.all.iter().filter_map(|it| it.test).collect()
    }

    /// The badge of a part that has problems.
    pub(super) fn trouble_of(&self, part: &Selection) -> Option<Trouble> {
        let is_error = self.all.iter().find(|it| it.part == *part)?.is_error;
        let text = if is_error { "Error" } else { "Warning" }.to_owned();
        Some(Trouble { text, is_error })
    }

    pub(super) fn summary(&self) -> Html {
        let n_errors = self.all.iter().filter(|it| it.is_error).count() as u64;
        let n_warnings = self.all.len() as u64 - n_errors;
        html! {
            @if n_errors > 0 {
                span.tag.bad { (counted(n_errors, "error")) }
            } @else if self.is_checked {
                span.tag.good { "No errors" }
            } @else {
                span.tag { "Not checked" }
            }
            @if n_warnings > 0 { " " span.tag.warn { (counted(n_warnings, "warning")) } }
        }
    }

    /// The problems of a part, or all of them with links for `Selection::None`.
    pub(super) fn list(&self, part: &Selection) -> Html {
        let is_all = *part == Selection::None;
        let problems = self.all.iter().filter(|it| is_all || it.part == *part);
        let problems: Vec<&Problem> = problems.take(FINDINGS_SHOWN_MAX).collect();
        html! { @if !problems.is_empty() {
            ul.problems aria-label="Problems" { @for it in problems {
                li.callout.bad[it.is_error].warn[!it.is_error] {
                    @if is_all { a href=(it.link.1) data-enhance { (it.link.0) } }
                    p.sentence { (prose(&it.message)) }
                    @if crate::widgets::ui::has_content(&it.suggestion) { p.sentence.hint { (it.suggestion) } }
                }
            } }
        } }
    }
}

impl Problem {
    /// An error.
    fn at(
        canvas: Canvas<'_>,
        diagram: &Diagram,
        part: Selection,
        message: &str,
        fix: &str,
    ) -> Self {
        let name = match &part {
            Selection::None => "Elsewhere in the draft".to_owned(),
            Selection::Trigger => "Trigger".to_owned(),
            Selection::Settings => "Journey settings".to_owned(),
            Selection::Step(step) => diagram.name_of(step),
            Selection::Edge { .. } => "Add the first step".to_owned(),
        };
        let url = if part == Selection::None {
            drafts::address(canvas.draft, Editor::Yaml)
        } else {
            canvas.url(&part)
        };
        Self {
            part,
            link: (name, url),
            is_error: true,
            test: None,
            message: message.to_owned(),
            suggestion: prose(fix),
        }
    }
}

/// The errors that the diagram shows, in the terms of the canvas.
fn of_structure(canvas: Canvas<'_>, diagram: &Diagram) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut add = |part, message: &str, fix: &str| {
        problems.push(Problem::at(canvas, diagram, part, message, fix));
    };
    if diagram.triggers.is_empty() {
        let fix = "Choose the event or condition that starts the journey.";
        add(Selection::Trigger, "The journey has no trigger.", fix);
    }
    if let ([], [start, ..]) = (&diagram.steps[..], &diagram.edges[..]) {
        let fix = "Select the + below the trigger.";
        add(Selection::of_edge(start), "The journey has no steps.", fix);
    }
    for edge in diagram.edges.iter().filter(|it| diagram.is_dangling(it)) {
        let part = edge
            .from
            .clone()
            .map_or(Selection::Trigger, Selection::Step);
        let fix = "Choose another step under “Next steps”.";
        add(part, "A path leads to a step that does not exist.", fix);
    }
    let reachable = diagram.reachable();
    for step in diagram
        .steps
        .iter()
        .filter(|it| !reachable.contains(&it.id))
    {
        let part = Selection::Step(step.id.clone());
        let fix = "Connect another step to it, or delete it.";
        add(part, "No customer can reach this step.", fix);
    }
    problems
}

/// The advice for a field of a new step or row that has not been filled in.
fn advice_for_blank(location: &Location) -> Option<&'static str> {
    let key = location.path.last().filter(|_| location.is_blank)?;
    match key.as_str() {
        "when" | "qualify" => Some("Add a condition."),
        "event" => Some("Enter an event name."),
        "journey" => Some("Choose a journey."),
        "schedule" => Some("Enter a date and time."),
        "until" | "at" => Some("Enter a date field."),
        _ => None,
    }
}

/// The part of the canvas that a place in the text belongs to.
fn part_at(canvas: Canvas<'_>, diagram: &Diagram, location: &Location) -> Selection {
    if location.kind == "content" {
        let mut steps = diagram.steps.iter();
        let sender = steps.find(|it| it.content.as_ref() == Some(&location.id));
        return sender.map_or(Selection::None, |step| Selection::Step(step.id.clone()));
    }
    if location.kind != "journey" || location.id != canvas.journey {
        return Selection::None;
    }
    let path: Vec<&str> = location.path.iter().map(String::as_str).collect();
    match path[..] {
        ["steps", step, ..] => Selection::Step(step.to_owned()),
        ["entry" | "start" | "key" | "reentry", ..] => Selection::Trigger,
        ["tests" | "migrate" | "predict", ..] => Selection::None,
        _ => Selection::Settings,
    }
}
