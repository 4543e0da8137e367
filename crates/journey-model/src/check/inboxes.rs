//! Warns about content that would appear empty in an in-app inbox.

use std::collections::BTreeSet;

use super::File;
use super::policies::policies;
use crate::catalog::Catalog;
use crate::document::Document;

/// The fields of which an inbox shows at least one as text.
const TEXTS: [&str; 3] = ["title", "subject", "body"];

pub(super) fn warn_of_empty_messages(files: &mut [File<'_>], published: &Catalog) {
    let new = policies(files).flat_map(|it| &it.rules.channels);
    let new = new.filter(|(_, rule)| rule.inbox.is_some());
    let new: BTreeSet<_> = new.map(|(channel, _)| channel.clone()).collect();
    for file in files {
        for part in &file.parts {
            let Some(Document::Content(content)) = &part.document else {
                continue;
            };
            let rules = &published.around(part.workspace.as_ref()).policies.channels;
            for (channel, variants) in &content.variants {
                let is_inbox = new.contains(channel)
                    || rules.get(channel).is_some_and(|it| it.inbox.is_some());
                let mut fields = variants.iter().map(|it| &it.fields);
                if is_inbox && fields.any(|it| TEXTS.iter().all(|name| !it.contains_key(*name))) {
                    let message = format!(
                        "a variant for the inbox channel `{channel}` has no `title` and no `body`"
                    );
                    let advice = "add one of them; an inbox shows plain text and ignores `html`";
                    file.problems.warning(part.id_span.clone(), message, advice);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{Catalog, Source, check};

    #[test]
    fn only_an_inbox_variant_without_text_gets_a_warning() {
        for (rule, variant, is_warned) in [
            ("{ inbox: {} }", "html: <p>Hi</p>", true),
            ("{ inbox: {} }", "body: Hi", false),
            ("{}", "html: <p>Hi</p>", false),
        ] {
            let yaml = format!(
                "policy: p\nchannels: {{ in_app: {rule} }}\n---\n\
                 content: c\nvariants: [ {{ channel: in_app, {variant} }} ]"
            );
            let report = check(&[Source::new("a.yaml", &yaml)], &Catalog::default()).render();
            assert_eq!(report.contains("inbox channel"), is_warned, "{report}");
        }
    }
}
