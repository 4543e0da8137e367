//! Runs the linters for Python, TypeScript and JavaScript.
//!
//! The strict type checks of the client libraries (`mypy --strict` and `tsc`) need generated code,
//! so they run with the tests, in `proto/clients/cases/test_types.py`.

use std::path::Path;

use journey_test_env::missing_tool;

use crate::ci::step;

/// The directory that `.ci/install` fills.
const TOOLS: &str = "target/tools";
/// Each linter's directory in [`TOOLS`], its name and its arguments. Its settings are in a dotfile
/// at the top of the repository.
const LINTERS: [(&str, &str, &str); 3] = [
    ("bin", "ruff", "check"),
    ("bin", "mypy", "--config-file .mypy.ini"),
    ("node_modules/.bin", "oxlint", "--deny-warnings"),
];

/// Runs each installed linter on the whole repository. A missing one is reported.
pub(crate) fn run(root: &Path) -> anyhow::Result<()> {
    for (directory, name, arguments) in LINTERS {
        let program = format!("{TOOLS}/{directory}/{name}");
        if root.join(&program).exists() {
            step(root, &format!("{program} {arguments}"))?;
        } else {
            missing_tool(name);
        }
    }
    Ok(())
}
