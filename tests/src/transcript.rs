//! Runs Markdown pages as tests: saves each block that has a `title`, and runs each `console` block.
//! `tests/transcripts/README.md` describes the format.

mod json;
mod matcher;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Context as _;

pub use json::print_json_fields;
pub use matcher::Comparison;

use crate::{Block, ClosedPort, NodeProcess, Programs, blocks, wait_until};

/// The default addresses. Pages show them in place of the test node's addresses.
const API_ADDRESS: &str = "127.0.0.1:7701";
/// See [`API_ADDRESS`].
pub const HTTP_ADDRESS: &str = "127.0.0.1:7702";
/// Seconds for one command. Only a hang takes this long.
const COMMAND_TIMEOUT_S: &str = "120";
/// How long an update retries `eventually`. Outdated output never matches, so the wait is short.
const UPDATE_RETRY_MAX: Duration = Duration::from_secs(10);
/// The start of the last line of a failed command's output.
const EXIT_CODE: &str = "[exit code ";

/// Runs the commands of one page in a directory.
#[derive(Debug)]
pub struct Shell {
    programs: Programs,
    directory: PathBuf,
    /// Bash code that runs before each command.
    prelude: String,
    comparison: Comparison,
    /// Receives the connections of commands while no node runs.
    closed: ClosedPort,
    api: String,
    http: String,
    /// The node of the last `start-node`.
    node: Option<NodeProcess>,
    n_nodes: u32,
    is_updating: bool,
}

impl Shell {
    /// A shell for a page of the manual, which shows both output streams as one text.
    ///
    /// # Errors
    /// When no port can be bound.
    pub fn for_manual(
        programs: &Programs,
        directory: &Path,
        node: &NodeProcess,
    ) -> anyhow::Result<Self> {
        let mut shell = Self::new(programs, directory, "exec 2>&1".to_owned())?;
        shell.comparison = Comparison::Loose;
        shell.connect(node);
        Ok(shell)
    }

    fn new(programs: &Programs, directory: &Path, prelude: String) -> anyhow::Result<Self> {
        let closed = ClosedPort::bind()?;
        Ok(Self {
            programs: programs.clone(),
            directory: directory.to_path_buf(),
            prelude,
            comparison: Comparison::Exact,
            api: closed.address().to_owned(),
            http: closed.address().to_owned(),
            closed,
            node: None,
            n_nodes: 0,
            is_updating: false,
        })
    }

    fn connect(&mut self, node: &NodeProcess) {
        self.api = node.address().replace("http://", "");
        self.http = node.http().to_owned();
    }

    /// Saves or runs a block. Returns its text, with the actual output wherever the block differs.
    ///
    /// # Errors
    /// When a file cannot be written, or a node or command cannot be started.
    pub async fn replay(&mut self, block: &Block) -> anyhow::Result<String> {
        if let Some(file) = &block.file {
            let path = self.directory.join(file);
            std::fs::create_dir_all(path.parent().unwrap_or(&self.directory))?;
            std::fs::write(path, &block.text)?;
        }
        if block.words != "console" {
            return Ok(block.text.clone());
        }
        let mut text = String::new();
        for (command, expected) in exchanges(&block.text)? {
            let actual = self.answer(&command, &expected).await?;
            text.extend(["$ ", &command]);
            if self.matches(&expected, &actual) {
                text.push_str(&expected);
            } else {
                let [(expected, _), (actual, code)] = [&*expected, &*actual].map(split_exit_code);
                text.extend([&*self.comparison.updated(expected, actual), code]);
            }
        }
        Ok(text)
    }

    /// No wildcard matches an exit code.
    fn matches(&self, expected: &str, actual: &str) -> bool {
        let [expected, actual] = [expected, actual].map(split_exit_code);
        expected.1.trim() == actual.1.trim() && self.comparison.matches(expected.0, actual.0)
    }

    async fn answer(&mut self, command: &str, expected: &str) -> anyhow::Result<String> {
        match command.split_once(char::is_whitespace) {
            Some(("start-node", flags)) => self.start_node(flags).map(|()| String::new()),
            Some(("node-warnings", _)) => {
                let warnings = self.node.as_ref().context("no node runs")?.warnings();
                Ok(warnings.into_iter().map(|line| line + "\n").collect())
            }
            Some(("eventually", command)) => {
                let is_done = async || {
                    self.run(command)
                        .ok()
                        .filter(|it| self.matches(expected, it))
                };
                let retried = wait_until(command, is_done);
                let matched = if self.is_updating {
                    let limited = tokio::time::timeout(UPDATE_RETRY_MAX, retried).await;
                    limited.ok().and_then(Result::ok)
                } else {
                    retried.await.ok()
                };
                matched.map_or_else(|| self.run(command), Ok)
            }
            _ => self.run(command),
        }
    }

    /// Replaces the node with an empty one.
    fn start_node(&mut self, flags: &str) -> anyhow::Result<()> {
        self.node = None;
        self.n_nodes += 1;
        let data = self.directory.join(format!("data-{}", self.n_nodes));
        let mut programs = self.programs.clone().isolated_in(&self.directory);
        let mut words = flags.split_whitespace().peekable();
        while let Some((name, value)) = words.peek().copied().and_then(|it| it.split_once('=')) {
            programs = programs.with_environment(name, value);
            words.next();
        }
        // Two partitions start fast, and still spread the customers.
        let arguments: Vec<&str> = ["--partitions", "2"].into_iter().chain(words).collect();
        let node = NodeProcess::start(&programs, &data, &arguments)?;
        self.connect(&node);
        self.node = Some(node);
        Ok(())
    }

    /// Returns the standard output, then the standard error, then the exit code unless it is 0.
    fn run(&self, command: &str) -> anyhow::Result<String> {
        let script = format!(
            "journeyctl() {{ \"$PROGRAMS\" journeyctl \"$@\"; }}\n{}\n{}",
            self.prelude,
            command.replace(HTTP_ADDRESS, &self.http)
        );
        let output = Command::new("timeout")
            .args([COMMAND_TIMEOUT_S, "bash", "-c", &script])
            .env("PROGRAMS", self.programs.command("").get_program())
            .env("REPOSITORY", concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
            .env("JOURNEYCTL_ADDRESS", format!("http://{}", self.api))
            .env("CLOSED_ADDRESS", self.closed.address())
            .env("XDG_CONFIG_HOME", &self.directory)
            .current_dir(&self.directory)
            .output()?;
        let mut text = String::new();
        for (prefix, stream) in [("", output.stdout), ("[stderr] ", output.stderr)] {
            for line in String::from_utf8_lossy(&stream).lines() {
                if prefix.is_empty() || !line.is_empty() {
                    text.extend([prefix, line, "\n"]);
                }
            }
        }
        if !output.status.success() {
            let code = output.status.code().unwrap_or(-1);
            text.push_str(&format!("{EXIT_CODE}{code}]\n"));
        }
        Ok(text
            .replace(self.closed.address(), "$CLOSED_ADDRESS")
            .replace(&self.api, API_ADDRESS)
            .replace(&self.http, HTTP_ADDRESS))
    }
}

fn split_exit_code(output: &str) -> (&str, &str) {
    output.split_at(output.rfind(EXIT_CODE).unwrap_or(output.len()))
}

/// Each command of a `console` block with its expected output.
fn exchanges(block: &str) -> anyhow::Result<Vec<(String, String)>> {
    let mut exchanges: Vec<(String, String)> = Vec::new();
    for line in block.split_inclusive('\n') {
        match (line.strip_prefix("$ "), exchanges.last_mut()) {
            (Some(command), _) => exchanges.push((command.to_owned(), String::new())),
            (None, Some((command, _))) if command.ends_with("\\\n") => command.push_str(line),
            (None, Some((_, output))) => output.push_str(line),
            (None, None) => anyhow::bail!("a console block must start with `$ `, not {line}"),
        }
    }
    Ok(exchanges)
}

/// Runs `tests/transcripts/NAME.md`. With `UPDATE_TRANSCRIPTS=1`, writes differing output to it.
///
/// # Errors
/// When an output differs.
pub async fn run_transcript(programs: &Programs, name: &str) -> anyhow::Result<()> {
    if !crate::has_gnu_shell() {
        return Ok(());
    }
    let transcripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("transcripts");
    let (name, directory) = (format!("{name}.md"), tempfile::tempdir()?);
    let page = std::fs::read_to_string(transcripts.join(&name))?;
    let prelude = std::fs::read_to_string(transcripts.join("prelude.sh"))?;
    let mut shell = Shell::new(programs, directory.path(), prelude)?;
    shell.is_updating = std::env::var_os("UPDATE_TRANSCRIPTS").is_some();
    let mut changes = Vec::new();
    for block in blocks(&name, &page) {
        let actual = shell.replay(&block).await.context(block.place.clone())?;
        if actual != block.text {
            anyhow::ensure!(
                shell.is_updating,
                "{} expects:\n{}\nThe commands printed:\n{actual}\nUPDATE_TRANSCRIPTS=1 updates the file.",
                block.place,
                block.text
            );
            changes.push((block.line..block.line + block.text.lines().count(), actual));
        }
    }
    if !changes.is_empty() {
        let mut lines: Vec<&str> = page.split_inclusive('\n').collect();
        for (range, actual) in changes.iter().rev() {
            lines.splice(range.clone(), [actual.as_str()]);
        }
        std::fs::write(transcripts.join(name), lines.concat())?;
    }
    Ok(())
}
