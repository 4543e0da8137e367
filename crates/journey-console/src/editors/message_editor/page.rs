//! The page of the editor: the fields of a variant beside its preview.

use journey_edit::{Value, document};
use journey_model::DocumentKind;
use journey_types::ChannelKind;
use maud::{Html, html};

use super::controls::{self, Control};
use super::format::{self, Format};
use super::preview::{Rendering, Subject};
use super::variants::{self, channel_name, text_of};
use super::visual::{self, Branding};
use super::{Selection, samples, templates, tools};
use crate::editors::drafts::{self, Editor, OpenDraft};
use crate::editors::published::kind_of;
use crate::marketing::broadcasts::wizard::{self, Step};
use crate::marketing::messages::headline::headline;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::assets;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::condition::{self, Suggestions};
use crate::widgets::ui::{field, select, tabs};

const CHANNELS: [&str; 3] = ["email", "sms", "push"];

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let draft = drafts::open(&app, &visit).await?;
    let mut selection = Selection::of(&visit);
    let content = document(&draft.text, "content", selection.content)?.value;
    // An undo can remove the selected variant.
    if selection.variant >= variants::all(&content).len() {
        selection.variant = 0;
    }
    let compiled = app
        .published
        .with_draft(&app.client, &app.memory, &draft.text)
        .await?;
    let subject = Subject {
        compiled: &compiled,
        content: &content,
        variant: variants::get(&content, selection.variant)?,
    };
    let rendering = Rendering::read(&app, subject, |name| visit.query(name)).await?;
    let suggestions = condition::suggestions(&app).await;
    let broadcast = wizard::sender_of(&draft.text, selection.content);
    let form = Form::new(&app, &visit, subject, rendering);
    let is_editable = form.is_editable;
    let main = html! {
        @match &broadcast {
            Some(broadcast) => { (wizard::header(&draft, broadcast, Step::Message, is_editable)) }
            None => { (drafts::toolbar(&draft, Editor::Message(selection.content), is_editable)) }
        }
        div { (variant_tabs(&content, selection, &visit)) }
        div #undo data-on-save {
            @if visit.query("undo") == draft.revision.to_string() { (undo_form(&draft, selection)) }
        }
        form.message-editor.halves.is-visual[form.is_visual()] id={ "message-" (selection.content) "-" (selection.variant) }
            method="post" action=(selection.url()) data-autosave="typing"
            data-preview=(selection.preview_url()) data-target="preview" {
            (drafts::revision_field(&draft))
            input type="hidden" name=(samples::CHECKSUM_FIELD) value=[form.sample_checksum.as_ref()];
            // Enter in a field presses the first button, which must not be a format.
            button hidden name="command" value="save" {}
            fieldset.panel.fields aria-label="Message" {
                (form.fields(&suggestions))
                @if is_editable {
                    div.actions {
                        button.first[broadcast.is_none()] name="command" value="save" { "Save" }
                        @if broadcast.is_some() {
                            button.first name="command" value="continue" { "Continue" }
                        }
                        span.hint.needs-script { "Changes are saved as you type." }
                    }
                    @if form.variant.get("mjml").is_some() { (templates::command()) }
                    (form.variant_commands(&suggestions))
                    (form.import_command())
                }
            }
            section.panel.fields aria-label="Preview" {
                h2 { "Preview" }
                @if is_editable { (customer_fields(&visit)) }
                div #preview { (form.rendering.view(&app.frames)) }
                @if is_editable { (test_fields(&visit)) }
            }
        }
        script src=(assets::MESSAGE.address()) type="module" {}
        script src=(assets::email_editor()) type="module" {}
    };
    let section = broadcast.map_or(Section::Drafts, |_| Section::Broadcasts);
    Ok(Page::new(section, "Edit message", main)
        .help("docs/journeys/console.md#message-editor")
        .wide())
}

/// Follows a command that has deleted text. A broadcast has no other button for the draft's undo.
fn undo_form(draft: &OpenDraft, selection: Selection<'_>) -> Html {
    html! { form.callout.actions method="post" action=(routes::draft_undo(&draft.id)) data-enhance {
        (drafts::revision_field(draft))
        input type="hidden" name="editor" value="message";
        input type="hidden" name="document" value=(selection.content);
        span { "The previous text was removed." }
        button { "Restore it" }
    } }
}

fn variant_tabs(content: &Value, selection: Selection<'_>, visit: &Visit) -> Html {
    let names: Vec<String> = variants::all(content)
        .iter()
        .map(variants::name_of)
        .collect();
    let kept = ["customer", "workspace", "traits", "to"].map(|name| (name, visit.query(name)));
    let links = names.iter().enumerate().map(|(variant, name)| {
        let target = Selection {
            variant,
            ..selection
        };
        let url = with_query(target.url(), &kept);
        (name.as_str(), url, variant == selection.variant)
    });
    html! { @if names.len() > 1 { (tabs("Variants", &links.collect::<Vec<_>>())) } }
}

/// The left half of the page.
struct Form<'f> {
    subject: Subject<'f>,
    /// The variant, or the design of a sample.
    variant: Value,
    sample_checksum: Option<String>,
    rendering: Rendering,
    kind: ChannelKind,
    format: Option<Format>,
    /// The format that the user chose, if the body cannot be converted to it.
    unconfirmed_format: Option<Format>,
    branding: Branding<'f>,
    is_editable: bool,
}

impl<'f> Form<'f> {
    fn new(app: &App, visit: &Visit, subject: Subject<'f>, rendering: Rendering) -> Self {
        let catalog = &subject.compiled.catalog;
        let workspace = text_of(subject.content, "workspace");
        let is_editable = visit.may_post(routes::MESSAGE_EDITOR);
        let view = Format::named(Selection::of(visit).view);
        let branding = Branding::of(app, catalog, subject.content);
        let mut variant = subject.variant.clone();
        let is_sample = is_editable
            && view != Some(format::MARKDOWN)
            && samples::is_sample(&variant)
            && format::VISUAL.apply(&mut variant, branding, false);
        Self {
            subject,
            rendering,
            kind: kind_of(catalog, &workspace, &text_of(subject.variant, "channel")),
            format: Format::of(&variant, view == Some(format::MJML) || !is_editable),
            unconfirmed_format: Format::named(visit.query("switch")),
            sample_checksum: is_sample.then(|| samples::checksum(&text_of(&variant, "mjml"))),
            variant,
            branding,
            is_editable,
        }
    }

    fn is_visual(&self) -> bool {
        self.format == Some(format::VISUAL)
    }

    fn fields(&self, suggestions: &Suggestions) -> Html {
        let (variant, kind) = (&self.variant, self.kind);
        let (body, advanced) = (
            controls::body_key(variant),
            controls::advanced(variant, kind),
        );
        let traits: Vec<&str> = suggestions
            .traits
            .iter()
            .map(|it| it.name.as_str())
            .collect();
        let is_used = |key: &str| variant.get(key).is_some();
        html! {
            @if let Some(request) = variant.get("request") {
                p.hint { "This message is an HTTP request. Edit it in the YAML of the draft." }
                p.letter { code { (request.to_string()) } }
            }
            @for control in controls::main(variant, kind).into_iter().filter(|it| !is_used("request") || is_used(it.key)) {
                @let has_tools = control.key == body && self.is_editable;
                @if has_tools && self.is_visual() {
                    details.needs-script {
                        summary { "Personalize the subject" }
                        (tools::variable_picker(&traits))
                    }
                }
                @if has_tools && kind == ChannelKind::Email {
                    (format::choice(self.format, self.unconfirmed_format))
                }
                @if has_tools && self.is_visual() {
                    (visual::editor(&self.control(control), self.branding, &traits, &suggestions.segments))
                } @else {
                    div.with-tools {
                        @if has_tools { (tools::formatting(body)) }
                        (self.control(control))
                    }
                    @if has_tools { (tools::variable_picker(&traits)) }
                }
            }
            @if !advanced.is_empty() {
                details open[is_used("layout") || advanced.iter().any(|it| is_used(it.key))] {
                    summary { "Layout and sender" }
                    div.fields {
                        @if body != "body" { (self.layout()) }
                        @for control in &advanced { div { (self.control(*control)) } }
                    }
                }
            }
        }
    }

    fn control(&self, Control { key, label, hint }: Control) -> Html {
        let text = text_of(&self.variant, key);
        let problems = format!("problems-{key}");
        let rows = match key {
            "markdown" | "mjml" | "html" => Some(12),
            "body" => Some(6),
            // A single-line input would drop the line breaks.
            _ => text.contains(['\n', '\r']).then_some(2),
        };
        let input = html! { @match rows {
            Some(rows) => {
                textarea.code[key == "html" || key == "mjml"] name=(key) rows=(rows) data-template
                    aria-describedby=(problems) { "\n" (text) }
            }
            None => {
                input name=(key) value=(text) autocomplete="off" data-template
                    aria-describedby=(problems);
            }
        } };
        html! { (field(label, hint, &input)) (self.problems(key)) }
    }

    fn problems(&self, key: &str) -> Html {
        html! { div id={ "problems-" (key) } aria-live="polite" {
            (self.rendering.problems_of(Some(key)))
        } }
    }

    fn layout(&self) -> Html {
        let variant = &self.variant;
        let mut options = match controls::body_key(variant) {
            "markdown" => vec![("", "Built-in"), ("none", "None")],
            "html" => vec![("", "None"), ("default", "Built-in")],
            _ => vec![("", "None")],
        };
        let documents = self.subject.compiled.documents.iter();
        let layouts = documents.filter(|it| it.kind == DocumentKind::Layout);
        options.extend(layouts.map(|it| (it.id.as_str(), it.id.as_str())));
        let layouts = select("layout", &options, &text_of(variant, "layout"));
        html! { div { (field("Layout", "", &layouts)) (self.problems("layout")) } }
    }

    fn variant_commands(&self, suggestions: &Suggestions) -> Html {
        let known = suggestions.channels.iter().map(String::as_str);
        let channels = CHANNELS.into_iter();
        let channels = channels.chain(known.filter(|it| !CHANNELS.contains(it)));
        let options: Vec<(&str, &str)> = channels.map(|it| (it, channel_name(it))).collect();
        let channel = text_of(&self.variant, "channel");
        let language =
            html! { input name="new_locale" autocomplete="off" data-enter="copy-variant"; };
        let hint = "A code such as de or pt-BR. Empty means all languages.";
        html! { details {
            summary { "Languages and channels" }
            div.fields {
                div.row {
                    (field("Language", hint, &language))
                    (field("Channel", "For an empty variant.", &select("new_channel", &options, &channel)))
                }
                div.actions {
                    button #copy-variant name="command" value="copy" { "Copy to language" }
                    button name="command" value="add" { "Add empty variant" }
                    @if variants::all(self.subject.content).len() > 1 {
                        button.danger name="command" value="remove" { "Remove this variant" }
                    }
                }
            }
        } }
    }

    fn import_command(&self) -> Html {
        let own_id = text_of(self.subject.content, "content");
        let others = self.subject.compiled.catalog.contents.values();
        let others = others.filter(|it| it.id.as_str() != own_id);
        let others: Vec<_> = others.map(|it| (it.id.as_str(), headline(it))).collect();
        html! { @if !others.is_empty() { details {
            summary { "Copy an existing message" }
            div.row.with-button {
                (field("Message to copy", "", &html! { select name="source" {
                    option value="" { "Choose a message" }
                    @for (id, headline) in &others { option value=(id) { (headline) " (" (id) ")" } }
                } }))
                button name="command" value="import" { "Replace all variants" }
            }
        } } }
    }
}

fn customer_fields(visit: &Visit) -> Html {
    let customer = html! {
        input name="customer" value=(visit.query("customer")) autocomplete="off"
            placeholder="Email or id of a customer";
    };
    let traits = html! {
        textarea name="traits" rows="3" spellcheck="false"
            placeholder="first_name: Ada\nentry.properties.order: 17" { "\n" (visit.query("traits")) }
    };
    let workspace = html! { input name="workspace" value=(visit.query("workspace")); };
    html! {
        @if visit.may_get(routes::CUSTOMERS) { (field("Preview as", "", &customer)) }
        details open[!visit.query("traits").is_empty()] {
            summary { "Test data" }
            div.fields {
                (field("Values", "One per line. They override the customer's traits.", &traits))
                (field("Customer's workspace", "", &workspace))
            }
        }
    }
}

fn test_fields(visit: &Visit) -> Html {
    let recipient = html! {
        input name="to" value=(visit.query("to")) placeholder="Email address or phone number"
            data-enter="send-test";
    };
    html! { div.row.with-button {
        (field("Test recipient", "", &recipient))
        button #send-test name="command" value="test" { "Send test" }
    } }
}
