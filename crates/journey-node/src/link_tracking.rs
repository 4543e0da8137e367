//! Adds open tracking, click tracking and UTM parameters to an email at dispatch.

mod links;

use std::collections::{BTreeMap, BTreeSet};

use journey_content::{Composed, Composition, RewriteLink};
use journey_customer::messaging::engagement::is_email;
use journey_model::{Catalog, TrackingPolicy};
use journey_partition::Dispatch;
use journey_types::{Link, LinkKind, percent_encode};

use crate::link_keys::LinkKeys;
use crate::node::Node;

/// Maximum size of a tracked link's target. Base64 adds a third, and many mail clients and proxies
/// cut URLs at 4 KiB or less. A longer link is not tracked.
const TARGET_SIZE_BYTES_MAX: usize = 2_000;

/// Composes a message, and applies the workspace's tracking policy to it.
pub(crate) fn compose(
    node: &Node,
    catalog: &Catalog,
    dispatch: &Dispatch,
    message: Composition<'_>,
    message_token: Option<&str>,
) -> Composed {
    let (policies, row) = (&catalog.policies, &dispatch.row);
    let policy = policies.tracking.as_deref();
    let policy = policy.filter(|policy| {
        is_email(row, policies) && policy.scope.covers(&row.purpose, &row.journey)
    });
    let (Some(policy), Some(public_url), Some(message_token), Some(body)) =
        (policy, node.public_url(), message_token, row.message())
    else {
        return catalog.compose_with(message, None);
    };
    let tracker = Tracker {
        policy,
        may_track: dispatch.may_track,
        public_url: &public_url,
        keys: &node.link_keys(),
        message_token,
        placeholders: [
            row.journey.as_str(),
            row.step.as_str(),
            body.content.as_str(),
        ],
    };
    tracker.apply(|rewrite| catalog.compose_with(message, Some(rewrite)))
}

/// The tracking of one email.
struct Tracker<'a> {
    policy: &'a TrackingPolicy,
    /// Without consent, links get only the UTM parameters, which identify nobody.
    may_track: bool,
    public_url: &'a str,
    keys: &'a LinkKeys,
    message_token: &'a str,
    /// The values of [`TrackingPolicy::PLACEHOLDERS`].
    placeholders: [&'a str; 3],
}

impl Tracker<'_> {
    /// `compose` passes the links of the HTML part to its argument.
    fn apply(&self, compose: impl FnOnce(RewriteLink<'_>) -> Composed) -> Composed {
        // Each URL is signed once. A link that is exempt in the HTML part is exempt in the text part.
        let (mut replacements, mut exempt) = (BTreeMap::new(), BTreeSet::new());
        let mut composed = compose(&mut |url, is_exempt| {
            if is_exempt {
                exempt.insert(url.to_owned());
                return None;
            }
            let replacement = replacements.entry(url.to_owned());
            replacement.or_insert_with(|| self.rewrite(url)).clone()
        });
        let fields = &mut composed.fields;
        // If the author wrote `body` as HTML, the generated text part is in `text`.
        let is_body_html = fields.contains_key("text") && !fields.contains_key("html");
        let (html_field, text_field) = if is_body_html {
            ("body", "text")
        } else {
            ("html", "body")
        };
        let has_pixel = self.may_track && self.policy.opens;
        if let Some(html) = fields.get_mut(html_field).filter(|_| has_pixel) {
            links::add_pixel(html, &self.url(LinkKind::Open, String::new()));
        }
        if let Some(text) = fields.get_mut(text_field) {
            *text = links::rewrite_text(text, |url| {
                let known = replacements.get(url).cloned();
                let replacement = known.unwrap_or_else(|| self.rewrite(url));
                replacement.filter(|_| !exempt.contains(url))
            });
        }
        composed
    }

    /// The replacement of a link, or `None` if the link stays as it is.
    fn rewrite(&self, url: &str) -> Option<String> {
        let own_path = url.strip_prefix(self.public_url);
        if !self.policy.covers_link(url)
            || own_path.is_some_and(|it| it.starts_with("/m/"))
            || url.contains(char::is_control)
        {
            return None;
        }
        let target = self.with_utm(url);
        let redirect = ascii_url(&target);
        if self.may_track && self.policy.clicks && redirect.len() <= TARGET_SIZE_BYTES_MAX {
            return Some(self.url(LinkKind::Click, redirect));
        }
        (target != url).then_some(target)
    }

    /// Adds the UTM parameters that the URL does not have yet.
    fn with_utm(&self, url: &str) -> String {
        let (before, fragment) = url.split_at(url.find('#').unwrap_or(url.len()));
        let query = before.split_once('?').map_or("", |(_, query)| query);
        let mut target = before.to_owned();
        for (name, value) in &self.policy.utm {
            let name = format!("utm_{name}");
            if form_urlencoded::parse(query.as_bytes()).any(|(present, _)| present == name) {
                continue;
            }
            let placeholders = TrackingPolicy::PLACEHOLDERS.iter().zip(self.placeholders);
            let value = placeholders.fold(value.clone(), |it, (from, to)| it.replace(from, to));
            let separator = match target.contains('?') {
                false => "?",
                true if target.ends_with(['?', '&']) => "",
                true => "&",
            };
            target.extend([separator, &name, "=", &percent_encode(&value)]);
        }
        target + fragment
    }

    fn url(&self, kind: LinkKind, payload: String) -> String {
        let link = Link {
            kind,
            message_token: self.message_token.to_owned(),
            payload,
        };
        format!("{}{}", self.public_url, self.keys.sign(&link))
    }
}

/// Percent-encodes spaces and non-ASCII characters, which a `Location` header cannot contain.
fn ascii_url(url: &str) -> String {
    let mut ascii = String::with_capacity(url.len());
    for character in url.chars() {
        if character.is_ascii_graphic() {
            ascii.push(character)
        } else {
            ascii.push_str(&percent_encode(character.encode_utf8(&mut [0; 4])))
        }
    }
    ascii
}

#[cfg(test)]
mod tests;
