//! Checks a page with axe-core, and for script errors and content that is wider than the window.

use std::path::Path;

use anyhow::Context as _;
use serde_json::json;

use super::Tab;

/// Runs before each page's own scripts. Errors are kept across the pages of an origin.
const RECORDER: &str = "
    if (window === top) {
        const record = (text) => sessionStorage.errors = `${sessionStorage.errors ?? ''}${location.pathname}: ${text}\\n`;
        addEventListener('error', (it) => record(it.message));
        addEventListener('unhandledrejection', (it) => record(it.reason));
        addEventListener('securitypolicyviolation', (it) => record(`${it.violatedDirective} ${it.blockedURI}`));
        navigation?.addEventListener('navigate', (it) => window.isLeaving = !it.destination.sameDocument && it.downloadRequest === null);
    }";
/// All of axe's default rules. Frames hold the users' own emails, which are not part of the console.
const AXE: &str =
    "axe.run({ iframes: false, preload: false, resultTypes: ['violations'] }).then((result) =>
    result.violations.flatMap((rule) => rule.nodes.slice(0, 3).map((node) =>
        `${rule.id}: ${node.html.slice(0, 200)}: ${node.failureSummary}\\n`)).join(''))";
const OVERFLOW: &str = "document.documentElement.scrollWidth > document.documentElement.clientWidth
    ? `the page is ${document.documentElement.scrollWidth} pixels wide\\n` : ''";
/// axe reports such a container only while its content overflows, which depends on the data.
const UNREACHABLE_SCROLLER: &str = "document.querySelector('.scroll:not([tabindex])')
    ? 'a scrolling container has no tabindex, so a keyboard cannot scroll it\\n' : ''";

impl Tab<'_> {
    pub(super) fn record_errors(&self) -> anyhow::Result<()> {
        self.call("Page.enable", json!({}))?;
        let script = json!({ "source": RECORDER });
        self.call("Page.addScriptToEvaluateOnNewDocument", script)?;
        self.set_screen(1_440, "light")
    }

    /// Sets the width of the window in pixels, and the color scheme: `light` or `dark`.
    ///
    /// # Errors
    /// When the tab is closed.
    pub fn set_screen(&self, width: u32, scheme: &str) -> anyhow::Result<()> {
        let size =
            json!({ "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", size)?;
        let media = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.call("Emulation.setEmulatedMedia", media).map(drop)
    }

    /// Checks the page as it is now.
    ///
    /// # Errors
    /// When the page violates an accessibility rule or is wider than the window, and when any page
    /// in this tab has had a script error or has violated the content security policy.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn check_accessibility(&self) -> anyhow::Result<()> {
        self.settle().await?;
        let mut checks = vec![
            OVERFLOW,
            UNREACHABLE_SCROLLER,
            "sessionStorage.errors ?? ''",
        ];
        let axe = Path::new(env!("CARGO_MANIFEST_DIR"));
        match std::fs::read_to_string(axe.join("../target/tools/node_modules/axe-core/axe.min.js"))
        {
            Ok(script) => {
                self.evaluate(&format!("if (!window.axe) {{ {script} \n}}; true"))?;
                checks.push(AXE);
            }
            Err(_) => crate::missing_tool("axe-core"),
        }
        let mut problems = String::new();
        for check in checks {
            problems += self
                .evaluate(check)?
                .as_str()
                .context("a check returns text")?;
        }
        if problems.is_empty() {
            return Ok(());
        }
        let page = self.evaluate("location.href")?;
        Err(self.with_picture(anyhow::anyhow!("{page}:\n{problems}")))
    }
}
