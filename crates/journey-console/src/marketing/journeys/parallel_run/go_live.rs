//! The steps that end a parallel run: pause, load the final log, publish and resume.

use journey_client::parallel_run::is_parallel_run;
use journey_types::Verb;
use maud::html;

use super::{no_run, propose, read, subpage};
use crate::operations::bulk::{Proposal, Requester, start};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::instant;

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let journey = read(&app, &visit).await?.journey.unwrap_or_default();
    if !is_parallel_run(&journey) {
        return Ok(subpage("Go live", &journey, &no_run(&journey)));
    }
    let steps = html! { form.panel.fields.parallel-run method="post" {
        h2 { "1. Pause the journey" }
        @if let Some(paused) = &journey.paused {
            p { span.tag.good { "Done" } " Paused since " (instant(paused.at.as_ref())) "." }
        } @else {
            p { "Without a pause, neither tool sends the messages that become due during the switch. Customers who enter during the pause wait for its end." }
            button name="action" value="pause" { "Pause journey" }
        }
        h2 { "2. Stop the old campaign" }
        p { "Stop the campaign in the old tool, and load its final send log. The journey skips the messages that the log shows as sent." }
        @if visit.may_post(routes::PARALLEL_RUN_LOG) {
            div.actions { a.button href=(routes::parallel_run_log(&journey.id)) { "Load send log" } }
        } @else {
            p.hint { "The log has personal data, so ask an admin or the support team to load it." }
        }
        h2 { "3. Publish" }
        p { "The review warns you if the log ends before the pause." }
        button.first name="action" value="publish" { "Review and publish" }
        h2 { "4. Resume the journey" }
        p { "After publishing, select Resume on the journey's page. The journey then starts to send." }
    } };
    Ok(subpage("Go live", &journey, &steps))
}

pub(super) async fn apply(app: App, sent: Sent) -> Result<Done, Fault> {
    let journey = read(&app, &sent.visit).await?.journey.unwrap_or_default();
    let here = routes::parallel_run_go_live(&journey.id);
    match sent.field("action") {
        _ if !is_parallel_run(&journey) => Ok(Done::quiet(here)),
        "pause" if journey.paused.is_some() => Ok(Done::quiet(here)),
        "pause" => {
            let verb = Verb::Pause {
                // Only an operator can let the timers run. Otherwise, the pause delays them.
                timers_run: sent.visit.may_post(routes::JOURNEY_OPERATION),
                queue_events: true,
            };
            let (pause, requester) = (Proposal::new(&journey.id, verb), Requester::of(&sent));
            let done = start(&app.client, &pause, requester, String::new()).await?;
            Ok(if done.notice.is_error {
                done
            } else {
                Done::quiet(here)
            })
        }
        "publish" => propose(&app, &sent, |run, _| run.set("live", true.into())).await,
        _ => Err(Fault::bad_request(
            "The form has no valid action. Reload the page.",
        )),
    }
}
