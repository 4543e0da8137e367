//! A real server of NATS: alone with certificates and a password, and for three nodes.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::Context as _;
use async_nats::jetstream::{self, stream};
use async_nats::{ConnectOptions, HeaderMap};
use journey_client::wire::{self, SourceState};
use tests::{ClusterProcess, Ctl, free_address, wait_until};

use super::{
    Feed, PASSWORD, Server, certificates, config_of, event, expect_no_password,
    expect_record_shown, expect_taken, reconfigure, records, resume, survives_kills, wait_for,
    wait_for_problem, wait_until_read,
};
use crate::cluster_world::client_of;
use crate::world::{World, programs};

const STREAM: &str = "SHOP";

struct Nats {
    process: Option<Server>,
    program: &'static str,
    port: String,
    /// With them it asks for a certificate and a password.
    certificates: Option<PathBuf>,
    directory: tempfile::TempDir,
}

impl Nats {
    async fn start(is_closed: bool) -> anyhow::Result<Option<Self>> {
        let is_there = |program: &&str| Command::new(program).arg("--version").output().is_ok();
        let Some(program) = ["nats-server", "/usr/sbin/nats-server"]
            .into_iter()
            .find(is_there)
        else {
            tests::missing_tool("nats-server");
            return Ok(None);
        };
        let directory = tempfile::tempdir()?;
        let address = free_address()?;
        let mut nats = Self {
            process: None,
            program,
            port: address.rsplit(':').next().context("no port")?.to_owned(),
            certificates: is_closed
                .then(|| certificates(directory.path()))
                .transpose()?,
            directory,
        };
        nats.crash().await?;
        nats.make_stream().await?;
        Ok(Some(nats))
    }

    async fn connect(&self) -> anyhow::Result<jetstream::Context> {
        let mut options = ConnectOptions::new();
        if let Some(directory) = &self.certificates {
            options = options
                .user_and_password("shop".to_owned(), PASSWORD.to_owned())
                .add_root_certificates(directory.join("ca.crt"))
                .add_client_certificate(
                    directory.join("localhost.crt"),
                    directory.join("localhost.key"),
                );
        }
        let client = Box::pin(options.connect(format!("localhost:{}", self.port))).await?;
        Ok(jetstream::new(client))
    }

    async fn make_stream(&self) -> anyhow::Result<()> {
        let context = self.connect().await?;
        drop(context.delete_stream(STREAM).await);
        let config = stream::Config {
            name: STREAM.to_owned(),
            subjects: vec!["shop.>".to_owned()],
            ..Default::default()
        };
        context.create_stream(config).await?;
        Ok(())
    }
}

impl Feed for Nats {
    fn keys(&self) -> String {
        let port = &self.port;
        let mut keys = format!(
            "kind = 'nats'\nservers = ['localhost:{port}']\nstream = '{STREAM}'\nsubjects = ['shop.*.events']\n"
        );
        if let Some(directory) = self.certificates.as_deref().map(Path::display) {
            keys += &format!(
                "user = 'shop'\npassword = \"{PASSWORD}\"\nca-file = '{directory}/ca.crt'\n\
                 cert-file = '{directory}/localhost.crt'\nkey-file = '{directory}/localhost.key'\n"
            );
        }
        keys
    }

    async fn write(&mut self, records: &[(u64, String)]) -> anyhow::Result<()> {
        let context = self.connect().await?;
        let mut stored = vec![context.publish("shop.other", "not for us".into()).await?];
        for (customer, record) in records {
            let subject = format!("shop.{customer}.events");
            stored.push(context.publish(subject, record.clone().into()).await?);
        }
        for stored in stored {
            stored.await?;
        }
        Ok(())
    }

    async fn crash(&mut self) -> anyhow::Result<()> {
        self.process = None;
        let mut command = Command::new(self.program);
        command.args(["-a", "127.0.0.1", "-p", &self.port, "-js", "-sd"]);
        command.arg(self.directory.path()).stderr(Stdio::null());
        if let Some(directory) = &self.certificates {
            command
                .current_dir(directory)
                .args(["--user", "shop", "--pass", PASSWORD]);
            command.args(["--tlsverify", "--tlscacert", "ca.crt"]);
            command.args(["--tlscert", "localhost.crt", "--tlskey", "localhost.key"]);
        }
        self.process = Some(Server(command.spawn()?));
        wait_until("NATS to serve", || async { self.connect().await.ok() }).await?;
        Ok(())
    }
}

#[tokio::test]
async fn a_stream_is_read_once_over_kills_with_tls_and_a_password() -> anyhow::Result<()> {
    let Some(mut nats) = Nats::start(true).await? else {
        return Ok(());
    };
    let mut world = survives_kills(&mut nats).await?;
    expect_record_shown(&world).await?;
    reconfigure(&mut world, &nats.keys().replace("staple", "stable")).await?;
    wait_for_problem(
        &world.client,
        SourceState::Failing,
        "authorization violation",
    )
    .await?;
    expect_no_password(&mut world, &nats.keys()).await
}

#[tokio::test]
async fn a_stream_that_was_cut_or_made_anew_says_so_and_waits() -> anyhow::Result<()> {
    let Some(mut nats) = Nats::start(false).await? else {
        return Ok(());
    };
    nats.write(&records(0..10)).await?;
    let world = World::start_with(&config_of(&(nats.keys() + "start = 'latest'"))).await?;
    wait_for(&world.client, "its start", |it| {
        it.state() == SourceState::Reading
    })
    .await?;
    nats.write(&records(10..20)).await?;
    wait_until_read(&world.client, &mut nats, 3).await?;

    // While it is connected, and the consumer jumps without a word.
    world.node.freeze()?;
    let context = nats.connect().await?;
    let stream = context.get_stream(STREAM).await?;
    nats.write(&records(1_000..4_000)).await?;
    stream.purge().await?;
    nats.write(&records(20..30)).await?;
    world.node.thaw()?;
    wait_for_problem(
        &world.client,
        SourceState::Waiting,
        "were deleted before they were read",
    )
    .await?;
    assert!(resume(&world.ctl, "same")?.contains("does not exist in the source"));
    assert!(resume(&world.ctl, "earliest")?.contains("resumes from message"));
    wait_until_read(&world.client, &mut nats, 6).await?;

    nats.make_stream().await?;
    nats.write(&records(30..40)).await?;
    wait_for_problem(&world.client, SourceState::Waiting, "was replaced").await?;
    assert_eq!(
        resume(&world.ctl, "earliest")?,
        "feed resumes from message 1\n"
    );
    wait_until_read(&world.client, &mut nats, 9).await?;
    // What was on its way to the node when it froze has arrived.
    let n_taken = world.ctl.run(&["event", "export"])?.stdout.lines().count() as u64;
    let on_its_way = 1_000..1_000 + n_taken - 30;
    expect_taken(&world.ctl, (10..20).chain(on_its_way).chain(20..40))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_node_reads_on_when_one_dies_or_has_another_configuration() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let Some(mut nats) = Nats::start(false).await? else {
        return Ok(());
    };
    let key = |name: &str| format!("JOURNEY__SOURCES__FEED__{name}");
    let servers = format!("localhost:{}", nats.port);
    let with_source = programs()
        .with_environment(&key("KIND"), "nats")
        .with_environment(&key("SERVERS"), &servers)
        .with_environment(&key("STREAM"), STREAM);
    let mut cluster = ClusterProcess::start(&with_source, 3, 4).await?;
    let reading = |it: &wire::Source| {
        let states = it.nodes.iter().map(wire::SourceOnNode::state);
        let reading = states
            .enumerate()
            .filter(|(_, it)| *it != SourceState::Standby);
        reading.map(|(node_idx, _)| node_idx).collect::<Vec<_>>()
    };
    let client = client_of(&cluster, 0).await?;
    let settled = wait_for(&client, "one to read", |it| {
        it.nodes.len() == 3 && it.state() == SourceState::Reading && reading(it).len() == 1
    });
    let reader = reading(&settled.await?)[0];
    let client = client_of(&cluster, (reader + 1) % 3).await?;
    nats.write(&records(0..3_000)).await?;
    wait_for(&client, "some events", |it| it.nodes[reader].accepted > 0).await?;
    cluster.node(reader).kill()?;
    nats.write(&records(3_000..3_600)).await?;
    // Without `subjects` each write has one record more that is no event.
    wait_until_read(&client, &mut nats, 6).await?;

    cluster
        .node(reader)
        .set_environment(&key("STREAM"), "OTHER");
    cluster.node(reader).restart()?;
    let differs = "give them the same configuration";
    wait_for_problem(&client, SourceState::Reading, differs).await?;
    nats.write(&records(3_600..3_700)).await?;
    wait_until_read(&client, &mut nats, 11).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[(reader + 1) % 3].address());
    assert!(resume(&ctl, "earliest")?.contains(differs));
    expect_taken(&ctl, 0..3_700)
}

#[tokio::test]
async fn gaps_inside_a_stream_are_reported_and_cloud_event_headers_are_read() -> anyhow::Result<()>
{
    let Some(mut nats) = Nats::start(false).await? else {
        return Ok(());
    };
    let context = nats.connect().await?;
    let mut config = context
        .get_stream(STREAM)
        .await?
        .cached_info()
        .config
        .clone();
    config.max_messages_per_subject = 2;
    context.update_stream(config).await?;
    let publish = async |subject: &'static str, numbers: &[u64]| {
        for n in numbers {
            context.publish(subject, event(*n).into()).await?.await?;
        }
        anyhow::Ok(())
    };
    // Message 2 is deleted before the source exists, which is no loss.
    publish("shop.a.events", &[0]).await?;
    publish("shop.b.events", &[100, 1, 2]).await?;
    let mut world = World::start_with(&config_of(&nats.keys())).await?;
    wait_for(&world.client, "the watermark", |it| {
        let watermarks = it.producer.iter().flat_map(|it| &it.watermarks);
        watermarks.filter_map(|it| it.next).any(|it| it.serial == 5)
    })
    .await?;

    world.node.kill()?;
    publish("shop.c.events", &[101, 102, 103, 3, 4]).await?;
    let mut headers = HeaderMap::new();
    for (name, value) in [
        ("ce-specversion", "1.0"),
        ("ce-id", "5"),
        ("ce-source", super::SOURCE),
        ("ce-type", "paid"),
        ("ce-subject", "1"),
        ("ce-time", "2026-01-05T09%3A00%3A00Z"),
    ] {
        headers.insert(name, value);
    }
    let published = context.publish_with_headers("shop.d.events", headers, "{}".into());
    published.await?.await?;
    world.node.restart()?;
    wait_until_read(&world.client, &mut nats, 4).await?;
    let producer = super::source(&world.client)
        .await
        .and_then(|it| it.producer);
    let rejected = producer.context("no producer")?.set_aside;
    let gap = rejected.iter().find(|it| it.reason == "messages_gone");
    assert_eq!(gap.map(|it| it.place.as_str()), Some("5-7"));
    expect_taken(&world.ctl, 0..6)
}
