//! Enforces the scope of a browser key on one event.

use journey_customer::kernel::browser::{
    changes_device, is_server_only, protected_trait, remove_consent,
};
use journey_model::Catalog;
use journey_types::{ANONYMOUS_ID, CustomerEvent, JOINING_EVENTS, Timestamp, Value};

use super::customer_token::verify;
use crate::error::HttpError;

/// Rejects an event that a public key must not send, and removes its implicit consent.
pub(super) fn restrict(
    event: &mut CustomerEvent,
    token: Option<&str>,
    signing_secret: &str,
    catalog: &Catalog,
    now: Timestamp,
) -> Result<(), HttpError> {
    if is_server_only(event) {
        let message = format!(
            "a browser key cannot send `{}`; send consent, suppression and delivery events from \
             your backend with a server key",
            event.name
        );
        return Err(HttpError::forbidden("server_key_required", message));
    }
    remove_consent(event);
    let is_anonymous = event.customer.customer.is_anonymous();
    if is_anonymous && changes_device(event, catalog) {
        return Err(token_required("a push device only under a `userId`, and"));
    }
    if is_anonymous && !JOINING_EVENTS.contains(&event.name.as_str()) {
        // The token is not needed, so an expired one does not cost the event.
        return Ok(());
    }
    let Some(token) = token.filter(|it| !it.is_empty()) else {
        return match (is_anonymous, protected_trait(event, catalog)) {
            (true, None) => Ok(()),
            (true, Some(name)) => Err(token_required(&format!("the trait `{name}`"))),
            (false, _) => Err(token_required("a `userId`")),
        };
    };
    let customer = verify(token, signing_secret, now)?;
    if customer == event.customer.customer {
        return Ok(());
    }
    if !is_anonymous {
        let message = "the customer token is for another customer; sign it for the call's `userId`";
        return Err(HttpError::forbidden("token_invalid", message));
    }
    // The token identifies the signed-in customer, but not the owner of the anonymous id.
    let visitor = std::mem::replace(&mut event.customer.customer, customer);
    let visitor = Value::text(visitor.without_prefix());
    event.properties.insert(ANONYMOUS_ID.to_owned(), visitor);
    Ok(())
}

fn token_required(subject: &str) -> HttpError {
    let message = format!(
        "a browser key can send {subject} only with a customer token; sign one in your backend, and \
         send it in context.journeyd.token"
    );
    HttpError::forbidden("token_required", message)
}
