//! The Debian package: programs, unit, configuration, completions. Installing it starts nothing, and
//! a new release of it restarts nothing.

use std::fmt::Write as _;
use std::process::Command;

use anyhow::Context as _;

use super::archive::{Archive, ROOT, gzip};
use super::{PROGRAMS, RELEASE, Sources, libraries};

/// Files of the repository, where they go, and whether the machine's owner may change them.
const FILES: [(&str, &str, bool); 6] = [
    (
        "cluster/deploy/systemd/journeyd.service",
        "usr/lib/systemd/system/journeyd.service",
        false,
    ),
    (
        "cluster/deploy/systemd/journeyd.sysusers",
        "usr/lib/sysusers.d/journeyd.conf",
        false,
    ),
    (
        "cluster/deploy/debian/node.toml",
        "etc/journeyd/node.toml",
        true,
    ),
    (
        "cluster/deploy/debian/copyright",
        "usr/share/doc/journeyd/copyright",
        false,
    ),
    (
        "cluster/config/node.toml",
        "usr/share/doc/journeyd/node.toml",
        false,
    ),
    (
        "docs/operations/deploy.md",
        "usr/share/doc/journeyd/deploy.md",
        false,
    ),
];
/// Directories for secrets, readable for the node's group.
const SECRETS: [&str; 2] = ["etc/journeyd/tls", "etc/journeyd/auth"];
/// Who answers for the package.
const MAINTAINER: &str = "journeyd authors <journeyd@localhost>";
/// What dpkg runs.
const SCRIPTS: [&str; 3] = ["postinst", "prerm", "postrm"];
/// Shells with the place where each looks for completions.
const COMPLETIONS: [(&str, &str, &str); 3] = [
    ("bash", "usr/share/bash-completion/completions/", ""),
    ("zsh", "usr/share/zsh/vendor-completions/_", ""),
    ("fish", "usr/share/fish/vendor_completions.d/", ".fish"),
];

/// The whole package.
pub(super) fn package(sources: &Sources<'_>, arch: &str) -> anyhow::Result<Vec<u8>> {
    let mut data = Archive::new("./");
    let mut programs = Vec::new();
    for name in PROGRAMS {
        let program = sources.program(name)?;
        data.file(&format!("usr/bin/{name}"), 0o755, &program)?;
        programs.push(program);
        for (shell, before, after) in COMPLETIONS {
            let script = completion(sources, name, shell)?;
            data.file(&format!("{before}{name}{after}"), 0o644, &script)?;
        }
    }
    let mut kept = String::new();
    for (from, to, is_configuration) in FILES {
        data.file(to, 0o644, &sources.file(from)?)?;
        if is_configuration {
            writeln!(kept, "/{to}")?;
        }
    }
    let documents = [
        ("changelog.gz", changes().into_bytes()),
        ("CHANGELOG.md.gz", sources.file("CHANGELOG.md")?),
    ];
    for (name, text) in documents {
        data.file(
            &format!("usr/share/doc/journeyd/{name}"),
            0o644,
            &gzip(&text)?,
        )?;
    }
    for directory in SECRETS {
        data.directory(directory, 0o750, ROOT)?;
    }
    let data = data.finish()?;
    let mut control = Archive::new("./");
    let fields = control_fields(arch, &programs, data.len())?;
    control.file("control", 0o644, fields.as_bytes())?;
    control.file("conffiles", 0o644, kept.as_bytes())?;
    for script in SCRIPTS {
        let text = sources.file(&format!("cluster/deploy/debian/{script}"))?;
        control.file(script, 0o755, &text)?;
    }
    let members = [
        ("debian-binary", b"2.0\n".to_vec()),
        ("control.tar.gz", gzip(&control.finish()?)?),
        ("data.tar.gz", gzip(&data)?),
    ];
    Ok(ar(&members))
}

/// The changelog as Debian's tools read it.
fn changes() -> String {
    format!(
        "journeyd ({RELEASE}) unstable; urgency=medium\n\n  * CHANGELOG.md.gz tells what is new.\n\n \
         -- {MAINTAINER}  Thu, 01 Jan 2026 00:00:00 +0000\n"
    )
}

/// What a program prints for a shell.
fn completion(sources: &Sources<'_>, program: &str, shell: &str) -> anyhow::Result<Vec<u8>> {
    let path = sources.binaries.join(program);
    let printed = Command::new(&path)
        .args(["completion", shell])
        .output()
        .with_context(|| format!("starting {}", path.display()))?;
    anyhow::ensure!(
        printed.status.success(),
        "{} prints no completion for {shell}",
        path.display()
    );
    Ok(printed.stdout)
}

fn control_fields(arch: &str, programs: &[Vec<u8>], size_bytes: usize) -> anyhow::Result<String> {
    let glibc = libraries::glibc(programs)?;
    Ok(format!(
        "Package: journeyd\n\
         Version: {RELEASE}\n\
         Architecture: {arch}\n\
         Maintainer: {MAINTAINER}\n\
         Installed-Size: {}\n\
         Depends: libc6 (>= {glibc}), libgcc-s1\n\
         Recommends: systemd\n\
         Section: database\n\
         Priority: optional\n\
         Description: journey orchestration engine\n \
         It listens to what each customer does, decides in the moment what happens\n \
         next, and hands the actions to the workers that deliver them. The package\n \
         holds a node, and journeyctl to look after it.\n",
        size_bytes.div_ceil(1024),
    ))
}

/// The format around the parts: a line of 60 bytes before each, which begins at an even place.
fn ar(members: &[(&str, Vec<u8>)]) -> Vec<u8> {
    let mut archive = b"!<arch>\n".to_vec();
    for (name, bytes) in members {
        let (time, owner, mode, size) = (0, 0, "100644", bytes.len());
        let line = format!("{name:<16}{time:<12}{owner:<6}{owner:<6}{mode:<8}{size:<10}`\n");
        archive.extend(line.as_bytes());
        archive.extend(bytes);
        if bytes.len() % 2 == 1 {
            archive.push(b'\n');
        }
    }
    archive
}
