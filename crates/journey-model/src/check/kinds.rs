//! Checks contents and policies against the kinds that their channels have after the publish.

use std::ops::Range;

use journey_content::{Content, HTML, LAYOUT, MARKDOWN, MJML, Variant};
use journey_types::{Channel, ChannelKind};

use super::outlook::MergedView;
use super::{File, Part, Surroundings};
use crate::catalog::Catalog;
use crate::document::Document;
use crate::document::policy::Policies;
use crate::yaml::{NodeValue, field};

/// A channel with one of these words in its name uses a phone number for calls.
const CALL_WORDS: [&str; 3] = ["call", "phone", "voice"];

/// Rejects email formats on other channels, and warns about channels whose kind is unclear.
pub(super) fn check(files: &mut [File<'_>], published: &Catalog, surroundings: &Surroundings) {
    let outlook = MergedView::of(files, published);
    let (mut errors, mut warnings) = (Vec::new(), Vec::new());
    for (file_idx, file) in files.iter().enumerate() {
        for part in &file.parts {
            let unclear = if let Some(Document::Content(content)) = &part.document {
                let mut policies = Policies::default();
                for policy in outlook.policies_for(part.workspace.as_ref()) {
                    let channels = &policy.document.rules.channels;
                    policies.channels.extend(channels.clone());
                }
                let misplaced = misplaced_formats(part, &policies).into_iter();
                errors.extend(misplaced.map(|it| (file_idx, it)));
                unclear_variants(content, &policies, surroundings)
            } else if let Some(Document::Policy(policy)) = &part.document {
                unclear_phone_channels(&policy.rules)
            } else {
                continue;
            };
            warnings.extend(
                unclear
                    .into_iter()
                    .map(|it| (file_idx, part.id_span.clone(), it)),
            );
        }
    }
    for (file_idx, (span, field, channel)) in errors {
        let message = format!("`{field}` is only available on email channels");
        let advice = match ChannelKind::of_main_channel(&channel) {
            Some(_) => "write the text in `body`".to_owned(),
            None => format!(
                "write the text in `body`, or {}",
                fix(&channel, ChannelKind::Email)
            ),
        };
        files[file_idx].problems.error(span, message, advice);
    }
    for (file_idx, span, (channel, kind)) in warnings {
        let word = kind.word();
        let message = format!(
            "channel `{channel}` has no kind, so an opt-out from `{word}` does not cover it"
        );
        let advice = format!("{}, or else `kind: other`", fix(channel.as_str(), kind));
        files[file_idx].problems.warning(span, message, advice);
    }
}

fn fix(channel: &str, kind: ChannelKind) -> String {
    let word = kind.word();
    format!("set `channels: {{ {channel}: {{ kind: {word} }} }}` in a policy")
}

/// The place, the name and the channel of each email format in a variant of another kind.
fn misplaced_formats(
    part: &Part,
    policies: &Policies,
) -> Vec<(Range<usize>, &'static str, String)> {
    let Some(NodeValue::List(variants)) = field(&part.root, "variants").map(|it| &it.value) else {
        return Vec::new();
    };
    let misplaced = variants.iter().filter_map(|variant| {
        let NodeValue::Text(channel) = &field(variant, "channel")?.value else {
            return None;
        };
        let mut formats = [MARKDOWN, MJML, LAYOUT].into_iter();
        let (name, node) = formats.find_map(|it| Some((it, field(variant, it)?)))?;
        let is_email = policies.kind_of(channel) == ChannelKind::Email;
        (!is_email).then(|| (node.span.clone(), name, channel.clone()))
    });
    misplaced.collect()
}

/// The channels without a kind whose connector or variants suggest one, with that kind.
fn unclear_variants(
    content: &Content,
    policies: &Policies,
    surroundings: &Surroundings,
) -> Vec<(Channel, ChannelKind)> {
    let is_email = |it: &Variant| it.fields.contains_key("subject") && it.fields.contains_key(HTML);
    let unclear = content.variants.iter().filter_map(|(channel, variants)| {
        let of_variants = variants.iter().any(is_email).then_some(ChannelKind::Email);
        let of_connector = surroundings.connector_kinds.get(channel).copied();
        let kind = of_connector.or(of_variants)?;
        (!policies.has_kind(channel.as_str())).then(|| (channel.clone(), kind))
    });
    unclear.collect()
}

/// The channels without a kind that send to a phone number, and may thus be SMS.
fn unclear_phone_channels(policies: &Policies) -> Vec<(Channel, ChannelKind)> {
    let unclear = policies.channels.iter().filter(|(channel, rule)| {
        let is_for_calls = CALL_WORDS.iter().any(|it| channel.as_str().contains(it));
        rule.address_mentions("phone") && !is_for_calls && !policies.has_kind(channel.as_str())
    });
    let unclear = unclear.map(|(channel, _)| (channel.clone(), ChannelKind::Sms));
    unclear.collect()
}

#[cfg(test)]
mod tests;
