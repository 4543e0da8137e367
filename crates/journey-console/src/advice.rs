//! Replaces the check's advice to edit YAML with advice that works in the console.

use journey_client::wire::Diagnostic;
use journey_client::wire::diagnostic::Severity;
use journey_edit::Location;

/// Rewords the diagnostics of `text`. Each is recognized by its position, not by its message.
///
/// Removes the warning that `marketing` needs an opt-in, because that is the intended default.
/// Returns whether there was one.
pub(crate) fn reword(text: &str, diagnostics: &mut Vec<Diagnostic>) -> bool {
    let positions: Vec<_> = diagnostics.iter().map(|it| (it.line, it.column)).collect();
    let mut locations = journey_edit::locate(text, &positions).into_iter();
    diagnostics.retain_mut(|it| {
        let Some(at) = locations.next().flatten().filter(|at| at.kind == "journey") else {
            return true;
        };
        if it.severity() == Severity::Warning && is_marketing_purpose(text, &at) {
            return false;
        }
        if it.severity() == Severity::Error && test_at(&at).is_some() {
            it.message = format!("A test does not match the journey: {}", it.message);
            let fix =
                "Undo your change, remove the test on the canvas, or edit it in the YAML view.";
            it.suggestion = match it.suggestion.as_str() {
                "" => fix.to_owned(),
                own => format!("{fix} Hint: {own}"),
            };
        }
        true
    });
    diagnostics.len() < positions.len()
}

/// The index of the journey test that contains a position.
pub(crate) fn test_at(location: &Location) -> Option<usize> {
    match &location.path[..] {
        [key, idx, ..] if key == "tests" => idx.parse().ok(),
        _ => None,
    }
}

/// The console offers `marketing` without a policy. Another undeclared purpose can be a typo.
fn is_marketing_purpose(text: &str, at: &Location) -> bool {
    at.path == ["policy", "purpose"]
        && journey_edit::document(text, &at.kind, &at.id).is_ok_and(|journey| {
            let policy = journey.value.get("policy");
            policy.and_then(|it| it.get("purpose")?.as_text()) == Some("marketing")
        })
}
