//! All operations that apply to a journey, and the form endpoint that pauses, resumes or stops it.

use journey_client::{Pages, n_entered, wire};
use journey_types::Verb;
use maud::{Html, html};

use super::{state_tags, title_of};
use crate::operations::bulk::{Action, Proposal, Requester, start};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::counted;
use crate::widgets::prose::prose;
use crate::widgets::ui::{self, icon};

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = wire::GetJourneyRequest {
        id: visit.param("id").to_owned(),
        ..Default::default()
    };
    let journey = app.client.get_journey(request).await?.journey;
    let journey = journey.unwrap_or_default();
    let main = tiles(&journey, visit.may_post(routes::JOURNEY_OPERATION));
    Ok(Page::new(Section::Journeys, title(&journey), main)
        .help("docs/journeys/live-journeys.md#pause-and-resume"))
}

fn title(journey: &wire::Journey) -> String {
    format!("Operations: {}", title_of(journey))
}

pub(super) fn tiles(journey: &wire::Journey, is_operator: bool) -> Html {
    let is_allowed = |it: &Action| is_operator || !it.proposal(&journey.id, "").needs_operator();
    let actions = Action::ALL.into_iter().filter(is_allowed);
    let history = html! { a.button href=(routes::OPERATIONS) { "Past operations" } };
    html! {
        p { a href=(routes::journey(&journey.id)) { "Back to journey" } }
        (ui::heading(&title(journey), "Each operation shows a dry run before it changes anything.", &history))
        p { (state_tags(journey)) }
        @for filter in &journey.filters { p.callout.warn { (prose(filter)) } }
        div.tiles.operations { @for action in actions.filter(|it| it.applies_to(journey)) {
            div.tile {
                h2 { a href=(action.url(&journey.id, "")) { (icon(action.icon())) (action.label()) } }
                p { (action.summary()) }
            }
        } }
    }
}

/// Applies a `choice` without a confirmation, and returns when it is in effect everywhere.
pub(super) async fn apply(app: App, sent: Sent) -> Result<Done, Fault> {
    let id = sent.visit.param("id");
    let is_checked = |name| !sent.field(name).is_empty();
    let verb = match sent.field("choice") {
        "count_pending" => return count_pending(&app, id).await,
        "go_on" => Verb::Resume,
        "pause" => Verb::Pause {
            timers_run: false,
            queue_events: is_checked("queue_events"),
        },
        choice @ ("close" | "end") => Verb::Stop {
            ends_running: choice == "end",
        },
        _ => {
            let text = "The form has no valid action. Reload the page.";
            return Err(Fault::bad_request(text));
        }
    };
    let proposal = Proposal {
        skips_pending: is_checked("skip_pending"),
        ..Proposal::new(id, verb)
    };
    start(&app.client, &proposal, Requester::of(&sent), String::new()).await
}

async fn count_pending(app: &App, journey: &str) -> Result<Done, Fault> {
    let request = wire::PreviewOperationRequest {
        directives: vec![Proposal::new(journey, Verb::Resume).to_wire()],
        ..Default::default()
    };
    let pages = Pages::new(request, |it| app.client.preview_operation(it));
    let instances = counted(n_entered(&pages.all().await?, journey), "instance");
    let text = format!("A resume now would start {instances}.");
    Ok(Done::success(routes::journey_control(journey), text))
}
