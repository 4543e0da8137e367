//! The client libraries: a wheel and an npm package, with code that is generated from `proto/` now.

use std::path::{Path, PathBuf};
use std::process::Command;

use journey_test_env::missing_tool;

use super::check::run;

/// Makes each whose tools are installed, and says which are not.
pub(super) fn make(root: &Path, to: &Path) -> anyhow::Result<()> {
    let clients = root.join("proto/clients");
    if has(
        "python3",
        &["-m", "pip", "--version"],
        "pip (for the wheel)",
    ) {
        let wheel = ["-m", "pip", "wheel", "--quiet", "--no-deps", "--wheel-dir"];
        let library = clients.join("python");
        run("python3", &line(&wheel, &[to, &library]))?;
    }
    if has("npm", &["--version"], "npm (for the npm package)") {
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
        missing_tool("proto/clients/.venv or dpkg-deb");
        return Ok(());
    }
    let option = |name: &str, path: &Path| PathBuf::from(format!("--{name}={}", path.display()));
    let cases = clients.join("cases/test_readme.py");
    let (packages, programs) = (option("packages", made), option("programs", programs));
    run(&pytest.to_string_lossy(), &[&cases, &packages, &programs])?;
    Ok(())
}

fn has(tool: &str, probe: &[&str], name: &str) -> bool {
    let probed = Command::new(tool).args(probe).output();
    let is_there = probed.is_ok_and(|probed| probed.status.success());
    if !is_there {
        missing_tool(name);
    }
    is_there
}

fn line<'a>(words: &[&'a str], paths: &[&'a Path]) -> Vec<&'a Path> {
    let words = words.iter().map(|word| Path::new(*word));
    words.chain(paths.iter().copied()).collect()
}
