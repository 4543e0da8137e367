//! The HTML of the hosted pages. They show no stored personal data, and only forms use a script.

use std::borrow::Cow;

use axum::http::header::{CONTENT_SECURITY_POLICY, HeaderName, REFERRER_POLICY, RETRY_AFTER};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use data_encoding::BASE64;
use journey_content::Brand;
use journey_model::{Catalog, TRACKING_PURPOSE, Topics};
use journey_node::images::with_current_urls;
use journey_node::node::Node;
use journey_node::outgoing::LinkScope;
use journey_types::Channel;
use maud::{DOCTYPE, Html, html};
use ring::digest::{SHA256, digest};

use super::choices::{KEEP, OPT_IN, SHOWN, Topic, UNSUBSCRIBE_ALL};
use super::words::{Words, preferred_locales};
use crate::limits::PUBLIC_BODIES;

const STYLE: &str = include_str!("page.css");
/// The delay that status 503 suggests. It matches the text of the page.
const RETRY_AFTER_SECONDS: u32 = 60;

/// A page without a customer. It has no brand, because the workspace is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Notice {
    /// This cluster did not sign the link.
    Invalid,
    /// The customer is gone, or has replaced the address to confirm. A one-click POST needs no retry.
    Inactive,
    Unavailable,
    /// The body of a POST exceeds its limit.
    TooLarge,
    /// The body of a POST cannot be decompressed.
    Unreadable(StatusCode),
}

impl Notice {
    pub(super) fn response(self, words: &'static Words) -> Response {
        let (status, title) = match self {
            Self::Invalid => (StatusCode::NOT_FOUND, words.invalid),
            Self::Inactive => (StatusCode::OK, words.inactive),
            Self::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, words.unavailable),
            Self::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, words.check_entries),
            Self::Unreadable(status) => (status, words.check_entries),
        };
        let content = match self {
            Self::Invalid | Self::Inactive => html! { p { (words.use_latest) } },
            Self::Unavailable => html! { p { (words.try_again) } },
            Self::TooLarge => {
                let size_kib = PUBLIC_BODIES.size_bytes_max / 1024;
                html! { p lang="en" { "The form data exceeds the limit of " (size_kib) " KiB." } }
            }
            Self::Unreadable(_) => {
                html! { p lang="en" { "The form data must be uncompressed or valid gzip." } }
            }
        };
        let mut response = Page {
            words,
            brand: None,
            logo: None,
            topics: None,
            locales: Vec::new(),
        }
        .response(title, &content);
        *response.status_mut() = status;
        if self == Self::Unavailable {
            let headers = response.headers_mut();
            headers.insert(RETRY_AFTER, RETRY_AFTER_SECONDS.into());
        }
        response
    }
}

/// The language and the look of a page.
pub(super) struct Page<'p> {
    pub(super) words: &'static Words,
    brand: Option<&'p Brand>,
    logo: Option<Cow<'p, str>>,
    topics: Option<&'p Topics>,
    /// The languages for the labels of topics, which are not limited to those of `words`.
    locales: Vec<&'p str>,
}

impl<'p> Page<'p> {
    /// A page in the customer's or else the browser's language. `catalog` is that of the workspace,
    /// if the page may show its brand and its labels.
    pub(super) fn new(
        node: &Node,
        catalog: Option<&'p Catalog>,
        locale: Option<&'p str>,
        headers: &'p HeaderMap,
    ) -> Self {
        let logo = catalog.and_then(|catalog| catalog.brand.logo.as_deref());
        Self {
            words: Words::choose(locale, headers),
            brand: catalog.map(|catalog| &catalog.brand),
            logo: logo.map(|url| with_current_urls(node, url)),
            topics: catalog.map(|catalog| &catalog.topics),
            locales: preferred_locales(locale, headers),
        }
    }

    /// The name of a topic in the language of the page.
    pub(super) fn label(&self, purpose: &str) -> String {
        let label = self
            .topics
            .and_then(|topics| topics.label(purpose, self.locales.iter().copied()));
        let label = label.or((purpose == TRACKING_PURPOSE).then_some(self.words.tracking));
        label.map_or_else(|| title_of(purpose), str::to_owned)
    }

    pub(super) fn unsubscribe(&self, scope: &LinkScope, is_done: bool, more: &str) -> Response {
        let words = self.words;
        let content = html! {
            (self.scope(scope))
            p { (words.service_note) }
            @if !is_done { form method="post" { button.primary { (words.unsubscribe) } } }
            @if !more.is_empty() { p.more { a href=(more) { (words.preferences) } } }
        };
        if is_done {
            self.response(words.unsubscribed, &content)
        } else {
            self.response(words.unsubscribe_title, &content)
        }
    }

    pub(super) fn confirm(&self, scope: &LinkScope, is_done: bool, more: &str) -> Response {
        let words = self.words;
        let content = html! {
            (self.scope(scope))
            @if is_done {
                p.more { a href=(more) { (words.preferences) } }
            } @else {
                form method="post" { button.primary { (words.confirm) } }
            }
        };
        if is_done {
            self.response(words.confirmed, &content)
        } else {
            self.response(words.confirm_title, &content)
        }
    }

    pub(super) fn preferences(&self, topics: &[Topic<'_>], is_saved: bool) -> Response {
        let words = self.words;
        let content = html! {
            @if is_saved { p.saved role="status" { (words.saved) } }
            form method="post" autocomplete="off" {
                @for topic in topics { (self.topic(topic)) }
                p { (words.service_note) }
                button.primary { (words.save) }
                button name=(UNSUBSCRIBE_ALL) value="1" { (words.unsubscribe_all) }
            }
        };
        self.response(words.preferences, &content)
    }

    fn topic(&self, topic: &Topic<'_>) -> Html {
        html! {
            fieldset {
                legend { (self.label(topic.purpose)) }
                @for checkbox in &topic.checkboxes {
                    @let value = if checkbox.is_checked { KEEP } else { OPT_IN };
                    input type="hidden" name=(SHOWN) value=(checkbox.field);
                    label {
                        input type="checkbox" name=(checkbox.field) value=(value)
                            disabled[checkbox.is_locked] checked[checkbox.is_checked];
                        @if let Some(channel) = &checkbox.channel {
                            (self.channel(channel))
                        } @else {
                            (self.words.allow)
                        }
                    }
                }
            }
        }
    }

    fn scope(&self, scope: &LinkScope) -> Html {
        let channel = self.channel(&scope.channel);
        html! {
            ul {
                @for purpose in &scope.purposes { li { (self.label(purpose)) " " span { (channel) } } }
                @if scope.purposes.is_empty() { li { (self.words.all_topics) " " span { (channel) } } }
            }
        }
    }

    fn channel(&self, channel: &Channel) -> String {
        match channel.as_str() {
            "email" => self.words.email.to_owned(),
            "sms" => "SMS".to_owned(),
            "whatsapp" => "WhatsApp".to_owned(),
            other => title_of(other),
        }
    }

    pub(super) fn response(&self, title: &str, content: &Html) -> Response {
        self.with_policy(title, content, "frame-ancestors 'none'")
    }

    /// `directives` extend the content security policy.
    pub(super) fn with_policy(&self, title: &str, content: &Html, directives: &str) -> Response {
        let name = self.brand.and_then(|it| it.name.as_deref());
        let logo = self.logo.as_deref();
        // Publishing has checked that the color is `#rrggbb`.
        let colors = self.brand.and_then(|brand| {
            let (color, text) = (brand.color.as_deref()?, brand.contrast_color());
            Some(format!(":root{{--brand:{color};--on-brand:{text}}}"))
        });
        let style = format!("{STYLE}{}", colors.unwrap_or_default());
        let document = html! {
            (DOCTYPE)
            html lang=(self.words.lang) {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { (title) @if let Some(name) = name { " · " (name) } }
                    style { (Html::from_already_escaped(style.clone())) }
                }
                body {
                    main {
                        header {
                            @if let Some(logo) = logo { img src=(logo) alt=""; }
                            @if let Some(name) = name { span { (name) } }
                        }
                        h1 { (title) }
                        (content)
                    }
                }
            }
        };
        let hash = BASE64.encode(digest(&SHA256, style.as_bytes()).as_ref());
        let images = logo.map_or("", |_| "; img-src https: http:");
        let policy = format!(
            "default-src 'none'; style-src 'sha256-{hash}'; form-action 'self'; base-uri 'none'; \
             {directives}{images}"
        );
        let headers = [
            (CONTENT_SECURITY_POLICY, policy.as_str()),
            // The URL is a credential, which the host of the logo must not see.
            (REFERRER_POLICY, "no-referrer"),
            (HeaderName::from_static("x-robots-tag"), "noindex"),
        ];
        (headers, document).into_response()
    }
}

/// Turns `product_tips` into `Product tips`.
fn title_of(name: &str) -> String {
    let mut letters = name.chars().map(|it| if it == '_' { ' ' } else { it });
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}
