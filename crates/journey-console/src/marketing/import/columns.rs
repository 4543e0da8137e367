//! The form that maps the columns of a list to the id, traits and consent.

use journey_client::wire::SuppressionReason;
use journey_event_files::{ImportColumn, ImportDoubt, ImportKind, ImportRole, ImportScope};
use journey_model::SERVICE_PURPOSE;
use maud::{Html, html};

use super::choices::SUPPRESS;
use super::pages::{discard_button, frame};
use super::tally::Reading;
use super::uploads::UploadState;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::Page;
use crate::shell::visit::Visit;
use crate::widgets::condition::{Suggestions, suggestions};
use crate::widgets::format::counted;
use crate::widgets::table::Table;
use crate::widgets::ui::{field, select};

/// Offered before any document names them.
const USUAL_CHANNELS: [&str; 2] = ["email", "sms"];
const SUPPRESSION_REASONS: [(SuppressionReason, &str); 4] = [
    (SuppressionReason::Manual, "do not contact"),
    (SuppressionReason::Bounced, "bounced"),
    (SuppressionReason::Complained, "complained"),
    (SuppressionReason::OptedOut, "sent STOP"),
];
/// Characters of an example value that are shown.
const EXAMPLE_CHARS_MAX: usize = 40;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let upload = super::find(&app, &visit).await?;
    let answers = answers(suggestions(&app).await);
    let erased = super::erased::lines(&app, &upload).await?;
    let state = upload.state.lock();
    if state.editable_file().is_none() {
        let fault = Fault::conflict("This import has already started.");
        return Err(fault.with_link("Show the result", routes::import_status(&upload.id)));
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
    let id_hint = "Use the id that your app sends, if the file has it. An email address finds the customer \
                   who has that address.";
    let content = html! {
        @for remark in &state.reading.remarks { p.callout.warn { (remark) "." } }
        form #mapping method="post" action=(routes::import_columns(&upload.id)) data-enhance {
            div.panel { (field("Identify customers by", id_hint, &ids)) }
            (Table::of(columns.iter().enumerate())
                .class("mapping")
                .key("Column", |(_, it)| column_name(it, erased.contains(&it.example_line())))
                .plain("Import as", |(idx, it)| role_select(idx, it, &answers))
                .plain("Trait name", |(idx, it)| name_input(idx, it))
                .plain("Type", |(idx, it)| kind_select(idx, it)))
            (options(&state, &answers))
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

/// The consent roles that the form offers: each purpose and all purposes, on each channel and on all.
fn answers(known: Suggestions) -> Vec<ImportRole> {
    let (mut purposes, mut channels) = (known.purposes, known.channels);
    purposes.retain(|it| it != SERVICE_PURPOSE);
    channels.extend(USUAL_CHANNELS.map(str::to_owned));
    channels.sort_unstable();
    channels.dedup();
    let mut scopes = Vec::new();
    for purpose in purposes.into_iter().map(Some).chain([None]) {
        for channel in channels.iter().cloned().map(Some).chain([None]) {
            let purpose = purpose.clone();
            scopes.push(ImportScope { purpose, channel });
        }
    }
    let opt_ins = scopes.iter().filter(|it| it.purpose.is_some()).cloned();
    let mut roles: Vec<ImportRole> = opt_ins.map(ImportRole::Consent).collect();
    roles.extend(scopes.into_iter().map(ImportRole::Unsubscribed));
    roles.push(ImportRole::Bounced(ImportScope::on(Some("email"))));
    roles
}

/// The labels of an offered role: for a column, and for everyone in the file.
fn labels(role: &ImportRole) -> (String, String) {
    let scope = role.scope().map(ImportScope::words).unwrap_or_default();
    if matches!(role, ImportRole::Consent(_)) {
        let has_channel = role.scope().is_some_and(|it| it.channel.is_some());
        let everywhere = if has_channel { "" } else { " on all channels" };
        let of_everyone = format!("Opted in to {scope}{everywhere}");
        (format!("Consent to {scope} (yes/no)"), of_everyone)
    } else if matches!(role, ImportRole::Unsubscribed(_)) {
        let label = format!("Unsubscribed from {scope}");
        (label.clone(), label)
    } else {
        ("Hard bounce".to_owned(), "Bounced".to_owned())
    }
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
        ImportRole::Subscription(scope) => scoped("subscription", scope),
        ImportRole::Status(scope) => scoped("status", scope),
        ImportRole::Bounced(scope) => scoped("bounced", scope),
        ImportRole::OptedInAt => "opted_in_at".to_owned(),
        ImportRole::ChangedAt => "changed_at".to_owned(),
        ImportRole::Summaries(event) => {
            format!("summaries|{}", event.as_deref().unwrap_or_default())
        }
        ImportRole::Id | ImportRole::Ignored => String::new(),
    }
}

fn column_name(column: &ImportColumn, hides_example: bool) -> Html {
    let example = if hides_example { "" } else { column.example() };
    let example: String = example.chars().take(EXAMPLE_CHARS_MAX).collect();
    html! {
        (column.header) span.quiet { (example) }
        @if let Some(doubt) = doubt(column) { small.hint.warn { (doubt) } }
    }
}

fn role_select(idx: usize, column: &ImportColumn, answers: &[ImportRole]) -> Html {
    let pair = |value: &str, label: &str| (value.to_owned(), label.to_owned());
    let mut roles = vec![pair("trait", "Trait"), pair("email", "Email address")];
    roles.extend(answers.iter().map(|it| (role_value(it), labels(it).0)));
    roles.push(pair("opted_in_at", "Opt-in date"));
    roles.push(pair("changed_at", "Last change"));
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
    html! { select name={ "role." (idx) } aria-label={ "Import " (header) " as" } {
        @for (value, label) in &roles { option value=(value) selected[*value == current] { (label) } }
    } }
}

fn name_input(idx: usize, column: &ImportColumn) -> Html {
    let name = if let ImportRole::Trait(name, _) = &column.role {
        name.clone()
    } else {
        column.trait_name()
    };
    html! { input name={ "name." (idx) } value=(name) aria-label={ "Trait name of " (column.header) }; }
}

fn kind_select(idx: usize, column: &ImportColumn) -> Html {
    let is_chosen = |kind| matches!(column.role, ImportRole::Trait(_, Some(it)) if it == kind);
    html! { select name={ "kind." (idx) } aria-label={ "Type of " (column.header) } {
        option value="" {
            @if matches!(column.role, ImportRole::Trait(_, None)) { "Detected: " (kind_label(column.kind())) } @else { "Detect" }
        }
        @for kind in ImportKind::ALL { option value=(kind.word()) selected[is_chosen(kind)] { (kind_label(kind)) } }
    } }
}

const fn kind_label(kind: ImportKind) -> &'static str {
    match kind {
        ImportKind::Text => "Text",
        ImportKind::Number => "Number",
        ImportKind::Bool => "Yes or no",
        ImportKind::Date => "Date",
        ImportKind::List => "List",
        ImportKind::Json => "JSON",
    }
}

pub(super) fn doubt(column: &ImportColumn) -> Option<String> {
    column.doubt().map(|doubt| match doubt {
        ImportDoubt::DayNumbers => "If these numbers are dates, choose the type Date.".to_owned(),
        ImportDoubt::Outlier(kind, text) => format!(
            "Read as text because of “{text}”. To reject such rows instead, choose the type {}.",
            kind_label(kind)
        ),
        ImportDoubt::Consent => {
            "This looks like consent. As a trait, it stops no messages.".to_owned()
        }
        ImportDoubt::NoPurpose => {
            "This looks like consent. Its opt-outs are recorded. To record its opt-ins too, choose \
             a purpose."
                .to_owned()
        }
        ImportDoubt::Status(text) => format!(
            "The value “{text}” stops no messages. If it is an opt-out, import the column as consent."
        ),
        ImportDoubt::Unknown(noun, text) => {
            format!("“{text}” is not a known {noun}. Such customers get the default one.")
        }
        ImportDoubt::AllChannels(channel) => {
            format!(
                "This opts in on all channels, but the column seems to be about {channel} only."
            )
        }
    })
}

fn switch(name: &str, is_on: bool, label: &str, hint: &str) -> Html {
    html! { label {
        input type="checkbox" name=(name) value="yes" checked[is_on] aria-label=(label) aria-description=(hint);
        span { strong { (label) } small.hint { (hint) } }
    } }
}

fn options(state: &UploadState, answers: &[ImportRole]) -> Html {
    let (choices, options) = (&state.choices, &state.reading.options);
    let of_answers = answers.iter().map(|it| (role_value(it), labels(it).1));
    let of_reasons = SUPPRESSION_REASONS.map(|(reason, label)| {
        let value = format!("{SUPPRESS}{}", reason.as_str_name());
        (value, format!("Suppression list: {label}"))
    });
    let others: Vec<(String, String)> = of_answers.chain(of_reasons).collect();
    let mut everyone = vec![("", "Only as the columns say")];
    everyone.extend(
        others
            .iter()
            .map(|(value, it)| (value.as_str(), it.as_str())),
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
            (field("Everyone in this file", "An opt-in never resubscribes a customer who has opted out.",
                &select("everyone", &everyone, &choices.everyone)))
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
                (field("Phone country", "For numbers without a country code, such as US or DE.",
                    &html! { input name="phone_country" value=(choices.phone_country) autocomplete="off"; }))
                (field("Workspace", "", &html! { input name="workspace" value=(options.workspace); }))
            }
            div.choices {
                (switch("start_journeys", options.starts_journeys, "Start journeys",
                    "Changed traits and segments trigger journeys, which can send messages."))
                (switch("clear_empty", options.clears_empty, "Clear empty cells",
                    "An empty cell removes its trait from the customer."))
            }
        }
    } }
}
