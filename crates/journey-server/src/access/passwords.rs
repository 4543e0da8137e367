//! Hashes passwords with Argon2id, and checks time-based one-time passwords (TOTP).

use std::sync::Arc;

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher as _, PasswordVerifier as _};
use journey_node::error::{ServerError, internal};
use journey_types::Timestamp;
use tokio::sync::Semaphore;
use totp_rs::{Builder, Secret};

use crate::limits::{PASSWORD_CHARS_MAX, PASSWORD_CHARS_MIN, PASSWORD_HASHES_AT_ONCE};

/// Runs Argon2 on blocking threads.
#[derive(Debug)]
pub(super) struct Passwords(Arc<Semaphore>);

impl Passwords {
    pub(super) fn new() -> Self {
        Self(Arc::new(Semaphore::new(PASSWORD_HASHES_AT_ONCE)))
    }

    /// Checks a new password, and returns its hash.
    pub(super) async fn hash(&self, password: &str) -> Result<String, ServerError> {
        if !(PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX).contains(&password.chars().count()) {
            let text = format!("must have {PASSWORD_CHARS_MIN} to {PASSWORD_CHARS_MAX} characters");
            return Err(ServerError::invalid("password", text));
        }
        let password = password.to_owned();
        let hash = self.run(move || Argon2::default().hash_password(password.as_bytes()));
        Ok(hash.await?.map_err(internal)?.to_string())
    }

    /// Whether the password has this hash. Without a hash, it takes the same time.
    pub(super) async fn verify(
        &self,
        password: &str,
        hash: Option<&str>,
    ) -> Result<bool, ServerError> {
        let hash = hash.and_then(|hash| PasswordHash::new(hash).ok());
        let password = password.as_bytes().to_vec();
        let verify = move || match hash {
            Some(hash) => Argon2::default().verify_password(&password, &hash).is_ok(),
            None => {
                drop(std::hint::black_box(
                    Argon2::default().hash_password(&password),
                ));
                false
            }
        };
        self.run(verify).await
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, ServerError> {
        let permit = Arc::clone(&self.0).acquire_owned().await;
        // The thread holds the permit, because it continues if the caller disconnects.
        let result = tokio::task::spawn_blocking(move || (work(), permit)).await;
        Ok(result.map_err(internal)?.0)
    }
}

/// Returns the time step at which a Base32 secret gives this code, within 30 seconds of `now`.
pub(super) fn totp_step(secret: &str, code: &str, now: Timestamp) -> Option<u64> {
    let secret = Secret::try_from_base32(secret).ok()?;
    let totp = Builder::new().with_secret(secret).build().ok()?;
    let seconds = u64::try_from(now.unix_ms() / 1_000).ok()?;
    totp.check(&code.replace(' ', ""), seconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_of_rfc_6238_is_accepted_around_its_time() {
        let secret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
        let step =
            |code, seconds: i64| totp_step(secret, code, Timestamp::from_unix_ms(seconds * 1_000));
        assert_eq!(step("287082", 59), Some(1));
        assert_eq!(step("287 082", 89), Some(1));
        assert_eq!(step("287082", 90), None);
        assert_eq!(step("", 59), None);
    }
}
