//! Checks the packages with the tools that users open them with. A check whose tool is missing is
//! reported as skipped, or fails with `CI=true`.

use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::Context as _;

use super::{IS_LINUX, checksums, directory};

/// Exposure of a unit as `systemd-analyze security` counts it, in tenths: a plain one has 84.
const EXPOSURE_MAX: &str = "20";
/// Nobody answers mails for a package that is built from its source.
const NO_MAILS: &str = "--suppress-tags=bogus-mail-host,bogus-mail-host-in-debian-changelog";
/// Where things are unpacked, below the directory of what was made.
const UNPACKED: &str = "unpacked";

/// Checks the files in `target/package`.
pub(crate) fn check(root: &Path) -> anyhow::Result<()> {
    let made = directory(root);
    checksums::verify(&made)?;
    let unpacked = made.join(UNPACKED);
    if unpacked.exists() {
        std::fs::remove_dir_all(&unpacked)?;
    }
    std::fs::create_dir_all(&unpacked)?;
    archive(&one_of(&made, ".tar.gz")?, &unpacked.join("archive"))?;
    if IS_LINUX {
        debian(&one_of(&made, ".deb")?, &unpacked.join("deb"))?;
        image(&one_of(&made, ".oci.tar")?, &unpacked)?;
        manifests(&made.join("kubernetes"), &unpacked)?;
        super::clients::check(root, &made, &unpacked.join("deb/usr/bin"))?;
    }
    std::fs::remove_dir_all(&unpacked)?;
    Ok(())
}

fn one_of(made: &Path, ending: &str) -> anyhow::Result<PathBuf> {
    let mut paths = std::fs::read_dir(made)?.filter_map(|entry| Some(entry.ok()?.path()));
    let found = paths.find(|path| path.to_string_lossy().ends_with(ending));
    found.with_context(|| format!("{} contains no {ending} file", made.display()))
}

/// Unpacks the archive and runs both programs.
fn archive(archive: &Path, to: &Path) -> anyhow::Result<()> {
    std::fs::create_dir(to)?;
    if !run("tar", &["-xzf".as_ref(), archive, "-C".as_ref(), to])? {
        return Ok(());
    }
    let client = Command::new(to.join("journeyctl"))
        .arg("--version")
        .status()
        .context("starting journeyctl from the archive")?;
    anyhow::ensure!(client.success(), "journeyctl --version failed ({client})");
    let mut node = Command::new(to.join("journeyd"));
    node.arg("start");
    serves(node, &to.join("data"))
}

/// The package: unpacked, looked through, its unit verified where it would lie, its node started.
fn debian(package: &Path, to: &Path) -> anyhow::Result<()> {
    if !run("dpkg-deb", &["--extract".as_ref(), package, to])? {
        return Ok(());
    }
    run(
        "lintian",
        &["--fail-on=error".as_ref(), NO_MAILS.as_ref(), package],
    )?;
    let unit = to.join("usr/lib/systemd/system/journeyd.service");
    // Its program lies here, not where it will.
    let text = std::fs::read_to_string(&unit)?;
    let placed = to.join("journeyd.service");
    std::fs::write(
        &placed,
        text.replace("=/usr/bin/", &format!("={}/usr/bin/", to.display())),
    )?;
    run("systemd-analyze", &["verify".as_ref(), &placed])?;
    let threshold = PathBuf::from(format!("--threshold={EXPOSURE_MAX}"));
    run(
        "systemd-analyze",
        &[
            "security".as_ref(),
            "--offline=true".as_ref(),
            "--no-pager".as_ref(),
            &threshold,
            &unit,
        ],
    )?;
    let config = to.join("etc/journeyd/node.toml");
    let mut node = Command::new(to.join("usr/bin/journeyd"));
    node.args(["start", "--config"]).arg(config);
    serves(node, &to.join("data"))
}

/// The image: copied by a tool that reads its format, unpacked, its node started with its own
/// libraries.
fn image(archive: &Path, unpacked: &Path) -> anyhow::Result<()> {
    let layout = unpacked.join("layout");
    let from = PathBuf::from(format!("oci-archive:{}", archive.display()));
    let to = PathBuf::from(format!("oci:{}:checked", layout.display()));
    if !run(
        "skopeo",
        &[
            "--insecure-policy".as_ref(),
            "copy".as_ref(),
            "--quiet".as_ref(),
            &from,
            &to,
        ],
    )? {
        return Ok(());
    }
    let bundle = unpacked.join("image");
    let image = PathBuf::from(format!("{}:checked", layout.display()));
    let arguments = [
        "unpack".as_ref(),
        "--rootless".as_ref(),
        "--image".as_ref(),
        &*image,
        &*bundle,
    ];
    if !run("umoci", &arguments)? {
        return Ok(());
    }
    let files = bundle.join("rootfs");
    let (loader, directories) = linked(&files)?;
    let mut node = Command::new(loader);
    node.arg("--library-path").arg(directories);
    node.arg(files.join("usr/bin/journeyd")).arg("start");
    serves(node, &unpacked.join("data"))
}

/// The loader of an unpacked image, and the directories of its libraries.
fn linked(files: &Path) -> anyhow::Result<(PathBuf, String)> {
    let mut loader = None;
    let mut directories = std::collections::BTreeSet::new();
    let mut left = vec![
        files.join("lib"),
        files.join("lib64"),
        files.join("usr/lib"),
    ];
    while let Some(directory) = left.pop() {
        let Ok(entries) = std::fs::read_dir(&directory) else {
            continue;
        };
        for entry in entries {
            let path = entry?.path();
            if path.is_dir() {
                left.push(path);
                continue;
            }
            if path
                .file_name()
                .is_some_and(|name| name.to_string_lossy().starts_with("ld-linux"))
            {
                loader = Some(path);
            }
            directories.insert(directory.display().to_string());
        }
    }
    let loader = loader.context("the image has no loader")?;
    Ok((
        loader,
        directories.into_iter().collect::<Vec<_>>().join(":"),
    ))
}

/// Starts a node on free ports and stops it once it serves.
fn serves(mut node: Command, data_dir: &Path) -> anyhow::Result<()> {
    let node = node
        .args([
            "--listen",
            "127.0.0.1:0",
            "--http-listen",
            "127.0.0.1:0",
            "--data-dir",
        ])
        .arg(data_dir)
        .stderr(Stdio::piped());
    eprintln!("==> {node:?}");
    let mut child = node.spawn().context("starting the node")?;
    let log = child.stderr.take().context("its log is not piped")?;
    let mut log = BufReader::new(log).lines().map_while(Result::ok);
    let mut seen = Vec::new();
    let serves = log.by_ref().any(|line| {
        let serves = line.contains("serving");
        seen.push(line);
        serves
    });
    anyhow::ensure!(serves, "it ended before it served:\n{}", seen.join("\n"));
    let told = Command::new("kill").arg(child.id().to_string()).status()?;
    anyhow::ensure!(told.success(), "it cannot be told to stop");
    log.for_each(drop);
    let ended = child.wait()?;
    anyhow::ensure!(ended.success(), "it ended with {ended}");
    Ok(())
}

/// The manifests as a cluster would get them.
fn manifests(directory: &Path, unpacked: &Path) -> anyhow::Result<()> {
    let rendered = unpacked.join("kubernetes.yaml");
    let output = PathBuf::from(format!("--output={}", rendered.display()));
    if run("kubectl", &["kustomize".as_ref(), directory, &output])? {
        run("kubernetes-validate", &["--strict".as_ref(), &rendered])?;
    }
    Ok(())
}

/// Whether the tool is there; an error when it finds something.
pub(super) fn run(tool: &str, arguments: &[&Path]) -> anyhow::Result<bool> {
    let line: Vec<String> = arguments
        .iter()
        .map(|it| it.display().to_string())
        .collect();
    let line = format!("{tool} {}", line.join(" "));
    match Command::new(tool).args(arguments).status() {
        Ok(status) if status.success() => {
            eprintln!("==> {line}");
            Ok(true)
        }
        Ok(status) => anyhow::bail!("`{line}` failed ({status})"),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            journey_test_env::missing_tool(tool);
            Ok(false)
        }
        Err(error) => Err(error).with_context(|| format!("starting `{line}`")),
    }
}
