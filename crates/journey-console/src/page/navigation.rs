//! The sections of the console, and the sidebar that lists them.

use maud::{Markup, html};

use crate::ui::{Icon, icon};

/// The section that a page belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Section {
    /// No section, as for an error page.
    None,
    Home,
    Journeys,
    Broadcasts,
    Messages,
    Drafts,
    Customers,
    Segments,
    Import,
    Queues,
    Atlas,
    Forecast,
    Discovery,
    Events,
    Operations,
    Policies,
    Delivery,
    DeadLetters,
    Cluster,
    Sources,
    Backups,
    Keys,
    Audit,
}

/// A section with its name, its path below `/console` and its icon.
type Link = (Section, &'static str, &'static str, Icon);

/// The groups of the sidebar, in order.
const GROUPS: [(&str, &[Link]); 6] = [
    ("", &[(Section::Home, "Home", "home", Icon::Home)]),
    (
        "Campaigns",
        &[
            (Section::Journeys, "Journeys", "journeys", Icon::Journey),
            (
                Section::Broadcasts,
                "Broadcasts",
                "broadcasts",
                Icon::Broadcast,
            ),
            (Section::Messages, "Messages", "messages", Icon::Mail),
            (Section::Drafts, "Drafts", "drafts", Icon::Edit),
        ],
    ),
    (
        "Audience",
        &[
            (Section::Customers, "Customers", "customers", Icon::Person),
            (Section::Segments, "Segments", "segments", Icon::Filter),
            (Section::Import, "Import", "import", Icon::Upload),
            (Section::Queues, "Queues", "queues", Icon::Task),
        ],
    ),
    (
        "Insights",
        &[
            (Section::Atlas, "Atlas", "atlas", Icon::Map),
            (Section::Forecast, "Forecast", "forecast", Icon::Clock),
            (Section::Discovery, "Discovery", "discovery", Icon::Spark),
            (Section::Events, "Events", "events", Icon::Bolt),
        ],
    ),
    (
        "Control",
        &[
            (
                Section::Operations,
                "Operations",
                "operations",
                Icon::Sliders,
            ),
            (Section::Policies, "Policies", "policies", Icon::Shield),
            (Section::Delivery, "Delivery", "delivery", Icon::Send),
            (
                Section::DeadLetters,
                "Dead letters",
                "dead-letters",
                Icon::Warning,
            ),
        ],
    ),
    (
        "System",
        &[
            (Section::Cluster, "Cluster", "cluster", Icon::Server),
            (Section::Sources, "Sources", "sources", Icon::Plug),
            (Section::Backups, "Backups", "backups", Icon::Archive),
            (Section::Keys, "Keys", "keys", Icon::Key),
            (Section::Audit, "Audit log", "audit", Icon::List),
        ],
    ),
];

/// The sidebar. On a narrow screen it is a popover, which needs no script.
pub(super) fn sidebar(current: Section) -> Markup {
    html! { nav #sections aria-label="Sections" popover {
        @for (group, links) in GROUPS {
            @if !group.is_empty() { p { (group) } }
            ul { @for (section, name, path, picture) in links { li {
                a href={ "/console/" (path) } aria-current=[(*section == current).then_some("page")] {
                    (icon(*picture)) (name)
                }
            } } }
        }
    } }
}
