//! A PostgreSQL for one run: in a temporary directory, on loopback, driven by its own `pgbench`.

use std::net::{Ipv4Addr, TcpListener};
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::Context as _;
use journey_node::clock::monotonic_now;
use tempfile::TempDir;

/// Maximum number of concurrent clients. It is below `max_connections` in [`SETTINGS`].
pub(super) const CLIENTS_MAX: u32 = 192;
/// User and group ID of `nobody`. Used if the harness runs as root, which the server does not
/// allow.
const NOBODY: u32 = 65_534;
/// Debian and Ubuntu install the server's programs here, by version and outside `PATH`.
const VERSIONS_DIRECTORY: &str = "/usr/lib/postgresql";
/// The programs that an installation must provide.
const PROGRAMS: [&str; 5] = ["initdb", "postgres", "pg_ctl", "psql", "pgbench"];
/// Startup timeout. A start takes about a second, and longer on a busy machine.
const START_MAX: Duration = Duration::from_secs(300);
/// Interval between connection attempts during startup.
const TRY_PAUSE: Duration = Duration::from_millis(50);

/// Tuned for writing, and as durable as the node.
const SETTINGS: &str = "
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
max_connections = 200
shared_buffers = 1GB
effective_cache_size = 12GB
work_mem = 16MB
maintenance_work_mem = 256MB
max_wal_size = 8GB
checkpoint_timeout = 15min
wal_buffers = 64MB
random_page_cost = 1.1
jit = off
fsync = on
synchronous_commit = on
full_page_writes = on
";

/// The running server; it is stopped and its directory removed when this is dropped.
#[derive(Debug)]
pub(crate) struct Postgres {
    programs: PathBuf,
    directory: TempDir,
    port: u16,
    runs_as_nobody: bool,
    server: Option<Child>,
}

/// The results of one `pgbench` run.
#[derive(Debug, PartialEq)]
pub(super) struct Driven {
    pub(super) n_transactions: u64,
    /// Transactions per second, excluding connection setup.
    pub(super) per_second: f64,
}

impl Postgres {
    pub(crate) fn start() -> anyhow::Result<Self> {
        let programs = find_programs().with_context(|| {
            format!(
                "PostgreSQL is not installed: no directory in PATH or below {VERSIONS_DIRECTORY} has \
                 {}",
                PROGRAMS.join(", ")
            )
        })?;
        let directory = tempfile::tempdir().context("creating a directory for PostgreSQL")?;
        let runs_as_nobody = directory.path().metadata()?.uid() == 0;
        if runs_as_nobody {
            std::os::unix::fs::chown(directory.path(), Some(NOBODY), Some(NOBODY))?;
        }
        let free = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let mut postgres = Self {
            programs,
            directory,
            port: free.local_addr()?.port(),
            runs_as_nobody,
            server: None,
        };
        let mut initdb = postgres.command("initdb");
        initdb.args(["--auth=trust", "--username=postgres", "--no-sync"]);
        output(initdb.args(["--encoding=UTF8", "--locale=C"]))?;
        let settings = format!("{SETTINGS}port = {}\n", postgres.port);
        std::fs::write(postgres.path("data/postgresql.auto.conf"), settings)?;
        drop(free);
        postgres.serve()?;
        // Not every build supports LZ4. Without it, full-page writes stay uncompressed.
        let compress = postgres.ask("alter system set wal_compression = lz4");
        if compress.is_ok() {
            postgres.ask("select pg_reload_conf()")?;
        }
        Ok(postgres)
    }

    /// Starts the server as a child process, not with `pg_ctl`, so that Ctrl-C stops it too.
    fn serve(&mut self) -> anyhow::Result<()> {
        let log = std::fs::File::create(self.path("log"))?;
        let server = self.command("postgres").stderr(log).spawn();
        self.server = Some(server.context("starting PostgreSQL")?);
        let begun = monotonic_now();
        while let Err(error) = self.ask("select 1") {
            let ended = self.server.as_mut().map(Child::try_wait).transpose()?;
            if ended.flatten().is_some() || begun.elapsed() > START_MAX {
                let log = std::fs::read_to_string(self.path("log"))?;
                return Err(error.context(format!("PostgreSQL did not start: {}", log.trim())));
            }
            std::thread::sleep(TRY_PAUSE);
        }
        Ok(())
    }

    /// The server version, such as `15.18`.
    pub(super) fn version(&self) -> anyhow::Result<String> {
        self.ask("select split_part(current_setting('server_version'), ' ', 1)")
    }

    /// Runs SQL statements with `psql` and returns the output.
    pub(super) fn ask(&self, sql: &str) -> anyhow::Result<String> {
        let mut psql = self.command("psql");
        psql.args(["--no-psqlrc", "--no-align", "--tuples-only", "--quiet"]);
        output(psql.args(["--command", sql]))
    }

    /// Runs SQL statements with `psql` and discards the output. Sorts and hashes get 64 MB.
    pub(crate) fn run(&self, sql: &str) -> anyhow::Result<()> {
        let mut psql = self.command("psql");
        psql.env("PGOPTIONS", "-c work_mem=64MB")
            .stdout(Stdio::null());
        psql.args([
            "--no-psqlrc",
            "--no-align",
            "--tuples-only",
            "--command",
            sql,
        ]);
        output(&mut psql).map(drop)
    }

    /// Copies a file to where the server can read it, and returns the new path.
    pub(crate) fn copy_in(&self, file: &Path) -> anyhow::Result<String> {
        let copy = (self.directory.path()).join(file.file_name().context("a file has a name")?);
        std::fs::copy(file, &copy)?;
        if self.runs_as_nobody {
            std::os::unix::fs::chown(&copy, Some(NOBODY), Some(NOBODY))?;
        }
        Ok(copy.display().to_string())
    }

    /// Runs a script with `pgbench`. `flag` is `--time` or `--transactions`, and `extent` is its
    /// value.
    pub(super) fn drive(
        &self,
        script: &str,
        n_clients: u32,
        flag: &str,
        extent: u32,
    ) -> anyhow::Result<Driven> {
        let path = self.path("script.sql");
        std::fs::write(&path, script)?;
        if self.runs_as_nobody {
            std::os::unix::fs::chown(&path, Some(NOBODY), Some(NOBODY))?;
        }
        let mut pgbench = self.command("pgbench");
        pgbench.args(["--no-vacuum", "--protocol=prepared", "--file=script.sql"]);
        let said =
            output(pgbench.args([format!("--client={n_clients}"), format!("{flag}={extent}")]))?;
        read_driven(&said).with_context(|| format!("pgbench reported no rate: {said}"))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Builds a command with a clean environment, so that the user's `PG*` variables cannot select
    /// another server.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        command
            .current_dir(self.directory.path())
            .env_clear()
            .env("PGDATA", self.path("data"))
            .env("PGHOST", "127.0.0.1")
            .env("PGPORT", self.port.to_string())
            .env("PGUSER", "postgres")
            .stdin(Stdio::null());
        if self.runs_as_nobody {
            command.uid(NOBODY).gid(NOBODY);
        }
        command
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        let Some(mut server) = self.server.take() else {
            return;
        };
        let mut stop = self.command("pg_ctl");
        // Unlike a kill, this also stops the server's children and frees its shared memory.
        if output(stop.args(["stop", "--no-wait", "--mode=immediate"])).is_err() {
            drop(server.kill());
        }
        drop(server.wait());
    }
}

/// Finds a directory with all programs. Searches `PATH`, then the installed versions, newest first.
fn find_programs() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let versions = std::fs::read_dir(VERSIONS_DIRECTORY).into_iter().flatten();
    let mut versions: Vec<u32> = versions
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
        .collect();
    versions.sort_unstable();
    let versions = versions.iter().rev();
    let versions =
        versions.map(|version| Path::new(VERSIONS_DIRECTORY).join(format!("{version}/bin")));
    std::env::split_paths(&path)
        .chain(versions)
        .find(|directory| PROGRAMS.iter().all(|name| directory.join(name).is_file()))
}

fn output(command: &mut Command) -> anyhow::Result<String> {
    let program = Path::new(command.get_program()).display().to_string();
    let output = command
        .output()
        .with_context(|| format!("running {program}"))?;
    anyhow::ensure!(
        output.status.success(),
        "{program} failed: {}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn read_driven(said: &str) -> Option<Driven> {
    let behind = |label: &str| said.split_once(label)?.1.split(['/', ' ', '\n']).next();
    Some(Driven {
        n_transactions: behind("actually processed: ")?.parse().ok()?,
        per_second: behind("tps = ")?.parse().ok()?,
    })
}
