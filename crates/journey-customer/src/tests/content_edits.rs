//! Content that is edited while a customer waits.

use std::sync::Arc;

use journey_model::{Catalog, PublishedDocument, Source, check};
use journey_types::{CatalogRevision, Timestamp};

use super::script::World;

const JOURNEY: &str = r#"
policy: house
caps: { news: { max: 1, per: 1d, then: digest, content: weekly } }
---
content: weekly
variants: [ { channel: email, subject: News, body: "{% for it in messages %}{{ it.body }}|{% endfor %}" } ]
---
journey: onboarding
entry: [ { event: signed_up } ]
reentry: { concurrent: 9 }
steps:
  wait: { delay: 1h, next: mail }
  mail: { message: { content: tips, channels: [email, push] } }
"#;
const NEEDS_PLAN: &str = "Tips for {{ entry.properties.plan }}";

/// A customer, and the documents with the times at which they were published.
struct Edited {
    world: World,
    documents: Vec<(PublishedDocument, Timestamp)>,
}

fn tips(body: &str) -> String {
    format!(
        "content: tips\nvariants: [ {{ channel: email, subject: Tips, body: '{body}' }}, {{ channel: push, body: '{body}' }} ]"
    )
}

impl Edited {
    /// The journey with or without its frequency cap.
    fn new(has_cap: bool) -> Self {
        let journey = JOURNEY.rsplit("---").next().filter(|_| !has_cap);
        let yaml = format!("{}---\n{}", journey.unwrap_or(JOURNEY), tips("Tips"));
        let (world, documents) = (World::new(&yaml), Vec::new());
        let mut edited = Self { world, documents };
        edited.publish(&yaml);
        edited
    }

    fn publish(&mut self, yaml: &str) {
        self.world.script("advance 1m");
        let report = check(&[Source::new("test.yaml", yaml)], &self.world.catalog);
        assert!(report.is_publishable(), "{}", report.render());
        for document in report.documents {
            let earlier = self.documents.iter().filter(|it| it.0.id == document.id);
            let version = u32::try_from(earlier.count()).unwrap() + 1;
            self.documents
                .push((document.published(version), self.world.now));
        }
        let documents: Vec<_> = self.documents.iter().map(|it| it.0.clone()).collect();
        let at = |document: &PublishedDocument| {
            self.documents
                .iter()
                .find(|it| it.0 == *document)
                .unwrap()
                .1
        };
        let revision = CatalogRevision::new(self.world.catalog.revision.get() + 1);
        self.world.catalog = Arc::new(Catalog::build_dated(revision, &documents, &at).unwrap());
        self.world.script("advance 1m");
    }

    /// The bodies of the queued messages.
    fn bodies(&self) -> Vec<String> {
        let texts = self.world.texts();
        texts.iter().map(|text| text["body"].clone()).collect()
    }

    fn assert_keeps(&self, version: u32) {
        let journal = self.world.journal();
        let note = format!("kept version {version} of content tips, because version");
        assert!(journal.contains(&note), "{journal}");
    }
}

#[test]
fn only_a_waiting_instance_that_cannot_render_the_new_content_keeps_the_old_one() {
    let mut edited = Edited::new(false);
    edited
        .world
        .script("event signed_up\n event signed_up plan=pro");
    edited.publish(&tips(NEEDS_PLAN));
    edited.world.script("event signed_up\n advance 2h");
    assert_eq!(edited.bodies(), ["Tips", "Tips for pro"]);
    edited.assert_keeps(1);
    assert!(edited.world.journal().contains("render_failed"));
}

#[test]
fn the_newest_wording_that_renders_is_kept_over_many_edits() {
    let mut edited = Edited::new(false);
    edited.world.script("event signed_up");
    edited.publish(&tips("Better tips"));
    for n in 0..12 {
        edited.publish(&tips(&format!("{NEEDS_PLAN} {n}")));
    }
    edited.world.script("advance 2h");
    assert_eq!(edited.bodies(), ["Better tips"]);
    edited.assert_keeps(2);
}

#[test]
fn a_fallback_channel_keeps_the_old_content() {
    let mut edited = Edited::new(false);
    edited
        .world
        .script("event signed_up\n advance 2h\n claim email");
    edited.publish(&tips(NEEDS_PLAN));
    edited.world.script("fail");
    assert_eq!(edited.bodies(), ["Tips"]);
    assert!(edited.world.journal().contains("granted on push"));
    edited.assert_keeps(1);
}

#[test]
fn a_digest_item_keeps_the_old_content() {
    let mut edited = Edited::new(true);
    edited
        .world
        .script("event signed_up\n advance 2h\n claim email\n ack");
    edited
        .world
        .script("event signed_up\n event signed_up plan=pro\n advance 2h");
    edited.publish(&tips(NEEDS_PLAN));
    edited.world.script("advance 1d");
    assert_eq!(edited.bodies(), ["Tips|Tips for pro|"]);
    edited.assert_keeps(1);
}

#[test]
fn a_queued_message_keeps_its_version_if_the_new_one_does_not_render() {
    let mut edited = Edited::new(false);
    edited.world.script("event signed_up\n advance 2h");
    edited.publish(&tips(NEEDS_PLAN));
    assert_eq!(edited.world.claim_text().unwrap()["body"], "Tips");
}
