//! Replaces the check's advice to edit YAML with advice that works in the console.

use journey_client::wire::Diagnostic;
use journey_client::wire::diagnostic::Severity;
use journey_edit::Location;

/// Rewords the diagnostics of `text`. Each is recognized by its position, not by its message.
pub(crate) fn reword(text: &str, diagnostics: &mut [Diagnostic]) {
    let positions: Vec<_> = diagnostics.iter().map(|it| (it.line, it.column)).collect();
    for (it, at) in diagnostics
        .iter_mut()
        .zip(journey_edit::locate(text, &positions))
    {
        let is_in_test = at.is_some_and(|at| at.kind == "journey" && test_at(&at).is_some());
        if it.severity() == Severity::Error && is_in_test {
            it.message = format!("A test does not match the journey: {}", it.message);
            let fix =
                "Undo your change, remove the test on the canvas, or edit it in the YAML view.";
            it.suggestion = match it.suggestion.as_str() {
                "" => fix.to_owned(),
                own => format!("{fix} Hint: {own}"),
            };
        }
    }
}

/// The index of the journey test that contains a position.
pub(crate) fn test_at(location: &Location) -> Option<usize> {
    match &location.path[..] {
        [key, idx, ..] if key == "tests" => idx.parse().ok(),
        _ => None,
    }
}
