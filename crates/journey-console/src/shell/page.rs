//! A page and its frame: the header, the sidebar and the result of the last change.

mod navigation;

use std::time::Duration;

use journey_client::partial_result_text;
use maud::{DOCTYPE, Html, html};

pub(crate) use self::navigation::Section;
use crate::routes;
use crate::shell::assets;
use crate::shell::limits::LIVE_INTERVAL;
use crate::shell::notices::Notice;
use crate::widgets::links;
use crate::widgets::ui::{Icon, icon};

/// A page, without its frame.
#[derive(Debug)]
pub(crate) struct Page {
    section: Section,
    title: String,
    main: Html,
    /// The refresh interval of a live page.
    refresh: Option<Duration>,
    frame: Frame,
    user: Option<String>,
    /// The page of the manual that the Help link opens.
    help: &'static str,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Frame {
    Normal,
    Wide,
    Bare,
}

impl Page {
    /// A static page.
    pub(crate) fn new(section: Section, title: impl Into<String>, main: Html) -> Self {
        Self {
            section,
            title: title.into(),
            main,
            refresh: None,
            frame: Frame::Normal,
            user: None,
            help: section.help(),
        }
    }

    /// Sets the target of the Help link, for a page whose subject is not that of its section.
    pub(crate) fn help(mut self, page: &'static str) -> Self {
        self.help = page;
        self
    }

    /// Makes the page update itself.
    pub(crate) fn live(self) -> Self {
        self.live_every(LIVE_INTERVAL)
    }

    /// Makes a page that is expensive to render update itself less often.
    pub(crate) fn live_every(mut self, interval: Duration) -> Self {
        self.refresh = Some(interval);
        self
    }

    /// Lets the page use the whole width of the window.
    pub(crate) fn wide(mut self) -> Self {
        self.frame = Frame::Wide;
        self
    }

    /// Omits the sidebar and the search, for a user who is not signed in.
    pub(crate) fn bare(mut self) -> Self {
        self.frame = Frame::Bare;
        self
    }

    /// Shows the name of the signed-in user.
    pub(crate) fn for_user(mut self, name: Option<&str>) -> Self {
        self.user = name.map(str::to_owned);
        self
    }

    /// Adds a notice if partitions are missing from the page's totals.
    pub(crate) fn without_partitions(mut self, missing: &[u32]) -> Self {
        if let Some(text) = partial_result_text(missing) {
            self.main = html! {
                p #partial .notice.warn role="status" {
                    "Partial result: " (text) ". " a href=(routes::CLUSTER) { "Cluster status" }
                }
                (self.main)
            };
        }
        self
    }

    /// The time between two updates of the page.
    pub(crate) fn refresh_interval(&self) -> Duration {
        self.refresh.unwrap_or(LIVE_INTERVAL)
    }

    /// The content, as it is sent in a live update.
    pub(crate) fn into_main(self) -> String {
        self.main.into_string()
    }

    /// The whole document.
    pub(crate) fn into_html(self, notice: Option<&Notice>, may_change: bool) -> Html {
        let is_bare = self.frame == Frame::Bare;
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
                body.bare[is_bare] {
                    a.skip href="#main" { "Skip to content" }
                    header {
                        a.brand href=(routes::HOME) {
                            img src=(assets::ICON.address()) alt="" width="26" height="26"; "journeyd"
                        }
                        @if !is_bare { (tools(self.user.as_deref(), may_change)) }
                        // A new tab keeps the input of an open form.
                        a.help href=(links::manual(self.help)) target="_blank" { (icon(Icon::Question)) "Help" }
                    }
                    @if !is_bare { (navigation::sidebar(self.section)) }
                    div #notice role="status" { @if let Some(notice) = notice {
                        p.notice.trouble[notice.is_error] {
                            (notice.text)
                            @if let Some((label, address)) = &notice.link { " " a href=(address) { (label) } }
                        }
                    } }
                    p #connection role="status" hidden {}
                    main #main .wide[self.frame == Frame::Wide] tabindex="-1"
                        data-live[self.refresh.is_some()] { (self.main) }
                }
            }
        }
    }
}

fn tools(user: Option<&str>, may_change: bool) -> Html {
    html! {
        form.search action=(routes::CUSTOMERS) role="search" aria-label="Customers" {
            input type="search" name="id" placeholder="Find a customer by name or email"
                aria-label="Search customers" accesskey="s";
            button { (icon(Icon::Search)) span.visually-hidden { "Search" } }
        }
        @if let Some(user) = user {
            form.account method="post" action=(routes::SIGN_OUT) {
                a href=(routes::ACCOUNT) title="Account" { (user) } button { "Sign out" }
            }
        }
        @if !may_change {
            span.tag.reading title=(crate::shell::fault::READ_ONLY) {
                "read-only"
            }
        }
        button.menu popovertarget="sections" { (icon(Icon::Menu)) "Menu" }
    }
}
