//! Checks the manual's `cargo install --locked --git URL journeyd` against a local repository.
//!
//! The command asks for a program that does not exist. Cargo then clones the repository, finds the
//! package and verifies the lock file, but stops before it compiles. The other steps of CI compile
//! the same locked versions.

use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

pub(super) fn check(root: &Path) -> anyhow::Result<()> {
    // A new repository has the uncommitted changes too, and Cargo cannot fetch a shallow clone.
    let repository = root.join("target/install-check");
    if repository.exists() {
        std::fs::remove_dir_all(&repository)?;
    }
    std::fs::create_dir_all(&repository)?;
    let commit = "-c user.name=ci -c user.email=ci@localhost commit -qn --no-gpg-sign -m check";
    for arguments in ["init --quiet", "add --all", commit] {
        let status = Command::new("git")
            .args(arguments.split(' '))
            .env("GIT_DIR", repository.join(".git"))
            .env("GIT_WORK_TREE", root)
            .current_dir(root)
            .status()
            .context("starting git")?;
        anyhow::ensure!(status.success(), "`git {arguments}` failed ({status})");
    }
    let output = Command::new("cargo")
        .args(["install", "--locked", "--color=never", "journeyd"])
        .arg(format!("--git=file://{}", repository.display()))
        .args(["--bin=absent", "--root=.", "--target-dir=target"])
        .current_dir(&repository)
        .output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    anyhow::ensure!(
        errors.contains("no bin target named `absent`") && !errors.contains("no Cargo.lock"),
        "`cargo install --locked --git` stopped too early:\n{errors}"
    );
    Ok(())
}
