//! What the node's check has found, each thing with its place in the text.

use journey_client::wire::diagnostic::Severity;
use journey_client::wire::{CheckJourneysResponse, Diagnostic};
use maud::{Html, html};

use super::place::Place;
use crate::shell::limits::FINDINGS_SHOWN_MAX;
use crate::widgets::format::counted;
use crate::widgets::prose::prose;

/// Whether nothing stands against publishing.
pub(super) fn are_mistakes(findings: &[Diagnostic]) -> bool {
    findings.iter().any(is_mistake)
}

fn is_mistake(finding: &Diagnostic) -> bool {
    match finding.severity() {
        Severity::Error => true,
        Severity::Warning | Severity::Unspecified => false,
    }
}

/// The findings of a check as a list of places.
pub(super) fn list(text: &str, checked: &CheckJourneysResponse) -> Html {
    let findings = &checked.diagnostics;
    let n_mistakes = findings
        .iter()
        .filter(|finding| is_mistake(finding))
        .count();
    let n_doubts = findings.len() - n_mistakes;
    html! {
        p role="status" {
            @if n_mistakes > 0 {
                strong.bad { (counted(n_mistakes as u64, "error")) }
                " to fix before you can publish. "
            } @else {
                strong.good { "No errors" }
                " in " (counted(checked.documents.len() as u64, "document")) ". "
            }
            @if n_doubts > 0 {
                strong.warn { (counted(n_doubts as u64, "warning")) } " to review."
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
    let (class, mark) = if is_mistake(finding) {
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
