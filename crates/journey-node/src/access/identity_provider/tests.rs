//! Which JWTs are believed, and what they allow.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use journey_types::{Timestamp, WorkspaceId};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::{Value, json};

use super::*;

const NOW_S: i64 = 1_790_000_000;

/// A provider with one key.
struct Provider {
    key: EcdsaKeyPair,
    random: SystemRandom,
}

impl Provider {
    fn new() -> Self {
        let random = SystemRandom::new();
        let kind = &ECDSA_P256_SHA256_FIXED_SIGNING;
        let bytes = EcdsaKeyPair::generate_pkcs8(kind, &random).unwrap();
        let key = EcdsaKeyPair::from_pkcs8(kind, bytes.as_ref(), &random).unwrap();
        Self { key, random }
    }

    fn keys(&self) -> String {
        let point = self.key.public_key().as_ref();
        let (x, y) = point[1..].split_at(32);
        let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        let key = json!({ "kty": "EC", "crv": "P-256", "kid": "1", "x": text(x), "y": text(y) });
        json!({ "keys": [key] }).to_string()
    }

    fn sign(&self, header: &Value, claims: &Value) -> String {
        let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let message = format!("{}.{}", part(header), part(claims));
        let signature = self.key.sign(&self.random, message.as_bytes()).unwrap();
        format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature.as_ref()))
    }
}

fn rules() -> IdentityRules {
    IdentityRules {
        client_id: None,
        name_claim: "sub".to_owned(),
        issuer: "https://id.example".to_owned(),
        audience: "journeyd".to_owned(),
        algorithm: Algorithm::ES256,
        roles_claim: "groups".to_owned(),
        roles: BTreeMap::from([("marketing".to_owned(), Role::Author)]),
        workspaces_claim: None,
    }
}

fn header() -> Value {
    json!({ "alg": "ES256", "typ": "JWT", "kid": "1" })
}

fn claims() -> Value {
    json!({
        "iss": "https://id.example", "aud": "journeyd", "sub": "ann", "exp": NOW_S + 600,
        "groups": ["marketing", "care", "chess"],
    })
}

fn now() -> Timestamp {
    Timestamp::from_unix_ms(NOW_S * 1_000)
}

#[test]
fn groups_of_the_provider_are_roles_here() {
    let provider = Provider::new();
    let known = IdentityProvider::new(rules());
    assert_eq!(known.set_keys(&provider.keys()), Ok(1));
    let token = provider.sign(&header(), &claims());
    let grant = known.grant(&token, now()).unwrap();
    assert_eq!(grant.name, "ann");
    assert_eq!(grant.roles, BTreeSet::from([Role::Author, Role::Care]));
    assert_eq!(grant.workspaces, Workspaces::All);
    // It is remembered, and ends all the same.
    let later = Timestamp::from_unix_ms((NOW_S + 700) * 1_000);
    assert!(known.grant(&token, later).is_err());
}

#[test]
fn workspaces_come_from_their_claim_and_from_nothing_else() {
    let provider = Provider::new();
    let claim = Some("shops".to_owned());
    let known = IdentityProvider::new(IdentityRules {
        workspaces_claim: claim,
        ..rules()
    });
    known.set_keys(&provider.keys()).unwrap();
    let mut claims = claims();
    let without = provider.sign(&header(), &claims);
    assert!(known.grant(&without, now()).is_err(), "not for all");
    claims["shops"] = json!(["shop", "north"]);
    let grant = known
        .grant(&provider.sign(&header(), &claims), now())
        .unwrap();
    let named = ["north", "shop"].map(|name| WorkspaceId::new(name).unwrap());
    assert_eq!(grant.workspaces, Workspaces::Only(Arc::new(named.into())));
}

#[test]
fn what_the_provider_has_not_said_is_refused() {
    let provider = Provider::new();
    let known = IdentityProvider::new(rules());
    known.set_keys(&provider.keys()).unwrap();
    let with = |name: &str, value: Value| {
        let mut claims = claims();
        claims[name] = value;
        provider.sign(&header(), &claims)
    };
    let good = provider.sign(&header(), &claims());
    let (message, signature) = good.rsplit_once('.').unwrap();
    let other_signature = signature.chars().rev().collect::<String>();
    let secret = json!({ "alg": "HS256", "typ": "JWT", "kid": "1" });
    let unsigned = json!({ "alg": "none", "typ": "JWT", "kid": "1" });
    let unknown = json!({ "alg": "ES256", "typ": "JWT", "kid": "2" });
    for (token, why) in [
        (with("aud", json!("other")), "another audience"),
        (
            with("iss", json!("https://other.example")),
            "another issuer",
        ),
        (with("exp", json!(NOW_S - 600)), "expired"),
        (with("exp", Value::Null), "no end"),
        (with("nbf", json!(NOW_S + 600)), "not yet"),
        (format!("{message}.{other_signature}"), "another signature"),
        (format!("{message}."), "no signature"),
        (provider.sign(&secret, &claims()), "another algorithm"),
        (provider.sign(&unsigned, &claims()), "no algorithm"),
        (provider.sign(&unknown, &claims()), "another key"),
        (
            Provider::new().sign(&header(), &claims()),
            "another provider",
        ),
        (String::new(), "nothing"),
        ("a.b.c".to_owned(), "nor a JWT"),
    ] {
        let refused = known.grant(&token, now());
        let is_refused = matches!(refused, Err(ServerError::Unauthenticated { .. }));
        assert!(is_refused, "{why}: {refused:?}");
    }
}

#[test]
fn keys_of_another_kind_are_no_keys() {
    let known = IdentityProvider::new(IdentityRules {
        algorithm: Algorithm::RS256,
        ..rules()
    });
    assert!(known.set_keys(&Provider::new().keys()).is_err());
    assert!(known.set_keys("<html>").is_err());
}

/// Checks the roles that `claims` grant if `roles-claim` is `name`.
#[track_caller]
fn check_roles(name: &str, claims: &Value, expected: &[Role]) {
    let mut rules = rules();
    rules.roles_claim = name.to_owned();
    let managers = "Campaign Managers".to_owned();
    rules.roles.insert(managers, Role::Author);
    let grant = IdentityProvider::new(rules).grant_of(claims.as_object().unwrap());
    let roles: Vec<Role> = grant.unwrap().roles.into_iter().collect();
    assert_eq!(roles, expected, "{name} in {claims}");
}

#[test]
fn a_claim_value_matches_only_whole_and_in_the_same_case() {
    for (group, expected) in [
        ("Printer Admin", None),
        ("printer admin", None),
        ("Admin", None),
        ("campaign managers", None),
        ("Campaign Managers", Some(Role::Author)),
        ("admin", Some(Role::Admin)),
    ] {
        check_roles("groups", &json!({ "groups": group }), expected.as_slice());
        check_roles("groups", &json!({ "groups": [group] }), expected.as_slice());
    }
}

#[test]
fn scopes_are_separated_by_spaces() {
    let claims = json!({ "scope": "openid ingest care", "scp": "openid marketing" });
    check_roles("scope", &claims, &[Role::Ingest, Role::Care]);
    check_roles("scp", &claims, &[Role::Author]);
}

#[test]
fn a_claim_is_found_by_its_name_or_by_a_path() {
    let claims = json!({
        "realm_access": { "roles": ["author"] },
        "resource_access": { "journeyd.example": { "roles": ["care"] } },
        "https://example.com/roles": ["worker"],
        "app.roles": ["ingest"],
        "app": { "roles": ["admin"] },
    });
    for (name, expected) in [
        ("realm_access.roles", Some(Role::Author)),
        ("resource_access.journeyd.example.roles", Some(Role::Care)),
        ("https://example.com/roles", Some(Role::Worker)),
        ("app.roles", Some(Role::Ingest)),
        ("realm_access", None),
        ("realm_access.", None),
        ("realm_access.roles.author", None),
        ("roles", None),
    ] {
        check_roles(name, &claims, expected.as_slice());
    }
}

#[test]
fn a_nested_workspace_claim_with_a_space_names_one_workspace() {
    let known = IdentityProvider::new(IdentityRules {
        workspaces_claim: Some("tenant.name".to_owned()),
        ..rules()
    });
    let claims = json!({ "tenant": { "name": "shop north" } });
    let grant = known.grant_of(claims.as_object().unwrap()).unwrap();
    assert_eq!(grant.workspaces.list(), ["shop north"]);
}

#[test]
fn a_key_id_is_required_only_with_several_keys() {
    let provider = Provider::new();
    let known = IdentityProvider::new(rules());
    let token = provider.sign(&json!({ "alg": "ES256" }), &claims());
    known.set_keys(&provider.keys()).unwrap();
    assert_eq!(known.grant(&token, now()).unwrap().name, "ann");

    let mut set: Value = serde_json::from_str(&provider.keys()).unwrap();
    let mut second = set["keys"][0].clone();
    second["kid"] = json!("2");
    set["keys"].as_array_mut().unwrap().push(second);
    assert_eq!(known.set_keys(&set.to_string()), Ok(2));
    assert!(known.grant(&token, now()).is_err());
}
