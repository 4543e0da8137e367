//! Carries a new secret from the form that created it to the page that shows it.
//!
//! The form redirects, so a reload creates nothing. The secret travels encrypted in the URL, so no
//! node stores it and any node can show it, but only to the admin who created it.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::routes;
use crate::shell::access::now;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::visit::Visit;

/// How long a page shows a new secret: long enough to set up an SDK with the page open.
const SECRET_SECONDS_MAX: i64 = 60 * 60;
/// The sentence below a new secret.
pub(crate) const COPY_NOW: &str = "Copy it now. Only this page shows it, for one hour.";
const PARAMETER: &str = "secret";

fn purpose(visit: &Visit, path: &str) -> String {
    format!("secret at {path} for {}", visit.user().unwrap_or_default())
}

/// The URL at which the page at `path` shows the secret.
pub(crate) fn url(app: &App, visit: &Visit, path: &str, secret: &impl Serialize) -> String {
    let value = (secret, now() + SECRET_SECONDS_MAX);
    let encrypted = app.access.encrypt(&purpose(visit, path), &value);
    with_query(path, &[(PARAMETER, &encrypted)])
}

/// The secret in the URL of the page at `path`, unless it has expired or is another user's.
pub(crate) fn read<T: DeserializeOwned>(app: &App, visit: &Visit, path: &str) -> Option<T> {
    let encrypted = visit.query(PARAMETER);
    let (secret, until): (T, i64) = app.access.decrypt(&purpose(visit, path), encrypted)?;
    // On a node without a login, a visitor without a session can open the page too.
    (until > now() && visit.may_post(routes::TOKEN_CREATE)).then_some(secret)
}
