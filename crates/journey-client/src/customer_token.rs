//! Signs customer tokens, with which a browser key can send events for one customer.

use std::time::{SystemTime, UNIX_EPOCH};

use data_encoding::BASE64URL_NOPAD;
use journey_types::{Value, json_of_map};
use ring::hmac;

const HEADER: &str = r#"{"alg":"HS256","typ":"JWT"}"#;

/// Signs a token that lets a web page or an app send events for `customer_id` until `expires_at`.
///
/// `signing_secret` belongs to the browser key and must stay on your backend. The page sends the
/// token in `context.journeyd.token`. Nodes reject a token that expires more than 24 hours from now.
#[must_use]
pub fn sign_customer_token(
    signing_secret: &str,
    customer_id: &str,
    expires_at: SystemTime,
) -> String {
    let since_epoch = expires_at.duration_since(UNIX_EPOCH).unwrap_or_default();
    let exp = i64::try_from(since_epoch.as_secs()).unwrap_or(i64::MAX);
    let claims = [("exp", Value::Int(exp)), ("sub", Value::text(customer_id))];
    let claims = json_of_map(&claims.map(|(name, value)| (name.to_owned(), value)).into());
    let encode = |bytes: &[u8]| BASE64URL_NOPAD.encode(bytes);
    let signed = format!(
        "{}.{}",
        encode(HEADER.as_bytes()),
        encode(claims.as_bytes())
    );
    let key = hmac::Key::new(hmac::HMAC_SHA256, signing_secret.as_bytes());
    let signature = hmac::sign(&key, signed.as_bytes());
    format!("{signed}.{}", encode(signature.as_ref()))
}
