//! Who may change things, and as whom they call the node: whoever opened an address with a token, or
//! showed a token of their own, until the session ends.
//!
//! A session is encrypted and lies with the browser, so it outlives a restart of the node and takes
//! no memory.

use std::collections::VecDeque;

use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use ring::rand::{SecureRandom as _, SystemRandom};

use crate::limits::{SESSION_SECONDS_MAX, TOKEN_SECONDS_MAX, TOKENS_MAX};

/// What the key of all sessions is made for.
const PURPOSE: &[u8] = b"console sessions";

/// Tokens that wait to be opened, and the key of all sessions.
#[derive(Debug)]
pub(crate) struct Access {
    session_key: LessSafeKey,
    tokens: Mutex<VecDeque<Opening>>,
}

/// A token that opens a session, once.
#[derive(Debug)]
struct Opening {
    text: String,
    /// In seconds of the epoch.
    until: i64,
    caller: Option<String>,
}

/// Somebody who may change things.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Session {
    /// The token that is shown to the node; none where it asks for none.
    pub(crate) caller: Option<String>,
}

impl Access {
    pub(crate) fn new(secret: &[u8]) -> Self {
        // A digest is as long as a key.
        let key = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), PURPOSE);
        let key = UnboundKey::new(&CHACHA20_POLY1305, key.as_ref());
        Self {
            session_key: LessSafeKey::new(key.expect("the key has its length")),
            tokens: Mutex::default(),
        }
    }

    /// A new token, which opens a session of that caller.
    pub(crate) fn new_token(&self, caller: Option<String>) -> String {
        let text = HEXLOWER.encode(&random::<16>());
        let mut tokens = self.tokens.lock();
        if tokens.len() == TOKENS_MAX {
            tokens.pop_front();
        }
        tokens.push_back(Opening {
            text: text.clone(),
            until: now() + TOKEN_SECONDS_MAX,
            caller,
        });
        text
    }

    /// Opens a session by a token, which is used up; `None` when it is none, or no more.
    pub(crate) fn open_session(&self, token: &str) -> Option<String> {
        let mut tokens = self.tokens.lock();
        tokens.retain(|known| known.until > now());
        let position = tokens.iter().position(|known| known.text == token)?;
        let opening = tokens.remove(position)?;
        Some(self.new_session(opening.caller.as_deref()))
    }

    /// A session of that caller.
    pub(crate) fn new_session(&self, caller: Option<&str>) -> String {
        self.session_until(now() + SESSION_SECONDS_MAX, caller)
    }

    fn session_until(&self, until: i64, caller: Option<&str>) -> String {
        let nonce = random::<NONCE_LEN>();
        let mut encrypted = format!("{until} {}", caller.unwrap_or_default()).into_bytes();
        let result = self.session_key.seal_in_place_append_tag(
            Nonce::assume_unique_for_key(nonce),
            Aad::empty(),
            &mut encrypted,
        );
        result.expect("a token is shorter than what can be sealed");
        HEXLOWER.encode(&[&nonce, encrypted.as_slice()].concat())
    }

    /// Whose session this is; `None` when it is none, or has ended.
    pub(crate) fn session(&self, text: &str) -> Option<Session> {
        let mut read = HEXLOWER.decode(text.as_bytes()).ok()?;
        let (nonce, encrypted) = read.split_at_mut_checked(NONCE_LEN)?;
        let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
        let opened = self
            .session_key
            .open_in_place(nonce, Aad::empty(), encrypted)
            .ok()?;
        let (until, caller) = std::str::from_utf8(opened).ok()?.split_once(' ')?;
        let until: i64 = until.parse().ok()?;
        (until > now()).then(|| Session {
            caller: (!caller.is_empty()).then(|| caller.to_owned()),
        })
    }
}

fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    let filled = SystemRandom::new().fill(&mut bytes);
    filled.expect("the system gives random numbers from its start on");
    bytes
}

fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

#[cfg(test)]
mod tests;
