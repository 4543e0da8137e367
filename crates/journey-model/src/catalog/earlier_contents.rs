//! Earlier versions of contents, for the instances that the newest version does not render for.

use std::sync::Arc;

use journey_content::{Content, Rendered, Variant, is_draft};
use journey_types::{Channel, ContentId, ContentVersion, Timestamp};

use super::Catalog;
use crate::limits::EARLIER_CONTENT_VERSIONS_MAX;

/// A content version that a later one has replaced.
#[derive(Debug, Clone)]
pub struct EarlierContent {
    /// The compiled version.
    pub content: Arc<Content>,
    /// When the next version was published.
    pub replaced_at: Timestamp,
}

impl EarlierContent {
    /// Adds this version to the earlier ones, which are ordered newest first. After a change of
    /// wording only, the successor renders wherever this version does, so this one is needed only
    /// for its `browser_url`.
    pub(super) fn keep(self, successor: &Content, earlier: &mut Vec<Self>) {
        let [old, new] = [&*self.content, successor].map(|content| {
            let channels = content.variants.iter();
            channels.flat_map(|(channel, all)| all.iter().map(move |it| (channel, logic_of(it))))
        });
        let is_linked = self.content.has_browser_link() && self.content.is_reproducible();
        if is_linked || !old.eq(new) || self.content.traits != successor.traits {
            earlier.insert(0, self);
            earlier.truncate(EARLIER_CONTENT_VERSIONS_MAX);
        }
    }
}

/// The audience of a variant, and the `{{ … }}` and `{% … %}` tags of its templates.
fn logic_of(variant: &Variant) -> ([&Option<String>; 3], Vec<&str>) {
    let tags = variant.fields.values().flat_map(|source| {
        [("{{", "}}"), ("{%", "%}")]
            .into_iter()
            .flat_map(move |(open, close)| {
                let rests = source.split(open).skip(1);
                rests.map(move |rest| rest.rsplit_once(close).map_or(rest, |(tag, _)| tag))
            })
    });
    let audience = [&variant.locale, &variant.tone, &variant.stage];
    (audience, tags.collect())
}

impl Catalog {
    /// The versions of a content that an instance may send, newest first: the newest version, and
    /// the retained ones that were replaced after the instance entered.
    pub fn contents_for<'c>(
        &'c self,
        id: &'c ContentId,
        entered_at: Timestamp,
    ) -> impl Iterator<Item = &'c Content> {
        // Looked up only when the newest version is not enough.
        let earlier = std::iter::once(id)
            .filter_map(move |id| self.earlier_contents.get(id))
            .flatten()
            .take_while(move |it| entered_at <= it.replaced_at)
            .map(|it| &it.content);
        let versions = self.contents.get(id).into_iter().chain(earlier);
        versions.map(Arc::as_ref)
    }

    /// The rendered fields of a text that a content version has written, which may be a draft. `None`
    /// if there is no text, or if the catalog no longer has the templates of the draft.
    #[must_use]
    pub fn expand(
        &self,
        id: &ContentId,
        version: ContentVersion,
        channel: &Channel,
        stored: &Rendered,
    ) -> Option<Rendered> {
        if !is_draft(stored) {
            return (!stored.is_empty()).then(|| stored.clone());
        }
        let content = self.content_version(id, version)?;
        content.expand(channel, stored).ok()
    }
}
