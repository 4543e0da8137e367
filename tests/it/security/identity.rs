//! Callers whom an identity provider vouches for.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use journey_client::wire::{self, Role};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::json;
use tests::{NodeProcess, wait_until};

use super::{ADMIN, client};
use crate::world::{programs, write_file};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn who_signs_in_elsewhere_has_the_roles_of_their_groups() -> anyhow::Result<()> {
    let (random, kind) = (SystemRandom::new(), &ECDSA_P256_SHA256_FIXED_SIGNING);
    let key = EcdsaKeyPair::generate_pkcs8(kind, &random).unwrap();
    let key = EcdsaKeyPair::from_pkcs8(kind, key.as_ref(), &random).unwrap();
    let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
    let (x, y) = key.public_key().as_ref()[1..].split_at(32);
    let keys = json!({ "keys": [{ "kty": "EC", "crv": "P-256", "kid": "1", "x": text(x), "y": text(y) }] });
    let directory = tempfile::tempdir()?;
    let keys = write_file(directory.path(), "jwks.json", &keys.to_string())?;
    let admin = write_file(directory.path(), "admin.token", ADMIN)?;
    let config = format!(
        "[auth]\nadmin-token-file = {admin:?}\n[auth.jwt]\nissuer = \"https://id.example\"\nkeys = {keys:?}\n\
         algorithm = \"ES256\"\nroles-claim = \"groups\"\nroles = {{ marketing = \"author\" }}\n"
    );
    let config = write_file(directory.path(), "node.toml", &config)?;
    let arguments = ["--partitions", "2", "--config", &config];
    let node = NodeProcess::start(&programs(), &directory.path().join("data"), &arguments)?;

    let expires_at = jiff::Timestamp::now().as_second() + 600;
    let header = text(json!({ "alg": "ES256", "kid": "1" }).to_string().as_bytes());
    let claims = json!({
        "iss": "https://id.example", "aud": "journeyd", "sub": "ann", "exp": expires_at,
        "groups": ["marketing"],
    });
    let message = format!("{header}.{}", text(claims.to_string().as_bytes()));
    let signature = key.sign(&random, message.as_bytes()).unwrap();
    let token = format!("{message}.{}", text(signature.as_ref()));
    let ann = &client(node.address(), &token).await?;
    let known = wait_until("the provider's keys to be read", || async {
        ann.get_caller(wire::GetCallerRequest {}).await.ok()
    });
    let known = known.await?;
    assert_eq!(known.name, "ann");
    assert_eq!(known.roles, [Role::Author as i32]);
    ann.list_journeys(wire::ListJourneysRequest::default())
        .await?;
    let refused = ann.list_tokens(wire::ListTokensRequest {}).await;
    assert!(
        refused
            .unwrap_err()
            .to_string()
            .contains("PERMISSION_DENIED")
    );
    Ok(())
}
