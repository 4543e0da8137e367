//! Connectors in the configuration: every problem is reported, secrets are not.

use std::io::Write as _;
use std::path::Path;

use journey_delivery::{KINDS, Requirement};

use crate::config::{Config, ConnectorConfig, Layers, load};

fn load_text(text: &str) -> Result<Config, String> {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(text.as_bytes()).unwrap();
    let layers = Layers {
        file: Some(file.path().to_path_buf()),
        ..Layers::default()
    };
    load(layers).map_err(|error| error.to_string())
}

fn write(directory: &Path, name: &str, text: &str) -> String {
    let path = directory.join(name);
    std::fs::write(&path, text).unwrap();
    path.display().to_string()
}

#[test]
fn a_connector_needs_three_keys() {
    let directory = tempfile::tempdir().unwrap();
    let secret = write(directory.path(), "secret", "whsec_0123456789abcdef\n");
    let config = load_text(&format!(
        "[connectors.crm]\nkind = \"webhook\"\nurl = \"https://example.com/secret-path\"\nsecret-file = \"{secret}\"\n"
    ))
    .unwrap();
    let crm = &config.connectors["crm"];
    assert_eq!(
        (crm.concurrency, crm.timeout.get(), crm.workspace.as_str()),
        (16, 10_000, "default")
    );
    assert!(crm.rate.is_none() && crm.channels.is_empty());
    assert_eq!(crm.endpoint.kind.name, "webhook");
    let shown = format!("{config:?}");
    assert!(shown.contains("allow_private: false"), "{shown}");
    assert!(
        !shown.contains("secret-path") && !shown.contains("whsec"),
        "{shown}"
    );
}

#[test]
fn every_problem_is_named_with_its_key() {
    let directory = tempfile::tempdir().unwrap();
    let short = write(directory.path(), "short", "short\n");
    let missing = directory.path().join("missing");
    let text = format!(
        "[connectors.crm]\nkind = \"webhook\"\nurl = \"http://10.0.0.1/\"\nsecret-file = \"{short}\"\n\
         channels = [\"push\", \"Bad Channel\"]\nconcurrency = 0\ntimeout = \"1h\"\n\
         retry = {{ attempts-max = 0, pause-first = \"2h\" }}\nbreaker = {{ failures = 0, window = \"1ms\" }}\n\
         headers = {{ Host = \"a\" }}\n\
         [connectors.other]\nkind = \"webhook\"\nurl = \"ftp://x\"\nsecret-file = \"{}\"\nchannels = [\"push\"]\n\
         ca-file = \"{}\"\nheaders = {{ X-A = \"1\" }}\nheader-files = {{ x-a = \"{short}\" }}\n",
        missing.display(),
        missing.display(),
    );
    let problems = load_text(&text).unwrap_err();
    for expected in [
        "connectors.crm.concurrency = 0 must be from 1 to 256",
        "connectors.crm.timeout = 1h must be from 100ms to 1m",
        "connectors.crm.retry.attempts-max = 0",
        "connectors.crm.retry.pause-first = 2h must be from 10ms to 1h",
        "connectors.crm.retry.pause-max is below retry.pause-first",
        "connectors.crm.breaker.failures = 0",
        "connectors.crm.breaker.window = 1ms",
        "connectors.crm.channels: ",
        "connectors.crm.url: the URL cannot be connected to: 10.0.0.1 is a private address",
        "connectors.crm.secret-file: the secret has 5 bytes, at least 16",
        "connectors.crm.headers: the header `Host` is set by journeyd",
        "connectors.other.channels: `push` is already delivered by the connector `crm`",
        "connectors.other.secret-file: cannot read",
        "connectors.other.ca-file: cannot read",
        "connectors.other.header-files: `x-a` is also in `headers`",
    ] {
        assert!(
            problems.contains(expected),
            "{expected}\nis not in {problems}"
        );
    }
}

#[test]
fn an_unknown_key_is_refused_with_a_suggestion() {
    let text = "[connectors.crm]\nkind = \"webhook\"\nurl = \"https://example.com\"\nsecret-file = \"x\"\nconcurency = 2\n";
    let refused = load_text(text).unwrap_err();
    assert!(refused.contains("did you mean `concurrency`?"), "{refused}");
    let refused = load_text(&text.replace("concurency = 2", "rate = \"fast\"")).unwrap_err();
    assert!(refused.contains("`fast` is not a rate"), "{refused}");
    let text = text.replace("concurency = 2", "");
    let refused = load_text(&text.replace("\"webhook\"", "\"sms\"")).unwrap_err();
    assert!(refused.contains("unknown variant `sms`"), "{refused}");
    let refused = load_text(&text.replace("\"webhook\"", "\"smtp\"")).unwrap_err();
    let expected =
        "a connector of kind `smtp` has no `url`, `secret-file`; that is for kind `webhook`";
    assert!(refused.contains(expected), "{refused}");
}

#[test]
fn mail_needs_a_server_and_a_sender() {
    let text = "[connectors.mail]\nkind = \"smtp\"\nserver = \"localhost\"\nfrom = \"hello@shop.example\"\n";
    let config = load_text(text).unwrap();
    let mail = &config.connectors["mail"];
    assert_eq!((mail.timeout.get(), mail.concurrency), (60_000, 16));
    assert!(mail.channels.contains("email") && mail.channels.len() == 1);
    for (key, expected) in [
        ("server", "connectors.mail.server: is required"),
        ("from", "missing field `from`"),
    ] {
        let without = text.lines().filter(|line| !line.starts_with(key));
        let refused = load_text(&without.collect::<Vec<&str>>().join("\n")).unwrap_err();
        assert!(refused.contains(expected), "{refused}");
    }
}

#[test]
fn a_login_needs_a_name_and_one_password() {
    let directory = tempfile::tempdir().unwrap();
    let file = write(directory.path(), "password", "secret\n");
    let mail = "[connectors.mail]\nkind = \"smtp\"\nserver = \"localhost\"\nfrom = \"hello@shop.example\"\n";
    for login in [
        format!("user = \"shop\"\npassword-file = \"{file}\""),
        "user = \"shop\"\npassword = \"secret\"".to_owned(),
    ] {
        let config = load_text(&format!("{mail}{login}")).unwrap();
        let shown = format!("{config:?}");
        assert!(!shown.contains("\"secret\""), "{shown}");
    }
    for (login, expected) in [
        ("user = \"shop\"".to_owned(), "password-file: is required"),
        ("password = \"secret\"".to_owned(), "user: is required"),
        (
            format!("user = \"shop\"\npassword = \"a\"\npassword-file = \"{file}\""),
            "set only one",
        ),
        (
            "user = \"shop\"\npassword-file = \"/none\"".to_owned(),
            "password-file: cannot read",
        ),
    ] {
        let refused = load_text(&format!("{mail}{login}")).unwrap_err();
        assert!(refused.contains(expected), "{login}: {refused}");
    }
}

#[test]
fn every_problem_of_mail_is_named_with_its_key() {
    let text = "[connectors.mail]\nkind = \"smtp\"\nserver = \"mail server\"\nfrom = \"shop\"\nchannels = []\n\
                return-path = \"bounces{effect}@shop.example\"\nunsubscribe = \"http://shop.example\"\n\
                timeout = \"11m\"\nca-file = \"/none\"\n";
    let problems = load_text(text).unwrap_err();
    for key in [
        "timeout = 11m must be from 100ms to 10m",
        "channels: is empty",
        "ca-file: cannot read",
    ] {
        assert!(
            problems.contains(&format!("connectors.mail.{key}")),
            "{key}: {problems}"
        );
    }
    let problems = load_text(&text.replace("ca-file = \"/none\"\n", "")).unwrap_err();
    for key in [
        "server: `mail server`",
        "from: `shop`",
        "return-path: `bounces{effect}",
        "unsubscribe: `http:",
    ] {
        assert!(
            problems.contains(&format!("connectors.mail.{key}")),
            "{key}: {problems}"
        );
    }
}

/// Loading a configuration sends no request.
#[test]
fn a_provider_needs_few_keys_and_each_mistake_names_its_key() {
    let directory = tempfile::tempdir().unwrap();
    let secret = write(directory.path(), "secret", "top-secret\n");
    let load = |keys: &str| {
        let keys = keys.replace("; ", "\n");
        let keys = keys.replace("KEY", "password-file = 'FILE'");
        let keys = keys.replace("OAUTH", "user = 'u'\n[connectors.mail.oauth]\nCLIENT");
        let keys = keys.replace("CLIENT", "client-id = 'c'\nclient-secret-file = 'FILE'");
        let keys = keys.replace("FILE", &secret);
        load_text(&format!(
            "[connectors.mail]\nfrom = 'a@shop.example'\n{keys}"
        ))
    };
    for (keys, server) in [
        ("'sendgrid'; KEY", "smtp.sendgrid.net"),
        ("'postmark'; KEY", "smtp.postmarkapp.com"),
        ("'resend'; KEY; server = 'localhost:25'", "localhost:25"),
        (
            "'mailgun'; region = 'eu'; user = 'u'; KEY",
            "smtp.eu.mailgun.org",
        ),
        (
            "'ses'; region = 'eu-west-1'; user = 'u'; KEY",
            "email-smtp.eu-west-1.amazonaws.com",
        ),
        ("'microsoft-365'; OAUTH; tenant = 't'", "smtp.office365.com"),
        (
            "'gmail'; OAUTH; refresh-token-file = 'FILE'",
            "smtp.gmail.com",
        ),
    ] {
        let config = load(&format!("kind = 'smtp'; provider = {keys}")).unwrap();
        let endpoint = config.connectors["mail"].open(None).unwrap();
        let printed = format!("{config:?} {endpoint:?}");
        assert!(printed.contains(&format!("Smtp({server}")), "{printed}");
        assert!(!printed.contains("top-secret"), "{printed}");
    }
    for (keys, expected) in [
        ("'sendgrid'", "password-file: a provider needs"),
        ("'mailgun'; KEY", "user: is required"),
        ("'ses'; user = 'u'; KEY", "region: must be an AWS region"),
        ("'resend'; KEY; region = 'eu'", "region: applies only"),
        (
            "'resend'; KEY; message-stream = 'a'",
            "message-stream: applies only",
        ),
        (
            "'postmark'; KEY; message-stream = 'a b'",
            "message-stream: must consist",
        ),
        ("'microsoft-365'; OAUTH", "oauth.tenant: set it"),
        ("'gmail'; OAUTH", "oauth.refresh-token-file: Gmail"),
        ("'gmail'; KEY; OAUTH", "oauth: a password is also set"),
        (
            "'resend'; OAUTH; token-url = 'http://a.example'",
            "oauth.token-url: must be",
        ),
        ("'resend'; KEY; profile = 'a'", "that is for kind `ses`"),
    ] {
        let error = load(&format!("kind = 'smtp'; provider = {keys}")).unwrap_err();
        assert!(error.contains(expected), "{keys}: {error}");
    }
    let ses = "kind = 'ses'; region = 'eu-west-1'; credentials-file = 'FILE'";
    assert!(load(ses).unwrap_err().contains("lacks aws_access_key_id"));
    let error = load(&format!("{ses}; credentials = 'role'")).unwrap_err();
    assert!(error.contains("a role uses no access key"), "{error}");
    let error = load(&format!("{ses}; access-key-id = 'A'")).unwrap_err();
    assert!(
        error.contains("access-key-id: cannot be combined"),
        "{error}"
    );
}

/// The commented-out connectors in the reference file parse, and show the defaults. The file is
/// generated from the declarations of the keys.
#[test]
fn the_documented_connectors_hold_every_key_with_its_default() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/node.toml");
    let text = std::fs::read_to_string(path).unwrap();
    let examples = &text[text.find("# [connectors.crm]").unwrap()..];
    let lines = examples.lines().filter_map(|line| line.strip_prefix("# "));
    // A section's introduction is neither a comment nor a key.
    let is_setting = |line: &&str| {
        let key = line.split_once(" = ").map(|(key, _)| key);
        line.starts_with("[connectors.") || key.is_some_and(|key| !key.contains(' '))
    };
    let documented = Vec::from_iter(lines.filter(is_setting)).join("\n");
    let documented: toml::Table = documented.parse().unwrap();
    for kind in KINDS {
        let full = documented["connectors"][kind.example_name].clone();
        let mut required = toml::Table::new();
        for key in kind.keys() {
            let name = key.file.map_or(key.name, |file| file.name);
            if key.requirement == Requirement::Always || name == "kind" {
                required.insert(name.to_owned(), full[name].clone());
            }
            for name in key.configured_names() {
                let name = name.rsplit('.').next().unwrap();
                assert!(examples.contains(&format!("# {name} = ")), "{name}");
            }
        }
        let full: ConnectorConfig = full.try_into().unwrap();
        let required: ConnectorConfig = required.try_into().unwrap();
        assert_eq!(full, required, "{}", kind.name);
    }
}

#[test]
fn a_stream_webhook_needs_the_stream_and_valid_settings() {
    let directory = tempfile::tempdir().unwrap();
    let secret = write(directory.path(), "secret", "whsec_0123456789abcdef");
    let webhook = format!(
        "[connectors.crm]\nkind = \"webhook\"\nurl = \"https://crm.example.com/hooks\"\n\
         secret-file = \"{secret}\"\n[connectors.crm.stream]\n"
    );
    assert!(load_text(&format!("[stream]\nretention = \"7d\"\n{webhook}")).is_ok());
    let error = load_text(&format!("{webhook}types = [\"goal\"]\nbatch-size = 0")).unwrap_err();
    for expected in [
        "connectors.crm.stream needs the stream",
        "connectors.crm.stream.types: `goal` is not a record type",
        "connectors.crm.stream.batch-size = 0",
    ] {
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn the_keys_of_a_kind_are_checked_and_can_come_from_the_environment() {
    let mail = "[connectors.mail]\nserver = 'localhost'\nfrom = 'a@shop.example'\nuser = 'u'\nkind = 'smtp'\n";
    let error = load_text(&format!("{mail}tls = 'ssl'")).unwrap_err();
    assert!(
        error.contains("`ssl`") && error.contains("in `tls`"),
        "{error}"
    );
    let error = load_text(&format!("{mail}pasword-file = 'a'")).unwrap_err();
    assert!(error.contains("line 6"), "{error}");
    assert!(error.contains("did you mean `password-file`?"), "{error}");
    let error = load_text(&format!("{mail}stream = {{}}")).unwrap_err();
    assert!(error.contains("has no `stream`"), "{error}");

    let directory = tempfile::tempdir().unwrap();
    let layers = Layers {
        file: Some(write(directory.path(), "node.toml", mail).into()),
        environment: vec![(
            "JOURNEY__CONNECTORS__MAIL__PASSWORD".into(),
            "123456".into(),
        )],
        ..Layers::default()
    };
    let expected = load_text(&format!("{mail}password = '123456'")).unwrap();
    assert_eq!(load(layers).unwrap().connectors, expected.connectors);
}

#[test]
fn a_standard_webhooks_secret_must_be_base64() {
    let directory = tempfile::tempdir().unwrap();
    let load = |secret: &str| {
        let path = write(directory.path(), "secret", secret);
        load_text(&format!(
            "[connectors.crm]\nkind = 'webhook'\nurl = 'https://crm.example.com/'\n\
             signature = 'standard-webhooks'\nsecret-file = '{path}'"
        ))
    };
    assert!(load("whsec_c2VjcmV0LW9mLXRoaXMtdGVzdC1vbmx5\n").is_ok());
    assert!(load("c2VjcmV0LW9mLXRoaXMtdGVzdA==").is_ok());
    let error = load("a passphrase of some length").unwrap_err();
    assert!(
        error.contains("secret-file: the secret is not base64"),
        "{error}"
    );
    assert!(load("whsec_c2hvcnQ=").unwrap_err().contains("has 5 bytes"));
}
