//! Records sign-ins and their failures in the audit log and the node's log.

use std::net::IpAddr;
use std::sync::Arc;

use journey_node::access::user::User;
use journey_node::error::ServerError;
use journey_node::node::Node;

use super::attempts::Attempt;
use crate::audit::budget::Budget;
use crate::audit::caller_name;
use crate::audit::outcome::{append, append_omission};

/// Why a sign-in has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Failure {
    WrongPassword,
    WrongCode,
    TooManyAttempts,
}

impl Failure {
    const fn text(self) -> &'static str {
        match self {
            Self::WrongPassword => "wrong password",
            Self::WrongCode => "wrong code",
            Self::TooManyAttempts => "too many attempts",
        }
    }
}

fn subject_of(account: &str, client: Option<IpAddr>) -> String {
    match client {
        Some(client) => format!("{account} from {client}"),
        None => account.to_owned(),
    }
}

/// Records a sign-in. The session must not start if this fails.
pub(super) async fn record_success(
    node: &Node,
    user: &User,
    client: Option<IpAddr>,
) -> Result<(), ServerError> {
    let caller = caller_name(node, &user.grant());
    let subject = subject_of(&user.email, client);
    tracing::info!(sign_in = subject.as_str(), "user signed in");
    if Budget::SignIns(&user.email).admit(node, node.now()) {
        return append(node, &caller, "SignIn", subject, rand::random()).await;
    }
    append_omission(node, &caller, "sign-ins").await;
    Ok(())
}

/// Records a failure in the background, so that the response time reveals no user. An unknown email
/// address is left out, because it can be a mistyped password or belong to a customer.
pub(super) fn record_failure(node: &Arc<Node>, attempt: &Attempt<'_>, failure: Failure) {
    let user = node.access().tokens().user(attempt.email);
    let email = user.as_ref().map(|user| user.email.as_str());
    // These attempts cost no hash, so only their budget limits the lines in the node's log.
    if failure == Failure::TooManyAttempts && !Budget::Lockouts(email).admit(node, attempt.at) {
        return;
    }
    let who = subject_of(email.unwrap_or("an unknown user"), attempt.client);
    tracing::warn!(
        sign_in = who.as_str(),
        reason = failure.text(),
        "sign-in failed"
    );
    let is_in_budget = Budget::FailedSignIns(email).admit(node, attempt.at)
        && Budget::AllFailedSignIns.admit(node, attempt.at);
    let (node, subject) = (Arc::clone(node), format!("{who}: {}", failure.text()));
    tokio::spawn(async move {
        if !is_in_budget {
            append_omission(&node, "", "failed sign-ins").await;
        } else if let Err(error) = append(&node, "", "SignInFailed", subject, 0).await {
            tracing::warn!(%error, "failed to audit a failed sign-in");
        }
    });
}
