//! A browser for tests of the console, which is used as people use it: by keyboard, key by key.
//!
//! ```text
//!   Browser::start() ─► tab(url) ─► focus_on("Find"), press("Enter"), type_text("ann"), text("h1")
//! ```

mod keys;
mod pipe;
mod tab;

use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, PoisonError};

use anyhow::Context as _;
use serde_json::{Value, json};

use self::pipe::Pipe;
pub use self::tab::Tab;

/// Debian's name of it.
const PROGRAM: &str = "chromium-headless-shell";
/// Gives the program the pipes where it looks for them, and ends with 127 where there is no such
/// program.
const WITH_PIPES: &str = r#"exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1"#;

/// A running browser with a profile of its own. It ends when its pipe does, so no end of a test
/// leaves one behind.
#[derive(Debug)]
pub struct Browser {
    pipe: Mutex<Pipe>,
    child: Child,
    _profile: tempfile::TempDir,
}

impl Browser {
    /// Starts a browser. If none is installed, reports a missing tool and returns `None`.
    ///
    /// # Panics
    /// If the browser is installed and does not start, or is missing with `CI=true`.
    #[must_use]
    pub fn start() -> Option<Self> {
        let browser = Self::try_start().expect("an installed browser starts");
        if browser.is_none() {
            crate::missing_tool(PROGRAM);
        }
        browser
    }

    fn try_start() -> anyhow::Result<Option<Self>> {
        let profile = tempfile::tempdir()?;
        let mut child = Command::new("sh")
            .args(["-c", WITH_PIPES, "sh", PROGRAM, "--remote-debugging-pipe"])
            // Its sandbox does not start as root, and it sees nothing but our own pages.
            .arg("--no-sandbox")
            .arg(format!("--user-data-dir={}", profile.path().display()))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .context("starting a shell")?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (to_browser, from_browser) = pipes.context("the browser is not piped")?;
        let mut pipe = Pipe::new(to_browser, from_browser);
        if let Err(error) = pipe.call("", "Browser.getVersion", json!({})) {
            drop(pipe);
            let is_absent = child.wait()?.code() == Some(127);
            return if is_absent { Ok(None) } else { Err(error) };
        }
        Ok(Some(Self {
            pipe: Mutex::new(pipe),
            child,
            _profile: profile,
        }))
    }

    /// Opens a page in a new tab, and returns when it is there.
    ///
    /// # Errors
    /// When nothing answers at the address.
    ///
    /// # Cancel safety
    /// Safe: the tab stays open until the browser ends.
    pub async fn tab(&self, url: &str) -> anyhow::Result<Tab<'_>> {
        let created = self.call("", "Target.createTarget", json!({ "url": "about:blank" }))?;
        let target = json!({ "targetId": created["targetId"], "flatten": true });
        let attached = self.call("", "Target.attachToTarget", target)?;
        let session = attached["sessionId"].as_str();
        Tab::open(self, session.context("a tab has a session")?, url).await
    }

    /// Calls the browser, or the tab of that session.
    fn call(&self, session: &str, method: &str, params: Value) -> anyhow::Result<Value> {
        let mut pipe = self.pipe.lock().unwrap_or_else(PoisonError::into_inner);
        pipe.call(session, method, params)
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        if self.call("", "Browser.close", json!({})).is_err() {
            drop(self.child.kill());
        }
        drop(self.child.wait());
    }
}

#[cfg(test)]
mod tests;
