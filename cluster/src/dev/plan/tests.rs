//! Directories, ports and command lines.

use super::{fixed_ports, plans};
use crate::arguments::DevArguments;
use crate::mail_catcher::MailCatcher;

fn arguments(port: u16) -> DevArguments {
    DevArguments {
        nodes: 3,
        data_dir: None,
        port,
        partitions: Some(4),
        log_level: None,
        mail: None,
        no_inbox: false,
    }
}

#[test]
fn the_first_node_founds_and_the_others_join_it() {
    let directory = tempfile::TempDir::with_prefix("some where").unwrap();
    let plans = plans(&arguments(7_701), directory.path()).unwrap();
    let path = directory.path().display().to_string();
    let command = |at: usize| plans[at].command().replace(&path, "/tmp/some where");
    assert_eq!(
        command(0),
        "journeyd start --data-dir '/tmp/some where/n1' --listen 127.0.0.1:7701 --http-listen 127.0.0.1:7702 \
         --peer-listen 127.0.0.1:7703 --partitions 4 --dev-inbox 127.0.0.1:7705"
    );
    assert_eq!(
        command(2),
        "journeyd start --data-dir '/tmp/some where/n3' --listen 127.0.0.1:7721 --http-listen 127.0.0.1:7722 \
         --peer-listen 127.0.0.1:7723 --join 127.0.0.1:7703 --config '/tmp/some where/mail.toml'"
    );
    let written = std::fs::read_to_string(directory.path().join("mail.toml")).unwrap();
    for expected in ["url = \"http://127.0.0.1:7702\"", "\"127.0.0.1:7705\""] {
        assert!(written.contains(expected), "{written}");
    }
}

#[test]
fn without_an_inbox_no_connector_takes_the_emails() {
    let directory = tempfile::tempdir().unwrap();
    let arguments = DevArguments {
        no_inbox: true,
        ..arguments(7_701)
    };
    let plans = plans(&arguments, directory.path()).unwrap();
    assert!(plans.iter().all(|plan| plan.inbox.is_none()));
    let written = std::fs::read_to_string(directory.path().join("mail.toml")).unwrap();
    assert!(!written.contains("connectors"), "{written}");
}

#[test]
fn every_node_sends_its_mails_to_the_catcher() {
    let directory = tempfile::tempdir().unwrap();
    let arguments = DevArguments {
        mail: Some(MailCatcher::parse("127.0.0.1:1025").unwrap()),
        ..arguments(7_701)
    };
    let plans = plans(&arguments, directory.path()).unwrap();
    let config = directory.path().join("mail.toml");
    let config = format!("--config {}", config.display());
    assert!(plans.iter().all(|plan| plan.command().ends_with(&config)));
    let written = std::fs::read_to_string(directory.path().join("mail.toml")).unwrap();
    assert!(written.contains("127.0.0.1:1025"), "{written}");
}

#[test]
fn free_ports_differ() {
    let directory = tempfile::tempdir().unwrap();
    let plans = plans(&arguments(0), directory.path()).unwrap();
    let mut ports: Vec<u16> = plans
        .iter()
        .flat_map(|plan| [plan.api.port(), plan.http.port(), plan.peers.port()])
        .collect();
    ports.push(plans[0].inbox.unwrap().port());
    ports.sort_unstable();
    ports.dedup();
    assert_eq!(ports.len(), 10);
}

#[test]
fn ports_that_do_not_exist_are_refused() {
    assert!(fixed_ports(65_513, 3).is_ok());
    let error = fixed_ports(65_514, 3).unwrap_err().to_string();
    assert!(error.contains("no room for 3 nodes"), "{error}");
}

#[test]
fn free_ports_stay_reserved_until_the_nodes_start() {
    for port in super::free_ports(2).unwrap().concat() {
        let other_program = tokio::net::TcpSocket::new_v4().unwrap();
        let bound = other_program.bind(([127, 0, 0, 1], port).into());
        assert_eq!(bound.unwrap_err().kind(), std::io::ErrorKind::AddrInUse);
    }
}
