//! Device tokens, which prove that a client has signed in as a user before. They grant no access.
//!
//! The key is the user's password hash, which has a random salt and which no call returns. A token
//! is therefore valid on every node without being stored, until the password changes.

use data_encoding::HEXLOWER;
use journey_node::access::user::User;
use ring::hmac;

fn key_of(user: &User) -> Option<hmac::Key> {
    let hash = user.password_hash.as_ref()?;
    Some(hmac::Key::new(hmac::HMAC_SHA256, hash.as_bytes()))
}

/// Creates a token. It is empty if the user has no password.
pub(super) fn issue(user: &User) -> String {
    let id = format!("{:032x}", rand::random::<u128>());
    let signature = key_of(user).map(|key| hmac::sign(&key, id.as_bytes()));
    signature.map_or_else(String::new, |signature| {
        format!("{id}.{}", HEXLOWER.encode(signature.as_ref()))
    })
}

/// Whether the token was issued for this user's current password.
pub(super) fn is_valid(user: &User, token: &str) -> bool {
    let (Some(key), Some((id, signature))) = (key_of(user), token.split_once('.')) else {
        return false;
    };
    let signature = HEXLOWER.decode(signature.as_bytes());
    signature.is_ok_and(|signature| hmac::verify(&key, id.as_bytes(), &signature).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_valid_only_for_the_password_that_it_was_issued_for() {
        let mut user = User::new("ann@shop.example".to_owned());
        user.password_hash = Some("first hash".to_owned());
        let token = issue(&user);
        assert!(is_valid(&user, &token));
        for forged in ["", ".", &token[1..], &token.to_uppercase()] {
            assert!(!is_valid(&user, forged), "{forged}");
        }
        for hash in [Some("second hash".to_owned()), None] {
            user.password_hash = hash;
            assert!(!is_valid(&user, &token));
        }
    }
}
