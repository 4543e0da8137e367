//! Saved templates of the visual editor.
//!
//! A template is a content document with the id `template/NAME`, in a draft or published. It is
//! therefore edited, shared, backed up and deleted like any other message.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use journey_edit::{Value, append, documents, id_from_title};
use journey_types::limits::AUTHORED_ID_SIZE_BYTES_MAX;
use maud::{Html, html};
use serde_json::json;

use super::variants::{self, text_of};
use crate::editors::drafts;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::widgets::ui::field;

const PREFIX: &str = "template/";

/// The MJML of each template by name. A draft takes precedence over the published version.
pub(super) async fn list(State(app): State<App>) -> Result<impl IntoResponse, Fault> {
    let (published, drafts) = (
        app.published.compiled(&app.client).await?,
        drafts::all(&app).await?,
    );
    let published = published.documents.iter().map(|it| &*it.source);
    let texts = published.chain(drafts.iter().map(|it| &*it.text));
    let texts = texts.filter(|it| it.contains(PREFIX));
    let mut templates = BTreeMap::new();
    for document in texts.flat_map(|it| documents(it).unwrap_or_default()) {
        let mjml = variants::all(&document.value)
            .iter()
            .find_map(|it| it.get("mjml"));
        if let Some((name, mjml)) = document.id.strip_prefix(PREFIX).zip(mjml) {
            templates.insert(name.to_owned(), mjml.scalar_text());
        }
    }
    Ok((
        [(CONTENT_TYPE, "application/json")],
        json!(templates).to_string(),
    ))
}

/// Copies a variant to a new draft. Returns the confirmation, or the reason why nothing was saved.
pub(super) async fn save(
    app: &App,
    name: &str,
    content: &Value,
    variant: &Value,
) -> Result<Result<String, String>, Fault> {
    if name.is_empty() || text_of(variant, "mjml").trim().is_empty() {
        return Ok(Err("A template needs a name and a body.".to_owned()));
    }
    let taken = drafts::taken_ids(app, "content").await?;
    let mut name = id_from_title(name, |_| false);
    // Leaves room for the prefix, and for a suffix such as `_12`.
    name.truncate(AUTHORED_ID_SIZE_BYTES_MAX - PREFIX.len() - "_1234".len());
    let name = id_from_title(&name, |it| taken.contains(&format!("{PREFIX}{it}")));
    let mut template = Value::map([("content", format!("{PREFIX}{name}").into())]);
    if let Some(workspace) = content.get("workspace") {
        template.set("workspace", workspace.clone());
    }
    let mut variant = variant.clone();
    for key in ["locale", "tone", "stage"] {
        variant.remove(key);
    }
    template.set("variants", vec![variant].into());
    drafts::create(app, append("", &template)?).await?;
    Ok(Ok(format!(
        "Template saved. To change or delete it, open {PREFIX}{name} in Drafts."
    )))
}

/// The controls that save a template.
pub(super) fn command() -> Html {
    let name = html! { input name="template_name" autocomplete="off" data-enter="save-template"; };
    html! { details {
        summary { "Save as template" }
        div.row.with-button {
            (field("Template name", "", &name))
            button #save-template name="command" value="template" { "Save template" }
        }
    } }
}
