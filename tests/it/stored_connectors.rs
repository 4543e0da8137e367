//! Connectors that are stored in the cluster. Every server that they name is on loopback.

use journey_client::{Client, wire};
use journey_types::Value;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use tests::{
    ClusterPlan, ClusterProcess, MailServer, free_address, http_request, metric, wait_until,
};

use crate::cluster_world::{accept_in_time, client_of, ctl_of};
use crate::mail::real_server::RealServer;
use crate::restore::Original;
use crate::world::{World, accept, event_with, programs, publish, write_file};

const SECRET: &str = "hunter2hunter2hunter2hunter2hunter2";
const JOURNEY: &str = "\
journey: receipt
entry: [ { event: identify } ]
policy: { purpose: service }
steps:
  thank: { message: { content: thanks, channels: [email] }, next: end }
---
content: thanks
variants: [ { channel: email, subject: Thanks, body: Thank you } ]
";

fn identify(customer: &str) -> wire::CustomerEvent {
    let email = Value::text(format!("{customer}@shop.example"));
    event_with(customer, "1", "identify", &[("email", email)])
}

async fn save_smtp(client: &Client, server: &MailServer) -> anyhow::Result<wire::Connector> {
    let settings = [
        ("kind", "smtp"),
        ("server", &server.address()),
        ("tls", "none"),
        ("from", "hello@shop.example"),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let request = wire::SaveConnectorRequest {
        name: "mail".to_owned(),
        version: 0,
        settings: settings.into(),
    };
    Ok(client.save_connector(request).await?)
}

async fn wait_for_mails(server: &MailServer, n_mails: usize) -> anyhow::Result<()> {
    let has_all = || async { (server.received().len() == n_mails).then_some(()) };
    wait_until("the emails", has_all).await
}

/// Waits until each node's connector `mail` exists and has made no attempt, or until it is gone.
async fn wait_for_idle(client: &Client, n_nodes: usize) -> anyhow::Result<()> {
    wait_until("the connector on every node", || async {
        let status = client.get_delivery_status(wire::GetDeliveryStatusRequest {});
        let all = status.await.ok()?.connectors;
        (all.len() == n_nodes && all.iter().all(|it| it.attempts == 0)).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_applies_a_change_without_a_restart() -> anyhow::Result<()> {
    let (first, second) = (MailServer::start()?, MailServer::start()?);
    let mut cluster = ClusterProcess::start_as(&programs(), ClusterPlan::of(3, 3)).await?;
    let (client, ctl) = (client_of(&cluster, 1).await?, ctl_of(&cluster));
    publish(&client, JOURNEY).await?;
    for n in 0..6 {
        accept_in_time(&client, identify(&format!("waiting{n}"))).await?;
    }
    save_smtp(&client, &first).await?;
    wait_for_mails(&first, 6).await?;
    assert!(save_smtp(&client, &second).await.is_err());

    let server = format!("server={}", second.address());
    ctl.json(&["connector", "set", "mail", &server])?;
    wait_for_idle(&client, 3).await?;
    cluster.node(0).kill()?;
    for n in 0..6 {
        accept_in_time(&client, identify(&format!("later{n}"))).await?;
    }
    wait_until("the emails after the failover", || async {
        let mails = second.received().into_iter();
        let later = mails.filter(|it| it.recipient.starts_with("later"));
        (later.count() == 6).then_some(())
    })
    .await?;
    assert_eq!(first.received().len(), 6);
    metric(
        &cluster.nodes()[1],
        "journey_connector_credit{connector=\"mail\"}",
    )?;

    let delete = async || ctl.json(&["connector", "delete", "mail"]).ok();
    wait_until("the metadata group to have a leader", delete).await?;
    wait_for_idle(&client, 0).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_connector_waits_for_the_release() -> anyhow::Result<()> {
    let server = MailServer::start()?;
    let mut original = Original::start_as(|programs| programs).await?;
    publish(&original.client, JOURNEY).await?;
    save_smtp(&original.client, &server).await?;
    original.back_up()?;
    original.node.terminate()?;

    let (_node, client, ctl) = original.restored("restored", &[]).await?;
    accept(&client, identify("ann")).await?;
    assert_eq!(ctl.run(&["connector", "test", "mail"])?.code, 0);
    assert_eq!(server.received(), []);
    let released = ctl.run(&["restore", "release", "--send-duplicates"])?;
    assert_eq!(released.code, 0, "{released:?}");
    wait_for_mails(&server, 1).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn secrets_are_write_only_and_verify_receipts() -> anyhow::Result<()> {
    let (server, public) = (MailServer::start()?, free_address()?);
    let config = format!("[public]\nlisten = '{public}'\nurl = 'http://{public}'\n");
    let mut world = World::start_with(&config).await?;
    let file = write_file(world.directory.path(), "token", &format!("{SECRET}\n"))?;
    let set = |name: &str, pairs: &str| {
        let mut arguments = vec!["connector", "set", name];
        arguments.extend(pairs.split(' '));
        world.ctl.run(&arguments)
    };
    let address = server.address();
    let mail = format!(
        "kind=smtp provider=postmark server={address} from=hello@shop.example password=@{file}"
    );
    for pairs in [&mail, &format!("receipts.secret=@{file}")] {
        let saved = set("mail", pairs)?;
        assert_eq!(saved.code, 0, "{saved:?}");
    }
    for (name, pairs, error) in [
        ("mail", "tls=implicit", "password: enter it again"),
        ("mail", "password-file=token", "set `password` instead"),
        ("mail", "receipts.secret=short", "receipts.secret: "),
        (
            "other",
            &mail,
            "`mail` already delivers the channel `email`",
        ),
        ("Other", &mail, "name: use lower-case letters"),
    ] {
        let rejected = set(name, pairs)?;
        assert!(rejected.stderr.contains(error), "{rejected:?}");
    }

    // A journey can call a stored connector at once.
    let call = "journey: sync\nentry: [ { event: a } ]\nsteps:\n  a: { call: { webhook: crm } }\n";
    assert!(publish(&world.client, call).await.is_err());
    let crm = format!("kind=webhook url=http://{address}/{SECRET} secret=@{file}");
    assert!(set("crm", &crm)?.stderr.contains("loopback"));
    assert_eq!(set("crm", &format!("{crm} allow-private=true"))?.code, 0);
    publish(&world.client, call).await?;

    let mut shown = world.node.log().join("\n");
    world.crash().await?;
    let post = |secret: &str| {
        let line = format!("POST /v1/webhooks/mail/{secret}");
        http_request(&public, &line, &[], br#"{"RecordType":"Open"}"#).map(|it| it.code)
    };
    assert_eq!((post(SECRET)?, post("wrong")?), (200, 401));

    let listed = world.ctl.json(&["connector", "list"])?.to_string();
    assert!(
        listed.contains(&format!("http://{public}/v1/webhooks/mail")),
        "{listed}"
    );
    let audit = world.client.list_audit(Default::default()).await?;
    let diagnosis = world.client.diagnose(Default::default()).await?;
    shown += &format!("{listed} {audit:?} {diagnosis:?}");
    assert!(shown.contains("mail (receipts.secret)"), "{audit:?}");
    assert!(!shown.contains("hunter2"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_with_a_private_ca_is_trusted_as_the_error_advises() -> anyhow::Result<()> {
    let mut authority = CertificateParams::default();
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    authority
        .distinguished_name
        .push(DnType::CommonName, "Company CA");
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate()?)?;
    let key = KeyPair::generate()?;
    let certificate = CertificateParams::new(["127.0.0.1".to_owned()])?;
    let certificate = certificate.signed_by(&key, &authority)?;

    let mut world = World::start().await?;
    let directory = tempfile::tempdir()?;
    let ca = write_file(directory.path(), "ca.pem", &authority.pem())?;
    let certificate = write_file(directory.path(), "relay.pem", &certificate.pem())?;
    let key = write_file(directory.path(), "relay.key", &key.serialize_pem())?;
    let Some(relay) = RealServer::start(directory.path(), &[&certificate, &key])? else {
        return Ok(());
    };
    let server = format!("server=127.0.0.1:{}", relay.port);
    let from = "from=hello@shop.example";
    world
        .ctl
        .json(&["connector", "set", "mail", "kind=smtp", &server, from])?;
    let untrusted = world.ctl.run(&["connector", "test", "mail"])?;
    assert_eq!(untrusted.code, 1, "{untrusted:?}");
    assert!(untrusted.stdout.contains("set `ca`"), "{untrusted:?}");
    assert!(!untrusted.stdout.contains("ca-file"), "{untrusted:?}");

    for (setting, error) in [
        (format!("ca-file={ca}"), "set `ca` instead"),
        (format!("ca={ca}"), "not its path"),
        (format!("ca=@{key}"), "contains a private key"),
    ] {
        let rejected = world.ctl.run(&["connector", "set", "mail", &setting])?;
        assert!(rejected.stderr.contains(error), "{rejected:?}");
    }
    world
        .ctl
        .json(&["connector", "set", "mail", &format!("ca=@{ca}")])?;

    // The certificate is stored in the cluster, so a restart does not need the file.
    std::fs::remove_file(&ca)?;
    world.crash().await?;
    publish(&world.client, JOURNEY).await?;
    accept(&world.client, identify("ann")).await?;
    let mails = relay.received(1).await?;
    assert_eq!(mails[0]["recipient"], "ann@shop.example");
    assert_eq!(mails[0]["is_encrypted"], true);
    Ok(())
}
