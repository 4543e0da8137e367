//! Attaches claims from an identity provider's `userinfo` endpoint to an ID token.
//!
//! Only the console has the access token for that endpoint. Its node signs the claims, so that all
//! nodes can trust them without another call. The credential is `ID_TOKEN~CLAIMS~SIGNATURE`.

use data_encoding::BASE64URL_NOPAD;
use ring::hmac;
use serde_json::{Map, Value};

use super::secret::AdminTokens;

/// Returns the credential for an ID token with these claims, or `None` without an admin token.
#[must_use]
pub fn attach(admin: &AdminTokens, token: &str, claims: Map<String, Value>) -> Option<String> {
    let claims = BASE64URL_NOPAD.encode(Value::Object(claims).to_string().as_bytes());
    let signed = format!("{token}~{claims}");
    let signature = hmac::sign(&admin.keys().next()?, signed.as_bytes());
    let signature = BASE64URL_NOPAD.encode(signature.as_ref());
    Some(format!("{signed}~{signature}"))
}

/// Splits a credential into its token and its claims as JSON. Without a valid signature, all of it
/// is the token.
pub(super) fn detach<'c>(admin: &AdminTokens, credential: &'c str) -> (&'c str, Vec<u8>) {
    let decode = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes()).ok();
    let verified = || {
        let (signed, signature) = credential.rsplit_once('~')?;
        let signature = decode(signature)?;
        let is_signer = |key: &hmac::Key| hmac::verify(key, signed.as_bytes(), &signature).is_ok();
        admin.keys().find(is_signer)?;
        let (token, claims) = signed.rsplit_once('~')?;
        Some((token, decode(claims)?))
    };
    verified().unwrap_or((credential, Vec::new()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_claims_that_an_admin_token_has_signed_for_this_token_are_read() {
        let claims = Map::from_iter([("groups".to_owned(), "care".into())]);
        let credential = attach(&AdminTokens::new(["old"]), "a.b.c", claims).unwrap();
        let rotated = AdminTokens::new(["new", "old"]);
        let json = br#"{"groups":"care"}"#.to_vec();
        assert_eq!(detach(&rotated, &credential), ("a.b.c", json));
        let moved = credential.replace("a.b.c", "a.b.d");
        assert_eq!(detach(&rotated, &moved), (moved.as_str(), Vec::new()));
        let other = AdminTokens::new(["new"]);
        assert_eq!(detach(&other, &credential).1, b"");
    }
}
