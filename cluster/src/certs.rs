//! `journeyd certs`: creates a CA, node certificates and the admin token.

use std::fmt::Write as _;
use std::fs::{File, OpenOptions};
use std::io::{ErrorKind, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use anyhow::Context as _;
use journey_node::clock::system_now;
use journey_transport::{Authority, IssuedCertificate};

use crate::arguments::CertsArguments;

/// The CA's validity period. It is long because a new CA requires new certificates on all nodes.
const AUTHORITY_DAYS: u32 = 3_650;
const OWNER_ONLY: u32 = 0o600;
const READABLE: u32 = 0o644;

pub(crate) fn run(arguments: &CertsArguments) -> anyhow::Result<()> {
    let dir = &arguments.dir;
    // Print at the end, so that a closed pipe cannot prevent a file from being written.
    let mut out = String::new();
    std::fs::create_dir_all(dir).with_context(|| format!("making {}", dir.display()))?;
    let (certificate, key) = (dir.join("ca.crt"), dir.join("ca.key"));
    let authority = if key.exists() {
        Authority::open(&certificate, &key)?
    } else {
        anyhow::ensure!(
            !certificate.exists(),
            "{} exists but ca.key does not: restore the key, or choose another directory with --dir",
            certificate.display()
        );
        let (authority, made) = Authority::new(system_now(), AUTHORITY_DAYS)?;
        write(&key, &made.key, OWNER_ONLY)?;
        write(&certificate, &made.certificate, READABLE)?;
        writeln!(
            out,
            "created the certificate authority {}; keep {} on a machine that runs no node",
            certificate.display(),
            key.display()
        )?;
        authority
    };
    let token = dir.join("admin.token");
    if !token.exists() {
        write(&token, &format!("{}\n", random_token()), OWNER_ONLY)?;
        writeln!(out, "created the admin token {}", token.display())?;
    }
    for node in &arguments.nodes {
        let names: Vec<String> = node.split(',').map(|name| name.trim().to_owned()).collect();
        let name = names.first().filter(|name| is_file_name(name));
        let name = name.with_context(|| format!("`{node}` does not begin with a node name"))?;
        let made = authority.issue(&names, system_now(), arguments.days)?;
        let IssuedCertificate { certificate, key } = made;
        let (certificate_file, key_file) = (
            dir.join(format!("{name}.crt")),
            dir.join(format!("{name}.key")),
        );
        write(&key_file, &key, OWNER_ONLY)?;
        write(&certificate_file, &certificate, READABLE)?;
        writeln!(
            out,
            "\n# {name}, for {} days\n[tls]\ncert-file = {:?}\nkey-file = {:?}\nca-file = {:?}\n[auth]\nadmin-token-file = {:?}",
            arguments.days,
            absolute(&certificate_file),
            absolute(&key_file),
            absolute(&dir.join("ca.crt")),
            absolute(&token),
        )?;
    }
    Ok(std::io::stdout().write_all(out.as_bytes())?)
}

/// Whether the name is a safe file name that does not collide with the CA's files.
fn is_file_name(name: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | ':');
    !name.is_empty() && !name.starts_with('.') && name != "ca" && name.chars().all(is_plain)
}

fn absolute(path: &Path) -> std::path::PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Replaces the file atomically, so that a concurrent reader never sees partial content.
fn write(path: &Path, text: &str, mode: u32) -> anyhow::Result<()> {
    let written = || -> std::io::Result<()> {
        let new = path.with_extension("new");
        match std::fs::remove_file(&new) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        let mut options = OpenOptions::new();
        let mut file: File = options.write(true).create_new(true).mode(mode).open(&new)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        std::fs::rename(&new, path)
    };
    written().with_context(|| format!("writing {}", path.display()))
}

fn random_token() -> String {
    let mut bytes = [0_u8; 32];
    rand::fill(&mut bytes);
    let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("jdadmin_{hex}")
}
