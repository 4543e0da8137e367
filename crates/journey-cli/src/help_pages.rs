//! Names the page of the manual that explains an error, on standard error.

use std::collections::BTreeSet;

use journey_client::wire::diagnostic::Severity;
use journey_client::{ClientError, wire};
use journey_edit::Location;

use crate::output::remark;

/// Prints the page for a failed call, if `error` has one among its causes.
pub(crate) fn print_for_error(error: &anyhow::Error) {
    let mut causes = error.chain();
    if let Some(page) = causes.find_map(|it| it.downcast_ref::<ClientError>()?.help_page()) {
        print(page);
    }
}

/// Prints the pages for the errors in documents, each page once.
pub(crate) fn print_for_diagnostics(files: &[wire::SourceFile], diagnostics: &[wire::Diagnostic]) {
    let mut pages = BTreeSet::new();
    for file in files {
        let errors = diagnostics
            .iter()
            .filter(|it| it.file == file.name && it.severity() == Severity::Error);
        let positions: Vec<_> = errors.map(|it| (it.line, it.column)).collect();
        if !positions.is_empty() {
            let locations = journey_edit::locate(&file.text, &positions);
            pages.extend(locations.iter().map(|it| page_of(it.as_ref())));
        }
    }
    pages.into_iter().for_each(print);
}

fn page_of(location: Option<&Location>) -> &'static str {
    let kind = location.map_or("", |it| &it.kind);
    let field = location.and_then(|it| it.path.first());
    match (kind, field.map_or("", String::as_str)) {
        ("journey", "steps") => "docs/language/steps.md",
        ("journey", "entry" | "key" | "reentry" | "exit" | "goals") => "docs/language/triggers.md",
        ("journey", "tests") => "docs/journeys/testing.md#unit-tests",
        ("journey", "policy") | ("policy", _) => "docs/language/policies.md",
        ("content" | "layout" | "partial" | "brand", _) => "docs/language/content.md",
        ("map", _) => "docs/data/import.md#delimited-files",
        ("inbound_webhook", _) => "docs/data/inbound-webhooks.md",
        ("form", _) => "docs/channels/consent.md#sign-up-forms",
        ("identity", _) => "docs/data/identity.md",
        ("touchpoint_map", _) => "docs/analytics/journey-maps.md#touchpoint-maps",
        _ => "docs/language/language.md",
    }
}

fn print(page: &str) {
    remark(format_args!("help: see {page} (Help in the console)"));
}
