//! The changes that an admin makes to the users.

use journey_delivery::check_email_address;
use journey_node::access::user::User;
use journey_node::error::ServerError;
use journey_node::limits::USERS_MAX;
use journey_node::node::Node;
use journey_proto::v1 as wire;

use super::api::{checked_name, checked_roles};
use super::password_links::{self, checked_origin};
use crate::limits::SESSION_LIFETIME;

/// The form of an address that identifies a user.
pub(super) fn normalized(email: &str) -> String {
    email.trim().to_lowercase()
}

pub(super) fn find(node: &Node, email: &str) -> Result<User, ServerError> {
    let found = node.access().tokens().user(&normalized(email));
    found.ok_or_else(|| ServerError::NotFound {
        kind: "user",
        name: email.to_owned(),
        hint: "`journeyctl user list` lists the users",
    })
}

/// The user that an invitation describes.
pub(super) fn invited(node: &Node, request: &wire::InviteUserRequest) -> Result<User, ServerError> {
    let (tokens, email) = (node.access().tokens(), normalized(&request.email));
    if check_email_address(&email).is_err() || email.contains(['<', ' ']) {
        let reason = "must be an email address, such as ann@shop.example";
        return Err(ServerError::invalid("email", reason));
    }
    let mut user = match tokens.user(&email) {
        Some(user) if user.is_active => {
            let reason = format!("{email} is already a user; change the roles, or reset the user");
            return Err(ServerError::Precondition { reason });
        }
        None if tokens.users().len() >= USERS_MAX => {
            let reason =
                format!("the limit is {USERS_MAX} users; remove one, or use single sign-on");
            return Err(ServerError::Precondition { reason });
        }
        user => user.unwrap_or_else(|| User::new(email)),
    };
    user.name = checked_name(&request.name, "name the user")?;
    let own_origin = || node.console().map(|console| console.origin());
    let origin = checked_origin(&request.console_origin)?.or_else(own_origin);
    user.console_origin = origin.ok_or_else(|| {
        ServerError::invalid(
            "console_origin",
            "is required, because this node has no console",
        )
    })?;
    // The new invitation replaces an earlier one.
    user.end_sessions();
    with_roles(node, user, &request.roles)
}

pub(super) fn with_roles(node: &Node, mut user: User, roles: &[i32]) -> Result<User, ServerError> {
    user.roles = checked_roles(roles)?.into_iter().map(i32::from).collect();
    // A user without a password has no session, only a link, which must keep working.
    if user.password_hash.is_some() {
        user.end_sessions();
    }
    check_admin_remains(node, &user.email, Some(&user))?;
    Ok(user)
}

/// Checks the team as it is once `changed` has replaced the user with this address. Without an admin
/// token, a team without an admin could not manage itself in the console.
pub(super) fn check_admin_remains(
    node: &Node,
    email: &str,
    changed: Option<&User>,
) -> Result<(), ServerError> {
    let mut users = node.access().tokens().users();
    users.retain(|user| user.email != email);
    users.extend(changed.cloned());
    let has_admin = users.iter().any(|user| user.is_active && user.is_admin());
    let is_starting = !node.access().tokens().has_users() && users.iter().all(User::is_admin);
    if has_admin || is_starting || users.is_empty() || node.access().requires_token() {
        return Ok(());
    }
    let reason = "the team needs an admin who has set a password; invite one first".to_owned();
    Err(ServerError::Precondition { reason })
}

/// Stores the user, and returns a link that sets the password.
pub(super) async fn invite(
    node: &Node,
    user: &User,
    send_email: bool,
) -> Result<wire::PasswordLink, ServerError> {
    node.access().tokens().save_user(user).await?;
    let mut link = password_links::create(node, user, SESSION_LIFETIME).await?;
    if send_email {
        let body = format!(
            "You are invited to your team's journeyd console. Choose your password within seven days:\n\n{}\n",
            link.url
        );
        let sent = password_links::send(node, &user.email, "Your invitation to journeyd", body);
        link.email_error = sent.await.err().unwrap_or_default();
    }
    Ok(link)
}
