//! The errors and warnings of a check, each with its position in the text.

use journey_client::wire::diagnostic::Severity;
use journey_client::wire::{CheckJourneysResponse, Diagnostic};
use maud::{Html, html};

use super::place::Place;
use crate::shell::limits::FINDINGS_SHOWN_MAX;
use crate::widgets::format::counted;
use crate::widgets::prose::prose;

/// Whether an error prevents publishing.
pub(super) fn has_errors(findings: &[Diagnostic]) -> bool {
    findings.iter().any(is_error)
}

fn is_error(finding: &Diagnostic) -> bool {
    match finding.severity() {
        Severity::Error => true,
        Severity::Warning | Severity::Unspecified => false,
    }
}

pub(super) fn list(text: &str, checked: &CheckJourneysResponse) -> Html {
    let findings = &checked.diagnostics;
    let n_errors = findings.iter().filter(|finding| is_error(finding)).count();
    let n_warnings = findings.len() - n_errors;
    html! {
        p role="status" {
            @if n_errors > 0 {
                strong.bad { (counted(n_errors as u64, "error")) }
                " to fix before you can publish. "
            } @else {
                strong.good { "No errors" }
                " in " (counted(checked.documents.len() as u64, "document")) ". "
            }
            @if n_warnings > 0 {
                strong.warn { (counted(n_warnings as u64, "warning")) } " to review."
            }
        }
        @if !findings.is_empty() {
            ul.plain { @for finding in findings.iter().take(FINDINGS_SHOWN_MAX) {
                (one(text, finding))
            } }
        }
        (crate::editors::risks::callout(&checked.risks))
        @for schedule in checked.schedules.iter().take(FINDINGS_SHOWN_MAX) {
            p.quiet { @for line in schedule.rendered.lines() { (line) br; } }
        }
        @if findings.len() > FINDINGS_SHOWN_MAX {
            p.quiet {
                (findings.len() - FINDINGS_SHOWN_MAX) " more will appear after you fix some of these."
            }
        }
    }
}

fn one(text: &str, finding: &Diagnostic) -> Html {
    let place = Place::of(finding, text);
    let (class, mark) = if is_error(finding) {
        ("bad", "mistake")
    } else {
        ("warn", "doubt")
    };
    html! {
        li {
            a class=(class) href="#text" data-mark=(mark)
                data-from=(place.from) data-to=(place.to) { "Line " (finding.line) }
            ": " (prose(&finding.message))
            @if !finding.suggestion.is_empty() { ": " (prose(&finding.suggestion)) }
            pre { (place.before) mark { (place.marked) } (place.after) }
        }
    }
}
