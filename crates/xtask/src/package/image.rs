//! The container image: an archive that `docker load`, `podman load`, `ctr images import` and
//! `skopeo copy` take. It holds the programs, the libraries that they are linked with, and no shell.

use serde_json::{Value, json};

use super::archive::{Archive, Owner, ROOT, gzip};
use super::checksums::digest;
use super::{PROGRAMS, RELEASE, Sources, libraries, read};

/// Who runs in it: nobody that other images know.
const USER: Owner = 65_532;
/// Where data is, unless the configuration says otherwise.
const DATA: &str = "var/lib/journeyd";
/// API, health and console, other nodes.
const PORTS: [&str; 3] = ["7701/tcp", "7702/tcp", "7703/tcp"];

/// A part of the image: its type, name and size are what other parts call it by.
struct Blob {
    media_type: &'static str,
    digest: String,
    bytes: Vec<u8>,
}

impl Blob {
    fn new(media_type: &'static str, bytes: Vec<u8>) -> Self {
        Self {
            media_type,
            digest: digest(&bytes),
            bytes,
        }
    }

    fn described(&self) -> Value {
        json!({
            "mediaType": self.media_type,
            "digest": format!("sha256:{}", self.digest),
            "size": self.bytes.len(),
        })
    }

    fn path(&self) -> String {
        format!("blobs/sha256/{}", self.digest)
    }
}

/// The whole image.
pub(super) fn archive(sources: &Sources<'_>, arch: &str) -> anyhow::Result<Vec<u8>> {
    let files = files(sources)?;
    let unpacked = format!("sha256:{}", digest(&files));
    let layer = Blob::new("application/vnd.oci.image.layer.v1.tar+gzip", gzip(&files)?);
    let config = Blob::new(
        "application/vnd.oci.image.config.v1+json",
        serde_json::to_vec(&config(arch, &unpacked))?,
    );
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": config.described(),
        "layers": [layer.described()],
    });
    let manifest = Blob::new(
        "application/vnd.oci.image.manifest.v1+json",
        serde_json::to_vec(&manifest)?,
    );
    let name = format!("journeyd:{RELEASE}");
    let mut described = manifest.described();
    described["annotations"] = json!({
        "org.opencontainers.image.ref.name": RELEASE,
        "io.containerd.image.name": format!("docker.io/library/{name}"),
    });
    let index = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.index.v1+json",
        "manifests": [described],
    });
    // What `docker load` of earlier releases reads instead.
    let docker = json!([{
        "Config": config.path(),
        "RepoTags": [name],
        "Layers": [layer.path()],
    }]);
    let mut archive = Archive::new("");
    for blob in [&config, &layer, &manifest] {
        archive.file(&blob.path(), 0o644, &blob.bytes)?;
    }
    let texts = [
        ("index.json", index),
        ("manifest.json", docker),
        ("oci-layout", json!({ "imageLayoutVersion": "1.0.0" })),
    ];
    for (name, text) in texts {
        archive.file(name, 0o644, &serde_json::to_vec(&text)?)?;
    }
    archive.finish()
}

/// The root of the container.
fn files(sources: &Sources<'_>) -> anyhow::Result<Vec<u8>> {
    let mut files = Archive::new("");
    let mut paths = Vec::new();
    for name in PROGRAMS {
        files.file(&format!("usr/bin/{name}"), 0o755, &sources.program(name)?)?;
        paths.push(sources.binaries.join(name));
    }
    let libraries = libraries::libraries(&paths)?;
    for library in &libraries {
        let path = library.to_string_lossy();
        files.file(path.trim_start_matches('/'), 0o755, &read(library)?)?;
    }
    for (package, text) in libraries::licences(&libraries) {
        files.file(&format!("usr/share/doc/{package}/copyright"), 0o644, &text)?;
    }
    let passwd = format!("root:x:0:0::/:/none\njourneyd:x:{USER}:{USER}::/{DATA}:/none\n");
    files.file("etc/passwd", 0o644, passwd.as_bytes())?;
    let group = format!("root:x:0:\njourneyd:x:{USER}:\n");
    files.file("etc/group", 0o644, group.as_bytes())?;
    // Names are looked up as the runtime says.
    files.file("etc/nsswitch.conf", 0o644, b"hosts: files dns\n")?;
    for directory in ["etc/journeyd/tls", "etc/journeyd/auth"] {
        files.directory(directory, 0o755, ROOT)?;
    }
    files.directory(DATA, 0o700, USER)?;
    files.finish()
}

fn config(arch: &str, unpacked: &str) -> Value {
    let ports: serde_json::Map<String, Value> = PORTS
        .iter()
        .map(|port| ((*port).to_owned(), json!({})))
        .collect();
    json!({
        "architecture": arch,
        "os": "linux",
        "config": {
            "User": format!("{USER}:{USER}"),
            "ExposedPorts": ports,
            "Env": ["PATH=/usr/bin", format!("JOURNEY__DATA_DIR=/{DATA}")],
            "Entrypoint": ["/usr/bin/journeyd"],
            "Cmd": ["start"],
            "Volumes": { format!("/{DATA}"): {} },
            "WorkingDir": format!("/{DATA}"),
            "StopSignal": "SIGTERM",
            "Labels": {
                "org.opencontainers.image.title": "journeyd",
                "org.opencontainers.image.version": RELEASE,
                "org.opencontainers.image.licenses": "Apache-2.0",
            },
        },
        "rootfs": { "type": "layers", "diff_ids": [unpacked] },
    })
}
