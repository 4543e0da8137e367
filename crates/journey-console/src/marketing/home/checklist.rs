//! The setup checklist, which stays until a tracked email can reach customers.

use journey_client::doctor::{Check, Facts, Status, Step, evaluate};
use journey_client::wire;
use journey_model::Catalog;
use journey_types::WorkspaceId;
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::limits::CHECKLIST_TIME_MAX;

/// A step of the checklist.
struct Task {
    title: &'static str,
    text: &'static str,
    url: &'static str,
}

const PROVIDER: Task = Task {
    title: "Add an email provider",
    text: "Connect the service that delivers your emails.",
    url: routes::PROVIDERS,
};
const BRAND: Task = Task {
    title: "Set your sender and brand",
    text: "Marketing email needs your postal address.",
    url: routes::SENDER,
};
const PUBLIC_URL: Task = Task {
    title: "Set the public URL",
    text: "Unsubscribe links need an https:// address that your customers can reach.",
    url: routes::SENDER,
};
const TRACKING: Task = Task {
    title: "Turn on tracking",
    text: "Count opens and clicks in your reports.",
    url: routes::RULES,
};
const REPUTATION: Task = Task {
    title: "Protect your reputation",
    text: "Suppression and the safety brake stop email that bounces or is reported as spam.",
    url: routes::RULES,
};
const LOGIN: Task = Task {
    title: "Require a login",
    text: "Only your team can then open the console.",
    url: routes::TEAM,
};

/// The checklist of the caller's workspace. Empty once the setup is complete.
pub(super) async fn panel(app: &App) -> Html {
    if app.is_demo {
        return html! {};
    }
    let read = async {
        let caller = app.client.get_caller(wire::GetCallerRequest {}).await;
        let own = caller.ok()?.workspaces.first().map(WorkspaceId::new);
        let workspace = own.and_then(Result::ok);
        let workspace = workspace.unwrap_or_else(WorkspaceId::default_workspace);
        Some(Facts::gather_without_tests(&app.client, workspace).await)
    };
    match tokio::time::timeout(CHECKLIST_TIME_MAX, read).await {
        Ok(Some(facts)) => list(&evaluate(&facts), facts.catalog(), app.needs_login()),
        Ok(None) | Err(_) => html! {},
    }
}

/// Omits the steps that could not be checked, because the user's role may not allow it.
fn list(checks: &[Check], catalog: Option<&Catalog>, has_login: bool) -> Html {
    let of_checks = |steps: &[Step]| {
        let checks = checks.iter().filter(|it| steps.contains(&it.step));
        let worst = checks.map(|it| it.status).max()?;
        (worst != Status::Unchecked).then_some(worst == Status::Ok)
    };
    let required = [
        (PROVIDER, of_checks(&[Step::Email])),
        (BRAND, catalog.map(|it| it.brand.address.is_some())),
        (PUBLIC_URL, of_checks(&[Step::PublicUrl])),
        (TRACKING, catalog.map(|it| it.policies.tracking.is_some())),
    ];
    let recommended = [
        (
            REPUTATION,
            of_checks(&[Step::Suppression, Step::SafetyBrake]),
        ),
        (LOGIN, Some(has_login)),
    ];
    html! { @if required.iter().any(|it| it.1 == Some(false)) {
        section.panel aria-labelledby="checklist" {
            h2 #checklist { "Setup checklist" }
            ol.attention.checklist {
                @for (task, is_done) in required { (item(&task, is_done, "To do")) }
                @for (task, is_done) in recommended { (item(&task, is_done, "Recommended")) }
            }
        }
    } }
}

fn item(task: &Task, is_done: Option<bool>, pending: &str) -> Html {
    html! { @if let Some(is_done) = is_done { li {
        div { div { a href=(task.url) { (task.title) } } span.quiet { (task.text) } }
        @if is_done { span.tag.good { "Done" } } @else { span.tag.warn { (pending) } }
    } } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_required_step_that_is_known_to_be_missing_keeps_the_checklist() {
        let html = |step: Step, status| {
            let check = Check {
                step,
                status,
                detail: String::new(),
                fix: String::new(),
                section: "",
            };
            list(&[check], None, true).into_string()
        };
        let missing = html(Step::Email, Status::Missing);
        assert!(missing.contains(routes::PROVIDERS) && !missing.contains(routes::RULES));
        assert_eq!(html(Step::Email, Status::Unchecked), "");
        assert_eq!(html(Step::Login, Status::Missing), "");
    }
}
