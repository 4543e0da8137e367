//! Verifies customer tokens: JSON Web Tokens with the algorithm HS256 and the claims `sub` and `exp`.

use data_encoding::BASE64URL_NOPAD;
use journey_types::{CustomerId, Timestamp, Value, read_json};
use ring::hmac;

use crate::error::HttpError;
use crate::limits::{CLOCK_SKEW_TOLERATED, TOKEN_LIFETIME_MAX};

/// Verifies the token and returns its customer id.
pub(crate) fn verify(token: &str, secret: &str, now: Timestamp) -> Result<CustomerId, HttpError> {
    let invalid =
        |cause: &str| HttpError::forbidden("token_invalid", format!("the customer token {cause}"));
    let claims = signed_claims(token, secret)
        .ok_or_else(|| invalid("is not a JWT signed with HS256 and this key's signing secret"))?;
    let Some(exp) = claims.field("exp").and_then(Value::as_integer) else {
        return Err(invalid(
            "lacks `exp`, its expiry in whole seconds since 1970",
        ));
    };
    let expires_at = Timestamp::from_unix_ms(exp.saturating_mul(1_000));
    if expires_at.plus(CLOCK_SKEW_TOLERATED) <= now {
        let message = "the customer token has expired; get a new one from your backend";
        return Err(HttpError::forbidden("token_expired", message));
    }
    if expires_at > now.plus(TOKEN_LIFETIME_MAX).plus(CLOCK_SKEW_TOLERATED) {
        let cause = "expires more than 24 hours from now; shorten its lifetime, and check that \
                     `exp` is in seconds";
        return Err(invalid(cause));
    }
    let customer = match claims.field("sub").cloned().map(Value::simplified) {
        Some(Value::Text(id)) => CustomerId::new(id).ok(),
        Some(Value::Int(id)) => CustomerId::new(id.to_string()).ok(),
        Some(_) | None => None,
    };
    customer.ok_or_else(|| invalid("lacks `sub`, the customer id"))
}

/// The header is not read: the algorithm is fixed, and the signature covers the header.
fn signed_claims(token: &str, secret: &str) -> Option<Value> {
    let decode = |part: &str| BASE64URL_NOPAD.decode(part.as_bytes()).ok();
    let (signed, signature) = token.rsplit_once('.')?;
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes());
    hmac::verify(&key, signed.as_bytes(), &decode(signature)?).ok()?;
    let claims = decode(signed.split_once('.')?.1)?;
    read_json(str::from_utf8(&claims).ok()?).ok()
}
