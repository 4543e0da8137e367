//! Pause, go on, close: each says first how many people it touches, and afterwards who said it.

use journey_client::wire::{
    ControlJourneyRequest, GetJourneyControlRequest, JourneyControl, StopJourneyRequest,
};
use maud::{Markup, html};

use super::{address_of, people, standing};
use crate::app::App;
use crate::fault::Fault;
use crate::format::count;
use crate::live::Done;
use crate::page::{Page, Section};
use crate::visit::{Sent, Visit};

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
            Self::GoOn => "Go on",
            Self::Pause => "Pause",
            Self::Close => "Close",
            Self::End => "End",
        }
    }

    /// What happens then, and to how many.
    fn consequence(self, control: &JourneyControl) -> String {
        let inside = people(control.people);
        match self {
            Self::GoOn if control.paused.is_none() => "People get in again.".to_owned(),
            Self::GoOn => format!(
                "It goes on for the {inside} inside, and people get in again. \
                 Waits have moved by the length of the pause."
            ),
            Self::Pause => format!(
                "Nothing moves or is sent for the {inside} inside, and nobody gets in. \
                 Exits and goals still count."
            ),
            Self::Close => format!("Nobody gets in any more. The {inside} inside stay."),
            Self::End => format!(
                "Nobody gets in any more, and it ends at once for the {inside} inside: \
                 what they wait for is not sent. This cannot be undone."
            ),
        }
    }

    /// What is said when it is done.
    const fn done(self) -> &'static str {
        match self {
            Self::GoOn => "The journey goes on, and people get in.",
            Self::Pause => "The journey is paused: nothing of it moves or is sent.",
            Self::Close => "The journey is closed: nobody gets in any more.",
            Self::End => "The journey is closed, and ends for those inside, one after another.",
        }
    }
}

pub(super) async fn choices(app: App, visit: Visit) -> Result<Page, Fault> {
    if !visit.may_change() {
        return Err(Fault::not_allowed());
    }
    let id = visit.part("id").to_owned();
    let request = GetJourneyControlRequest { id };
    let control = app.client.get_journey_control(request).await?;
    let title = format!("{}: pause or close", control.journey);
    Ok(Page::new(Section::Journeys, title, forms(&control)))
}

pub(super) fn forms(control: &JourneyControl) -> Markup {
    let open = Choice::ALL.iter().filter(|choice| choice.is_open(control));
    html! {
        p { a href=(address_of(&control.journey)) { "Back to the journey" } }
        h1 { "Pause or close " (control.journey) }
        p {
            (standing(control.paused.as_ref(), control.stopped.as_ref())) " "
            b { (people(control.people)) " inside" }
        }
        @if control.partitions_behind > 0 {
            p.quiet { "What was said last is still being carried out, one customer after another." }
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
                    label { input type="checkbox" required; "Yes, end it" }
                }
                button.danger[is_final] { (choice.title()) " for " (people(control.people)) }
            }
        }
    }
}

/// Carries out a choice; returns when it is in force everywhere.
pub(super) async fn say(app: App, sent: Sent) -> Result<Done, Fault> {
    let id = sent.visit.part("id").to_owned();
    let name = sent.field("choice");
    let choice = Choice::ALL.into_iter().find(|choice| choice.name() == name);
    let choice = choice.ok_or_else(|| Fault::unusable("The form does not say what to do."))?;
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
    };
    let answer = match choice {
        Choice::GoOn => app.client.resume_journey(request).await?,
        Choice::Pause => app.client.pause_journey(request).await?,
        Choice::Close => app.client.stop_journey(stop(false)).await?,
        Choice::End => app.client.stop_journey(stop(true)).await?,
    };
    let mut text = choice.done().to_owned();
    if !answer.changed {
        text.push_str(" It was so already.");
    }
    let held = answer.control.map_or(0, |control| control.unanswered);
    if held > 0 {
        text.push_str(&format!(
            " Workers still hold {} actions that they got before.",
            count(held)
        ));
    }
    Ok(Done::well(next, text))
}
