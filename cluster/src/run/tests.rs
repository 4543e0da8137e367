//! The deployment files are valid for this release.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use clap::Parser as _;
use serde_json::Value;

use crate::arguments::{Arguments, Command};
use crate::config::{Config, Layers, load};

fn deployed(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("deploy")
        .join(path)
}

fn read(path: &str) -> String {
    std::fs::read_to_string(deployed(path)).unwrap()
}

/// The configuration that a deployed node gets, using a configuration file from this repository.
fn started<'a>(
    words: impl IntoIterator<Item = &'a str>,
    file: &str,
    environment: &[(&str, &str)],
) -> Config {
    let Command::Start(arguments) = Arguments::try_parse_from(words).unwrap().command else {
        panic!("it starts no node");
    };
    assert_eq!(
        arguments.config.as_deref(),
        Some(Path::new("/etc/journeyd/node.toml"))
    );
    let environment = environment.iter();
    load(Layers {
        file: Some(deployed(file)),
        environment: environment
            .map(|(name, value)| (name.into(), value.into()))
            .collect(),
        flags: arguments.flags(),
    })
    .unwrap()
}

#[test]
fn the_unit_starts_a_node_with_the_file_that_is_packaged() {
    let unit = read("systemd/journeyd.service");
    let setting = |name: &str| {
        let found = unit.lines().find_map(|line| line.strip_prefix(name));
        found.unwrap_or_else(|| panic!("the unit lacks {name}"))
    };
    let line = setting("ExecStart=/usr/bin/");
    let config = started(line.split_whitespace(), "debian/node.toml", &[]);
    let directory = Path::new("/var/lib").join(setting("StateDirectory="));
    assert_eq!(
        config.data_dir, directory,
        "the rest of the disk is read-only"
    );
    let backups = setting("ReadWritePaths=-");
    let example = format!("to = \"{backups}\"");
    assert!(read("../config/node.toml").contains(&example), "{example}");
    let created = format!("-o journeyd -g journeyd -m 700 {backups}\n");
    assert!(read("debian/postinst").contains(&created), "{created}");
    assert_eq!(config.listen, Config::default().listen);
}

/// Parses the documents of one manifest file.
fn manifests(name: &str) -> Vec<Value> {
    let text = read(&format!("kubernetes/{name}"));
    let documents = text.split("\n---\n");
    documents
        .map(|text| serde_saphyr::from_str(text).unwrap())
        .collect()
}

fn texts<'a>(values: &'a Value, key: &str) -> Vec<&'a str> {
    let values = values.as_array().unwrap().iter();
    values.map(|value| value[key].as_str().unwrap()).collect()
}

fn port_of(ports: &Value, name: &str, key: &str) -> u64 {
    let mut ports = ports.as_array().unwrap().iter();
    let port = ports.find(|port| port["name"] == name).unwrap();
    port[key].as_u64().unwrap()
}

#[test]
fn pods_listen_where_services_and_probes_look_for_them() {
    let set = &manifests("statefulset.yaml")[0]["spec"];
    let container = &set["template"]["spec"]["containers"][0];
    let arguments = container["args"].as_array().unwrap().iter();
    let arguments = arguments.map(|it| it.as_str().unwrap().replace("$(POD_IP)", "10.1.2.3"));
    let words: Vec<String> = std::iter::once("journeyd".to_owned())
        .chain(arguments)
        .collect();
    assert!(texts(&container["env"], "name").contains(&"JOURNEY__CLUSTER__ZONE"));
    for zone in ["", "eu-1a"] {
        let environment = [("JOURNEY__CLUSTER__ZONE", zone)];
        let words = words.iter().map(String::as_str);
        let config = started(words, "kubernetes/node.toml", &environment);
        assert_eq!(config.cluster.zone, zone);
        let peers = config.cluster.peer_listen.address().unwrap();
        let told = [
            ("api", config.listen, &config.cluster.advertise),
            ("peers", peers, &config.cluster.peer_advertise),
        ];
        for (name, address, advertised) in told {
            let port = port_of(&container["ports"], name, "containerPort");
            assert_eq!(u64::from(address.port()), port, "{name}");
            assert_eq!(advertised.as_deref(), Some(&*format!("10.1.2.3:{port}")));
        }
        let http = config.http_listen.address().unwrap();
        let port = port_of(&container["ports"], "http", "containerPort");
        assert_eq!(u64::from(http.port()), port);
        assert!(
            [config.listen, http, peers]
                .iter()
                .all(|address| address.ip() == IpAddr::from([0, 0, 0, 0])),
            "a pod's address is not known before"
        );
        let mounts = texts(&container["volumeMounts"], "mountPath");
        let is_mounted = |file: &Option<PathBuf>| {
            let directory = file.as_ref().unwrap().parent().unwrap();
            mounts.iter().any(|mount| directory == Path::new(mount))
        };
        assert!(
            mounts
                .iter()
                .any(|mount| config.data_dir == Path::new(mount))
        );
        assert!(is_mounted(&config.tls.cert_file) && is_mounted(&config.auth.admin_token_file));
    }
}

#[test]
fn the_join_list_names_the_pods_of_the_set() {
    let set = &manifests("statefulset.yaml")[0];
    let services = manifests("services.yaml");
    let headless = services.iter().find(|it| it["spec"]["clusterIP"] == "None");
    let service = headless.unwrap();
    assert_eq!(set["spec"]["serviceName"], service["metadata"]["name"]);
    let port = port_of(&service["spec"]["ports"], "peers", "port");
    let (name, service) = (&set["metadata"]["name"], &service["metadata"]["name"]);
    let (name, service) = (name.as_str().unwrap(), service.as_str().unwrap());
    let n_pods = set["spec"]["replicas"].as_u64().unwrap();
    let expected: Vec<String> = (0..n_pods)
        .map(|pod| format!("{name}-{pod}.{service}:{port}"))
        .collect();
    let config: toml::Table = read("kubernetes/node.toml").parse().unwrap();
    let join = config["cluster"]["join"].as_array().unwrap().iter();
    let join: Vec<&str> = join.map(|it| it.as_str().unwrap()).collect();
    assert_eq!(join, expected);
}

#[test]
fn compose_starts_this_release_and_publishes_its_ports_on_loopback_only() {
    let compose: Value = serde_saphyr::from_str(&read("compose.yaml")).unwrap();
    let service = &compose["services"]["journeyd"];
    let image = concat!("journeyd:", env!("CARGO_PKG_VERSION"));
    assert_eq!(service["image"], image);
    let command = service["command"].as_array().unwrap().iter();
    let words = std::iter::once("journeyd").chain(command.map(|it| it.as_str().unwrap()));
    let Command::Start(arguments) = Arguments::try_parse_from(words).unwrap().command else {
        panic!("the command starts no node");
    };
    let config = load(Layers {
        file: None,
        environment: Vec::new(),
        flags: arguments.flags(),
    })
    .unwrap();
    let listeners = [
        config.listen,
        config.http_listen.address().unwrap(),
        config.public.listen.address().unwrap(),
    ];
    assert!(listeners.iter().all(|it| it.ip().is_unspecified()));
    let published = listeners.map(|it| format!("127.0.0.1:{0}:{0}", it.port()));
    assert_eq!(service["ports"], Value::from(published.to_vec()));
}
