//! The nodes in a table.

use journey_client::wire::ClusterNode;
use maud::{Html, html};

use super::node_address;
use super::words::{state_word, trouble_word};
use crate::widgets::format::{count, size, span};

pub(super) fn table(nodes: &[ClusterNode]) -> Html {
    html! {
        div.scroll tabindex="0" { table.stacked {
            thead { tr {
                th { "Node" } th { "State" } th { "Zone" } th { "Release" } th { "Uptime" }
                th.n { "Free disk" } th.n { "Leaders" } th.n { "Replicas" }
                th.n { "Pending effects" } th.n { "Timers due" }
            } }
            tbody { @for node in nodes { (row(node)) } }
        } }
    }
}

fn row(node: &ClusterNode) -> Html {
    html! { tr {
        th scope="row" { a href=(node_address(node.node)) { "Node " (node.node) } }
        td data-label="State" {
            (state_word(node.state()))
            @if let Some(trouble) = trouble_word(node) { ", " span.bad { (trouble) } }
        }
        td data-label="Zone" { (or_dash(&node.zone)) }
        td data-label="Release" { (or_dash(&node.release)) }
        td data-label="Uptime" { (or_dash(&up_for(node))) }
        td.n data-label="Free disk" { (or_dash(&disk_left(node))) }
        td.n data-label="Leaders" { (node.leads) }
        td.n data-label="Replicas" { (node.replicas) }
        td.n data-label="Pending effects" { (count(node.effects_waiting)) }
        td.n data-label="Timers due" { (count(node.timers_due)) }
    } }
}

fn or_dash(text: &str) -> &str {
    if text.is_empty() { "–" } else { text }
}

/// For how long it has run; empty while it does not answer.
pub(super) fn up_for(node: &ClusterNode) -> String {
    let span = node.answers.then(|| span(node.up_seconds));
    span.unwrap_or_default()
}

/// Empty where it is not known.
pub(super) fn disk_left(node: &ClusterNode) -> String {
    let size = (node.disk_free_bytes > 0).then(|| size(node.disk_free_bytes));
    size.unwrap_or_default()
}
