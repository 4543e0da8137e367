//! Requests that the libraries of Stripe, Standard Webhooks and Shopify have signed or verified.

use std::collections::BTreeMap;

use serde_json::json;
use tests::{has_tool, tool};

use super::{Receiver, SECRETS, SEEN};
use crate::world::publish;

type Headers = BTreeMap<String, String>;

/// Each name is also a sender of `sign.py`.
const ENDPOINTS: [(&str, &str); 7] = [
    ("stripe", "document = 'seen'\nverify = 'stripe'"),
    (
        "standard",
        "document = 'seen'\nverify = 'standard-webhooks'\ntolerance = '30m'",
    ),
    ("shopify", "document = 'seen'\nverify = 'shopify'"),
    (
        "sha256",
        "document = 'seen'\nverify = 'hmac'\nheader = 'X-Signature'\nprefix = 'sha256='",
    ),
    (
        "sha1",
        "document = 'seen'\nverify = 'hmac'\nheader = 'X-Signature'\nprefix = 'sha1='\nalgorithm = 'sha1'",
    ),
    (
        "sha512",
        "document = 'seen'\nverify = 'hmac'\nheader = 'X-Signature'\nalgorithm = 'sha512'",
    ),
    (
        "customer_io",
        "document = 'seen'\nverify = 'customer-io'\ntolerance = '30m'",
    ),
];

/// Its spacing and escapes would not survive parsing and printing.
const BODY: &str = "{ \"type\": \"seen\",\r\n\t\"user\": \"Zoë \\u00e9\", \"id\": 1 }\n";
const OTHER_SECRET: &str = "whsec_YS1zZWNyZXQtb2YtYW5vdGhlci1zaG9w";

const ACCEPTED: &str = "200 1+0";
const DUPLICATE: &str = "200 0+1";
const INVALID: &str = "401 signature_invalid";
const EXPIRED: &str = "401 signature_expired";

/// The secret and the age in seconds of each request, with the responses for Stripe, for Standard
/// Webhooks and Customer.io, and for the senders that sign no time.
const CASES: [(&str, i64, [&str; 3]); 6] = [
    (OTHER_SECRET, 0, [INVALID; 3]),
    (SECRETS[0], 0, [ACCEPTED; 3]),
    (SECRETS[1], 0, [DUPLICATE; 3]),
    (SECRETS[0], 600, [EXPIRED, DUPLICATE, DUPLICATE]),
    (SECRETS[0], 3_600, [EXPIRED, EXPIRED, DUPLICATE]),
    (SECRETS[0], -3_600, [EXPIRED, EXPIRED, DUPLICATE]),
];

/// The headers of each case, for one endpoint after the other.
fn sign_all() -> anyhow::Result<Vec<Headers>> {
    let of_sender = |(sender, _): (&str, &str)| {
        CASES.map(|(secret, age_seconds, _)| json!([sender, secret, BODY, age_seconds]))
    };
    let requests = json!(ENDPOINTS.map(of_sender).concat());
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/it/inbound_webhooks/sign.py");
    let output = tool("python3")
        .arg(script)
        .arg(requests.to_string())
        .output()?;
    anyhow::ensure!(output.status.success(), "{output:?}");
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// The same headers, with `from` replaced in each name and value.
fn replaced(headers: &Headers, from: &str, to: &str) -> Headers {
    let replace =
        |(name, value): (&String, &String)| (name.replace(from, to), value.replace(from, to));
    headers.iter().map(replace).collect()
}

#[tokio::test]
async fn only_what_a_sender_has_signed_is_accepted() -> anyhow::Result<()> {
    let probe = "import shopify_app, standardwebhooks, stripe";
    if !has_tool(
        "the webhook libraries for Python",
        "python3",
        &["-c", probe],
    ) {
        return Ok(());
    }
    let receiver = Receiver::start(&ENDPOINTS).await?;
    publish(&receiver.world.client, SEEN).await?;
    let post = |path: &str, headers: &Headers, body: &str| {
        let headers = headers
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()));
        receiver.post(path, &Vec::from_iter(headers), body)
    };
    let signed = sign_all()?;
    let signed: Vec<&[Headers]> = signed.chunks(CASES.len()).collect();
    assert_eq!(signed.len(), ENDPOINTS.len());
    for (idx, ((name, _), requests)) in ENDPOINTS.into_iter().zip(&signed).enumerate() {
        for (headers, (_, _, expected)) in requests.iter().zip(CASES) {
            assert_eq!(
                post(name, headers, BODY)?,
                expected[if name == "customer_io" { 1 } else { idx.min(2) }],
                "{name} {headers:?}"
            );
        }
        let valid = &requests[1];
        assert_eq!(post(name, valid, BODY.trim_end())?, INVALID, "{name}");
        assert_eq!(post(name, &Headers::new(), BODY)?, "401 signature_missing");
        let as_url = format!("{name}/{}", SECRETS[0]);
        assert_eq!(post(&as_url, valid, BODY)?, "404 not_found");
    }

    // During a rotation, a sender lists several signatures, and one of them is enough.
    let (stripe, standard, shopify) = (&signed[0][1], &signed[1][1], &signed[2][1]);
    let several = format!(",v0=00,v1={},v1=", "0".repeat(64));
    let old_time = &signed[1][3]["webhook-timestamp"];
    for (name, headers, expected) in [
        ("stripe", replaced(stripe, ",v1=", &several), DUPLICATE),
        ("stripe", replaced(stripe, "v1=", "v0="), INVALID),
        ("stripe", replaced(stripe, "t=", "t=0"), INVALID),
        ("stripe", replaced(stripe, "t=", "t=x"), INVALID),
        (
            "standard",
            replaced(standard, "v1,", "v1a,AA v1,AAAA v1,"),
            DUPLICATE,
        ),
        (
            "standard",
            replaced(standard, "webhook-", "svix-"),
            DUPLICATE,
        ),
        ("standard", replaced(standard, "msg_1", "msg_2"), INVALID),
        (
            "standard",
            replaced(&signed[1][3], old_time, &standard["webhook-timestamp"]),
            INVALID,
        ),
        (
            "shopify",
            replaced(shopify, "X-Shopify", "Shopify"),
            DUPLICATE,
        ),
    ] {
        assert_eq!(post(name, &headers, BODY)?, expected, "{name} {headers:?}");
    }
    receiver.world.expect_no_warnings();
    Ok(())
}
