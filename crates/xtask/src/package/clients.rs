//! The client libraries: a wheel and an npm package, with code that is generated from `proto/` now.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::check::run;

/// Makes each whose tools are installed, and says which are not.
pub(super) fn make(root: &Path, to: &Path) -> anyhow::Result<()> {
    let clients = root.join("proto/clients");
    if has("python3", &["-m", "pip", "--version"], "the wheel") {
        let wheel = ["-m", "pip", "wheel", "--quiet", "--no-deps", "--wheel-dir"];
        let library = clients.join("python");
        run("python3", &line(&wheel, &[to, &library]))?;
    }
    if has("npm", &["--version"], "the npm package") {
        let library = clients.join("typescript");
        run("npm", &line(&["ci", "--silent", "--prefix"], &[&library]))?;
        let pack = ["pack", "--silent", "--pack-destination"];
        run("npm", &line(&pack, &[to, &library]))?;
    }
    Ok(())
}

/// Installs each into an empty project, and runs the first screen of its README against a node of
/// these programs.
pub(super) fn check(root: &Path, made: &Path, programs: &Path) -> anyhow::Result<()> {
    let clients = root.join("proto/clients");
    let pytest = clients.join(".venv/bin/pytest");
    if !pytest.exists() || !programs.exists() {
        eprintln!("skipped: the client libraries need `proto/clients/install` and dpkg-deb");
        return Ok(());
    }
    let option = |name: &str, path: &Path| PathBuf::from(format!("--{name}={}", path.display()));
    let cases = clients.join("cases/test_readme.py");
    let (packages, programs) = (option("packages", made), option("programs", programs));
    run(&pytest.to_string_lossy(), &[&cases, &packages, &programs])?;
    Ok(())
}

fn has(tool: &str, probe: &[&str], what: &str) -> bool {
    let probed = Command::new(tool).args(probe).output();
    let is_there = probed.is_ok_and(|probed| probed.status.success());
    if !is_there {
        let probe = probe.join(" ");
        eprintln!("skipped: {what} is not made, since `{tool} {probe}` fails here");
    }
    is_there
}

fn line<'a>(words: &[&'a str], paths: &[&'a Path]) -> Vec<&'a Path> {
    let words = words.iter().map(|word| Path::new(*word));
    words.chain(paths.iter().copied()).collect()
}
