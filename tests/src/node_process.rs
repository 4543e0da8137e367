//! A journeyd process of a test's own.

use std::ffi::OsString;
use std::io::{BufRead as _, BufReader};
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Context as _;

use crate::free_address::free_address;
use crate::hanging_engine::{hang_file, held_file};

/// Where the executable lies that is every program (see `src/bin/programs.rs`).
#[derive(Debug, Clone)]
pub struct Programs {
    path: PathBuf,
    environment: Vec<(String, String)>,
    n_files_max: Option<u32>,
    /// The working directory of processes that inherit no environment.
    isolated_in: Option<PathBuf>,
    /// It is one program, and is not told which.
    is_single: bool,
}

impl Programs {
    /// The executable; tests pass `env!("CARGO_BIN_EXE_programs")`.
    #[must_use]
    pub fn at(path: &str) -> Self {
        Self {
            path: PathBuf::from(path),
            environment: Vec::new(),
            n_files_max: None,
            isolated_in: None,
            is_single: false,
        }
    }

    /// The same with the `journeyd` of another release.
    #[must_use]
    pub fn with_release(mut self, journeyd: &Path) -> Self {
        self.path = journeyd.to_path_buf();
        self.is_single = true;
        self
    }

    pub(crate) const fn is_of_a_release(&self) -> bool {
        self.is_single
    }

    /// The same with an environment variable set for every process.
    #[must_use]
    pub fn with_environment(mut self, name: &str, value: &str) -> Self {
        self.environment.push((name.to_owned(), value.to_owned()));
        self
    }

    /// The same with nodes by whose clock it is that instant now.
    #[must_use]
    pub fn with_clock_at(self, clock: jiff::Timestamp) -> Self {
        let ahead_ms = clock.as_millisecond() - jiff::Timestamp::now().as_millisecond();
        self.with_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", &ahead_ms.to_string())
    }

    /// The same with so few files that a process may have open.
    #[must_use]
    pub const fn with_files_at_most(mut self, n_files: u32) -> Self {
        self.n_files_max = Some(n_files);
        self
    }

    /// The same with processes that start in `directory` and inherit no environment variables, such
    /// as proxies and cloud credentials.
    #[must_use]
    pub fn isolated_in(mut self, directory: &Path) -> Self {
        self.isolated_in = Some(directory.to_path_buf());
        self
    }

    /// A command line of one program.
    #[must_use]
    pub fn command(&self, program: &str) -> Command {
        let mut command = match self.n_files_max {
            Some(n_files) => {
                let mut limited = Command::new("sh");
                let script = format!("ulimit -n {n_files} && exec \"$0\" \"$@\"");
                limited.args(["-c", &script]).arg(&self.path);
                limited
            }
            None => Command::new(&self.path),
        };
        if !self.is_single {
            command.arg(program);
        }
        if let Some(directory) = &self.isolated_in {
            command.env_clear().current_dir(directory);
        }
        command.envs(self.environment.iter().map(|(name, value)| (name, value)));
        command
    }
}

/// The number of the signal.
const SIGKILL: i32 = 9;
/// Lines of a log that are kept, for messages and for the search for warnings.
const LOG_LINES_MAX: usize = 10_000;
/// Lines of each node's log beside a failure: a screen.
const LOG_LINES_SHOWN: usize = 60;

/// A running node. Dropping it kills it.
#[derive(Debug)]
pub struct NodeProcess {
    programs: Programs,
    program: &'static str,
    data_dir: PathBuf,
    arguments: Vec<OsString>,
    address: String,
    http: String,
    child: Child,
    log: Arc<Mutex<Vec<String>>>,
}

impl NodeProcess {
    /// Starts a node on a free port with its data in that directory and waits until it serves.
    ///
    /// # Errors
    /// When it ends before it serves: with its log.
    pub fn start(programs: &Programs, data_dir: &Path, arguments: &[&str]) -> anyhow::Result<Self> {
        Self::start_at(programs, data_dir, &free_address()?, arguments)
    }

    /// [`Self::start`] at an address.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn start_at(
        programs: &Programs,
        data_dir: &Path,
        listen: &str,
        arguments: &[&str],
    ) -> anyhow::Result<Self> {
        let arguments: Vec<OsString> = arguments.iter().map(OsString::from).collect();
        Self::start_listening(programs, "journeyd", data_dir, listen, arguments)
    }

    /// [`Self::start_at`] with a disk that can be let hang: see [`Self::hang`].
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn start_hanging(
        programs: &Programs,
        data_dir: &Path,
        listen: &str,
        arguments: &[&str],
    ) -> anyhow::Result<Self> {
        let arguments: Vec<OsString> = arguments.iter().map(OsString::from).collect();
        Self::start_listening(programs, "journeyd-hanging", data_dir, listen, arguments)
    }

    /// [`Self::start`] of another program that is a node, such as `journeyd-hanging`.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn start_program(
        programs: &Programs,
        program: &'static str,
        data_dir: &Path,
        arguments: &[OsString],
    ) -> anyhow::Result<Self> {
        let listen = free_address()?;
        Self::start_listening(programs, program, data_dir, &listen, arguments.to_vec())
    }

    fn start_listening(
        programs: &Programs,
        program: &'static str,
        data_dir: &Path,
        listen: &str,
        arguments: Vec<OsString>,
    ) -> anyhow::Result<Self> {
        let http = free_address()?;
        let listen = ListenAddresses {
            api: listen,
            http: &http,
        };
        let served = spawn(programs, program, data_dir, listen, &arguments)?;
        let (programs, data_dir) = (programs.clone(), data_dir.to_path_buf());
        Ok(Self {
            programs,
            data_dir,
            program,
            arguments,
            address: served.address,
            http: served.http,
            child: served.child,
            log: served.log,
        })
    }

    /// `http://127.0.0.1:<port>`; the same after a restart.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// `127.0.0.1:<port>` of health and metrics over HTTP; another one after a restart.
    #[must_use]
    pub fn http(&self) -> &str {
        &self.http
    }

    /// The directory of its data.
    #[must_use]
    pub fn data_dir(&self) -> &Path {
        &self.data_dir
    }

    /// Lines of the log so far.
    #[must_use]
    pub fn log_lines(&self) -> Vec<String> {
        let log = self.log.lock().unwrap_or_else(PoisonError::into_inner);
        log.clone()
    }

    /// Lets its disk hang from now on; its network goes on.
    ///
    /// # Errors
    /// When the file that says so cannot be written.
    pub fn hang(&self) -> anyhow::Result<()> {
        std::fs::write(hang_file(&self.data_dir), "").context("letting a disk hang")
    }

    /// Whether a flush has hung since [`Self::hang`].
    #[must_use]
    pub fn has_hung(&self) -> bool {
        held_file(&self.data_dir).exists()
    }

    /// Lets its disk go on.
    ///
    /// # Errors
    /// When it did not hang.
    pub fn go_on(&self) -> anyhow::Result<()> {
        std::fs::remove_file(hang_file(&self.data_dir)).context("letting a disk go on")?;
        std::fs::remove_file(held_file(&self.data_dir)).context("no flush has hung")
    }

    /// The process id.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// `kill -9`, and waits until the process is gone.
    ///
    /// # Errors
    /// When the process cannot be killed.
    pub fn kill(&mut self) -> anyhow::Result<()> {
        self.child.kill().context("kill -9 of the node")?;
        let status = self.child.wait().context("waiting for the killed node")?;
        anyhow::ensure!(
            status.signal() == Some(SIGKILL),
            "the node had ended before it was killed ({status}):\n{}",
            self.log_lines().join("\n")
        );
        Ok(())
    }

    /// Stops the process as it stands (SIGSTOP): its connections stay open, nothing answers.
    ///
    /// # Errors
    /// When the signal cannot be sent.
    pub fn freeze(&self) -> anyhow::Result<()> {
        self.signal("-STOP")
    }

    /// Whether the process stands still, and the time of a core it has had, in ticks of the clock.
    ///
    /// # Errors
    /// When there is no such process.
    pub fn standstill(&self) -> anyhow::Result<(bool, u64)> {
        let text = std::fs::read_to_string(format!("/proc/{}/stat", self.id()))?;
        let (_, fields) = text.rsplit_once(") ").context("a process has a name")?;
        let fields: Vec<&str> = fields.split(' ').collect();
        // man 5 proc: the state is field 3, the times of user and system 14 and 15.
        let ticks = |at: usize| fields.get(at).and_then(|ticks| ticks.parse::<u64>().ok());
        let n_ticks = ticks(11).zip(ticks(12)).map(|(user, system)| user + system);
        Ok((fields[0] == "T", n_ticks.context("a process has had time")?))
    }

    /// Lets a frozen process go on.
    ///
    /// # Errors
    /// When the signal cannot be sent.
    pub fn thaw(&self) -> anyhow::Result<()> {
        self.signal("-CONT")
    }

    fn signal(&self, signal: &str) -> anyhow::Result<()> {
        let status = Command::new("kill")
            .arg(signal)
            .arg(self.id().to_string())
            .status();
        let is_sent = status
            .with_context(|| format!("sending {signal}"))?
            .success();
        anyhow::ensure!(is_sent, "kill {signal} failed");
        Ok(())
    }

    /// Starts the node again on the same directory and ports.
    ///
    /// # Errors
    /// When it ends before it serves: with its log.
    pub fn restart(&mut self) -> anyhow::Result<()> {
        let listen = self.address.trim_start_matches("http://").to_owned();
        let listen = ListenAddresses {
            api: &listen,
            http: &self.http,
        };
        let served = spawn(
            &self.programs,
            self.program,
            &self.data_dir,
            listen,
            &self.arguments,
        )?;
        anyhow::ensure!(
            served.address == self.address,
            "restarted on {} instead of {}",
            served.address,
            self.address
        );
        self.child = served.child;
        self.log = served.log;
        self.http = served.http;
        Ok(())
    }

    /// Lets the next restart be with the `journeyd` of another release, or with the one of this.
    pub fn set_release(&mut self, journeyd: Option<&Path>, own: &Programs) {
        let environment = std::mem::take(&mut self.programs.environment);
        self.programs = match journeyd {
            Some(journeyd) => own.clone().with_release(journeyd),
            None => own.clone(),
        };
        self.programs.environment = environment;
    }

    /// Lets the next restart be at another address, with other arguments.
    pub fn relocate(&mut self, listen: &str, arguments: &[&str]) {
        self.address = format!("http://{listen}");
        self.arguments = arguments.iter().map(OsString::from).collect();
    }

    /// Ends the node with SIGTERM and returns its exit status.
    ///
    /// # Errors
    /// When the signal cannot be sent.
    pub fn terminate(&mut self) -> anyhow::Result<std::process::ExitStatus> {
        self.tell_to_stop()?;
        self.wait_for_end()
    }

    /// Sends SIGTERM.
    ///
    /// # Errors
    /// When the signal cannot be sent.
    pub fn tell_to_stop(&self) -> anyhow::Result<()> {
        self.signal("-TERM")
    }

    /// Waits until the process has ended by itself.
    ///
    /// # Errors
    /// When it cannot be waited for.
    pub fn wait_for_end(&mut self) -> anyhow::Result<std::process::ExitStatus> {
        self.child.wait().context("waiting for the node to end")
    }

    /// How it ended, if it has.
    ///
    /// # Errors
    /// When the process cannot be asked.
    pub fn ended(&mut self) -> anyhow::Result<Option<std::process::ExitStatus>> {
        self.child
            .try_wait()
            .context("asking whether the node has ended")
    }

    /// Sets an environment variable from its next start on.
    pub fn set_environment(&mut self, name: &str, value: &str) {
        self.programs = self.programs.clone().with_environment(name, value);
    }

    /// Log lines so far.
    #[must_use]
    pub fn log(&self) -> Vec<String> {
        self.log
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    /// Log lines of level ERROR so far.
    #[must_use]
    pub fn errors(&self) -> Vec<String> {
        let mut warnings = self.warnings();
        warnings.retain(|line| line.contains("ERROR "));
        warnings
    }

    /// Log lines of level WARN and ERROR so far.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let log = self.log.lock().unwrap_or_else(PoisonError::into_inner);
        log.iter()
            .filter(|line| line.contains(" WARN ") || line.contains("ERROR "))
            // A machine on which nothing moves for seconds is nobody's fault here; `health.rs`
            // looks for these.
            .filter(|line| !line.contains(" wedged "))
            // Nor is how full or slow its disk is.
            .filter(|line| !line.contains("the disk is low") && !line.contains("the disk is slow"))
            // Most tests send messages without a worker.
            .filter(|line| !line.contains("effects are waiting: "))
            // Most test nodes have no public URL; `safe_defaults` checks this warning.
            .filter(|line| !line.contains("has no working unsubscribe link"))
            .cloned()
            .collect()
    }
}

impl Drop for NodeProcess {
    fn drop(&mut self) {
        if self.child.kill().is_ok() {
            drop(self.child.wait());
        }
        // The test runner shows this only for a test that failed.
        let log = self.log();
        let last = &log[log.len().saturating_sub(LOG_LINES_SHOWN)..];
        eprintln!("the log of {} ends:\n{}", self.address, last.join("\n"));
    }
}

type Log = Arc<Mutex<Vec<String>>>;

/// A process that serves.
struct Served {
    child: Child,
    address: String,
    http: String,
    log: Log,
}

/// The values of `--listen` and `--http-listen`.
#[derive(Clone, Copy)]
struct ListenAddresses<'a> {
    api: &'a str,
    http: &'a str,
}

fn spawn(
    programs: &Programs,
    program: &str,
    data_dir: &Path,
    listen: ListenAddresses<'_>,
    arguments: &[OsString],
) -> anyhow::Result<Served> {
    let mut command = programs.command(program);
    if !arguments.iter().any(|argument| argument == "--config") {
        // How full the disk of the machine is, is nobody's business here.
        command.envs([
            ("JOURNEY__DISK__LOW", "3MiB"),
            ("JOURNEY__DISK__HIGH", "2MiB"),
            ("JOURNEY__DISK__CRITICAL", "1MiB"),
        ]);
    }
    let mut child = command
        .args(["start", "--listen", listen.api])
        .args(["--http-listen", listen.http, "--data-dir"])
        .arg(data_dir)
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .context("starting a node")?;
    let pipe = child.stderr.take().context("the log is not piped")?;
    let mut lines = BufReader::new(pipe).lines();
    let log: Log = Arc::default();
    let mut seen = Vec::new();
    let mut found = None;
    for line in lines.by_ref() {
        let line = line.context("reading the node's log")?;
        seen.push(line.clone());
        if let (Some(address), Some(http)) = (field(&line, "address"), field(&line, "http")) {
            found = Some((format!("http://{address}"), http));
            break;
        }
    }
    let Some((address, http)) = found else {
        drop(child.wait());
        anyhow::bail!("the node ended before it served:\n{}", seen.join("\n"));
    };
    log.lock()
        .unwrap_or_else(PoisonError::into_inner)
        .extend(seen);
    let kept = Arc::clone(&log);
    std::thread::spawn(move || {
        for line in lines.map_while(Result::ok) {
            let mut kept = kept.lock().unwrap_or_else(PoisonError::into_inner);
            if kept.len() < LOG_LINES_MAX {
                kept.push(line);
            }
        }
    });
    Ok(Served {
        child,
        address,
        http,
        log,
    })
}

/// A field of a log line, as text (`name=value`) or JSON (`"name":"value"`).
fn field(line: &str, name: &str) -> Option<String> {
    let (text, json) = (format!(" {name}="), format!("\"{name}\":\""));
    let after = line
        .split(&text)
        .nth(1)
        .or_else(|| line.split(&json).nth(1));
    let value = after?.trim_start_matches('"');
    let end = value.find([' ', '"']).unwrap_or(value.len());
    Some(value[..end].to_owned())
}
