//! The results of journeys' tests, with their differences and timelines.

use journey_dry_run::Verdict;
use maud::{Html, html};

use crate::shell::limits::JOURNAL_LINES_SHOWN_MAX;
use crate::widgets::format::counted;

pub(crate) fn list(verdicts: &[Verdict]) -> Html {
    let n_failed = verdicts
        .iter()
        .filter(|verdict| !verdict.has_passed())
        .count();
    html! {
        @if verdicts.is_empty() {
            p.quiet {
                "No tests. Under " code { "tests:" }
                " in a journey, list events and the expected results. They run here in virtual "
                "time."
            }
        } @else if n_failed > 0 {
            p { strong.bad {
                (counted(n_failed as u64, "test")) " of " (verdicts.len()) " failed"
            } }
        } @else {
            p { strong.good { (counted(verdicts.len() as u64, "test")) " passed" } }
        }
        ul.plain { @for verdict in verdicts { (one(verdict)) } }
    }
}

fn one(verdict: &Verdict) -> Html {
    let lines = &verdict.journal[..verdict.journal.len().min(JOURNAL_LINES_SHOWN_MAX)];
    let n_hidden = verdict.journal.len() - lines.len();
    html! {
        li {
            @if verdict.has_passed() { strong.good { "Passed" } } @else { strong.bad { "Failed" } }
            " " (verdict.name) " " span.quiet { (verdict.journey) }
            @if !verdict.has_passed() {
                ul { @for difference in &verdict.differences { li { (difference) } } }
            }
            details {
                summary { "Timeline" }
                pre {
                    @for line in lines { (line) "\n" }
                    @if n_hidden > 0 { "… " (n_hidden) " more lines" }
                }
            }
        }
    }
}
