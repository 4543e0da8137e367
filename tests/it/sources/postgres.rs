//! A real server of Postgres, with TLS and a password for the source.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use anyhow::Context as _;
use journey_client::wire::SourceState::{Failing, Reading, Waiting};
use tests::{free_address, metric, wait_until};
use tokio_postgres::{Client, NoTls};

use super::{
    Feed, PASSWORD, certificates, config_of, event, expect_no_password, expect_record_shown,
    expect_taken, reconfigure, records, resume, survives_kills, wait_for, wait_for_problem,
    wait_until_read,
};
use crate::world::World;

/// A name that would end a statement if it were taken for SQL.
const TABLE: &str = r#"Out"box; DROP TABLE x --"#;
const QUOTED: &str = r#""Out""box; DROP TABLE x --""#;
const ACCESS: &str =
    "host all admin 127.0.0.1/32 trust\nhostssl all feed 127.0.0.1/32 scram-sha-256\n";

struct Postgres {
    process: Option<Child>,
    programs: PathBuf,
    port: String,
    /// It refuses to run as root.
    is_root: bool,
    directory: tempfile::TempDir,
}

impl Postgres {
    async fn start() -> anyhow::Result<Option<Self>> {
        let releases = fs::read_dir("/usr/lib/postgresql").into_iter().flatten();
        let mut programs = releases.filter_map(|it| Some(it.ok()?.path().join("bin")));
        let Some(programs) = programs.find(|it| it.join("initdb").exists()) else {
            tests::missing_tool("postgresql");
            return Ok(None);
        };
        let directory = tempfile::tempdir()?;
        certificates(directory.path())?;
        fs::write(directory.path().join("access"), ACCESS)?;
        let mut postgres = Self {
            process: None,
            programs,
            port: free_address()?
                .rsplit(':')
                .next()
                .context("no port")?
                .to_owned(),
            is_root: fs::metadata(directory.path())?.uid() == 0,
            directory,
        };
        if postgres.is_root {
            let mut chown = Command::new("chown");
            chown
                .args(["-R", "nobody"])
                .arg(postgres.directory.path())
                .status()?;
        }
        let mut initdb = postgres.command("initdb");
        let made = initdb
            .args(["--no-sync", "-U", "admin", "-E", "UTF8", "data"])
            .output()?;
        anyhow::ensure!(made.status.success(), "{made:?}");
        postgres.crash().await?;
        let password = PASSWORD.replace('\'', "''");
        postgres
            .run(&format!("CREATE USER feed PASSWORD '{password}'"))
            .await?;
        postgres.make_table().await?;
        Ok(Some(postgres))
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(if self.is_root { "setpriv" } else { "env" });
        if self.is_root {
            command.args(["--reuid=nobody", "--regid=nogroup", "--clear-groups"]);
        }
        command.arg(self.programs.join(program));
        command.current_dir(self.directory.path());
        command
    }

    async fn connect(&self) -> anyhow::Result<Client> {
        let way = format!(
            "host=127.0.0.1 port={} user=admin dbname=postgres",
            self.port
        );
        let (client, connection) = tokio_postgres::connect(&way, NoTls).await?;
        tokio::spawn(connection);
        Ok(client)
    }

    async fn run(&self, statements: &str) -> anyhow::Result<()> {
        Ok(self.connect().await?.batch_execute(statements).await?)
    }

    async fn make_table(&self) -> anyhow::Result<()> {
        self.run(&format!(
            "DROP TABLE IF EXISTS {QUOTED};
             CREATE TABLE {QUOTED} (id bigserial PRIMARY KEY, tx xid8 NOT NULL DEFAULT pg_current_xact_id(), body jsonb NOT NULL);
             CREATE INDEX ON {QUOTED} (tx, id);
             GRANT SELECT ON {QUOTED} TO feed"
        ))
        .await
    }

    /// Every process ends at once, and nothing is written; the next start recovers from the log.
    fn end(&mut self) {
        if let Some(mut process) = self.process.take() {
            let quit = format!("kill -QUIT {}", process.id());
            drop(Command::new("sh").args(["-c", &quit]).status());
            drop(process.wait());
        }
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        self.end();
    }
}

fn insert(records: &[(u64, String)]) -> String {
    let rows: Vec<String> = records.iter().map(|(_, it)| format!("('{it}')")).collect();
    format!("INSERT INTO {QUOTED} (body) VALUES {};", rows.join(","))
}

impl Feed for Postgres {
    fn keys(&self) -> String {
        let (port, directory) = (&self.port, self.directory.path().display());
        format!(
            "kind = 'postgres'\nservers = ['localhost:{port}']\ndatabase = 'postgres'\ntable = 'public.{TABLE}'\n\
             user = 'feed'\npassword = \"{PASSWORD}\"\nca-file = '{directory}/certs/ca.crt'\n"
        )
    }

    /// In so many transactions that their numbers get a fourth digit.
    async fn write(&mut self, records: &[(u64, String)]) -> anyhow::Result<()> {
        let transactions = records
            .chunks(5)
            .map(|it| format!("BEGIN; {} COMMIT;", insert(it)));
        self.run(&transactions.collect::<String>()).await
    }

    async fn crash(&mut self) -> anyhow::Result<()> {
        self.end();
        let mut command = self.command("postgres");
        command.args(["-D", "data", "-p", &self.port, "-h", "127.0.0.1"]);
        let access = format!("hba_file={}/access", self.directory.path().display());
        let settings = [
            "unix_socket_directories=",
            "fsync=off",
            "ssl=on",
            "ssl_cert_file=../certs/localhost.crt",
            "ssl_key_file=../certs/localhost.key",
            &access,
        ];
        command.args(settings.iter().flat_map(|setting| ["-c", setting]));
        self.process = Some(command.stderr(Stdio::null()).spawn()?);
        wait_until("Postgres to serve", || async { self.connect().await.ok() }).await?;
        Ok(())
    }
}

#[tokio::test]
async fn an_outbox_is_read_once_over_kills_with_tls_and_a_password() -> anyhow::Result<()> {
    let Some(mut postgres) = Postgres::start().await? else {
        return Ok(());
    };
    let mut world = survives_kills(&mut postgres).await?;
    expect_record_shown(&world).await?;
    let mistakes = [
        ("staple", "stable", "password authentication failed"),
        ("ca-file", "tls = true\n#", "certificate"),
        ("public.", "pubilc.", "does not exist"),
    ];
    for (right, wrong, words) in mistakes {
        reconfigure(&mut world, &postgres.keys().replace(right, wrong)).await?;
        wait_for_problem(&world.client, Failing, words).await?;
    }
    expect_no_password(&mut world, &postgres.keys()).await
}

#[tokio::test]
async fn a_slow_commit_is_waited_for_and_a_table_cut_or_made_anew_says_so() -> anyhow::Result<()> {
    let Some(mut postgres) = Postgres::start().await? else {
        return Ok(());
    };
    let mut world = World::start_with(&config_of(&postgres.keys())).await?;
    let slow = postgres.connect().await?;
    slow.batch_execute(&format!("BEGIN; {}", insert(&[(0, event(0))])))
        .await?;
    postgres.write(&records(1..10)).await?;
    wait_for_problem(&world.client, Reading, "of process").await?;
    assert!(metric(&world.node, "journey_source_held_back_seconds")? >= 2.0);
    slow.batch_execute("COMMIT").await?;
    wait_until_read(&world.client, &mut postgres, 3).await?;

    // Who deletes all that was read cuts nothing.
    postgres.run(&format!("DELETE FROM {QUOTED}")).await?;
    postgres.write(&records(10..20)).await?;
    wait_until_read(&world.client, &mut postgres, 6).await?;

    world.node.kill()?;
    postgres.write(&records(100..110)).await?;
    postgres.run(&format!("TRUNCATE {QUOTED}")).await?;
    world.node.restart()?;
    postgres.write(&records(20..30)).await?;
    wait_for_problem(&world.client, Waiting, "were deleted before they were read").await?;
    resume(&world.ctl, "earliest")?;
    wait_until_read(&world.client, &mut postgres, 9).await?;

    postgres.make_table().await?;
    postgres.write(&records(30..40)).await?;
    wait_for_problem(&world.client, Waiting, "was replaced").await?;
    resume(&world.ctl, "earliest")?;
    wait_until_read(&world.client, &mut postgres, 12).await?;
    expect_taken(&world.ctl, 0..40)?;

    postgres
        .run(&format!("ALTER TABLE {QUOTED} DROP COLUMN tx"))
        .await?;
    wait_for_problem(&world.client, Failing, "an outbox has").await?;
    reconfigure(&mut world, &postgres.keys().replace("public.", "")).await?;
    wait_for_problem(&world.client, Failing, "an outbox has").await
}

#[tokio::test]
async fn a_customer_keeps_the_order_of_ids_when_transactions_overlap() -> anyhow::Result<()> {
    let Some(mut postgres) = Postgres::start().await? else {
        return Ok(());
    };
    let begin = "BEGIN; SELECT pg_current_xact_id()";
    let (first, blocker) = (postgres.connect().await?, postgres.connect().await?);
    let mut world = World::start_with(&config_of(&postgres.keys())).await?;

    // The older transaction writes last, and both rows are read in one batch.
    first.batch_execute(begin).await?;
    postgres.write(&records(0..1)).await?;
    first
        .batch_execute(&(insert(&records(1..2)) + "COMMIT"))
        .await?;
    wait_until_read(&world.client, &mut postgres, 3).await?;

    // The earlier rows take several pages, and an open transaction still holds them back.
    first.batch_execute(begin).await?;
    blocker.batch_execute(begin).await?;
    postgres.write(&records(2..1_500)).await?;
    first
        .batch_execute(&(insert(&records(1_500..1_508)) + "COMMIT"))
        .await?;
    wait_until("the last event", || async {
        let exported = world.ctl.run(&["event", "export"]).ok()?;
        exported.stdout.contains(r#""1507""#).then_some(())
    })
    .await?;
    // Only the positions deduplicate the events that were sent early.
    let ahead_ms = super::EIGHT_DAYS_MS.to_string();
    (world.node).set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", &ahead_ms);
    world.crash().await?;
    blocker.batch_execute("ROLLBACK").await?;
    wait_until_read(&world.client, &mut postgres, 6).await?;
    expect_taken(&world.ctl, 0..1_508)
}

#[tokio::test]
async fn unused_ids_in_an_emptied_outbox_do_not_stop_the_source() -> anyhow::Result<()> {
    let Some(mut postgres) = Postgres::start().await? else {
        return Ok(());
    };
    let mut world = World::start_with(&config_of(&postgres.keys())).await?;
    let empty = format!("DELETE FROM {QUOTED};");
    let roll_back = |numbers| format!("BEGIN; {} ROLLBACK;", insert(&records(numbers)));
    let wait_until_seen_empty = async |world: &World| {
        wait_for(&world.client, "the empty table to be noticed", |it| {
            let mut watermarks = it.producer.iter().flat_map(|it| &it.watermarks);
            watermarks.any(|it| it.note.contains(":0 "))
        })
        .await
    };
    wait_until_read(&world.client, &mut postgres, 3).await?;

    // The node never sees the table empty.
    postgres.run(&roll_back(100..400)).await?;
    postgres
        .run(&(empty.clone() + &insert(&records(0..10))))
        .await?;
    wait_until_read(&world.client, &mut postgres, 6).await?;

    // The database crashes and rolls back while the node is down.
    postgres.run(&empty).await?;
    wait_until_seen_empty(&world).await?;
    world.node.kill()?;
    postgres.crash().await?;
    postgres.run(&roll_back(100..102)).await?;
    postgres.write(&records(10..20)).await?;
    world.node.restart()?;
    wait_until_read(&world.client, &mut postgres, 9).await?;
    expect_taken(&world.ctl, 0..20)?;

    // A larger gap while the node is down still stops the source.
    postgres.run(&empty).await?;
    wait_until_seen_empty(&world).await?;
    world.node.kill()?;
    postgres.run(&(insert(&records(100..400)) + &empty)).await?;
    world.node.restart()?;
    postgres.write(&records(20..30)).await?;
    wait_for_problem(&world.client, Waiting, "were deleted before they were read").await
}

#[tokio::test]
async fn a_self_signed_certificate_is_trusted_as_the_ca_file() -> anyhow::Result<()> {
    let Some(mut postgres) = Postgres::start().await? else {
        return Ok(());
    };
    // As in the manual of Postgres: marked as a CA, and with only a common name.
    let mut params = rcgen::CertificateParams::default();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    (params.distinguished_name).push(rcgen::DnType::CommonName, "localhost");
    let key = rcgen::KeyPair::generate()?;
    let certificate = params.self_signed(&key)?.pem();
    let directory = postgres.directory.path().join("certs");
    fs::write(directory.join("localhost.key"), key.serialize_pem())?;
    fs::write(directory.join("localhost.crt"), &certificate)?;
    fs::write(directory.join("ca.crt"), &certificate)?;
    postgres.crash().await?;
    let world = World::start_with(&config_of(&postgres.keys())).await?;
    wait_until_read(&world.client, &mut postgres, 3).await
}

/// `now()` is the start of the transaction, so it can contradict the order of the writes.
#[tokio::test]
async fn written_at_is_the_default_time_if_it_is_the_insert_time() -> anyhow::Result<()> {
    let Some(mut postgres) = Postgres::start().await? else {
        return Ok(());
    };
    for (default, n_dated) in [("clock_timestamp()", 1), ("now()", 0)] {
        postgres.make_table().await?;
        let body = r#"{"customer_id":"ann","name":"paid"}"#;
        let statements = format!(
            "ALTER TABLE {QUOTED} ADD written_at timestamptz DEFAULT {default};
             INSERT INTO {QUOTED} (body, written_at)
             VALUES ('{body}', '2025-03-04 09:00Z'), ('{body}', NULL), ('{body}', '-infinity')"
        );
        postgres.run(&statements).await?;
        let world = World::start_with(&config_of(&postgres.keys())).await?;
        wait_until_read(&world.client, &mut postgres, 3).await?;
        let exported = world.ctl.run(&["event", "export"])?.stdout;
        assert_eq!(exported.lines().count(), 3, "{exported}");
        let dated = exported.matches("2025-03-04T09:00:00");
        assert_eq!(dated.count(), n_dated, "{exported}");
    }
    Ok(())
}
