//! A `form` document: a hosted sign-up form.

use journey_types::{ContentId, TemplateId, Value, WorkspaceId};

use crate::document::canonical::{map, text, texts};
use crate::document::owners;
use crate::document::policy::SERVICE_PURPOSE;
use crate::document::policy::purposes::{check_reference, require_format_6};
use crate::document::step::message::read_content;
use crate::limits::{FORM_ROWS_MAX, FORM_TEXT_SIZE_BYTES_MAX};
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// One version of a sign-up form.
#[derive(Debug, Clone)]
pub struct SignupForm {
    /// Its id.
    pub id: TemplateId,
    /// The start of the document's hash, by which pages and links name this version.
    pub revision: String,
    /// The workspace of the subscribers.
    pub workspace: WorkspaceId,
    /// The heading.
    pub title: String,
    /// The statement that the subscriber agrees to.
    pub consent_text: String,
    /// The label of the button.
    pub button: String,
    /// The text after a submission.
    pub success: String,
    /// The inputs besides the email address. Each names a trait.
    pub fields: Vec<FormRow>,
    /// The subscription topics. Each names a purpose.
    pub topics: Vec<FormRow>,
    /// The email with the confirmation link.
    pub confirmation: ContentId,
    /// Whether a new address must be confirmed. A known address always must.
    pub has_double_opt_in: bool,
    /// Whether the browser must solve a proof of work.
    pub has_proof_of_work: bool,
}

/// A field or a topic of a form.
#[derive(Debug, Clone)]
pub struct FormRow {
    /// The trait or the purpose.
    pub name: String,
    /// The label on the page. It is empty for a topic that shows the purpose's own label.
    pub label: String,
    /// Whether a field must be filled in.
    pub is_required: bool,
}

impl SignupForm {
    /// The path before the id in the URL of a form.
    pub const PATH: &'static str = "/m/f/";
    /// The event that a completed sign-up raises.
    pub const EVENT: &'static str = "form_subscribed";
    /// The trait for the address, and the name of its input.
    pub const EMAIL: &'static str = "email";

    /// The trait that stores the proof of consent to a purpose.
    #[must_use]
    pub fn proof_trait(purpose: &str) -> String {
        format!("consent_proof_{purpose}")
    }
}

/// Reads `form: id`.
pub(crate) fn read_form(reader: &mut Reader<'_, '_>, root: &Node) -> Option<SignupForm> {
    let mut keys = Fields::of(root, "a form", reader.problems)?;
    let [id, consent_text, topics, confirmation] =
        ["form", "consent_text", "topics", "confirmation"]
            .map(|name| keys.require(name, reader.problems));
    let lines = ["title", "button", "success"].map(|name| keys.require(name, reader.problems));
    let flags = ["double_opt_in", "proof_of_work"].map(|name| keys.take(name));
    let fields = keys.take("fields");
    owners::check(reader, &mut keys);
    keys.finish(reader.problems);
    let [title, button, success] = lines.map(|node| reader.line(node?));
    let [has_double_opt_in, has_proof_of_work] =
        flags.map(|node| node.and_then(|it| reader.flag(it)).unwrap_or(true));
    let fields = read_rows(reader, fields, "fields", "trait");
    let topics = read_rows(reader, topics, "topics", "purpose");
    let consent_text = consent_text.and_then(|node| read_consent_text(reader, node));
    let confirmation = confirmation.and_then(|node| read_content(reader, node));
    let form = SignupForm {
        id: reader.id(id?)?,
        revision: String::new(),
        workspace: owners::workspace_of(root).unwrap_or_else(WorkspaceId::default_workspace),
        title: title?,
        consent_text: consent_text?,
        button: button?,
        success: success?,
        fields,
        topics,
        confirmation: confirmation?,
        has_double_opt_in,
        has_proof_of_work,
    };
    reject_undeclared_traits(reader, id?, &form);
    warn_of_required_traits(reader, id?, &form);
    Some(form)
}

fn read_consent_text(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let text = reader.text(node, "a text")?.trim();
    if text.is_empty() || text.len() > FORM_TEXT_SIZE_BYTES_MAX {
        let message = format!("`consent_text` must have 1 to {FORM_TEXT_SIZE_BYTES_MAX} bytes");
        reader.problems.error_only(node.span.clone(), message);
    }
    Some(text.to_owned())
}

/// Reads the list `of`, whose items have a `label` and a name under `key`.
fn read_rows(
    reader: &mut Reader<'_, '_>,
    list: Option<&Node>,
    of: &str,
    key: &'static str,
) -> Vec<FormRow> {
    let is_field = key == "trait";
    let mut rows: Vec<FormRow> = Vec::new();
    for item in list.map_or(&[][..], |node| reader.items(node, of)) {
        let Some(mut keys) = Fields::of(item, format!("an item of `{of}`"), reader.problems) else {
            continue;
        };
        let name = keys.require(key, reader.problems);
        let label = if is_field {
            keys.require("label", reader.problems)
        } else {
            keys.take("label")
        };
        let required = is_field.then(|| keys.take("required")).flatten();
        keys.finish(reader.problems);
        let is_required = required.and_then(|it| reader.flag(it)).unwrap_or(false);
        if label.is_none() && !is_field {
            require_format_6(reader, item, "a form's topic without `label`");
        }
        let label = label.and_then(|node| reader.line(node)).unwrap_or_default();
        let Some(name) = name.and_then(|node| reader.line(node)) else {
            continue;
        };
        let problem = if rows.len() == FORM_ROWS_MAX {
            Some(format!("a form has at most {FORM_ROWS_MAX} {of}"))
        } else if rows.iter().any(|it| it.name == name) {
            Some(format!("the {key} `{name}` is listed twice"))
        } else if is_field && name == SignupForm::EMAIL {
            Some("every form has the field `email`; remove this item".to_owned())
        } else if !is_field && name == SERVICE_PURPOSE {
            Some("the purpose `service` needs no sign-up; use another purpose".to_owned())
        } else if !is_field && name.contains(',') {
            Some("a purpose cannot contain a comma; add one topic for each".to_owned())
        } else {
            None
        };
        match problem {
            Some(message) => reader.problems.error_only(item.span.clone(), message),
            None if !is_field => check_reference(reader, item, &name),
            None => {}
        }
        rows.push(FormRow {
            name,
            label,
            is_required,
        });
    }
    rows
}

/// A schema that declares traits would reject every sign-up.
fn reject_undeclared_traits(reader: &mut Reader<'_, '_>, id: &Node, form: &SignupForm) {
    let Some(declared) = reader.known.schemas.trait_names() else {
        return;
    };
    let texts = form.fields.iter().map(|it| it.name.clone());
    let texts = texts.chain([SignupForm::EMAIL.to_owned()]);
    let proofs = form.topics.iter();
    let proofs = proofs.map(|it| (SignupForm::proof_trait(&it.name), "map"));
    for (name, kind) in texts.map(|it| (it, "text")).chain(proofs) {
        if !declared.contains(&name) {
            let message = format!("the form sets the trait `{name}`, which no schema declares");
            let advice = format!("add `{name}: {kind}` to the `traits` of a schema");
            reader.problems.error(id.span.clone(), message, advice);
        }
    }
}

/// A new subscriber has no traits, because the form's fields are stored only after the confirmation.
fn warn_of_required_traits(reader: &mut Reader<'_, '_>, id: &Node, form: &SignupForm) {
    let contents = reader.known.contents.as_ref();
    let channels = contents.and_then(|contents| contents.get(&form.confirmation));
    let Some(channels) = channels.filter(|_| form.has_double_opt_in) else {
        return;
    };
    let Some(read) = channels.values().find_map(|needs| needs.traits.first()) else {
        return;
    };
    let message = format!(
        "form `{}` leaves `{}` empty in content `{}` for new subscribers",
        form.id, read.path, form.confirmation
    );
    let advice = format!(
        "the form's fields are stored only after the confirmation, so provide a default: `{}`",
        read.safe_form()
    );
    reader.problems.warning(id.span.clone(), message, advice);
}

pub(crate) fn canonical(form: &SignupForm) -> Value {
    let row = |it: &FormRow| texts([&it.name, &it.label, &it.is_required.to_string()]);
    map([
        ("form", text(&form.id)),
        ("title", text(&form.title)),
        ("consent_text", text(&form.consent_text)),
        ("button", text(&form.button)),
        ("success", text(&form.success)),
        ("fields", Value::List(form.fields.iter().map(row).collect())),
        ("topics", Value::List(form.topics.iter().map(row).collect())),
        ("confirmation", text(&form.confirmation)),
        ("double_opt_in", Value::Bool(form.has_double_opt_in)),
        ("proof_of_work", Value::Bool(form.has_proof_of_work)),
    ])
}
