//! Checks and renders one variant, whether or not the rest of its draft is valid.

use journey_client::Client;
use journey_client::wire::{FindCustomersRequest, GetCustomerRequest};
use journey_content::Content;
use journey_dry_run::{Compiled, Preview, PreviewReader};
use journey_edit::Value;
use journey_model::{Diagnostic, DocumentKind, Severity, Source, check};
use journey_types::sms::{TEMPLATE_ID, VARIABLE_PREFIX};
use journey_types::{ChannelKind, ContentId};
use maud::{Html, html};
use tokio::task::spawn_blocking;

use super::controls::EDITABLE;
use super::variants::text_of;
use crate::editors::yaml::example::Example;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::PREVIEW_MEMORY_BYTES;
use crate::widgets::email::{self, Frames};
use crate::widgets::prose::prose;

/// The variant is checked under this id, because on its own it may not fit the published journeys.
const SCRATCH_ID: &str = "message_editor/preview";

/// An error or a warning in a template.
#[derive(Debug)]
pub(super) struct Problem {
    /// `None` if it concerns the whole variant.
    pub(super) field: Option<&'static str>,
    pub(super) is_error: bool,
    pub(super) text: String,
}

/// A variant as one customer would get it.
#[derive(Debug, Default)]
pub(crate) struct Rendering {
    /// `None` if a template has an error.
    pub(super) preview: Option<Preview>,
    pub(super) problems: Vec<Problem>,
    /// Why the chosen customer is not shown.
    pub(super) customer_error: Option<String>,
}

/// A variant with the documents that it can refer to.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Subject<'s> {
    /// The published documents, and those of the draft.
    pub(crate) compiled: &'s Compiled,
    pub(crate) content: &'s Value,
    pub(crate) variant: &'s Value,
}

impl Rendering {
    /// `field` returns the fields `customer`, `workspace` and `traits` of a form or a query.
    pub(crate) async fn read<'v>(
        app: &App,
        subject: Subject<'_>,
        field: impl Fn(&str) -> &'v str + Send + Sync,
    ) -> Result<Self, Fault> {
        let workspace = match field("workspace").trim() {
            "" => text_of(subject.content, "workspace"),
            chosen => chosen.to_owned(),
        };
        let customer = customer_id(&app.client, &workspace, field("customer").trim()).await;
        let example = Example::read(|name| match name {
            "workspace" => workspace.as_str(),
            "customer" => customer.as_str(),
            other => field(other),
        });
        let (mut reader, customer_error) = example.reader(&app.client).await;
        reader.public_url.clone_from(&app.public_url);
        let compiled = subject.compiled.clone();
        let (content, mut variant) = (subject.content.clone(), subject.variant.clone());
        if !customer.is_empty() {
            fill_in_segments(&app.client, &reader, &mut variant).await;
        }
        let memory = app.memory.admit_call(PREVIEW_MEMORY_BYTES, false).await?;
        let rendering = spawn_blocking(move || {
            let _memory = memory;
            let (compiled, content, variant) = (&compiled, &content, &variant);
            let subject = Subject {
                compiled,
                content,
                variant,
            };
            Self::of(subject, &reader)
        });
        let rendering = rendering.await;
        Ok(Self {
            customer_error,
            ..rendering.map_err(|error| Fault::bad_request(error.to_string()))?
        })
    }

    pub(super) fn of(subject: Subject<'_>, reader: &PreviewReader) -> Self {
        let (source, places) = scratch_document(subject);
        let catalog = &subject.compiled.catalog;
        let report = check(&[Source::new("message", source)], catalog);
        let problems = report.diagnostics.iter();
        let problems = problems.filter_map(|it| problem(it, &places)).collect();
        let compile = || {
            let documents = subject.compiled.documents.iter();
            let partials = documents.filter(|it| it.kind == DocumentKind::Partial);
            let scratch = report.documents.first()?.clone().published(1);
            let alone = Compiled::of(partials.cloned().chain([scratch]).collect()).ok()?;
            let mut content = Content::clone(alone.catalog.contents.values().next()?);
            content.id = ContentId::new(text_of(subject.content, "content")).ok()?;
            Some(content)
        };
        let content = report.is_publishable().then(compile).flatten();
        Self {
            preview: content.and_then(|content| reader.previews(&content, catalog).pop()),
            problems,
            customer_error: None,
        }
    }

    /// The errors and warnings of one field, or for `None` of the whole variant.
    pub(super) fn problems_of(&self, field: Option<&str>) -> Html {
        html! { @for problem in self.problems.iter().filter(|it| it.field == field) {
            p.problem.bad[problem.is_error].warn[!problem.is_error] { (sentence(&problem.text)) }
        } }
    }

    /// The message, or the reason why there is none.
    pub(crate) fn view(&self, frames: &Frames) -> Html {
        html! {
            div role="status" {
                @if let Some(error) = &self.customer_error { p.callout.warn { (sentence(error)) } }
                (self.problems_of(None))
                @if self.preview.is_none() {
                    p.callout.bad { "There is no preview, because the message has an error." }
                }
                @if let Some(error) = self.preview.as_ref().and_then(|it| it.error.as_ref()) {
                    p.callout.warn {
                        "This customer would not get the message: " (prose(error))
                        ". Give the variable a fallback, or preview with other data."
                    }
                }
            }
            div { @if let Some(preview) = &self.preview { (message(preview, frames)) } }
        }
    }
}

fn message(preview: &Preview, frames: &Frames) -> Html {
    let Some(fields) = &preview.composed else {
        return html! {};
    };
    if preview.kind == ChannelKind::Email {
        return email::composed(fields, frames, "preview");
    }
    if journey_content::has_request(fields) {
        return html! { div.bubble { (crate::editors::yaml::messages::fields(fields.iter())) } };
    }
    let field = |name: &str| fields.get(name).map_or("", String::as_str);
    html! {
        div.bubble {
            @if !field("title").is_empty() { p.letter { strong { (field("title")) } } }
            p.letter { (field("body")) }
            @for name in ["link", "image"].into_iter().filter(|it| !field(it).is_empty()) {
                p.letter.quiet { (field(name)) }
            }
            @if !field(TEMPLATE_ID).is_empty() { p.letter { "Template " (field(TEMPLATE_ID)) } }
            @for (name, value) in fields {
                @if let Some(name) = name.strip_prefix(VARIABLE_PREFIX) {
                    p.letter.quiet { (name) ": " (value) }
                }
            }
        }
        @if let Some(length) = preview.sms { p.hint { (length.to_string()) } }
    }
}

/// Resolves an email address or a phone number. Anything else is taken as an id.
async fn customer_id(client: &Client, workspace: &str, query: &str) -> String {
    if query.is_empty() {
        return String::new();
    }
    let request = FindCustomersRequest {
        workspace: workspace.to_owned(),
        query: query.to_owned(),
    };
    let found = client.find_customers(request).await.unwrap_or_default();
    let first = found.customers.into_iter().next();
    first.map_or_else(|| query.to_owned(), |customer| customer.customer_id)
}

/// A [`PreviewReader`] has no segments, so the conditions of a design get them as a literal.
async fn fill_in_segments(client: &Client, reader: &PreviewReader, variant: &mut Value) {
    const TEST: &str = " in customer.segments %}";
    let mjml = text_of(variant, "mjml");
    if !mjml.contains(TEST) {
        return;
    }
    let request = GetCustomerRequest {
        workspace: reader.workspace.to_string(),
        customer_id: reader.id.to_string(),
        ..Default::default()
    };
    // The preview already shows why a customer cannot be read.
    let found = client.get_customer(request).await.unwrap_or_default();
    let segments = serde_json::json!(found.customer.unwrap_or_default().segments);
    let filled = mjml.replace(TEST, &format!(" in {segments} %}}"));
    variant.set("mjml", filled.into());
}

/// A field, and a line of its template. The line is 0 where it is unknown.
type Place = (&'static str, usize);

/// A content with only this variant, and the place of each of its lines in the form.
fn scratch_document(subject: Subject<'_>) -> (String, Vec<Option<Place>>) {
    let quoted = |indent: &str, map: &Value, key: &str| {
        let quoted = serde_json::Value::from(map.get(key)?.scalar_text());
        Some(format!("{indent}{key}: {quoted}\n"))
    };
    let head = [
        Some(format!("content: {SCRATCH_ID}\n")),
        quoted("", subject.content, "workspace"),
        Some("variants:\n".to_owned()),
        quoted("- ", subject.variant, "channel"),
        quoted("  ", subject.variant, "locale"),
    ];
    let mut lines: Vec<_> = head.into_iter().flatten().map(|it| (it, None)).collect();
    for key in EDITABLE {
        let text = text_of(subject.variant, key);
        let needs_escape = |it: char| it.is_control() && it != '\n' && it != '\t';
        if !text.trim().contains('\n') || text.contains(needs_escape) {
            lines.extend(quoted("  ", subject.variant, key).map(|it| (it, Some((key, 0)))));
            continue;
        }
        // A diagnostic has an exact position only in a block scalar.
        let chomping = if text.ends_with('\n') { '+' } else { '-' };
        lines.push((format!("  {key}: |2{chomping}\n"), Some((key, 0))));
        let numbered = text.lines().zip(1..);
        lines.extend(numbered.map(|(line, n)| (format!("    {line}\n"), Some((key, n)))));
    }
    if let Some(variables) = subject.variant.get("variables") {
        let json = |text: String| serde_json::Value::from(text);
        let entries = variables.entries().iter();
        let entries = entries.map(|(name, it)| (name.clone(), json(it.scalar_text())));
        let variables = serde_json::Value::Object(entries.collect());
        lines.push((format!("  variables: {variables}\n"), None));
    }
    let request = subject.variant.get("request");
    lines.extend(request.map(|it| (format!("  request: {it}\n"), None)));
    lines.into_iter().unzip()
}

/// Drops the warnings about the scratch document as a whole.
fn problem(diagnostic: &Diagnostic, places: &[Option<Place>]) -> Option<Problem> {
    let line_idx = (diagnostic.line as usize).saturating_sub(1);
    let place = places.get(line_idx).copied().flatten();
    let is_error = diagnostic.severity == Severity::Error;
    let mut text = match place {
        Some((_, line @ 1..)) => format!("Line {line}: {}", diagnostic.message),
        _ => diagnostic.message.clone(),
    };
    text.extend(diagnostic.suggestion.iter().map(|it| format!("; {it}")));
    (is_error || place.is_some()).then_some(Problem {
        field: place.map(|(field, _)| field),
        is_error,
        text,
    })
}

/// A diagnostic with a capital letter, unless it starts with a name in backticks.
pub(crate) fn sentence(text: &str) -> Html {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    prose(&text)
}
