//! Errors for invalid sources, which must not contain secrets.

use journey_sources::SourceKind;

use crate::config::{Config, ConfigError, Layers, load};

const KAFKA: &str = "kind = 'kafka'\nservers = ['localhost']\ntopic = 'orders'\n";

fn loaded(keys: &str, environment: &[(&str, &str)]) -> Result<Config, ConfigError> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), format!("[sources.orders]\n{keys}")).unwrap();
    let environment = environment.iter();
    load(Layers {
        file: Some(file.path().to_path_buf()),
        environment: environment
            .map(|(name, value)| (name.into(), value.into()))
            .collect(),
        flags: Vec::new(),
    })
}

#[test]
fn every_mistake_is_told_by_its_key_and_no_password_with_it() {
    let with = |keys: &str| format!("{KAFKA}{keys}");
    let cases = [
        (String::new(), "sources.orders.kind: is missing"),
        ("kind = 'kafak'".to_owned(), "unknown variant `kafak`"),
        (
            "kind = 'kafka'".to_owned(),
            "topic: is missing\n  sources.orders.servers: must be a list",
        ),
        (with("tpoic = 'a'"), "did you mean `topic`?"),
        (
            with("table = 'a'"),
            "table: does not apply to a source of kind `kafka`",
        ),
        (with("user = 'a'"), "password-file: is required"),
        (with("password = 'hunter2'"), "user: is required"),
        (with("pasword = 'hunter2'"), "did you mean `password`?"),
        (with("password = hunter2"), "line 5"),
        (
            with("url = 'postgres://a:hunter2@b/c'"),
            "unknown field `url`",
        ),
        (with("ca-file = '/none'"), "tls: "),
        (with("cert-file = '/none'"), "set together with `key-file`"),
        (with("map-file = '/none'"), "map-file: cannot read /none"),
        (with("workspace = ''"), "workspace: "),
        (
            KAFKA.replace("localhost", "nats://a:hunter2@b"),
            "without scheme",
        ),
        (
            KAFKA.replace("['localhost']", "'b,a:hunter2@b'"),
            "without scheme",
        ),
        (KAFKA.replace("orders", "a b"), "topic: must be up to 249"),
        (
            "kind = 'nats'\nstream = 'a.b'".to_owned(),
            "put subjects in `subjects`",
        ),
        (
            "kind = 'nats'\nsubjects = ['a.>.b']".to_owned(),
            "`a.>.b` is not a subject",
        ),
        (
            "kind = 'postgres'\ntable = 'a.b.c'".to_owned(),
            "`schema.table`",
        ),
        (
            "kind = 'folder'\npath = '/none'".to_owned(),
            "/none is not a directory",
        ),
        (
            "kind = 'folder'\npath = '.'\n[sources.more]\nkind = 'folder'\npath = '.'".to_owned(),
            "`more` already reads this directory",
        ),
    ];
    for (keys, expected) in cases {
        let told = loaded(&keys, &[]).unwrap_err().to_string();
        assert!(told.contains(expected), "{keys}\n{told}");
        assert!(!told.contains("hunter2"), "{told}");
    }
}

#[test]
fn servers_elsewhere_are_spoken_to_with_tls_and_a_password_is_never_printed() {
    let password = [("JOURNEY__SOURCES__ORDERS__PASSWORD", "0012345")];
    for (servers, is_encrypted) in [("[::1]:19092", false), ("kafka.example", true)] {
        let keys = format!("{}user = 'a'", KAFKA.replace("localhost", servers));
        let config = loaded(&keys, &password).unwrap();
        let sources = super::options(&config.sources).unwrap();
        let SourceKind::Kafka { connection, .. } = &sources[0].kind else {
            panic!("{sources:?}");
        };
        assert_eq!(connection.tls.is_some(), is_encrypted);
        assert_eq!(connection.password.as_ref().unwrap().0, "0012345");
        assert!(!format!("{config:?} {sources:?}").contains("0012345"));
    }
}
