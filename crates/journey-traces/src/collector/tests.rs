//! Validation of addresses, CA files and headers.

use std::path::Path;

use super::Collector;

#[test]
fn http_and_https_addresses_are_accepted() {
    for (address, has_tls) in [
        ("http://127.0.0.1:4317", false),
        ("http://collector/", false),
        ("https://[::1]:4317", true),
        ("https://collector.example.com", true),
    ] {
        let collector = Collector::new(address, None).unwrap();
        assert_eq!(collector.tls.is_some(), has_tls, "{address}");
    }
}

#[test]
fn invalid_addresses_and_ca_files_are_rejected() {
    let empty = tempfile::NamedTempFile::new().unwrap();
    let missing = Path::new("/missing/ca.pem");
    for (address, ca_file, expected) in [
        ("localhost:4317", None, "is not a collector address"),
        ("grpc://localhost:4317", None, "is not a collector address"),
        ("https://:4317", None, "is not a collector address"),
        ("https://ann:s3cret@host", None, "credentials"),
        ("ann:s3cret@host:4317", None, "credentials"),
        ("http://host", Some(missing), "requires an https://"),
        ("https://host", Some(missing), "cannot read /missing/ca.pem"),
        ("https://host", Some(empty.path()), "no PEM certificate"),
    ] {
        let error = Collector::new(address, ca_file).unwrap_err().to_string();
        assert!(error.contains(expected), "{address}: {error}");
        assert!(!error.contains("s3cret"), "{error}");
    }
}

#[test]
fn invalid_headers_are_rejected_and_values_are_never_printed() {
    let mut collector = Collector::new("https://host", None).unwrap();
    collector.add_header("X-Api-Key", "s3cret").unwrap();
    for (name, value, expected) in [
        ("x-api-key", "s3cret", "is set twice"),
        ("api key", "s3cret", "invalid name"),
        ("key-bin", "s3cret", "invalid name"),
        ("Content-Type", "s3cret", "reserved"),
        ("grpc-timeout", "s3cret", "reserved"),
        ("authorization", "s3cret\nmore", "printable ASCII"),
        ("authorization", "s3creté", "printable ASCII"),
        ("authorization", " ", "printable ASCII"),
    ] {
        let error = collector.add_header(name, value).unwrap_err().to_string();
        assert!(error.contains(name) && error.contains(expected), "{error}");
        assert!(!error.contains("s3cret"), "{error}");
    }
    let printed = format!("{collector:?}");
    assert!(printed.contains("x-api-key"), "{printed}");
    assert!(!printed.contains("s3cret"), "{printed}");
}
