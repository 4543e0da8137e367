//! Pause, go on, close: each says first how many people it touches, and afterwards who said it.

use journey_client::n_entered;
use journey_client::wire::{
    ControlJourneyRequest, Directive, GetJourneyControlRequest, JourneyControl,
    PreviewOperationRequest, StopJourneyRequest, directive,
};
use maud::{Markup, html};

use super::{address_of, people, standing};
use crate::app::App;
use crate::fault::Fault;
use crate::format::counted;
use crate::live::Done;
use crate::page::{Page, Section};
use crate::visit::{Sent, Visit};

/// The form action that previews a resume. It scans all customers, so it is not part of the live page.
const COUNT_PENDING: &str = "count_pending";

/// What can be said of a journey.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Choice {
    GoOn,
    Pause,
    Close,
    /// Close it, and end it for everybody inside.
    End,
}

impl Choice {
    const ALL: [Self; 4] = [Self::GoOn, Self::Pause, Self::Close, Self::End];

    /// As the form sends it.
    const fn name(self) -> &'static str {
        match self {
            Self::GoOn => "go_on",
            Self::Pause => "pause",
            Self::Close => "close",
            Self::End => "end",
        }
    }

    /// Whether it would change anything.
    const fn is_open(self, control: &JourneyControl) -> bool {
        match self {
            Self::GoOn => control.paused.is_some() || control.stopped.is_some(),
            Self::Pause => control.paused.is_none(),
            Self::Close => control.stopped.is_none(),
            Self::End => control.people > 0,
        }
    }

    const fn title(self) -> &'static str {
        match self {
            Self::GoOn => "Resume",
            Self::Pause => "Pause",
            Self::Close => "Stop",
            Self::End => "Stop and end",
        }
    }

    /// What happens then, and to how many.
    fn consequence(self, control: &JourneyControl) -> String {
        let inside = people(control.people);
        match self {
            Self::GoOn if control.paused.is_none() => "Customers can enter again.".to_owned(),
            Self::GoOn => format!(
                "Resumes the journey for the {inside} in it and accepts new entries. Timers are \
                 shifted by the length of the pause. Entries that waited during the pause start if \
                 their trigger's condition still holds."
            ),
            Self::Pause => format!(
                "Holds all steps and messages for the {inside} in the journey. Exit rules and \
                 goals still apply. Entries by conditions, segments and schedules wait for the \
                 resume. Entries by events are rejected unless you queue them."
            ),
            Self::Close => {
                format!("Rejects new entries. The journey continues for the {inside} in it.")
            }
            Self::End => format!(
                "Rejects new entries and ends the journey immediately for the {inside} in it. \
                 Their pending messages are not sent. This cannot be undone."
            ),
        }
    }

    /// What is said when it is done.
    const fn done(self) -> &'static str {
        match self {
            Self::GoOn => "The journey is running and accepts new entries.",
            Self::Pause => "The journey is paused. No steps run and no messages are sent.",
            Self::Close => "The journey is stopped. New entries are rejected.",
            Self::End => "The journey is stopped. Its running instances are being ended.",
        }
    }
}

pub(super) async fn choices(app: App, visit: Visit) -> Result<Page, Fault> {
    if !visit.may_change() {
        return Err(Fault::not_allowed());
    }
    let id = visit.part("id").to_owned();
    let request = GetJourneyControlRequest {
        id,
        ..Default::default()
    };
    let control = app.client.get_journey_control(request).await?;
    let title = format!("{}: pause or stop", control.journey);
    Ok(Page::new(Section::Journeys, title, forms(&control)))
}

pub(super) fn forms(control: &JourneyControl) -> Markup {
    let open = Choice::ALL.iter().filter(|choice| choice.is_open(control));
    html! {
        p { a href=(address_of(&control.journey)) { "Back to journey" } }
        h1 { "Pause or stop " (control.journey) }
        p {
            (standing(control.paused.as_ref(), control.stopped.as_ref())) " "
            b { (people(control.people)) " in the journey" }
        }
        @if control.partitions_behind > 0 {
            p.quiet { "The last change is still being applied to customers." }
        }
        @if control.queues_events {
            p.quiet { "Entries by events are queued until the resume." }
        }
        @if Choice::GoOn.is_open(control) {
            form method="post" {
                input type="hidden" name="choice" value=(COUNT_PENDING);
                button { "Count pending entries" }
            }
        }
        @for choice in open { (form(*choice, control)) }
    }
}

fn form(choice: Choice, control: &JourneyControl) -> Markup {
    let is_final = choice == Choice::End;
    html! {
        form.choice method="post" {
            input type="hidden" name="choice" value=(choice.name());
            h2 { (choice.title()) }
            p { (choice.consequence(control)) }
            p.inline {
                label { "Your name" input name="by" maxlength="128" autocomplete="name" required; }
                @if is_final {
                    label { input type="checkbox" required; "End all instances" }
                }
                @if choice == Choice::Pause {
                    label { input type="checkbox" name="queue_events"; "Queue events" }
                }
                @if choice == Choice::GoOn {
                    label { input type="checkbox" name="skip_pending"; "Skip pending entries" }
                }
                button.danger[is_final] { (choice.title()) " for " (people(control.people)) }
            }
        }
    }
}

/// Carries out a choice; returns when it is in effect everywhere.
pub(super) async fn say(app: App, sent: Sent) -> Result<Done, Fault> {
    let id = sent.visit.part("id").to_owned();
    let name = sent.field("choice");
    if name == COUNT_PENDING {
        return count_pending(&app, &id).await;
    }
    let choice = Choice::ALL.into_iter().find(|choice| choice.name() == name);
    let choice =
        choice.ok_or_else(|| Fault::unusable("The form has no valid action. Reload the page."))?;
    let (next, by) = (address_of(&id), sent.field("by").trim().to_owned());
    let stop = |end_running| StopJourneyRequest {
        id: id.clone(),
        by: by.clone(),
        reason: String::new(),
        end_running,
    };
    let request = ControlJourneyRequest {
        id: id.clone(),
        by: by.clone(),
        reason: String::new(),
        queue_events: !sent.field("queue_events").is_empty(),
        skip_pending: !sent.field("skip_pending").is_empty(),
    };
    let answer = match choice {
        Choice::GoOn => app.client.resume_journey(request).await?,
        Choice::Pause => app.client.pause_journey(request).await?,
        Choice::Close => app.client.stop_journey(stop(false)).await?,
        Choice::End => app.client.stop_journey(stop(true)).await?,
    };
    let mut text = choice.done().to_owned();
    if !answer.changed {
        text.push_str(" It was already in this state.");
    }
    let held = answer.control.map_or(0, |control| control.unanswered);
    if held > 0 {
        text.push_str(&format!(
            " Workers still hold {} dispatched earlier.",
            counted(held, "effect")
        ));
    }
    Ok(Done::well(next, text))
}

async fn count_pending(app: &App, journey: &str) -> Result<Done, Fault> {
    let resume = Directive {
        journey: journey.to_owned(),
        verb: Some(directive::Verb::Resume(true)),
        ..Directive::default()
    };
    let mut request = PreviewOperationRequest {
        directives: vec![resume],
        ..PreviewOperationRequest::default()
    };
    let mut n_instances = 0;
    loop {
        let page = app.client.preview_operation(request.clone()).await?;
        n_instances += n_entered(&page, journey);
        if page.next_page_token.is_empty() {
            let text = format!(
                "A resume now would start {}.",
                counted(n_instances, "instance")
            );
            return Ok(Done::well(format!("{}/control", address_of(journey)), text));
        }
        request.page_token = page.next_page_token;
    }
}
