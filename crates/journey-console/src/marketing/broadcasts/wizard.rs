//! The shared parts of the wizard's steps: the broadcast in a draft, the header and the form.

use journey_edit::broadcast::{Broadcast, Schedule};
use journey_edit::{Value, document, documents};
use maud::{Html, html};

use super::is_broadcast;
use crate::editors::drafts::{self, Editor, OpenDraft};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::ui::heading;

/// A page of the wizard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    Audience,
    Message,
    Schedule,
    Goal,
    Review,
}

impl Step {
    const ALL: [Self; 5] = [
        Self::Audience,
        Self::Message,
        Self::Schedule,
        Self::Goal,
        Self::Review,
    ];

    pub(super) const fn label(self) -> &'static str {
        match self {
            Self::Audience => "Audience",
            Self::Message => "Message",
            Self::Schedule => "Schedule",
            Self::Goal => "Goal",
            Self::Review => "Review",
        }
    }

    pub(crate) fn address(self, draft_id: &str, broadcast_id: &str) -> String {
        match self {
            Self::Audience => routes::wizard_audience(draft_id),
            Self::Message => drafts::address(draft_id, Editor::Message(broadcast_id)),
            Self::Schedule => routes::wizard_schedule(draft_id),
            Self::Goal => routes::wizard_goal(draft_id),
            Self::Review => routes::wizard_review(draft_id),
        }
    }

    const fn next(self) -> Self {
        match self {
            Self::Audience => Self::Message,
            Self::Message => Self::Schedule,
            Self::Schedule => Self::Goal,
            Self::Goal | Self::Review => Self::Review,
        }
    }
}

/// The broadcast in a text, unless it has changes that the wizard cannot show.
pub(crate) fn broadcast_in(text: &str) -> Option<Broadcast> {
    // The review shows only the journey and its content, so it must not publish a third document.
    let documents = documents(text).ok().filter(|it| it.len() == 2)?;
    let mut journeys = documents.iter().filter(|it| it.kind == "journey");
    let journey = journeys.find(|it| is_broadcast(&it.id))?;
    let mut contents = documents.iter().filter(|it| it.kind == "content");
    let broadcast = Broadcast::of(&journey.value);
    let is_complete = contents.any(|it| it.id == journey.id) && broadcast.describes(&journey.value);
    is_complete.then_some(broadcast)
}

/// The broadcast in a text that sends this content.
pub(crate) fn sender_of(text: &str, content_id: &str) -> Option<Broadcast> {
    let found = is_broadcast(content_id).then(|| broadcast_in(text));
    found.flatten().filter(|it| it.id == content_id)
}

/// The published broadcast that a draft started from.
fn published_in(draft: &OpenDraft, id: &str) -> Option<Broadcast> {
    let mut bases = draft.bases.iter();
    let base = bases.find(|base| base.kind == "journey" && base.id == id)?;
    Some(Broadcast::of(
        &document(&base.source, "journey", id).ok()?.value,
    ))
}

/// A draft of a broadcast.
#[derive(Debug)]
pub(super) struct Wizard {
    pub(super) draft: OpenDraft,
    pub(super) broadcast: Broadcast,
    /// The content document.
    pub(super) message: Value,
    /// The published broadcast that the draft started from.
    published: Option<Broadcast>,
}

impl Wizard {
    pub(super) async fn open(app: &App, visit: &Visit) -> Result<Self, Fault> {
        Self::of(drafts::open(app, visit).await?)
    }

    pub(super) fn of(draft: OpenDraft) -> Result<Self, Fault> {
        let broadcast = broadcast_in(&draft.text).ok_or_else(|| not_editable(&draft.id))?;
        let message = document(&draft.text, "content", &broadcast.id)?.value;
        Ok(Self {
            published: published_in(&draft, &broadcast.id),
            draft,
            broadcast,
            message,
        })
    }

    /// Whether the draft changes a published broadcast.
    pub(super) fn is_edit(&self) -> bool {
        self.published.is_some()
    }

    /// The schedule, unless it is the published one, whose time can have passed.
    pub(super) fn new_schedule(&self) -> Option<&Schedule> {
        let schedule = self.broadcast.schedule.as_ref();
        schedule.filter(|schedule| Some(*schedule) != self.published_schedule())
    }

    /// Whether the draft turns a scheduled broadcast into one that is sent now.
    pub(super) fn removes_schedule(&self) -> bool {
        self.broadcast.schedule.is_none() && self.published_schedule().is_some()
    }

    fn published_schedule(&self) -> Option<&Schedule> {
        self.published.as_ref()?.schedule.as_ref()
    }

    pub(super) fn url(&self, step: Step) -> String {
        step.address(&self.draft.id, &self.broadcast.id)
    }

    pub(super) fn page(&self, step: Step, visit: &Visit, body: &Html) -> Page {
        let may_discard = visit.may_post(routes::WIZARD_DISCARD);
        let header = header(&self.draft, &self.broadcast, step, may_discard);
        let title = format!("{} · {}", step.label(), self.broadcast.display_name());
        Page::new(Section::Broadcasts, title, html! { (header) (body) }).wide()
    }

    /// The fields of a step with its buttons.
    pub(super) fn fieldset(&self, step: Step, fields: &Html) -> Html {
        html! { fieldset.panel.fields aria-label=(step.label()) {
            (drafts::revision_field(&self.draft))
            (fields)
            div.actions { button.first name="command" value="continue" { "Continue" } }
        } }
    }
}

/// Changes the settings in the draft, and goes to the next step after Continue.
pub(super) async fn save(
    app: &App,
    sent: &Sent,
    step: Step,
    change: impl FnOnce(&mut Broadcast) -> Result<(), Fault> + Send,
) -> Result<Done, Fault> {
    let edit = |text: &str| {
        let found = broadcast_in(text);
        let mut broadcast = found.ok_or_else(|| not_editable(sent.visit.param("draft")))?;
        change(&mut broadcast)?;
        Ok(broadcast.write(text)?)
    };
    let wizard = Wizard::of(drafts::change(app, sent, edit).await?)?;
    Ok(Done::quiet(wizard.url(match sent.field("command") {
        "continue" => step.next(),
        _ => step,
    })))
}

/// The name of the broadcast and the links to the steps.
pub(crate) fn header(
    draft: &OpenDraft,
    broadcast: &Broadcast,
    current: Step,
    may_discard: bool,
) -> Html {
    let (subtitle, discard_effect) = match published_in(draft, &broadcast.id) {
        Some(_) => (
            "Unpublished changes. They apply when you confirm the review.",
            "This deletes the changes. The broadcast stays as it is.",
        ),
        None => (
            "Broadcast draft. Nothing is sent until you confirm the review.",
            "This deletes the draft and its message.",
        ),
    };
    let actions = html! { @if may_discard { details.confirmation {
        summary { "Discard" }
        form.panel method="post" action=(routes::wizard_discard(&draft.id)) data-enhance {
            (drafts::revision_field(draft))
            p { (discard_effect) }
            button.danger { "Discard draft" }
        }
    } } };
    html! {
        (heading(broadcast.display_name(), subtitle, &actions))
        nav aria-label="Broadcast steps" { ol.wizard { @for step in Step::ALL { li {
            a href=(step.address(&draft.id, &broadcast.id))
                aria-current=[(step == current).then_some("step")] { (step.label()) }
        } } } }
    }
}

fn not_editable(draft_id: &str) -> Fault {
    Fault::bad_request("This draft has changes that the broadcast wizard cannot show.")
        .with_link("Review it as a journey", routes::draft_review(draft_id))
}
