//! The HTML of a form and of its confirmation page.

use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use data_encoding::BASE64;
use journey_model::{Catalog, FormRow, SignupForm};
use journey_node::node::Node;
use maud::{Html, html};
use ring::digest::{SHA256, digest};

use super::Inputs;
use super::proof_of_work::{CHALLENGE, NONCE, SCRIPT};
use super::signup::{
    REVISION, Signup, TIMEZONE, field_input, read_address, read_field, read_purposes, topic_input,
};
use crate::limits::{FORM_ADDRESS_SIZE_BYTES_MAX, FORM_PROOF_BITS, FORM_VALUE_CHARS_MAX};
use crate::links::page::Page;

const ZONE_SCRIPT: &str = include_str!("zone.js");

/// The pages of one version of a form.
pub(super) struct View<'v> {
    pub(super) form: &'v SignupForm,
    page: Page<'v>,
}

impl<'v> View<'v> {
    pub(super) fn new(
        node: &Node,
        catalog: &'v Catalog,
        form: &'v SignupForm,
        headers: &'v HeaderMap,
    ) -> Self {
        let page = Page::new(node, Some(catalog.within(&form.workspace)), None, headers);
        Self { form, page }
    }

    /// The form's own label for a topic, or else the topic's label in the visitor's language.
    pub(super) fn label(&self, topic: &FormRow) -> String {
        if topic.label.is_empty() {
            self.page.label(&topic.name)
        } else {
            topic.label.clone()
        }
    }

    /// The form, which any site can show in a frame. After an error, it keeps the visitor's input
    /// and marks the invalid fields.
    pub(super) fn inputs(&self, status: StatusCode, inputs: &Inputs, challenge: &str) -> Response {
        let (form, words) = (self.form, self.page.words);
        let email = kept_input(inputs, SignupForm::EMAIL, FORM_ADDRESS_SIZE_BYTES_MAX);
        let is_unavailable = status == StatusCode::TOO_MANY_REQUESTS || status.is_server_error();
        let is_rejected = status == StatusCode::BAD_REQUEST;
        let invalid = |is_invalid: bool| (is_rejected && is_invalid).then_some("true");
        let content = html! {
            @if is_rejected { p.saved role="alert" { (words.check_entries) } }
            @if is_unavailable { p.saved role="alert" { (words.unavailable) } }
            form.signup method="post" data-bits=(FORM_PROOF_BITS) {
                input type="hidden" name=(REVISION) value=(form.revision);
                label.field {
                    (words.email) span aria-hidden="true" { " *" }
                    input type="email" name=(SignupForm::EMAIL) value=[email]
                        maxlength=(FORM_ADDRESS_SIZE_BYTES_MAX) autocomplete="email" required
                        aria-invalid=[invalid(read_address(inputs).is_none())];
                }
                @for field in &form.fields { @let name = field_input(field); label.field {
                    (field.label) @if field.is_required { span aria-hidden="true" { " *" } }
                    input name=(name) value=[kept_input(inputs, &name, FORM_VALUE_CHARS_MAX)]
                        maxlength=(FORM_VALUE_CHARS_MAX) required[field.is_required]
                        aria-invalid=[invalid(read_field(field, inputs).is_none())];
                } }
                @if form.topics.len() > 1 { fieldset {
                    legend { (words.choose_topic) span aria-hidden="true" { " *" } }
                    @for topic in &form.topics { @let name = topic_input(topic); label.topic {
                        input type="checkbox" name=(name) checked[inputs.contains_key(&name)]
                            aria-invalid=[invalid(read_purposes(form, inputs).is_none())];
                        (self.label(topic))
                    } }
                } }
                p.statement { (form.consent_text) }
                button.primary { (form.button) }
                input type="hidden" name=(TIMEZONE);
                script type="module" { (Html::from_already_escaped_const(ZONE_SCRIPT)) }
                @if form.has_proof_of_work {
                    input type="hidden" name=(CHALLENGE) value=(challenge);
                    input type="hidden" name=(NONCE);
                    noscript { p lang="en" { "This form needs JavaScript." } }
                    script type="module" { (Html::from_already_escaped_const(SCRIPT)) }
                }
            }
        };
        let hash = |script: &str| BASE64.encode(digest(&SHA256, script.as_bytes()).as_ref());
        let [proof, zone] = [SCRIPT, ZONE_SCRIPT].map(hash);
        let policy = format!("script-src 'sha256-{proof}' 'sha256-{zone}'");
        let mut response = self.page.with_policy(&form.title, &content, &policy);
        *response.status_mut() = status;
        response
    }

    /// The page after a submission. It depends only on the form.
    pub(super) fn submitted(&self) -> Response {
        let (title, page) = (&self.form.title, &self.page);
        let content = html! { p.saved.signup role="status" { (self.form.success) } };
        page.with_policy(title, &content, "script-src 'none'")
    }

    pub(super) fn confirmation(&self, signup: &Signup, is_done: bool) -> Response {
        let (form, words) = (self.form, self.page.words);
        let content = html! {
            ul { @for topic in signup.topics(form) { li { (self.label(topic)) } } }
            p.statement { (form.consent_text) }
            @if !is_done { form method="post" { button.primary { (words.confirm) } } }
        };
        let title = is_done.then_some(words.confirmed);
        let title = title.unwrap_or(words.confirm_title);
        self.page.response(title, &content)
    }
}

/// A submitted value, truncated to the length of its input so that a large post gets a small page.
fn kept_input(inputs: &Inputs, name: &str, chars_max: usize) -> Option<String> {
    Some(inputs.get(name)?.chars().take(chars_max).collect())
}
