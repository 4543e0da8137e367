//! The page itself: the text on one side, what it means on the other.
//!
//! What changes with the text lies in parts of their own, which the script renews one by one.

use maud::{Html, html};

use super::Written;
use super::meaning::Meaning;
use super::test_send::TestSend;
use crate::editors::drafts::{self, Editor};
use crate::routes;
use crate::shell::assets;
use crate::shell::page::{Page, Section};

/// Everything that is shown.
#[derive(Clone, Copy)]
pub(super) struct WriteLayout<'s> {
    /// What was opened, `journey:hello`; empty: nothing that is published.
    pub(super) name: &'s str,
    pub(super) written: &'s Written,
    pub(super) meaning: &'s Meaning,
    pub(super) may_check: bool,
    pub(super) may_save: bool,
    pub(super) may_test: bool,
}

const AFTER_MENDING: &str = "Shown when there are no errors.";
const AFTER_READING: &str = "Shown when a journey can be parsed.";

impl WriteLayout<'_> {
    pub(super) fn page(self) -> Page {
        let Written {
            draft,
            said,
            simulated,
            stored,
        } = self.written;
        let url = self.written.url(routes::YAML, routes::draft_yaml);
        let conflict = stored.as_ref().and_then(|it| it.conflict.as_ref());
        let revision = stored.as_ref().map(|it| it.draft.revision);
        let main = html! {
            @match stored {
                Some(stored) => {
                    @let toolbar = drafts::toolbar(&stored.draft, Editor::Yaml, self.may_save);
                    (part("toolbar", Some(&toolbar), ""))
                },
                None => h1 { "Editor" },
            }
            form #write method="post" action=(url) enctype="multipart/form-data"
                data-draft=(self.name) data-saves[stored.is_some() && self.may_save] {
                @if let Some(revision) = revision { input type="hidden" name="revision" value=(revision); }
                div.text {
                    @if self.may_check { (part("publishing", Some(&self.buttons()), "")) }
                    (part("conflict", Some(&conflict.cloned().unwrap_or_default()), ""))
                    (part("said", said.as_ref(), ""))
                    label for="text" { "YAML documents" }
                    // With autocomplete, the back button would restore an older text, and the script would save it.
                    textarea #text name="text" autocomplete="off" spellcheck="false" autocapitalize="off" rows="32" {
                        // Browsers drop a line end that follows the tag.
                        "\n" (draft.text)
                    }
                    input type="hidden" name="seen" value=(draft.seen);
                }
                div.meaning {
                    h2 { "Problems" }
                    (part("findings", Some(&self.meaning.findings), ""))
                    @if self.may_check {
                        h2 { "Message previews" }
                        (self.example())
                        (part("messages", self.meaning.messages.as_ref(), AFTER_MENDING))
                        h2 { "Tests" }
                        (part("tests", self.meaning.tests.as_ref(), AFTER_MENDING))
                    }
                    h2 { "Diagram" }
                    (part("pictures", self.meaning.pictures.as_ref(), AFTER_READING))
                    @if self.may_check {
                        h2 { "Simulation" }
                        (events(&self.written.url(routes::YAML_SIMULATE, routes::draft_yaml_simulate)))
                        (part("simulated", simulated.as_ref(), ""))
                    }
                }
            }
            script src=(assets::EDITOR.address()) type="module" {}
        };
        match stored {
            Some(stored) => Page::new(Section::Drafts, drafts::name_of(&stored.draft), main)
                .help("docs/language/language.md")
                .wide(),
            None => Page::new(Section::Journeys, "Editor", main).help("docs/language/language.md"),
        }
    }

    fn buttons(self) -> Html {
        if self.written.stored.is_some() {
            return html! { button.no-script { @if self.may_save { "Save" } @else { "Validate" } } };
        }
        html! {
            button { "Validate" } " "
            @if self.may_save {
                button.first formaction=(routes::YAML_REVIEW) { "Review and publish" }
            } @else {
                span.quiet {
                    "To publish, run " code { "journeyctl console" }
                    " and open its sign-in link in this browser."
                }
            }
        }
    }

    /// Whom the messages are shown for.
    fn example(self) -> Html {
        let example = &self.written.draft.example;
        html! {
            details.example open[!example.customer.is_empty() || !example.traits.is_empty()] {
                summary { "Preview as customer" }
                (example.fields())
            }
            @if self.may_test { (TestSend::recipient_field(&self.written.draft.test.to)) }
        }
    }
}

fn events(url: &str) -> Html {
    html! {
        p {
            "Replay recorded events through the journeys in the editor. Upload JSON Lines, "
            "a JSON array, XES, or a table with a " code { "map" }
            " document in the editor. The file can be up to 16 MiB and gzip-compressed."
        }
        p {
            label { "Event file " input type="file" name="events"; } " "
            button formaction=(url) { "Simulate" }
        }
    }
}

/// A part that the script renews. Without news it keeps there what it shows, as being of an earlier
/// text; where it shows nothing yet, it says what will be there.
fn part(id: &str, news: Option<&Html>, meanwhile: &str) -> Html {
    html! {
        div id=(id) data-part data-waits[news.is_none()] {
            @match news {
                Some(news) => (news),
                None if meanwhile.is_empty() => {},
                None => p.quiet { (meanwhile) },
            }
        }
    }
}
