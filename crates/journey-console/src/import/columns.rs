//! The form that maps the columns of a list to the id, traits and consent.

use journey_model::{
    ImportColumn, ImportDoubt, ImportKind, ImportRole, ImportScope, SERVICE_PURPOSE,
};
use maud::{Markup, html};

use super::pages::{discard_button, frame};
use super::tally::Reading;
use super::uploads::UploadState;
use crate::app::App;
use crate::condition::suggestions;
use crate::fault::Fault;
use crate::format::counted;
use crate::page::Page;
use crate::ui::{field, select};
use crate::visit::Visit;

/// Offered if no policy declares a purpose.
const USUAL_PURPOSE: &str = "marketing";
/// Characters of an example value that are shown.
const EXAMPLE_CHARS_MAX: usize = 40;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let upload = super::find(&app, &visit).await?;
    let mut purposes = suggestions(&app).await.purposes;
    purposes.retain(|it| it != SERVICE_PURPOSE);
    if purposes.is_empty() {
        purposes.push(USUAL_PURPOSE.to_owned());
    }
    let state = upload.state.lock();
    if state.editable_file().is_none() {
        let fault = Fault::conflict("This import has already started.");
        return Err(fault.with_link("Show the result", upload.address("")));
    }
    let Reading {
        columns, id_idx, ..
    } = &state.reading;
    let numbers: Vec<String> = (0..columns.len()).map(|it| it.to_string()).collect();
    let ids = numbers
        .iter()
        .zip(columns)
        .map(|(idx, it)| (idx.as_str(), it.header.as_str()));
    let ids = select("id_column", &ids.collect::<Vec<_>>(), &id_idx.to_string());
    let id_hint = "Use the id that your app sends, if the file has it. With an email address as the id, \
                   an existing customer who has that address under another id is not updated.";
    let content = html! {
        @for remark in &state.reading.remarks { p.callout.warn { (remark) "." } }
        form #mapping method="post" action=(upload.address("columns")) data-enhance {
            div.panel { (field("Identify customers by", id_hint, &ids)) }
            div.scroll tabindex="0" { table.stacked.mapping {
                thead { tr { th { "Column" } th { "Import as" } th { "Trait name" } th { "Type" } } }
                tbody { @for (idx, column) in columns.iter().enumerate() { (row(idx, column, &purposes)) } }
            } }
            (options(&state, &purposes))
        }
        div.actions { button.first form="mapping" { "Review import" } (discard_button(&upload)) }
    };
    let subtitle = format!(
        "{} has {}.",
        upload.name,
        counted(state.reading.tally.n_rows, "row")
    );
    Ok(frame(1, &subtitle, &content))
}

/// The value of a role in the form.
fn role_value(role: &ImportRole) -> String {
    let scoped = |word: &str, scope: &ImportScope| {
        let [purpose, channel] =
            [&scope.purpose, &scope.channel].map(|it| it.as_deref().unwrap_or_default());
        format!("{word}|{purpose}|{channel}")
    };
    match role {
        ImportRole::Trait(name, _) if name == "email" => "email".to_owned(),
        ImportRole::Trait(..) => "trait".to_owned(),
        ImportRole::Consent(scope) => scoped("consent", scope),
        ImportRole::Unsubscribed(scope) => scoped("unsubscribed", scope),
        ImportRole::OptedInAt => "opted_in_at".to_owned(),
        ImportRole::Id | ImportRole::Ignored => String::new(),
    }
}

fn row(idx: usize, column: &ImportColumn, purposes: &[String]) -> Markup {
    let pair = |value: &str, label: &str| (value.to_owned(), label.to_owned());
    let mut roles = vec![pair("trait", "Trait"), pair("email", "Email address")];
    roles.extend(purposes.iter().map(|it| {
        (
            format!("consent|{it}|"),
            format!("Consent to {it} (yes/no)"),
        )
    }));
    roles.push(pair("unsubscribed||", "Unsubscribed (yes/no)"));
    roles.push(pair("opted_in_at", "Opt-in date"));
    roles.push(pair(
        "",
        if column.role == ImportRole::Id {
            "Only as the id"
        } else {
            "Skip"
        },
    ));
    let (current, header) = (role_value(&column.role), &column.header);
    if roles.iter().all(|(value, _)| *value != current) {
        roles.push((current.clone(), column.description()));
    }
    let (name, chosen, detected) = if let ImportRole::Trait(name, kind) = &column.role {
        let detected = kind
            .is_none()
            .then(|| format!("Detected: {}", kind_label(column.kind())));
        (name.clone(), *kind, detected)
    } else {
        (column.trait_name(), None, None)
    };
    let kinds = [
        ImportKind::Text,
        ImportKind::Number,
        ImportKind::Bool,
        ImportKind::Date,
    ];
    let example: String = column.example().chars().take(EXAMPLE_CHARS_MAX).collect();
    html! { tr {
        th scope="row" {
            (header) span.quiet { (example) }
            @if let Some(doubt) = doubt(column) { small.hint.warn { (doubt) } }
        }
        td { select name={ "role." (idx) } aria-label={ "Import " (header) " as" } {
            @for (value, label) in &roles { option value=(value) selected[*value == current] { (label) } }
        } }
        td.of-trait { input name={ "name." (idx) } value=(name) aria-label={ "Trait name of " (header) }; }
        td.of-trait { select name={ "kind." (idx) } aria-label={ "Type of " (header) } {
            option value="" { (detected.as_deref().unwrap_or("Detect")) }
            @for kind in kinds { option value=(kind.word()) selected[chosen == Some(kind)] { (kind_label(kind)) } }
        } }
    } }
}

const fn kind_label(kind: ImportKind) -> &'static str {
    match kind {
        ImportKind::Text => "Text",
        ImportKind::Number => "Number",
        ImportKind::Bool => "Yes or no",
        ImportKind::Date => "Date",
    }
}

fn doubt(column: &ImportColumn) -> Option<String> {
    column.doubt().map(|doubt| match doubt {
        ImportDoubt::DayNumbers => "If these numbers are dates, choose the type Date.".to_owned(),
        ImportDoubt::Outlier(kind, text) => format!(
            "Read as text because of “{text}”. To reject such rows instead, choose the type {}.",
            kind_label(kind)
        ),
        ImportDoubt::Consent => {
            "This looks like consent. As a trait, it stops no messages.".to_owned()
        }
    })
}

fn options(state: &UploadState, purposes: &[String]) -> Markup {
    let (choices, options) = (&state.choices, &state.reading.options);
    let labels: Vec<String> = purposes
        .iter()
        .map(|it| format!("Everyone has opted in to {it}"))
        .collect();
    let mut consents = vec![("", "Only as the columns say")];
    consents.extend(
        purposes
            .iter()
            .zip(&labels)
            .map(|(it, label)| (it.as_str(), label.as_str())),
    );
    let flag = |name: &str, value: Option<bool>, [yes, no]: [&str; 2]| {
        let value = value.map(|it| it.to_string()).unwrap_or_default();
        select(
            name,
            &[("", "Detect"), ("true", yes), ("false", no)],
            &value,
        )
    };
    let id_forms = [("", "email:ann@example.org"), ("plain", "ann@example.org")];
    // A column such as `user_id` has the ids that the app sends, even if they are addresses.
    let id_name = state.reading.columns[state.reading.id_idx]
        .trait_name()
        .to_lowercase();
    let is_plain = choices
        .has_plain_ids
        .unwrap_or_else(|| id_name.ends_with("id"));
    html! { div.panel.fields {
        div.row {
            (field("List name", "Optional. Tags these customers, so that you can make a segment of them.",
                &html! { input name="list_name" value=(choices.list_name) autocomplete="off"; }))
            (field("Consent", "This never resubscribes a customer who has opted out.",
                &select("purpose", &consents, &choices.purpose)))
        }
        details {
            summary { "More options" }
            div.row {
                (field("Exported on", "Traits that changed after this day are kept.",
                    &html! { input type="date" name="exported_on" value=(choices.exported_on); }))
                (field("Date format", "", &flag("day_first", options.is_day_first, ["31/12/2026", "12/31/2026"])))
                (field("Number format", "", &flag("comma", options.has_decimal_comma, ["1.234,50", "1,234.50"])))
                (field("Email address as id", "Choose the plain form if your app sends it as the id.",
                    &select("id_form", &id_forms, if is_plain { "plain" } else { "" })))
                (field("Workspace", "", &html! { input name="workspace" value=(options.workspace); }))
            }
        }
    } }
}
