//! The release of each node, and the finalization of an upgrade.

use std::collections::BTreeSet;

use journey_client::wire::{
    FinalizeUpgradeRequest, GetUpgradeRequest, JourneyPurposeChoice, NodeRelease, PurposeChoice,
    Upgrade,
};
use journey_types::StoredFormat;
use maud::{Html, html};

use super::labels::node_link;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::{Fault, READ_ONLY};
use crate::shell::live::Done;
use crate::shell::lockout;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::counted;
use crate::widgets::links::learn_more;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

/// The field of a journey is named by this prefix and the journey's id.
const CHOICE_PREFIX: &str = "choice:";
const CHOICES: [(PurposeChoice, &str); 2] = [
    (PurposeChoice::Service, "Treat as service"),
    (PurposeChoice::RespectOptOuts, "Respect opt-outs"),
];

/// Whether there is a newer format that every node supports.
fn is_ready(upgrade: &Upgrade) -> bool {
    let mut nodes = upgrade.nodes.iter();
    upgrade.newest_format > upgrade.format
        && nodes.all(|node| node.newest_format >= upgrade.newest_format)
}

/// The releases and the state of the upgrade, with a link to this page.
pub(super) fn summary(upgrade: &Upgrade) -> Html {
    let releases = upgrade.nodes.iter().map(|node| node.release.as_str());
    let releases: BTreeSet<_> = releases.filter(|release| !release.is_empty()).collect();
    let releases = releases.into_iter().collect::<Vec<_>>().join(" and ");
    html! {
        (releases) ": "
        a href=(routes::UPGRADE) {
            @if is_ready(upgrade) { "ready to finalize" }
            @else if upgrade.newest_format > upgrade.format { "upgrade in progress" }
            @else if !upgrade.journeys_without_purpose.is_empty() { "journeys need a choice" }
            @else { "no upgrade in progress" }
        }
    }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let upgrade = app.client.get_upgrade(GetUpgradeRequest {}).await?;
    let main = render(&upgrade, visit.may_post(routes::UPGRADE));
    Ok(Page::new(Section::Cluster, "Upgrade", main)
        .help("docs/operations/upgrade.md")
        .live())
}

pub(super) fn render(upgrade: &Upgrade, can_finalize: bool) -> Html {
    // The restore of an earlier backup activates the format without the choices.
    let needs_choices =
        upgrade.newest_format == upgrade.format && !upgrade.journeys_without_purpose.is_empty();
    html! {
        p { a href=(routes::CLUSTER) { "Back to cluster" } }
        h1 { "Upgrade" }
        p.sentence { (prose(&upgrade.note)) "." }
        @if upgrade.partitions_behind > 0 {
            p { (counted(upgrade.partitions_behind, "partition")) " did not adopt format " (upgrade.format) " yet." }
        }
        (table(&upgrade.nodes))
        @if can_finalize && is_ready(upgrade) {
            h2 { "Finalize" }
            form.choice method="post" {
                p {
                    "All partitions will write format " (upgrade.newest_format) ". "
                    "Nodes can no longer be downgraded to a release that does not support it. "
                    "This cannot be undone."
                }
                @if StoredFormat::new(upgrade.format) < StoredFormat::LINK_KEY {
                    p {
                        "Finalizing also permanently restricts the links in earlier messages. "
                        (learn_more("docs/channels/consent.md#restricted-links"))
                    }
                }
                (choices(&upgrade.journeys_without_purpose))
                (lockout::confirmation(&upgrade.anonymous_callers))
                p.actions {
                    label { input type="checkbox" required; "Confirm permanent upgrade" }
                    button.danger { "Finalize upgrade" }
                }
            }
        } @else if can_finalize && needs_choices {
            h2 { "Journeys without a purpose" }
            form.choice method="post" {
                (choices(&upgrade.journeys_without_purpose))
                p.actions { button.first { "Save choices" } }
            }
        } @else if is_ready(upgrade) || needs_choices {
            p.quiet { (prose(READ_ONLY)) }
        }
    }
}

fn choices(journeys: &[String]) -> Html {
    html! {
        @if !journeys.is_empty() {
            p {
                "These journeys have no purpose. A service journey, such as a receipt, keeps reaching "
                "everybody. Any other journey skips the customers who have opted out of everything."
            }
        }
        div.fields { @for journey in journeys { fieldset.choices {
            legend { (journey) }
            @for (choice, text) in CHOICES { label {
                input type="radio" name={ (CHOICE_PREFIX) (journey) } value=(choice.as_str_name()) required;
                (text)
            } }
        } } }
    }
}

fn table(nodes: &[NodeRelease]) -> Table<&NodeRelease> {
    let is_known = |it: &NodeRelease| it.newest_format > 0;
    Table::of(nodes)
        .key("Node", |it| node_link(it.node))
        .text("Release", |it| {
            if is_known(it) {
                it.release.as_str()
            } else {
                "unreachable"
            }
        })
        .text(
            "Newest supported format",
            |it| html! { @if is_known(it) { (it.newest_format) } },
        )
        .text(
            "Data encrypted",
            |it| html! { @if is_known(it) { @if it.holds_unsealed { "not yet" } @else { "yes" } } },
        )
}

/// Activates the newest format that every node supports.
pub(super) async fn finalize(app: App, sent: Sent) -> Result<Done, Fault> {
    let mut request = FinalizeUpgradeRequest {
        confirm_lockout: lockout::is_confirmed(&sent),
        ..Default::default()
    };
    for (name, value) in sent.fields() {
        if let Some(journey) = name.strip_prefix(CHOICE_PREFIX) {
            let choice = PurposeChoice::from_str_name(value).unwrap_or_default();
            request.choices.push(JourneyPurposeChoice {
                journey: journey.to_owned(),
                choice: choice.into(),
            });
        }
    }
    let upgrade = match app.client.finalize_upgrade(request.clone()).await {
        Err(error) if error.is_failed_precondition() => {
            let upgrade = app.client.get_upgrade(GetUpgradeRequest {}).await?;
            let text = missing_input(&upgrade, &request).ok_or(error)?;
            return Ok(Done::failure(routes::UPGRADE, text));
        }
        finalized => finalized?,
    };
    let text = format!("Format {} is now active.", upgrade.format);
    Ok(Done::success(routes::UPGRADE, text))
}

/// The error for a form that was loaded before a caller or a journey appeared.
pub(super) fn missing_input(
    upgrade: &Upgrade,
    request: &FinalizeUpgradeRequest,
) -> Option<&'static str> {
    if upgrade.newest_format > upgrade.format && !is_ready(upgrade) {
        return None;
    }
    if !request.confirm_lockout && !upgrade.anonymous_callers.is_empty() {
        return Some(lockout::UNCONFIRMED);
    }
    let has_choice = |id: &String| request.choices.iter().any(|it| it.journey == *id);
    let is_complete = upgrade.journeys_without_purpose.iter().all(has_choice);
    (!is_complete).then_some("Select a choice for each journey below.")
}
