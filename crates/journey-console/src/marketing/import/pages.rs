//! The pages of an import, except for the column mapping.

use std::collections::BTreeSet;

use journey_edit::condition::{Condition, Row};
use journey_event_files::{ImportDoubt, ImportFiles, ImportRole};
use maud::{Html, html};

use super::columns::doubt;
use super::tally::{Reading, Tally};
use super::uploads::{Choices, LIST_SIZE_BYTES_MAX, ROWS_MAX, Stage, Upload, UploadState};
use crate::marketing::customers::readable;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{empty, field, heading, stat};

const STEPS: [&str; 4] = ["Upload", "Map columns", "Review", "Import"];
const TITLE: &str = "Import customers";

/// A page of the wizard at the step with this index.
pub(super) fn frame(step: usize, subtitle: &str, content: &Html) -> Page {
    let main = html! { div.import {
        (heading(TITLE, subtitle, &html! {}))
        ol.wizard { @for (idx, name) in STEPS.into_iter().enumerate() {
            li aria-current=[(idx == step).then_some("step")] { (name) }
        } }
        div id={ "import-step-" (step) } { (content) }
    } };
    Page::new(Section::Import, TITLE, main)
}

pub(super) async fn start(app: App, visit: Visit) -> Result<Page, Fault> {
    let subtitle = "Add customers, consent or a suppression list from a spreadsheet or another tool's export. \
         By default, an import sends no messages.";
    if !visit.may_post(routes::IMPORT) {
        let content = empty("Sign in to import", Fault::not_allowed().text(), &html! {});
        return Ok(frame(0, subtitle, &content));
    }
    let owner = super::owner(&app, &visit).await?;
    let hint = format!(
        "One customer in each row, with an id or an email address. Up to {} MiB and {} rows. \
         Upload a Mailchimp export as one ZIP file. Save an Excel or Google Sheets file as CSV first.",
        LIST_SIZE_BYTES_MAX >> 20,
        count(ROWS_MAX as u64)
    );
    let input = html! { input type="file" name="file" required accept=".csv,.tsv,.txt,.json,.jsonl,.gz,.zip"; };
    let uploads = app.uploads.of(&owner);
    let content = html! {
        form.panel.fields method="post" action=(routes::IMPORT) enctype="multipart/form-data" data-enhance {
            div.drop { (field("CSV or ZIP file", &hint, &input)) }
            button.first { "Upload" }
        }
        @if !uploads.is_empty() {
            h2 { "Your recent uploads" }
            (Table::of(uploads.iter().rev())
                .key("File", |it| html! { a href=(url_and_status(it).0) { (it.name) } })
                .plain("Status", |it| url_and_status(it).1))
        }
    };
    Ok(frame(0, subtitle, &content))
}

fn url_and_status(upload: &Upload) -> (String, &'static str) {
    let status = match upload.state.lock().stage {
        Stage::Uploaded => return (routes::import_columns(&upload.id), "Not imported yet"),
        Stage::Checked => "Not imported yet",
        Stage::Running => "Importing",
        Stage::Failed(_) => "Stopped",
        Stage::Finished => "Imported",
    };
    (routes::import_status(&upload.id), status)
}

pub(super) fn discard_button(upload: &Upload) -> Html {
    html! { form method="post" action=(routes::import_discard(&upload.id)) { button { "Discard" } } }
}

/// The review, the progress or the result.
pub(super) async fn status(app: App, visit: Visit) -> Result<Page, Fault> {
    let upload = super::find(&app, &visit).await?;
    let erased = super::erased::lines(&app, &upload).await?;
    let state = upload.state.lock();
    let (n_done, n_rows) = (state.imported.n_rows, state.reading.tally.n_rows);
    let done = format!("{} of {}", count(n_done), counted(n_rows, "row"));
    Ok(match &state.stage {
        Stage::Uploaded => {
            let fault = Fault::conflict("The columns of this file are not mapped yet.");
            return Err(fault.with_link("Map columns", routes::import_columns(&upload.id)));
        }
        Stage::Checked => frame(2, &upload.name, &review(&upload, &state, &erased)),
        Stage::Running => {
            let content = html! { div.panel {
                h2 { "Importing…" }
                progress max=(n_rows) value=(n_done) aria-label="Imported rows" {}
                p { (done) " done. The import continues if you leave this page." }
                p.no-script { a href=(routes::import_status(&upload.id)) { "Refresh" } }
            } };
            frame(3, &upload.name, &content).live()
        }
        Stage::Failed(reason) => {
            let content = html! {
                p.callout.bad { "The import stopped after " (done) ": " (reason) }
                p { "It is safe to start it again. No row is imported twice." }
                (start_buttons(&upload, &state, "Start again"))
            };
            frame(3, &upload.name, &content)
        }
        Stage::Finished => frame(3, &upload.name, &result(&state, &erased)),
    })
}

fn start_buttons(upload: &Upload, state: &UploadState, label: &str) -> Html {
    html! { div.actions {
        form method="post" action=(routes::import_start(&upload.id)) {
            input type="hidden" name="version" value=(state.version);
            button.first { (label) }
        }
        a.button href=(routes::import_columns(&upload.id)) { "Change mapping" }
        (discard_button(upload))
    } }
}

fn review(upload: &Upload, state: &UploadState, erased: &BTreeSet<u64>) -> Html {
    let Reading {
        columns,
        preview,
        tally,
        remarks,
        ..
    } = &state.reading;
    if state.choices.suppression.is_some() {
        return html! {
            (totals(tally, "Ready to suppress"))
            p.callout.warn {
                "The addresses in the column “" (columns[state.reading.id_idx].header) "” will get no messages on any "
                "channel, including transactional ones. No customers are created."
            }
            (start_buttons(upload, state, "Suppress addresses"))
            (problems(tally, &state.reading.files, erased))
        };
    }
    let is_shown = |doubt: &ImportDoubt| {
        matches!(
            doubt,
            ImportDoubt::NoPurpose
                | ImportDoubt::AllChannels(_)
                | ImportDoubt::Status(_)
                | ImportDoubt::Unknown(..)
        )
    };
    let preview: Vec<_> = preview
        .iter()
        .filter(|(line, _)| !erased.contains(line))
        .collect();
    let has_email = |it: &ImportRole| matches!(it, ImportRole::Trait(name, _) if name == "email");
    html! {
        (totals(tally, "Ready to import"))
        @for column in columns.iter().filter(|it| it.doubt() == Some(ImportDoubt::Consent)) {
            p.callout.warn { "The column “" (column.header) "” looks like consent, but it is imported as a trait. It stops no messages." }
        }
        @for column in columns.iter().filter(|it| it.doubt().as_ref().is_some_and(is_shown)) {
            p.callout.warn { "Column “" (column.header) "”: " (doubt(column).unwrap_or_default()) }
        }
        @if state.reading.options.starts_journeys {
            p.callout.warn { "This import starts journeys, which can send messages to these customers." }
        }
        @if state.reading.options.clears_empty {
            p.callout.warn { "Each empty cell removes its trait from the customer." }
        }
        @for remark in remarks { p.callout.warn { (remark) "." } }
        @if !columns.iter().any(|it| has_email(&it.role)) {
            p.callout.warn { "No column is imported as the email address, so new customers cannot receive email." }
        }
        @if !preview.is_empty() {
            h2 { "Preview" }
            (Table::of(preview)
                .key("Customer", |(_, event)| event.customer.customer.without_prefix())
                .plain("Traits", |(_, event)| html! { div.values { @for (name, value) in &event.properties {
                    span { span.quiet { (name) } " " (readable(value)) }
                } } }))
        }
        (start_buttons(upload, state, "Start import"))
        (problems(tally, &state.reading.files, erased))
    }
}

fn result(state: &UploadState, erased: &BTreeSet<u64>) -> Html {
    let Choices {
        list_name,
        list_trait,
        ..
    } = &state.choices;
    let tally = &state.imported;
    let row = Row {
        name: list_trait.clone(),
        operator: "true".to_owned(),
        ..Row::default()
    };
    let when = Condition {
        is_any: false,
        rows: vec![row],
    }
    .write("")
    .ok();
    html! {
        p.callout.good[tally.n_with_errors == 0].warn[tally.n_with_errors > 0] {
            "The import has finished: " (count(tally.n_rows - tally.n_rejected)) " of " (counted(tally.n_rows, "row")) " imported."
        }
        (totals(tally, if state.choices.suppression.is_some() { "Suppressed" } else { "Imported" }))
        div.actions {
            @if let Some(when) = when {
                form method="post" action=(routes::NEW_SEGMENT) {
                    input type="hidden" name="name" value=(list_name);
                    input type="hidden" name="when" value=(when);
                    button.first { "Create segment from list" }
                }
            }
            a.button href=(with_query(routes::CUSTOMERS, &[("workspace", state.reading.options.workspace.as_str())])) { "Show customers" }
            a.button href=(routes::IMPORT) { "Import another file" }
        }
        (problems(tally, &state.reading.files, erased))
    }
}

fn totals(tally: &Tally, label: &str) -> Html {
    let cards = [
        (label, tally.n_rows - tally.n_rejected),
        ("Rows with errors", tally.n_with_errors),
        ("Opt-ins", tally.n_opt_ins),
        ("Opt-outs", tally.n_opt_outs),
    ];
    html! { div.cards { @for (label, n) in cards { (stat(label, &count(n), &html! {})) } } }
}

fn problems(tally: &Tally, files: &ImportFiles, erased: &BTreeSet<u64>) -> Html {
    html! { @if !tally.problems.is_empty() {
        h2 { "Rows with errors" }
        p.quiet {
            "A row with an invalid trait sets none of its traits, but its consent is still recorded. "
            "An invalid address is left out, and an unreadable answer counts as an opt-out. "
            "Correct these rows and import the file again."
            @if tally.has_more_problems { " Only the first " (tally.problems.len()) " errors are listed." }
        }
        (Table::of(&tally.problems)
            .when(files.locate(u64::MAX).0.is_some(), |table| table.text("File", |(line, _)| files.locate(*line).0.map_or("", |name| name)))
            .number("Line", |(line, _)| files.locate(*line).1)
            .plain("Error", |(line, message)| prose(if erased.contains(line) { "This customer was erased." } else { message })))
    } }
}
