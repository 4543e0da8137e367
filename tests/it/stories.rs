//! The stories of `cluster/stories`, which check themselves, on three nodes.

use std::process::Command;

use tests::ClusterProcess;

use crate::world::programs;

async fn told(story: &str, arguments: &[&str]) -> anyhow::Result<String> {
    let cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let story = format!(
        "{}/../cluster/stories/{story}/run",
        env!("CARGO_MANIFEST_DIR")
    );
    let with_journeyctl =
        r#"journeyctl() { "$PROGRAMS" journeyctl "$@"; }; export -f journeyctl; "$0" "$@""#;
    let ran = Command::new("bash")
        .args(["-c", with_journeyctl, &story])
        .args(arguments)
        .env("PROGRAMS", env!("CARGO_BIN_EXE_programs"))
        .env("XDG_CONFIG_HOME", "/none")
        .env("JOURNEYCTL_ADDRESS", cluster.addresses().join(","))
        .output()?;
    let told = String::from_utf8([ran.stdout, ran.stderr].concat())?;
    anyhow::ensure!(ran.status.success(), "{told}");
    Ok(told)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_week_of_the_energy_supplier_ends_with_its_counts() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let told = told("energy_supplier", &["700"]).await?;
    assert!(told.contains("700 entered, 600 inside"), "{told}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_bank_sells_nothing_until_the_password_is_reset() -> anyhow::Result<()> {
    let told = told("bank_customer", &[]).await?;
    let (before, after) = told.split_once("a struggle ended").unwrap();
    assert!(
        !before.contains("insurance granted") && after.contains("insurance granted"),
        "{told}"
    );
    Ok(())
}
