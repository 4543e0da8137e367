//! Runs a `journeyctl` command in a child process and captures its JSON.
//!
//! A process keeps the command's output off the MCP transport, and a cancelled call can kill it.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Stdio;

use anyhow::Context as _;
use serde_json::Value as Json;
use tokio::process::Command;

use crate::target::Target;

/// The arguments of a command, and the files that they name.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Invocation {
    pub(super) words: Vec<String>,
    /// Names and texts. The files are written to the command's temporary working directory.
    pub(super) files: Vec<(&'static str, String)>,
}

pub(super) struct Outcome {
    /// `Null` if the command printed nothing.
    pub(super) json: Json,
    /// The command's standard error.
    pub(super) remarks: String,
    pub(super) is_success: bool,
}

pub(super) struct Journeyctl {
    program: PathBuf,
    /// The program's name, if a multi-call executable needs it as the first argument.
    applet: Option<OsString>,
    environment: Vec<(&'static str, OsString)>,
}

impl Journeyctl {
    /// Fixes the target, so that a later `journeyctl config use-context` does not redirect an agent.
    pub(super) fn new(target: &Target) -> anyhow::Result<Self> {
        Ok(Self {
            program: std::env::current_exe().context("locating this executable")?,
            applet: std::env::args_os().nth(1).filter(|it| it == "journeyctl"),
            environment: target.environment()?,
        })
    }

    pub(super) async fn run(&self, invocation: &Invocation) -> anyhow::Result<Outcome> {
        let directory = tempfile::tempdir().context("creating a temporary directory")?;
        for (name, text) in &invocation.files {
            tokio::fs::write(directory.path().join(name), text).await?;
        }
        let mut command = Command::new(&self.program);
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("JOURNEYCTL_") {
                command.env_remove(name);
            }
        }
        command
            .args(&self.applet)
            .args(["--output=json", "--config=no-contexts.toml"])
            .args(&invocation.words)
            .envs(self.environment.iter().cloned())
            .current_dir(directory.path())
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let output = command.output().await.context("starting journeyctl")?;
        let json = match output.stdout.trim_ascii() {
            [] => Json::Null,
            text => serde_json::from_slice(text).context("reading the output of journeyctl")?,
        };
        Ok(Outcome {
            json,
            remarks: String::from_utf8_lossy(output.stderr.trim_ascii()).into_owned(),
            is_success: output.status.success(),
        })
    }
}
