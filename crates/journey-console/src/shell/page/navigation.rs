//! The sections of the console, and the sidebar that lists them.

use maud::{Html, html};

use crate::routes;
use crate::widgets::ui::{Icon, icon};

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
    Forms,
    Queues,
    Reports,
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
    Settings,
}

impl Section {
    /// The page of the manual about the section.
    pub(super) const fn help(self) -> &'static str {
        match self {
            Self::None => crate::widgets::links::MANUAL_INDEX,
            Self::Home => "docs/journeys/console.md#pages",
            Self::Journeys => "docs/journeys/console.md#read-a-live-journey",
            Self::Broadcasts => "docs/journeys/broadcasts.md",
            Self::Messages => "docs/language/content.md",
            Self::Drafts => "docs/journeys/console.md#drafts-and-publishing",
            Self::Customers => "docs/journeys/troubleshooting.md#find-a-customer",
            Self::Segments => "docs/journeys/console.md#segment-builder",
            Self::Import => "docs/data/import.md",
            Self::Forms => "docs/channels/consent.md#sign-up-forms",
            Self::Queues => "docs/analytics/struggle-detection.md#support-tasks",
            Self::Reports => "docs/journeys/reports.md",
            Self::Atlas => "docs/analytics/journey-maps.md",
            Self::Forecast => "docs/journeys/reports.md#forecast",
            Self::Discovery => "docs/analytics/process-mining.md",
            Self::Events => "docs/journeys/troubleshooting.md#watch-events",
            Self::Operations => "docs/journeys/live-journeys.md#operations",
            Self::Policies => "docs/language/policies.md",
            Self::Delivery => "docs/channels/delivery.md",
            Self::DeadLetters => "docs/channels/delivery.md#dead-letters",
            Self::Cluster => "docs/operations/cluster.md",
            Self::Sources => "docs/data/sources.md",
            Self::Backups => "docs/operations/backup.md",
            Self::Keys => "docs/operations/security.md#tokens-and-roles",
            Self::Audit => "docs/operations/security.md#audit-log",
            Self::Settings => "docs/journeys/console.md#pages",
        }
    }
}

/// A section with its name, its route and its icon.
type Link = (Section, &'static str, &'static str, Icon);

/// The main entries, each with the pages that appear below it while it is open.
#[rustfmt::skip]
const ENTRIES: [(Link, &[Link]); 8] = [
    ((Section::Home, "Home", routes::HOME, Icon::Home), &[]),
    ((Section::Journeys, "Journeys", routes::JOURNEYS, Icon::Journey), &[
        (Section::Drafts, "Drafts", routes::DRAFTS, Icon::Edit),
    ]),
    ((Section::Broadcasts, "Broadcasts", routes::BROADCASTS, Icon::Broadcast), &[]),
    ((Section::Messages, "Messages", routes::MESSAGES, Icon::Mail), &[]),
    ((Section::Customers, "Customers", routes::CUSTOMERS, Icon::Person), &[
        (Section::Import, "Import", routes::IMPORT, Icon::Upload),
        (Section::Forms, "Sign-up forms", routes::FORMS, Icon::Edit),
        (Section::Queues, "Support tasks", routes::QUEUES, Icon::Task),
    ]),
    ((Section::Segments, "Segments", routes::SEGMENTS, Icon::Filter), &[]),
    ((Section::Reports, "Reports", routes::REPORTS, Icon::Map), &[
        (Section::Forecast, "Forecast", routes::FORECAST, Icon::Clock),
        (Section::Discovery, "Process mining", routes::PROCESS_MAP, Icon::Spark),
    ]),
    ((Section::Settings, "Settings", routes::SENDER, Icon::Sliders), &[]),
];

/// The pages that are folded under one entry.
#[rustfmt::skip]
const OPERATOR_TOOLS: [Link; 11] = [
    (Section::Events, "Events", routes::EVENTS, Icon::Bolt),
    (Section::Operations, "Operations", routes::OPERATIONS, Icon::Play),
    (Section::Atlas, "Recommendations", routes::RECOMMENDATIONS, Icon::Spark),
    (Section::Policies, "Policies", routes::POLICIES, Icon::Shield),
    (Section::Delivery, "Delivery", routes::DELIVERY, Icon::Send),
    (Section::DeadLetters, "Dead letters", routes::DEAD_LETTERS, Icon::Warning),
    (Section::Cluster, "Cluster", routes::CLUSTER, Icon::Server),
    (Section::Sources, "Sources", routes::SOURCES, Icon::Plug),
    (Section::Backups, "Backups", routes::BACKUPS, Icon::Archive),
    (Section::Keys, "Keys", routes::TOKENS, Icon::Key),
    (Section::Audit, "Audit log", routes::AUDIT, Icon::List),
];

/// The sidebar. On a narrow screen it is a popover, which needs no script. A closed group is hidden
/// by its style, so that its pages appear for a role that may not open the group's main entry.
pub(super) fn sidebar(current: Section) -> Html {
    let link = |(section, name, path, picture): Link| {
        html! { a href=(path) aria-current=[(section == current).then_some("page")] {
            (icon(picture)) (name)
        } }
    };
    let list = |links: &[Link], is_closed: bool| {
        html! { ul.nested.closed[is_closed] { @for it in links { li { (link(*it)) } } } }
    };
    let has_current = |links: &[Link]| links.iter().any(|it| it.0 == current);
    html! { nav #sections aria-label="Sections" popover {
        ul { @for (entry, pages) in ENTRIES { li {
            (link(entry))
            @if !pages.is_empty() { (list(pages, entry.0 != current && !has_current(pages))) }
        } } }
        details open[has_current(&OPERATOR_TOOLS)] {
            summary { (icon(Icon::Code)) "Operator tools" }
            (list(&OPERATOR_TOOLS, false))
        }
    } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_group_of_the_current_page_is_open() {
        for (section, has_import, has_open_tools) in [
            (Section::Home, false, false),
            (Section::Customers, true, false),
            (Section::Queues, true, false),
            (Section::Backups, false, true),
        ] {
            let html = sidebar(section).into_string();
            assert_eq!(html.matches("aria-current").count(), 1, "{html}");
            let before_import = html.split(routes::IMPORT).next().unwrap();
            let group = before_import.rsplit("<ul").next().unwrap();
            assert_eq!(!group.contains("closed"), has_import, "{html}");
            assert_eq!(html.contains("<details open"), has_open_tools, "{html}");
        }
    }
}
