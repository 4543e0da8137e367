//! Runs Schemathesis against every route of the OpenAPI description.

use std::path::Path;

use journey_client::wire::WriteKeyScope;
use tests::{
    NodeProcess, free_address, has_tool, long_tests_wanted, slow_tests_wanted, test_seed, tool,
};

use super::JOURNEY;
use crate::security::{ADMIN, client};
use crate::tracking::create_key;
use crate::world::{accept, event, programs, publish, write_file};

/// Examples for each operation and generation mode. The budget is a count, so that a seed repeats.
const EXAMPLES: u32 = 4;
const EXAMPLES_SLOW: u32 = 200;

/// `fuzz.py` has the names of these webhooks.
const CONFIG: &str = "
[auth]
admin-token-file = 'admin.token'
[inbound-webhooks.signed]
verify = 'stripe'
secret-file = 'signed.secret'
document = 'hook'
[inbound-webhooks.hook]
verify = 'secret-url'
secret-file = 'hook.secret'
";
const SECRET: &str = "the-secret-of-a-webhook-in-a-test";
const WEBHOOK: &str = "
inbound_webhook: hook
events:
  - name: \"'hooked'\"
    customer_id: \"'ann'\"
    id: string(size(body))
    properties: { body: body }
";

#[tokio::test]
async fn no_route_answers_a_fuzzer_with_a_server_error() -> anyhow::Result<()> {
    if !long_tests_wanted() || !has_tool("schemathesis", "python3", &["-c", "import schemathesis"])
    {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let file = |name, text: &str| write_file(directory.path(), name, text);
    file("admin.token", ADMIN)?;
    file("hook.secret", SECRET)?;
    file("signed.secret", &SECRET.to_uppercase())?;
    let config = file("node.toml", CONFIG)?;
    let programs = programs()
        .isolated_in(directory.path())
        .with_environment("JOURNEY__DISK__LOW", "3MiB")
        .with_environment("JOURNEY__DISK__HIGH", "2MiB")
        .with_environment("JOURNEY__DISK__CRITICAL", "1MiB");
    let public = free_address()?;
    let arguments = [
        "--partitions",
        "2",
        "--public-listen",
        &public,
        "--config",
        &config,
    ];
    let mut node = NodeProcess::start(&programs, &directory.path().join("data"), &arguments)?;
    let admin = client(node.address(), ADMIN).await?;
    publish(&admin, JOURNEY).await?;
    publish(&admin, WEBHOOK).await?;
    accept(&admin, event("ann", "1", "signed_up")).await?;
    let server = create_key(&admin, "backend", WriteKeyScope::Server).await?;
    let browser = create_key(&admin, "web", WriteKeyScope::Browser).await?;

    let n_examples = if slow_tests_wanted() {
        EXAMPLES_SLOW
    } else {
        EXAMPLES
    };
    let seed = test_seed();
    let output = tool("python3")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("it/json_api/fuzz.py"))
        .args([
            node.http(),
            &public,
            ADMIN,
            &server.text,
            &browser.text,
            SECRET,
        ])
        .args([n_examples.to_string(), seed.to_string()])
        .current_dir(directory.path())
        .output()?;
    let report = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    println!("{report}");
    assert!(
        output.status.success(),
        "JOURNEY_TEST_SEED={seed}\n{errors}"
    );
    assert_eq!(node.ended()?, None);
    assert_eq!(node.errors(), Vec::<String>::new());
    Ok(())
}
