//! The page of the editor: the text on one side, and the results on the other.
//!
//! Each result is a separate part, which the script replaces.

use maud::{Html, html};

use super::Written;
use super::analysis::Analysis;
use super::test_send::TestSend;
use crate::editors::drafts::{self, Editor};
use crate::routes;
use crate::shell::assets;
use crate::shell::page::{Page, Section};

#[derive(Clone, Copy)]
pub(super) struct EditorPage<'s> {
    /// The opened document, such as `journey:hello`. Empty for a new text.
    pub(super) name: &'s str,
    pub(super) written: &'s Written,
    pub(super) analysis: &'s Analysis,
    pub(super) may_check: bool,
    pub(super) may_save: bool,
    pub(super) may_test: bool,
    pub(super) may_read_customers: bool,
}

const NEEDS_VALID_TEXT: &str = "Shown when there are no errors.";
const NEEDS_JOURNEY: &str = "Shown when a journey can be parsed.";

impl EditorPage<'_> {
    pub(super) fn page(self) -> Page {
        let Written {
            draft,
            outcome,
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
                    (part("said", outcome.as_ref(), ""))
                    label for="text" { "YAML documents" }
                    // With autocomplete, the back button would restore an older text, and the script would save it.
                    textarea #text name="text" autocomplete="off" spellcheck="false" autocapitalize="off" rows="32" {
                        // Browsers drop a line break that follows the tag.
                        "\n" (draft.text)
                    }
                    input type="hidden" name="seen" value=(draft.seen);
                }
                div.meaning {
                    h2 { "Problems" }
                    (part("findings", Some(&self.analysis.findings), ""))
                    @if self.may_check {
                        h2 { "Message previews" }
                        (self.example())
                        (part("messages", self.analysis.messages.as_ref(), NEEDS_VALID_TEXT))
                        h2 { "Tests" }
                        (part("tests", self.analysis.tests.as_ref(), NEEDS_VALID_TEXT))
                    }
                    h2 { "Diagram" }
                    (part("pictures", self.analysis.diagrams.as_ref(), NEEDS_JOURNEY))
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

    /// The fields that choose the customer for the previews.
    fn example(self) -> Html {
        let example = &self.written.draft.example;
        html! {
            details.example open[!example.customer.is_empty() || !example.traits.is_empty()] {
                summary { "Preview as customer" }
                (example.fields(self.may_read_customers))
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

/// A part that the script replaces. Without `content`, the script keeps the previous content and
/// marks it as outdated, and a new page shows `placeholder`.
fn part(id: &str, content: Option<&Html>, placeholder: &str) -> Html {
    html! {
        div id=(id) data-part data-waits[content.is_none()] {
            @match content {
                Some(content) => (content),
                None if placeholder.is_empty() => {},
                None => p.quiet { (placeholder) },
            }
        }
    }
}
