//! The `tracking` section of a policy: open and click tracking of emails, and UTM parameters.

use journey_types::{TimeSpan, Value};

use super::emails::{EmailScope, texts};
use super::names::read_purpose;
use crate::canonical::map;
use crate::fields::Fields;
use crate::reading::Reader;
use crate::yaml::Node;

/// Security gateways fetch links while they accept an email, and few people react this fast.
const SCANNER_WINDOW_DEFAULT: TimeSpan = TimeSpan::from_secs(10);

const UTM_NAMES: [&str; 5] = ["source", "medium", "campaign", "content", "term"];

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
        let is_in = |host: &str, domain: &str| {
            let subdomain = host.strip_suffix(domain);
            subdomain.is_some_and(|it| it.is_empty() || it.ends_with('.'))
        };
        host_of(url).is_some_and(|host| self.domains.iter().any(|it| is_in(&host, it)))
            && !self.except_links.iter().any(|it| url.starts_with(it))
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

/// The lower-case host of an http(s) URL. Returns `None` if the URL has a login or anything else
/// that a browser could read as another host.
fn host_of(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let (host, port) = authority.split_once(':').unwrap_or((authority, ""));
    let is_web = scheme.eq_ignore_ascii_case("https") || scheme.eq_ignore_ascii_case("http");
    (is_web && is_host(host) && port.bytes().all(|it| it.is_ascii_digit()))
        .then(|| host.to_ascii_lowercase())
}

fn is_host(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    let mut labels = text.split('.');
    labels.all(|label| !label.is_empty() && label.bytes().all(is_allowed))
}

/// Invalid fields are reported, which makes the caller discard the whole policy.
pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<TrackingPolicy> {
    let mut fields = Fields::of(node, "`tracking`", reader.problems)?;
    let consent = fields.require("consent", reader.problems);
    let scope = EmailScope::read(reader, &mut fields);
    let [opens, clicks] = ["opens", "clicks"].map(|name| {
        let flag = fields.take(name).and_then(|node| reader.flag(node));
        flag.unwrap_or(true)
    });
    let domains = fields.take("domains");
    let except_links = fields.take("except_links");
    let scanner_window = fields.take("scanner_window");
    let utm = fields.take("utm");
    let span = fields.span();
    fields.finish(reader.problems);
    if domains.is_none() && (clicks || utm.is_some()) {
        let message = "click tracking and UTM parameters need `domains`";
        let advice = "list the domains that your emails link to, such as `domains: [shop.example]`";
        reader.problems.error(span, message, advice);
    }
    let scanner_window = scanner_window.and_then(|node| reader.duration(node));
    Some(TrackingPolicy {
        scope,
        opens,
        clicks,
        domains: read_list(reader, domains, "domains", read_domain),
        except_links: read_list(reader, except_links, "URL prefixes", read_prefix),
        scanner_window: scanner_window.unwrap_or(SCANNER_WINDOW_DEFAULT),
        utm: utm
            .and_then(|node| read_utm(reader, node))
            .unwrap_or_default(),
        consent: read_purpose(reader, consent?)?,
    })
}

fn read_list(
    reader: &mut Reader<'_, '_>,
    node: Option<&Node>,
    of: &str,
    read: fn(&mut Reader<'_, '_>, &Node) -> Option<String>,
) -> Vec<String> {
    let items = node.map(|node| reader.items(node, of)).unwrap_or_default();
    items.iter().filter_map(|item| read(reader, item)).collect()
}

fn read_domain(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let domain = reader.line(node)?;
    if !is_host(&domain) {
        let message = format!("`{domain}` is not a domain");
        let advice = "write a name such as `shop.example`, which includes its subdomains";
        reader.problems.error(node.span.clone(), message, advice);
    }
    Some(domain.to_ascii_lowercase())
}

fn read_prefix(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let prefix = reader.line(node)?;
    if host_of(&prefix).is_none() || prefix.contains('*') {
        let message = format!("`{prefix}` is not the beginning of a URL");
        let advice = "write a prefix without wildcards, such as `https://shop.example/reset`";
        reader.problems.error(node.span.clone(), message, advice);
    }
    Some(prefix)
}

fn read_utm(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Vec<(&'static str, String)>> {
    let mut fields = Fields::of(node, "`utm`", reader.problems)?;
    let nodes = UTM_NAMES.map(|name| Some((name, fields.take(name)?)));
    fields.finish(reader.problems);
    let parameters = nodes.into_iter().flatten().filter_map(|(name, node)| {
        let value = reader.line(node)?;
        let placeholders = TrackingPolicy::PLACEHOLDERS.iter();
        let rest = placeholders.fold(value.clone(), |rest, it| rest.replace(it, ""));
        if rest.contains(['{', '}']) {
            let message = format!("`{value}` has an unknown placeholder");
            let advice = format!("use {}", TrackingPolicy::PLACEHOLDERS.join(", "));
            reader.problems.error(node.span.clone(), message, advice);
        }
        Some((name, value))
    });
    Some(parameters.collect())
}
