//! Sessions: who may change things, and with which token the console calls the API for them.
//!
//! A session is encrypted and stored in the browser. It survives a restart, takes no memory, and is
//! valid on every node that has the same secret.

pub(crate) mod cookies;
pub(crate) mod provider;

use std::collections::VecDeque;
use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

use axum::extract::ConnectInfo;
use axum::http::Extensions;
use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use journey_client::wire::Caller;
use journey_transport::TrustedProxies;
use parking_lot::Mutex;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use ring::rand::{SecureRandom as _, SystemRandom};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub use self::provider::OpenIdOptions;
use self::provider::{Provider, Renewal};
use crate::shell::limits::{SESSION_SECONDS_MAX, SETUP_SECONDS_MAX, TOKEN_SECONDS_MAX, TOKENS_MAX};

/// The purpose for which the session key is derived from a secret.
const PURPOSE: &[u8] = b"console sessions";
/// Maximum length of a user's name. It matches the API's limit for the name of a task's agent.
const USER_NAME_SIZE_BYTES_MAX: usize = 128;

/// The node's part in a sign-in, for which the console has no API call.
pub trait Accounts: fmt::Debug + Send + Sync {
    /// Whether a user has set a password. The console then needs a login.
    fn has_users(&self) -> bool;

    /// Whether a valid ID token grants no access by itself.
    fn lacks_roles(&self, id_token: &str) -> bool;

    /// The credential for an ID token with the provider's `userinfo` response.
    fn with_user_info(&self, id_token: &str, user_info: &Map<String, Value>) -> Option<String>;
}

/// How users sign in to the console.
#[derive(Clone, Default)]
pub struct SignInOptions {
    /// Secrets that all nodes have, so that a session is valid on each of them. The first one
    /// encrypts new sessions. Without any, the node's own key does.
    pub shared_secrets: Vec<String>,
    /// The provider for single sign-on.
    pub provider: Option<OpenIdOptions>,
    /// Whether the console is served over HTTPS.
    pub has_tls: bool,
    /// The token with which the first administrator is created.
    pub admin_token: Option<String>,
    /// `None` if the node has no users.
    pub accounts: Option<Arc<dyn Accounts>>,
    /// The proxies that can name the client and the host of a request.
    pub trusted_proxies: TrustedProxies,
}

impl fmt::Debug for SignInOptions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut options = formatter.debug_struct("SignInOptions");
        options.field("provider", &self.provider);
        options.finish_non_exhaustive()
    }
}

/// The session keys, the unused sign-in links and the identity provider.
#[derive(Debug)]
pub(crate) struct Access {
    /// Not empty.
    keys: Vec<LessSafeKey>,
    links: Mutex<VecDeque<Link>>,
    pub(crate) provider: Option<Arc<Provider>>,
    options: SignInOptions,
    /// The link that creates the first administrator.
    setup: Mutex<Option<Link>>,
}

/// A sign-in link, which starts one session.
#[derive(Debug, Clone)]
struct Link {
    token: String,
    /// Unix time in seconds.
    until: i64,
    caller: Option<String>,
}

/// A signed-in user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Session {
    /// The token for API calls; `None` if the node requires none.
    pub(crate) caller: Option<String>,
    /// The name that pages show.
    pub(crate) user: Option<String>,
    /// The end of the session, as Unix time in seconds.
    pub(crate) until: i64,
    /// Set if `caller` is an ID token of the identity provider.
    pub(crate) renewal: Option<Renewal>,
    /// Whether `caller` is the session of a user with a password.
    #[serde(default)]
    pub(crate) has_account: bool,
}

impl Session {
    /// A session that starts now.
    pub(crate) fn new(caller: Option<String>) -> Self {
        Self {
            caller,
            user: None,
            until: now() + SESSION_SECONDS_MAX,
            renewal: None,
            has_account: false,
        }
    }

    /// Sets the user's name, or removes it if `name` is blank.
    pub(crate) fn named(mut self, name: &str) -> Self {
        let name = name.replace(char::is_control, " ");
        let name = name.trim();
        let name = &name[..name.floor_char_boundary(USER_NAME_SIZE_BYTES_MAX)];
        self.user = (!name.is_empty()).then(|| name.to_owned());
        self
    }

    /// Takes the name of the token's owner.
    pub(crate) fn of(mut self, caller: &Caller) -> Self {
        self.has_account = caller.user.is_some();
        self.named(&caller.name)
    }

    /// Whether the provider's token has expired.
    pub(crate) fn has_expired_token(&self) -> bool {
        let renewal = self.renewal.as_ref();
        renewal.is_some_and(|it| it.expires_at <= now())
    }
}

impl Access {
    pub(crate) fn new(own_secret: &[u8], options: &SignInOptions) -> Self {
        let key_of = |secret: &[u8]| {
            let key = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), PURPOSE);
            let key = UnboundKey::new(&CHACHA20_POLY1305, key.as_ref());
            LessSafeKey::new(key.expect("a digest is as long as a key"))
        };
        let shared = options.shared_secrets.iter().map(String::as_bytes);
        Self {
            keys: shared.chain([own_secret]).map(key_of).collect(),
            links: Mutex::default(),
            provider: (options.provider.clone())
                .map(|it| Provider::new(it, options.accounts.clone())),
            options: options.clone(),
            setup: Mutex::default(),
        }
    }

    /// Whether a user has set a password.
    pub(crate) fn has_users(&self) -> bool {
        (self.options.accounts.as_ref()).is_some_and(|it| it.has_users())
    }

    pub(crate) const fn trusted_proxies(&self) -> &TrustedProxies {
        &self.options.trusted_proxies
    }

    /// The token of a new setup link, which replaces the previous one.
    pub(crate) fn new_setup_token(&self) -> String {
        let token = HEXLOWER.encode(&random::<16>());
        *self.setup.lock() = Some(Link {
            token: token.clone(),
            until: now() + SETUP_SECONDS_MAX,
            caller: self.options.admin_token.clone(),
        });
        token
    }

    /// The session with which a valid setup link creates the first administrator.
    pub(crate) fn setup_session(&self, token: &str) -> Option<Session> {
        let mut setup = self.setup.lock();
        setup.take_if(|link| link.until <= now() || self.has_users());
        let link = setup.clone().filter(|link| link.token == token)?;
        Some(Session::new(link.caller))
    }

    /// The token of a new sign-in link for that caller.
    pub(crate) fn new_token(&self, caller: Option<String>) -> String {
        let token = HEXLOWER.encode(&random::<16>());
        let mut links = self.links.lock();
        if links.len() == TOKENS_MAX {
            links.pop_front();
        }
        links.push_back(Link {
            token: token.clone(),
            until: now() + TOKEN_SECONDS_MAX,
            caller,
        });
        token
    }

    /// Uses up a sign-in link. Returns `None` if it is unknown, used or expired.
    pub(crate) fn open_session(&self, token: &str) -> Option<Session> {
        let mut links = self.links.lock();
        links.retain(|link| link.until > now());
        let position = links.iter().position(|link| link.token == token)?;
        Some(Session::new(links.remove(position)?.caller))
    }

    /// Encrypts a value for a cookie. Only the same `purpose` decrypts it.
    pub(crate) fn encrypt(&self, purpose: &str, value: &impl Serialize) -> String {
        let nonce = random::<NONCE_LEN>();
        let mut bytes = serde_json::to_vec(value).expect("cookies hold only texts and numbers");
        let result = self.keys[0].seal_in_place_append_tag(
            Nonce::assume_unique_for_key(nonce),
            Aad::from(purpose),
            &mut bytes,
        );
        result.expect("a cookie is shorter than the cipher's limit");
        BASE64URL_NOPAD.encode(&[&nonce, bytes.as_slice()].concat())
    }

    /// Returns `None` unless [`Self::encrypt`] produced the text.
    pub(crate) fn decrypt<T: DeserializeOwned>(&self, purpose: &str, text: &str) -> Option<T> {
        let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
        let (nonce, encrypted) = bytes.split_at_checked(NONCE_LEN)?;
        self.keys.iter().find_map(|key| {
            let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
            let mut bytes = encrypted.to_vec();
            let plain = key.open_in_place(nonce, Aad::from(purpose), &mut bytes);
            serde_json::from_slice(plain.ok()?).ok()
        })
    }
}

/// The address of the other end of a request's connection.
pub(crate) fn peer_of(request: &Extensions) -> Option<IpAddr> {
    request.get::<ConnectInfo<Option<IpAddr>>>()?.0
}

/// Random bytes from the operating system.
pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    let filled = SystemRandom::new().fill(&mut bytes);
    filled.expect("the system provides random numbers");
    bytes
}

/// Unix time in seconds.
pub(crate) fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

#[cfg(test)]
mod tests;
