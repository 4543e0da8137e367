//! Authenticates callers by the JWTs that an identity provider has signed.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use arc_swap::ArcSwap;
use journey_proto::v1::Role;
use journey_types::{Timestamp, WorkspaceId};
use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header};
use parking_lot::Mutex;
use serde_json::{Map, Value};
use sha2::{Digest as _, Sha256};
use tokio::sync::Notify;

use super::grant::{Grant, Workspaces};
use super::signatures;
use crate::error::ServerError;
use crate::limits::{JWT_CLOCK_DIFFERENCE_MS, JWTS_REMEMBERED_MAX};

/// The claims whose string is a space-separated list: `scope` (RFC 8693, section 4.2), and `scp`,
/// which is its name in Microsoft Entra ID.
const SPACE_SEPARATED_CLAIMS: [&str; 2] = ["scope", "scp"];

/// The rules for validating the provider's tokens and mapping their claims to permissions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdentityRules {
    /// The expected issuer (`iss`).
    pub issuer: String,
    /// The expected audience (`aud`).
    pub audience: String,
    /// The console's OpenID Connect client, which is the audience of its ID tokens.
    pub client_id: Option<String>,
    /// The claim that names the caller. A token without it is named by `sub`.
    pub name_claim: String,
    /// `RS256`, `ES256` or `EdDSA`: never taken from the token.
    pub algorithm: Algorithm,
    /// The claim that lists the caller's roles.
    pub roles_claim: String,
    /// Maps claim values to roles. An unmapped value that is a role's name grants that role.
    pub roles: BTreeMap<String, Role>,
    /// The claim that lists the caller's workspaces. `None` grants access to all workspaces.
    pub workspaces_claim: Option<String>,
}

impl IdentityRules {
    /// Returns the role that a claim value grants. Without a mapping, the value must be the exact
    /// name of a role, because a group named `Admin` may belong to any other application.
    fn role(&self, value: &str) -> Option<Role> {
        let is_lower_case = value.bytes().all(|byte| byte.is_ascii_lowercase());
        let mapped = self.roles.get(value).copied();
        // A released configuration grants nothing to a group named `viewer`.
        mapped.or_else(|| role_of(value).filter(|it| is_lower_case && *it != Role::Viewer))
    }
}

/// Authenticates callers by their JWTs.
#[derive(Debug)]
pub struct IdentityProvider {
    rules: IdentityRules,
    validation: Validation,
    keys: ArcSwap<BTreeMap<String, DecodingKey>>,
    /// Notified when a token names an unknown key.
    lacks_key: Notify,
    /// A cache of verified tokens, by digest.
    checked: Mutex<HashMap<[u8; 32], CheckedToken>>,
}

#[derive(Debug, Clone)]
struct CheckedToken {
    grant: Arc<Grant>,
    expires_at: Timestamp,
}

impl IdentityProvider {
    /// Creates a provider without keys. Load them with [`Self::set_keys`].
    #[must_use]
    pub fn new(rules: IdentityRules) -> Arc<Self> {
        signatures::install();
        let mut validation = Validation::new(rules.algorithm);
        let audiences: Vec<&String> = rules.client_id.iter().chain([&rules.audience]).collect();
        validation.set_audience(&audiences);
        validation.set_issuer(&[&rules.issuer]);
        validation.set_required_spec_claims(&["exp", "aud", "iss"]);
        // `grant` checks expiry against the node's clock.
        validation.validate_exp = false;
        Arc::new(Self {
            rules,
            validation,
            keys: ArcSwap::default(),
            lacks_key: Notify::new(),
            checked: Mutex::default(),
        })
    }

    /// Replaces the keys with the provider's JWKS, and returns the number of usable keys.
    ///
    /// # Errors
    /// When `text` is not a JWKS or has no usable key.
    pub fn set_keys(&self, text: &str) -> Result<usize, String> {
        let set: JwkSet = serde_json::from_str(text)
            .map_err(|error| format!("invalid key set (JWKS): {error}"))?;
        let keys = set.keys.iter().filter_map(|key| {
            let id = key.common.key_id.clone().unwrap_or_default();
            let decoding = DecodingKey::from_jwk(key).ok()?;
            (decoding.family() == self.rules.algorithm.family()).then_some((id, decoding))
        });
        let keys: BTreeMap<String, DecodingKey> = keys.collect();
        if keys.is_empty() {
            let algorithm = self.rules.algorithm;
            return Err(format!("the key set has no key for {algorithm:?}"));
        }
        let n_keys = keys.len();
        self.keys.store(Arc::new(keys));
        // Tokens signed with a revoked key must not stay valid in the cache.
        self.checked.lock().clear();
        Ok(n_keys)
    }

    /// Completes when a token names an unknown key.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn lacks_key(&self) {
        self.lacks_key.notified().await;
    }

    /// Verifies a JWT and returns its owner's permissions.
    ///
    /// # Errors
    /// When the token is invalid or expired, or a required claim names no workspace.
    pub fn grant(&self, token: &str, now: Timestamp) -> Result<Arc<Grant>, ServerError> {
        self.grant_with(token, &[], now)
    }

    /// The claims of a `userinfo` response that grant permissions, without the values that are no
    /// role. A user can be in more groups than fit in a cookie.
    #[must_use]
    pub fn claims_in(&self, user_info: &Map<String, Value>) -> Map<String, Value> {
        let rules = &self.rules;
        let mut roles = claim_values(user_info, &rules.roles_claim);
        roles.retain(|value| rules.role(value).is_some());
        let workspaces = rules.workspaces_claim.iter();
        let workspaces = workspaces.map(|name| (name, claim_values(user_info, name)));
        let claims = workspaces.chain([(&rules.roles_claim, roles)]);
        let claims = claims.filter(|(_, values)| !values.is_empty());
        Map::from_iter(claims.map(|(name, values)| (name.clone(), values.into())))
    }

    /// As [`Self::grant`], with trusted claims in JSON that the token may lack.
    pub(super) fn grant_with(
        &self,
        token: &str,
        user_info: &[u8],
        now: Timestamp,
    ) -> Result<Arc<Grant>, ServerError> {
        let digest = Sha256::new_with_prefix(Sha256::digest(user_info));
        let digest = digest.chain_update(token).finalize().into();
        let checked = self.checked.lock().get(&digest).cloned();
        let checked = match checked {
            Some(checked) => checked,
            None => {
                let checked = self.check(token, user_info, now)?;
                let mut remembered = self.checked.lock();
                if remembered.len() >= JWTS_REMEMBERED_MAX {
                    remembered.clear();
                }
                remembered.insert(digest, checked.clone());
                checked
            }
        };
        if now.unix_ms() - JWT_CLOCK_DIFFERENCE_MS >= checked.expires_at.unix_ms() {
            return refused("the token has expired: sign in again");
        }
        Ok(checked.grant)
    }

    fn check(
        &self,
        token: &str,
        user_info: &[u8],
        now: Timestamp,
    ) -> Result<CheckedToken, ServerError> {
        let Ok(header) = decode_header(token) else {
            return refused("the credential is neither a token of this cluster nor a JWT");
        };
        let keys = self.keys.load();
        let key = match header.kid {
            // OpenID Connect Core 10.1 requires a key ID only if the set has several keys.
            None if keys.len() == 1 => keys.values().next(),
            id => keys.get(&id.unwrap_or_default()),
        };
        let Some(key) = key else {
            self.lacks_key.notify_one();
            return refused(
                "the token is signed by an unknown key: if the provider has just rotated its keys, try again in a minute",
            );
        };
        let mut claims = match decode::<Map<String, Value>>(token, key, &self.validation) {
            Ok(decoded) => decoded.claims,
            Err(error) => return refused(&format!("the token was rejected: {error}")),
        };
        let instant = |claim: &str| {
            let seconds = claims.get(claim)?.as_f64()?;
            #[expect(clippy::cast_possible_truncation, reason = "bounds are saturated")]
            let ms = (seconds * 1_000.0) as i64;
            Some(Timestamp::from_unix_ms(ms))
        };
        let Some(expires_at) = instant("exp") else {
            return refused("the token has no expiry time");
        };
        let begins_at = instant("nbf").map_or(0, Timestamp::unix_ms);
        if begins_at > now.unix_ms() + JWT_CLOCK_DIFFERENCE_MS {
            return refused("the token is not valid yet");
        }
        claims.extend(serde_json::from_slice::<Map<_, _>>(user_info).unwrap_or_default());
        let grant = Arc::new(self.grant_of(&claims)?);
        Ok(CheckedToken { grant, expires_at })
    }

    fn grant_of(&self, claims: &Map<String, Value>) -> Result<Grant, ServerError> {
        let rules = &self.rules;
        let roles: BTreeSet<Role> = claim_values(claims, &rules.roles_claim)
            .into_iter()
            .filter_map(|value| rules.role(value))
            .collect();
        let workspaces = match &rules.workspaces_claim {
            None => Workspaces::All,
            Some(claim) => {
                let named = claim_values(claims, claim).into_iter();
                let named: BTreeSet<WorkspaceId> = named
                    .filter_map(|name| WorkspaceId::new(name).ok())
                    .collect();
                if named.is_empty() {
                    return Err(ServerError::Forbidden {
                        reason: format!("the token's claim `{claim}` names no workspace"),
                    });
                }
                Workspaces::Only(Arc::new(named))
            }
        };
        let subject = claims.get("sub").and_then(Value::as_str);
        let subject = subject.unwrap_or("a caller without a name");
        let name = find_claim(claims, &rules.name_claim).and_then(Value::as_str);
        let name = name.filter(|it| !it.is_empty()).unwrap_or(subject);
        Ok(Grant {
            id: format!("{} {subject}", rules.issuer),
            name: name.to_owned(),
            roles,
            workspaces,
            user: None,
        })
    }
}

/// Parses a role name, ignoring case.
#[must_use]
pub fn role_of(word: &str) -> Option<Role> {
    let role = Role::from_str_name(&format!("ROLE_{}", word.to_uppercase()))?;
    (role != Role::Unspecified).then_some(role)
}

/// Returns the values of a claim, which is a list of strings or a single string.
fn claim_values<'a>(claims: &'a Map<String, Value>, name: &str) -> Vec<&'a str> {
    match find_claim(claims, name) {
        Some(Value::Array(values)) => values.iter().filter_map(Value::as_str).collect(),
        Some(Value::String(text)) if SPACE_SEPARATED_CLAIMS.contains(&name) => {
            text.split_whitespace().collect()
        }
        Some(Value::String(text)) => vec![text.as_str()],
        Some(_) | None => Vec::new(),
    }
}

/// Finds a claim by its name or by a dotted path. A key can itself contain dots, as a URL does, so
/// the longest matching key takes precedence at each level.
fn find_claim<'a>(claims: &'a Map<String, Value>, path: &str) -> Option<&'a Value> {
    claims.get(path).or_else(|| {
        path.rmatch_indices('.').find_map(|(dot_idx, _)| {
            let nested = claims.get(&path[..dot_idx])?.as_object()?;
            find_claim(nested, &path[dot_idx + 1..])
        })
    })
}

fn refused<T>(reason: &str) -> Result<T, ServerError> {
    let reason = reason.to_owned();
    Err(ServerError::Unauthenticated { reason })
}

#[cfg(test)]
mod tests;
