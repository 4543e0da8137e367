//! Reads the `tracking` section of a policy.

use journey_types::TimeSpan;

use super::{TrackingPolicy, host_of, is_host};
use crate::document::policy::names::read_email_scope;
use crate::document::policy::purposes::read_purpose;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// Security gateways fetch links while they accept an email, and few people react this fast.
const SCANNER_WINDOW_DEFAULT: TimeSpan = TimeSpan::from_secs(10);

const UTM_NAMES: [&str; 5] = ["source", "medium", "campaign", "content", "term"];

/// Invalid fields are reported, which makes the caller discard the whole policy.
pub(in crate::document::policy) fn read_tracking(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<TrackingPolicy> {
    let mut fields = Fields::of(node, "`tracking`", reader.problems)?;
    let consent = fields.require("consent", reader.problems);
    let scope = read_email_scope(reader, &mut fields);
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
        let ascii = idna::domain_to_ascii(&domain).ok().filter(|it| is_host(it));
        let name = ascii.map_or("a name such as `shop.example`".to_owned(), |it| {
            format!("`{it}`")
        });
        let advice = format!("write {name}, which includes its subdomains");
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
