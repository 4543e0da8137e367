//! The `tracking` section of a policy: open and click tracking of emails, and UTM parameters.

pub(crate) mod read;

use journey_types::{TimeSpan, Value};

use super::emails::{EmailScope, texts};
use crate::document::canonical::map;

/// The settings of open and click tracking.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrackingPolicy {
    /// The purpose that a customer must have granted to be tracked.
    pub consent: String,
    /// The journeys whose emails are tracked.
    pub scope: EmailScope,
    /// Whether emails get a tracking pixel.
    pub opens: bool,
    /// Whether links are replaced with redirects.
    pub clicks: bool,
    /// The domains whose links are changed, in lower case. A link can come from customer data, so
    /// signing links to any host would create an open redirect.
    pub domains: Vec<String>,
    /// The URL prefixes of links that are never changed.
    pub except_links: Vec<String>,
    /// The time after sending in which opens and clicks count as machine activity.
    pub scanner_window: TimeSpan,
    /// The UTM parameters without the prefix `utm_`, and their values.
    pub utm: Vec<(&'static str, String)>,
}

impl TrackingPolicy {
    /// The placeholders that the value of a UTM parameter can contain.
    pub const PLACEHOLDERS: [&'static str; 3] = ["{journey}", "{step}", "{content}"];

    /// Whether the URL is an http(s) link to one of the domains, and not exempt.
    #[must_use]
    pub fn covers_link(&self, url: &str) -> bool {
        let is_exempt = |prefix: &String| url.starts_with(prefix.as_str());
        self.covers_domain(url) && !self.except_links.iter().any(is_exempt)
    }

    /// Whether the URL is an http(s) link to one of the domains.
    #[must_use]
    pub fn covers_domain(&self, url: &str) -> bool {
        let is_in = |host: &str, domain: &str| {
            let subdomain = host.strip_suffix(domain);
            subdomain.is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
        };
        host_of(url).is_some_and(|host| self.domains.iter().any(|domain| is_in(&host, domain)))
    }

    pub(super) fn canonical(&self) -> Value {
        let utm = self.utm.iter();
        let utm = utm.map(|(name, value)| ((*name).to_owned(), Value::text(value)));
        map([
            ("consent", Value::text(&self.consent)),
            ("scope", self.scope.canonical()),
            ("opens", Value::Bool(self.opens)),
            ("clicks", Value::Bool(self.clicks)),
            ("domains", texts(&self.domains)),
            ("except_links", texts(&self.except_links)),
            ("scanner_window", Value::Int(self.scanner_window.ms())),
            ("utm", Value::Map(utm.collect())),
        ])
    }
}

/// The lower-case ASCII host of an http(s) URL. Returns `None` if the URL has a login or anything else
/// that a browser could read as another host.
fn host_of(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let (host, port) = authority.split_once(':').unwrap_or((authority, ""));
    let is_web = scheme.eq_ignore_ascii_case("https") || scheme.eq_ignore_ascii_case("http");
    let host = if host.is_ascii() {
        host.to_ascii_lowercase()
    } else {
        idna::domain_to_ascii(host).ok()?
    };
    (is_web && is_host(&host) && port.bytes().all(|it| it.is_ascii_digit())).then_some(host)
}

fn is_host(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    let mut labels = text.split('.');
    labels.all(|label| !label.is_empty() && label.bytes().all(is_allowed))
}
