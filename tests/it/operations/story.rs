//! The week of the energy supplier, in its short form.

use std::process::Command;

use tests::ClusterProcess;

use crate::world::programs;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_story_ends_with_its_counts_on_three_nodes() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let story = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../cluster/stories/energy_supplier/run"
    );
    let with_journeyctl =
        r#"journeyctl() { "$PROGRAMS" journeyctl "$@"; }; export -f journeyctl; "$0" 700"#;
    let ran = Command::new("bash")
        .args(["-c", with_journeyctl, story])
        .env("PROGRAMS", env!("CARGO_BIN_EXE_programs"))
        .env("XDG_CONFIG_HOME", "/none")
        .env("JOURNEYCTL_ADDRESS", cluster.addresses().join(","))
        .output()?;
    let told = String::from_utf8([ran.stdout, ran.stderr].concat())?;
    assert!(ran.status.success(), "{told}");
    assert!(told.contains("700 entered, 600 inside"), "{told}");
    Ok(())
}
