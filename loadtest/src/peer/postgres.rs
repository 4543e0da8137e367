//! A PostgreSQL for one run: in a temporary directory, on loopback, driven by its own `pgbench`.

use std::net::{Ipv4Addr, TcpListener};
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::Context as _;
use tempfile::TempDir;

/// Clients at once: below `max_connections` of the settings.
pub(super) const CLIENTS_MAX: u32 = 192;
/// User and group `nobody`, as whom the server runs for root: it refuses to run as root.
const NOBODY: u32 = 65_534;
/// Where Debian and Ubuntu keep the server's programs, by version; they are not on the path.
const VERSIONS_DIRECTORY: &str = "/usr/lib/postgresql";
/// What is needed of an installation.
const PROGRAMS: [&str; 5] = ["initdb", "postgres", "pg_ctl", "psql", "pgbench"];
/// How long the server may take to answer for the first time: a second, on a busy machine more.
const START_MAX: Duration = Duration::from_secs(300);
/// Pause between two tries.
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
pub(super) struct Postgres {
    programs: PathBuf,
    directory: TempDir,
    port: u16,
    runs_as_nobody: bool,
    server: Option<Child>,
}

/// What `pgbench` did.
#[derive(Debug, PartialEq)]
pub(super) struct Driven {
    pub(super) n_transactions: u64,
    /// Without the time to connect.
    pub(super) per_second: f64,
}

impl Postgres {
    pub(super) fn start() -> anyhow::Result<Self> {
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
        // Not every build has it; without it whole pages go to the log as they are.
        let compress = postgres.ask("alter system set wal_compression = lz4");
        if compress.is_ok() {
            postgres.ask("select pg_reload_conf()")?;
        }
        Ok(postgres)
    }

    /// As a child and not by `pg_ctl`, so that Ctrl-C ends it with the harness.
    fn serve(&mut self) -> anyhow::Result<()> {
        let log = std::fs::File::create(self.path("log"))?;
        let server = self.command("postgres").stderr(log).spawn();
        self.server = Some(server.context("starting PostgreSQL")?);
        let begun = cluster::monotonic_now();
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

    /// Such as `15.18`.
    pub(super) fn version(&self) -> anyhow::Result<String> {
        self.ask("select split_part(current_setting('server_version'), ' ', 1)")
    }

    /// Runs statements and gives what the last one answers.
    pub(super) fn ask(&self, sql: &str) -> anyhow::Result<String> {
        let mut psql = self.command("psql");
        psql.args(["--no-psqlrc", "--no-align", "--tuples-only", "--quiet"]);
        output(psql.args(["--command", sql]))
    }

    /// Has clients repeat a script, for the extent that the flag of `pgbench` gives.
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

    /// With an environment of its own, so that no `PG…` of the user's leads to another server.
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
        // Told so, it takes its own children and its shared memory along.
        if output(stop.args(["stop", "--no-wait", "--mode=immediate"])).is_err() {
            drop(server.kill());
        }
        drop(server.wait());
    }
}

/// The first directory with all programs: of the path, else the newest version.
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
