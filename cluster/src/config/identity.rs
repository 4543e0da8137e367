//! `[auth.jwt]`: authentication with tokens from an identity provider.

use std::collections::BTreeMap;
use std::path::PathBuf;

use journey_delivery::HttpOptions;
use journey_node::access::SignatureAlgorithm;
use journey_node::access::identity_provider::{IdentityRules, role_of};
use serde::Deserialize;

use super::connectors::http_options;

/// `[auth.jwt]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    expecting = "a table of its keys"
)]
pub struct JwtConfig {
    /// The required `iss` claim.
    pub issuer: String,
    /// The required `aud` claim. Default `journeyd`.
    #[serde(default = "audience")]
    pub audience: String,
    /// The provider's key set (JWKS), as an `https://` URL or a file. By default, the URL comes from
    /// the issuer's OpenID Connect metadata.
    #[serde(default)]
    pub keys: Option<String>,
    /// CAs to trust for the provider, in PEM format. Default: the public CAs.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// The signature algorithm: `RS256`, `ES256` or `EdDSA`. Default `RS256`.
    #[serde(default)]
    pub algorithm: JwtAlgorithm,
    /// The claim that lists the caller's roles. Default `roles`.
    #[serde(default = "roles_claim")]
    pub roles_claim: String,
    /// Maps values of the roles claim to roles, such as `marketing = "author"`. A value that is
    /// already a role name needs no entry.
    #[serde(default)]
    pub roles: BTreeMap<String, String>,
    /// The claim that lists the caller's workspaces. Default none: callers can use all workspaces.
    #[serde(default)]
    pub workspaces_claim: Option<String>,
    /// The claim that names the caller. Default `sub`, or `email` with `[auth.oidc]`.
    #[serde(default)]
    pub name_claim: Option<String>,
}

/// The signature algorithm of tokens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
pub enum JwtAlgorithm {
    /// RSA.
    #[default]
    #[serde(rename = "RS256")]
    Rs256,
    /// Elliptic curve P-256.
    #[serde(rename = "ES256")]
    Es256,
    /// Ed25519.
    #[serde(rename = "EdDSA")]
    EdDsa,
}

fn audience() -> String {
    "journeyd".to_owned()
}

fn roles_claim() -> String {
    "roles".to_owned()
}

impl JwtConfig {
    /// The token validation rules. `client_id` is the console's client ID for single sign-on.
    pub(crate) fn rules(&self, client_id: Option<&str>) -> IdentityRules {
        let name_claim = if client_id.is_some() { "email" } else { "sub" };
        let roles = self.roles.iter();
        let roles = roles.filter_map(|(value, role)| Some((value.clone(), role_of(role)?)));
        IdentityRules {
            issuer: self.issuer.clone(),
            audience: self.audience.clone(),
            client_id: client_id.map(str::to_owned),
            name_claim: self.name_claim.as_deref().unwrap_or(name_claim).to_owned(),
            algorithm: match self.algorithm {
                JwtAlgorithm::Rs256 => SignatureAlgorithm::RS256,
                JwtAlgorithm::Es256 => SignatureAlgorithm::ES256,
                JwtAlgorithm::EdDsa => SignatureAlgorithm::EdDSA,
            },
            roles_claim: self.roles_claim.clone(),
            roles: roles.collect(),
            workspaces_claim: self.workspaces_claim.clone(),
        }
    }

    /// The HTTP client options for requests to the provider.
    pub(crate) fn http(&self) -> Result<HttpOptions, String> {
        http_options(self.ca_file.as_deref(), 0).map_err(|reason| format!("auth.jwt.{reason}"))
    }

    pub(super) fn problems(&self) -> Vec<String> {
        let unknown = self.roles.values().filter(|role| role_of(role).is_none());
        let unknown = unknown.map(|role| {
            format!("auth.jwt.roles: there is no role `{role}`; the roles are ingest, worker, author, operator, care and admin")
        });
        let mut problems: Vec<String> = unknown.collect();
        if self.keys.is_none() && !HttpOptions::allows(&self.issuer) {
            let text = "auth.jwt.keys is required, because auth.jwt.issuer is not an https:// URL";
            problems.push(text.to_owned());
        }
        if (self.keys.as_ref()).is_some_and(|keys| keys.starts_with("http://")) {
            problems.push(
                "auth.jwt.keys must begin with https://: an attacker who replaces the keys in transit could impersonate any user"
                    .to_owned(),
            );
        }
        problems
    }
}
