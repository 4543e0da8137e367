//! Converts the diagnostics of a check into API responses.

use journey_model::{CheckReport, Diagnostic, PublishRisk, Severity};
use journey_node::error::{ServerError, Violation};
use journey_node::paging::Page;
use journey_proto::v1 as wire;

/// Journeys that a risk names. A shared rule can affect all of them.
const JOURNEYS_PER_RISK_MAX: usize = 100;

pub(crate) fn risks_to_wire(risks: &[PublishRisk]) -> Vec<wire::PublishRisk> {
    let risks = risks.iter().map(|risk| {
        let named = risk.journeys.iter().take(JOURNEYS_PER_RISK_MAX);
        wire::PublishRisk {
            description: risk.description.clone(),
            journeys: named.map(ToString::to_string).collect(),
            journey_count: u32::try_from(risk.journeys.len()).unwrap_or(u32::MAX),
            stops_messages: risk.stops_messages,
            repeats_messages: false,
        }
    });
    risks.collect()
}

/// Rejects a publish with errors, and reports the location of each.
pub(crate) fn refuse_errors(report: &CheckReport) -> Result<(), ServerError> {
    let violations: Vec<Violation> = report
        .diagnostics
        .iter()
        .filter(|diagnostic| diagnostic.severity == Severity::Error)
        .map(|diagnostic| Violation {
            field: format!(
                "{}:{}:{}",
                diagnostic.source_name, diagnostic.line, diagnostic.column
            ),
            description: match &diagnostic.suggestion {
                Some(suggestion) => format!("{}; {suggestion}", diagnostic.message),
                None => diagnostic.message.clone(),
            },
        })
        .collect();
    if violations.is_empty() {
        Ok(())
    } else {
        Err(ServerError::invalid_all(violations))
    }
}

/// The diagnostics that fit within every client's response size limit. A final one reports the
/// rest.
pub(crate) fn diagnostics_to_wire(diagnostics: &[Diagnostic]) -> Vec<wire::Diagnostic> {
    let mut page = Page::new(diagnostics.len());
    for diagnostic in diagnostics {
        if !page.push(diagnostic_to_wire(diagnostic)) {
            break;
        }
    }
    let mut shown = page.into_items();
    let hidden = &diagnostics[shown.len()..];
    if let Some(worst) = hidden
        .iter()
        .max_by_key(|of| of.severity == Severity::Error)
    {
        let message = format!("{} more findings; fix these first", hidden.len());
        shown.push(wire::Diagnostic {
            rendered: message.clone(),
            message,
            suggestion: String::new(),
            ..diagnostic_to_wire(worst)
        });
    }
    shown
}

fn diagnostic_to_wire(diagnostic: &Diagnostic) -> wire::Diagnostic {
    let severity = match diagnostic.severity {
        Severity::Error => wire::diagnostic::Severity::Error,
        Severity::Warning => wire::diagnostic::Severity::Warning,
    };
    wire::Diagnostic {
        severity: severity.into(),
        file: diagnostic.source_name.clone(),
        line: diagnostic.line,
        column: diagnostic.column,
        length: diagnostic.length,
        message: diagnostic.message.clone(),
        suggestion: diagnostic.suggestion.clone().unwrap_or_default(),
        rendered: diagnostic.render(),
    }
}
