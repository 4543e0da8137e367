//! The form of each action: its options and its filters.

use journey_types::{TimeSpan, Timestamp, Verb};
use maud::{Html, html};

use super::{Action, Names, Proposal};
use crate::editors::drafts;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::condition::{self, Scope, Suggestions};
use crate::widgets::duration::duration_input;
use crate::widgets::ui;

/// The action in the path.
pub(super) fn action_of(visit: &Visit) -> Result<Action, Fault> {
    let action = Action::named(visit.param("action")).filter(|it| *it != Action::Promote);
    action.ok_or_else(|| Fault::not_found("There is no such operation."))
}

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let (action, journey) = (action_of(&visit)?, visit.param("id"));
    let (names, suggestions) = futures::join!(Names::require(&app), condition::suggestions(&app));
    let names = names?;
    let Some(plan) = names.plan(journey) else {
        let text = format!("The journey “{journey}” is not published.");
        return Err(Fault::not_found(text));
    };
    let form = Form {
        action,
        proposal: Proposal {
            journey: journey.to_owned(),
            ..Proposal::of(&visit, Some(action.default_verb()))?
        },
        is_new: visit.query("verb").is_empty(),
        zone: visit.time_zone(),
        names: &names,
        suggestions: &suggestions,
    };
    let title = format!("{}: {}", action.label(), names.journey(journey));
    let main = html! {
        (ui::heading(&title, action.summary(), &html! {}))
        @if action == Action::Launch && plan.api_entries().next().is_none() {
            (ui::empty(
                "This journey cannot be launched",
                "Add the trigger “Manual launch or API” to the journey, and publish it.",
                &drafts::edit_button("journey", journey),
            ))
        } @else {
            (form.render())
        }
    };
    Ok(Page::new(Section::Operations, title, main))
}

struct Form<'f> {
    action: Action,
    proposal: Proposal,
    /// Whether the user has not chosen anything yet.
    is_new: bool,
    zone: &'f str,
    names: &'f Names,
    suggestions: &'f Suggestions,
}

/// A radio card. Its controls are shown while it is selected.
fn choice(name: &str, value: &str, label: &str, is_selected: bool, controls: &Html) -> Html {
    html! { div.option {
        label { input type="radio" name=(name) value=(value) checked[is_selected]; (label) }
        @if ui::has_content(controls) { div.controls { (controls) } }
    } }
}

fn checkbox(name: &str, label: &str, hint: &str, is_checked: bool) -> Html {
    html! { div.field {
        div { label { input type="checkbox" name=(name) checked[is_checked]; b { (label) } } }
        small.hint { (hint) }
    } }
}

fn number(name: &str, label: &str, hint: &str, value: u32) -> Html {
    let input = html! { input.short name=(name) value=(value) inputmode="numeric"; };
    ui::field(label, hint, &input)
}

/// The value of the proposal's verb if it matches the pattern.
macro_rules! given {
    ($form:expr, $pattern:pat => $value:expr) => {
        if let $pattern = &$form.proposal.verb {
            Some($value)
        } else {
            None
        }
    };
}

impl Form<'_> {
    fn render(&self) -> Html {
        let journey = &self.proposal.journey;
        html! {
            form.operation.stack method="post" action=(self.action.form_url(journey)) data-enhance {
                @match self.action {
                    Action::Accelerate => { (self.acceleration()) }
                    Action::Reschedule => { (self.rescheduling()) }
                    Action::Launch => { (self.launch()) }
                    Action::Pause | Action::Resume | Action::Stop => { (self.switches()) }
                    Action::Migrate | Action::Promote => {}
                }
                @if self.action != Action::Launch { (self.filters()) }
                div.actions {
                    button.first { "Review" }
                    a.button href=(routes::journey(journey)) { "Back" }
                    span.quiet { "The next page shows a dry run. Nothing changes until you confirm it." }
                }
            }
            (condition::datalists(self.suggestions))
        }
    }

    fn acceleration(&self) -> Html {
        let percent = given!(self, Verb::WaitShorter(it) => *it);
        let at_most = given!(self, Verb::WaitAtMost(it) => it.to_string());
        let target = given!(self, Verb::SkipTo(it) => it.as_str());
        let priority = given!(self, Verb::Prioritize(it) => u32::from(*it));
        let hint = "Of the remaining time, 1 to 100.";
        let by = number("percent", "Percent", hint, percent.unwrap_or(50));
        let longest = at_most.as_deref().unwrap_or("1h");
        let to = duration_input("at_most", "Longest wait", longest);
        let steps = self.step_select("target", "Choose a step", target.unwrap_or(""));
        let hint = "Also choose the customers' current step below.";
        let skip = ui::field("Target step", hint, &steps);
        let raise = number("priority", "Priority", "0 to 100.", priority.unwrap_or(90));
        html! { fieldset.panel.options {
            legend { "Method" }
            (choice("how", "percent", "Shorten waits by a percentage", percent.is_some(), &by))
            (choice("how", "at_most", "Shorten waits to a duration", at_most.is_some(), &to))
            (choice("how", "skip", "Skip to a step", target.is_some(), &skip))
            (choice("how", "priority", "Raise the message priority", priority.is_some(), &raise))
        } }
    }

    fn rescheduling(&self) -> Html {
        let shift = given!(self, Verb::WaitLonger(it) => *it);
        let until = given!(self, Verb::WaitUntil(it) => local_time(*it, self.zone));
        let is_earlier = shift.is_some_and(TimeSpan::is_negative);
        let size = shift.map_or(TimeSpan::from_days(1), |it| {
            TimeSpan::from_ms(it.ms().abs())
        });
        let later = duration_input("later", "Later by", &size.to_string());
        let earlier = duration_input("earlier", "Earlier by", &size.to_string());
        let date = html! { div.row {
            (ui::field("Date and time", "", &html! { input type="datetime-local" name="date" value=[&until]; }))
            (ui::field("Time zone", "", &html! { input name="zone" value=(self.zone) list="zones"; }))
            datalist #zones { @for zone in jiff::tz::db().available() { option value=(zone.as_str()) {} } }
        } };
        html! { fieldset.panel.options {
            legend { "End of the current waits" }
            (choice("how", "later", "Later", shift.is_some() && !is_earlier, &later))
            (choice("how", "earlier", "Earlier", is_earlier, &earlier))
            (choice("how", "date", "On a date", until.is_some(), &date))
        } }
    }

    fn launch(&self) -> Html {
        let (segment, condition) = (&self.proposal.segment, &self.proposal.condition);
        let over = given!(self, Verb::Launch { over, .. } => *over).filter(|it| it.ms() > 0);
        let has_segments = !self.names.segments().is_empty();
        let audience = match (segment.is_empty(), condition.is_empty()) {
            (true, true) if !self.is_new => "everybody",
            (_, true) if has_segments => "segment",
            _ => "condition",
        };
        let option = |value: &str, label: &str, controls: Html| {
            choice("audience", value, label, audience == value, &controls)
        };
        let spread = over.map_or_else(|| "1d".to_owned(), |it| it.to_string());
        let spread = duration_input("over", "Spread over", &spread);
        html! {
            fieldset.panel.options {
                legend { "Audience" }
                @if has_segments { (option("segment", "A segment", self.segment_field("Choose a segment"))) }
                (option("condition", "Customers who match a condition", self.builder(Scope::Customer)))
                (option("everybody", "Everybody", html! {}))
            }
            fieldset.panel.options {
                legend { "Pace" }
                (choice("pace", "now", "All at once", over.is_none(), &html! {}))
                (choice("pace", "spread", "Spread evenly over time", over.is_some(), &spread))
            }
        }
    }

    fn switches(&self) -> Html {
        html! { fieldset.panel.options {
            legend { "Options" }
            @if let Verb::Pause { timers_run, queue_events } = self.proposal.verb {
                (checkbox("queue_events", "Queue events",
                    "Customers who trigger the journey during the pause enter when you resume.", queue_events))
                (checkbox("timers_run", "Keep timers running",
                    "Waits are not extended. Those that are due end when you resume.", timers_run))
            } @else if let Verb::Stop { ends_running } = self.proposal.verb {
                (checkbox("ends_running", "End the journey for its customers",
                    "Otherwise, only new entries are rejected.", ends_running))
            } @else {
                (checkbox("skip_pending", "Skip pending entries",
                    "Discards the entries that waited during the pause. Cannot be combined with filters.",
                    self.proposal.skips_pending))
            }
        } }
    }

    fn filters(&self) -> Html {
        let steps = self.step_select("step", "Any step", &self.proposal.step);
        html! { fieldset.panel.options {
            legend { "Customers" }
            p.quiet { "Without filters, the operation applies to all customers in the journey." }
            div.row {
                (ui::field("Current step", "", &steps))
                @if !self.names.segments().is_empty() { (self.segment_field("Any segment")) }
            }
            (self.builder(Scope::Journey))
        } }
    }

    fn builder(&self, scope: Scope) -> Html {
        let expression = &self.proposal.condition;
        condition::builder("where", "Condition", expression, scope, self.suggestions)
    }

    fn segment_field(&self, placeholder: &str) -> Html {
        let segments = self.names.segments();
        let mut options = vec![("", placeholder)];
        options.extend(segments.iter().map(|it| (it.as_str(), it.as_str())));
        let select = ui::select("segment", &options, &self.proposal.segment);
        ui::field("Segment", "", &select)
    }

    fn step_select(&self, name: &str, placeholder: &str, selected: &str) -> Html {
        let steps = self.names.steps(&self.proposal.journey);
        let mut options = vec![("", placeholder)];
        options.extend(steps.iter().map(|(id, name)| (id.as_str(), name.as_str())));
        ui::select(name, &options, selected)
    }
}

/// An instant as the value of a `datetime-local` control.
fn local_time(at: Timestamp, zone: &str) -> String {
    let at = jiff::Timestamp::from_millisecond(at.unix_ms()).and_then(|it| it.in_tz(zone));
    at.map(|it| it.strftime("%Y-%m-%dT%H:%M").to_string())
        .unwrap_or_default()
}
