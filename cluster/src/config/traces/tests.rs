//! Validation of `[traces]`, and the secrecy of header values.

use crate::config::{Config, Layers, load};

const HTTPS: &str = "[traces]\nendpoint = \"https://collector.example.com\"\n";

fn load_text(text: &str, environment: &[(&str, &str)]) -> Result<Config, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    let environment = environment.iter();
    let layers = Layers {
        file: Some(file.path().to_path_buf()),
        environment: environment
            .map(|&(name, value)| (name.into(), value.into()))
            .collect(),
        flags: Vec::new(),
    };
    load(layers).map_err(|error| error.to_string())
}

#[test]
fn headers_come_from_files_and_the_environment_and_are_never_printed() {
    let token = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(token.path(), "Bearer s3cret\n").unwrap();
    let path = token.path().display();
    let text = format!("{HTTPS}header-files = {{ authorization = \"{path}\" }}\n");
    let environment = [("JOURNEY__TRACES__HEADERS__X_API_KEY", "s3cret")];
    let config = load_text(&text, &environment).unwrap();
    let collector = format!("{:?}", config.traces.collector().unwrap());
    assert!(collector.contains("authorization"), "{collector}");
    assert!(collector.contains("x-api-key"), "{collector}");
    assert!(!format!("{config:?} {collector}").contains("s3cret"));
}

#[test]
fn errors_name_the_key_but_not_the_header_value() {
    for (line, expected) in [
        ("ca-file = \"/missing\"", "traces.ca-file: cannot read"),
        (
            "headers = { te = \"s3cret\" }",
            "traces.headers: header `te` is reserved",
        ),
        (
            "header-files = { key = \"/missing\" }",
            "traces.header-files: header `key`: cannot read /missing",
        ),
        ("headers = \"key=s3cret\"", "expected a table of header"),
        ("headers = { key = s3cret }", "line 3"),
        ("[traces.headers]\nauthorization = s3cret", "line 4"),
        ("[traces.headers]\nx-team = s3cret", "line 4"),
        ("[traces.headers]\nx-team = \"s3cret", "line 4"),
    ] {
        let error = load_text(&format!("{HTTPS}{line}\n"), &[]).unwrap_err();
        assert!(error.contains(expected), "{line}: {error}");
        assert!(!error.contains("s3cret"), "{error}");
    }
    let error = load_text(HTTPS, &[("JOURNEY__TRACES__HEADERS", "key=s3cret")]).unwrap_err();
    assert!(error.contains("JOURNEY__TRACES__HEADERS"), "{error}");
    assert!(!error.contains("s3cret"), "{error}");
}
