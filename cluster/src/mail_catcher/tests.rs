//! Parsing of `--mail`, and the connector that it declares.

use std::io::Write as _;

use super::MailCatcher;
use crate::config::{Layers, load};

#[test]
fn only_a_host_with_a_port_is_a_catcher() {
    for text in ["127.0.0.1:1025", "localhost:25", "[::1]:1025"] {
        assert_eq!(MailCatcher::parse(text).unwrap().to_string(), text);
    }
    for text in [
        "",
        "1025",
        ":1025",
        "localhost",
        "localhost:",
        "localhost:0",
        "localhost:99999",
    ] {
        let refused = MailCatcher::parse(text).unwrap_err();
        assert!(
            refused.contains("such as 127.0.0.1:1025"),
            "{text}: {refused}"
        );
    }
}

#[test]
fn its_configuration_file_is_one_that_works() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    let catcher = MailCatcher::parse("127.0.0.1:1025").unwrap();
    file.write_all(catcher.config_file("mail").as_bytes())
        .unwrap();
    let layers = Layers {
        file: Some(file.path().to_path_buf()),
        ..Layers::default()
    };
    let config = load(layers).unwrap();
    assert!(config.connectors["mail"].channels.contains("email"));
}
