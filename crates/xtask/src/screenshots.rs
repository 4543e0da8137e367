//! Takes the screenshots of the manual: headless Chromium opens the console of a running demo.

mod demo;

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;

use self::demo::Demo;

/// Names of Chromium on the `PATH`, in order of preference.
const BROWSERS: [&str; 4] = [
    "chromium-headless-shell",
    "chromium",
    "chromium-browser",
    "google-chrome",
];
/// Wide enough for the sidebar and an editor's panel.
const CONSOLE_WIDTH: u32 = 1440;
/// The file name, URL path and height in pixels of each console screenshot.
const CONSOLE_PAGES: [(&str, &str, u32); 9] = [
    ("home.png", "/console/home", 900),
    ("reports.png", "/console/reports?from=7d", 900),
    ("broadcast.png", "/console/broadcasts/members_sale", 900),
    ("journeys.png", "/console/journeys", 720),
    ("journey.png", "/console/journeys/abandoned_cart", 1040),
    ("editor.png", "/console/write?journey=welcome", 860),
    (
        "touchpoint-map.png",
        "/console/atlas/maps/first_order",
        1100,
    ),
    ("forecast.png", "/console/forecast?repeat=yes", 1000),
    ("discovery.png", "/console/discovery?goal=purchase", 1200),
];
/// The same for the editors, with paths below that of the demo's draft.
const DRAFT_PAGES: [(&str, &str, u32); 2] = [
    ("canvas.png", "/canvas?step=wait", 900),
    ("message-editor.png", "/message?id=thank_you", 900),
];
const INBOX_HEIGHT: u32 = 900;
/// The privacy page is a single narrow column.
const PRIVACY_PAGE_WIDTH: u32 = 760;
const PRIVACY_PAGE_HEIGHT: u32 = 1100;

/// Replaces the images in `docs/images`.
pub(crate) fn take(
    root: &Path,
    binaries: Option<PathBuf>,
    browser: Option<PathBuf>,
) -> anyhow::Result<()> {
    let program = browser.or_else(find_browser).context(
        "Chromium was not found on the PATH; install chromium-headless-shell or pass --browser",
    )?;
    let binaries = binaries.map_or_else(|| build(root), Ok)?;
    let scratch = root.join("target/screenshots");
    if scratch.exists() {
        std::fs::remove_dir_all(&scratch).context("removing the previous run's data")?;
    }
    let images = root.join("docs/images");
    for directory in [&scratch, &images] {
        std::fs::create_dir_all(directory)?;
    }
    let browser = Browser {
        program,
        // This process has just created the directory, so it has the same user.
        is_root: scratch.metadata()?.uid() == 0,
        scratch: scratch.clone(),
    };
    let mut demo = Demo::start(&binaries, &scratch)?;
    demo.wait_for_traffic()?;
    // The browser's profile keeps the session.
    let signed_in = scratch.join("signed-in.png");
    browser.capture(
        &demo.sign_in_url()?,
        CONSOLE_WIDTH,
        INBOX_HEIGHT,
        &signed_in,
    )?;
    let draft = demo.draft_path()?;
    for (name, path, height) in DRAFT_PAGES {
        let url = demo.url(&format!("{draft}{path}"));
        browser.capture(&url, CONSOLE_WIDTH, height, &images.join(name))?;
    }
    for (name, path, height) in CONSOLE_PAGES {
        browser.capture(&demo.url(path), CONSOLE_WIDTH, height, &images.join(name))?;
    }
    let (url, image) = (demo.url(&demo.email_page()?), images.join("inbox.png"));
    browser.capture(&url, CONSOLE_WIDTH, INBOX_HEIGHT, &image)?;
    let url = demo.url(&demo.privacy_page()?);
    let image = images.join("privacy-page.png");
    browser.capture(&url, PRIVACY_PAGE_WIDTH, PRIVACY_PAGE_HEIGHT, &image)
}

fn find_browser() -> Option<PathBuf> {
    let runs = |name: &&str| Command::new(name).arg("--version").output().is_ok();
    BROWSERS.into_iter().find(runs).map(PathBuf::from)
}

/// Builds the debug programs and returns their directory.
fn build(root: &Path) -> anyhow::Result<PathBuf> {
    crate::ci::step(root, "cargo build --locked --bin journeyd --bin journeyctl")?;
    let metadata = cargo_metadata::MetadataCommand::new()
        .current_dir(root)
        .no_deps()
        .exec()
        .context("reading `cargo metadata`")?;
    Ok(metadata.target_directory.into_std_path_buf().join("debug"))
}

struct Browser {
    program: PathBuf,
    /// Chromium's sandbox does not start as root.
    is_root: bool,
    /// Holds the browser's profile and the image that is being written.
    scratch: PathBuf,
}

impl Browser {
    fn capture(&self, url: &str, width: u32, height: u32, to: &Path) -> anyhow::Result<()> {
        let image = self.scratch.join("screenshot.png");
        let profile = self.scratch.join("browser");
        let output = Command::new(&self.program)
            // Grayscale antialiasing compresses better than subpixel antialiasing.
            .args(["--headless", "--hide-scrollbars", "--disable-lcd-text"])
            .args(self.is_root.then_some("--no-sandbox"))
            .arg(format!("--user-data-dir={}", profile.display()))
            .arg(format!("--window-size={width},{height}"))
            .arg(format!("--screenshot={}", image.display()))
            .arg(url)
            .output()
            .with_context(|| format!("starting {}", self.program.display()))?;
        // Chromium can exit with 0 and write no image.
        anyhow::ensure!(
            output.status.success() && image.exists(),
            "no screenshot of {url} was taken: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        let size_bytes = std::fs::copy(&image, to)?;
        std::fs::remove_file(image)?;
        eprintln!("wrote {} ({} KiB)", to.display(), size_bytes / 1024);
        Ok(())
    }
}
