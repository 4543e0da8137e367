//! The frame of every page: head, sections, search, and what a change has answered.

use journey_client::partial_result_text;
use maud::{DOCTYPE, Markup, html};

use crate::assets;
use crate::notices::Notice;

/// Where a page belongs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Section {
    /// Nowhere.
    None,
    Journeys,
    Messages,
    Atlas,
    Discovery,
    Customers,
    Events,
    Queues,
    Segments,
    Policies,
    Cluster,
    Sources,
    DeadLetters,
}

/// Sections in the order in which they are shown.
const SECTIONS: [(Section, &str, &str); 12] = [
    (Section::Journeys, "Journeys", "/console/journeys"),
    (Section::Messages, "Messages", "/console/messages"),
    (Section::Atlas, "Atlas", "/console/atlas"),
    (Section::Discovery, "Discovery", "/console/discovery"),
    (Section::Customers, "Customers", "/console/customers"),
    (Section::Events, "Events", "/console/events"),
    (Section::Queues, "Queues", "/console/queues"),
    (Section::Segments, "Segments", "/console/segments"),
    (Section::Policies, "Policies", "/console/policies"),
    (Section::Cluster, "Cluster", "/console/cluster"),
    (Section::Sources, "Sources", "/console/sources"),
    (
        Section::DeadLetters,
        "Dead letters",
        "/console/dead-letters",
    ),
];

/// A page, without its frame.
#[derive(Debug)]
pub(crate) struct Page {
    section: Section,
    title: String,
    main: Markup,
    is_live: bool,
}

impl Page {
    /// A page that stays as it is.
    pub(crate) fn new(section: Section, title: impl Into<String>, main: Markup) -> Self {
        Self {
            section,
            title: title.into(),
            main,
            is_live: false,
        }
    }

    /// The same, following what it shows.
    pub(crate) fn live(mut self) -> Self {
        self.is_live = true;
        self
    }

    /// Adds a notice if partitions are missing from the page's totals.
    pub(crate) fn without_partitions(mut self, missing: &[u32]) -> Self {
        if let Some(text) = partial_result_text(missing) {
            self.main = html! {
                p #partial .notice.warn role="status" {
                    "Partial result: " (text) ". " a href="/console/cluster" { "Cluster status" }
                }
                (self.main)
            };
        }
        self
    }

    /// What it shows, as it goes over a stream.
    pub(crate) fn into_main(self) -> String {
        self.main.into_string()
    }

    /// The whole document.
    pub(crate) fn into_html(self, notice: Option<&Notice>, may_change: bool) -> Markup {
        html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta name="color-scheme" content="light dark";
                    title { (self.title) " · journeyd" }
                    link rel="stylesheet" href=(assets::STYLE.address());
                    link rel="icon" href=(assets::ICON.address());
                    script src=(assets::SCRIPT.address()) type="module" {}
                }
                body {
                    a.skip href="#main" { "Skip to content" }
                    (header(self.section, may_change))
                    @if let Some(notice) = notice {
                        p.notice.trouble[notice.is_trouble] role="status" { (notice.text) }
                    }
                    p #connection role="status" hidden {}
                    main #main tabindex="-1" data-live[self.is_live] { (self.main) }
                }
            }
        }
    }
}

fn header(current: Section, may_change: bool) -> Markup {
    html! {
        header {
            a.brand href="/console" { "journeyd" }
            nav aria-label="Sections" {
                @for (section, name, address) in SECTIONS {
                    @let is_current = (section == current).then_some("page");
                    a href=(address) aria-current=[is_current] { (name) }
                }
            }
            form.search action="/console/customers" role="search" {
                input type="search" name="id" placeholder="Email or id" aria-label="Search customers" accesskey="s";
                button { "Search" }
            }
            @if !may_change {
                span.reading title="To make changes, run `journeyctl console` and open its sign-in link" {
                    "read-only"
                }
            }
        }
    }
}
