//! Finds the external tools that tests run. `.ci/install` installs them.

use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use journey_test_env::missing_tool;

/// A command that prefers the Python and npm packages in `target/tools` to those of the system.
#[must_use]
pub fn tool(program: &str) -> Command {
    let tools = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tools");
    let mut command = Command::new(program);
    for (variable, directory) in [("PATH", "bin"), ("NODE_PATH", "node_modules")] {
        let mut paths = OsString::from(tools.join(directory));
        if let Some(inherited) = std::env::var_os(variable) {
            paths.push(":");
            paths.push(inherited);
        }
        command.env(variable, paths);
    }
    command
}

/// Returns whether the commands of a transcript can run. Stock macOS lacks these tools.
#[must_use]
pub fn has_gnu_shell() -> bool {
    let probe = "((BASH_VERSINFO >= 5)) && timeout --version && sed --version && gzip --version";
    has_tool("Bash 5 with the GNU utilities", "bash", &["-c", probe])
}

/// Returns whether `program` succeeds with the `probe` arguments. If it does not, reports `name` as
/// a [`missing_tool`].
#[must_use]
pub fn has_tool(name: &str, program: &str, probe: &[&str]) -> bool {
    let output = tool(program).args(probe).output();
    let is_installed = output.is_ok_and(|output| output.status.success());
    if !is_installed {
        missing_tool(name);
    }
    is_installed
}
