//! Push messages for a page's service worker, without a push service.

use anyhow::Context as _;
use serde_json::json;

use super::Tab;

impl Tab<'_> {
    /// Runs `script` in the browser's only service worker, and then fires its `push` event.
    ///
    /// # Errors
    /// If no service worker runs.
    pub fn push(&self, script: &str, data: &str) -> anyhow::Result<()> {
        let targets = self.browser.call("", "Target.getTargets", json!({}))?;
        let mut targets = targets["targetInfos"].as_array().into_iter().flatten();
        let worker = targets.find(|it| it["type"] == "service_worker");
        let worker = worker.context("no service worker runs")?;
        let target = json!({ "targetId": worker["targetId"], "flatten": true });
        let attached = self.browser.call("", "Target.attachToTarget", target)?;
        let session = attached["sessionId"].as_str().context("no session")?;
        let script = json!({ "expression": script });
        self.browser.call(session, "Runtime.evaluate", script)?;
        self.call("ServiceWorker.enable", json!({}))?;
        // The first registration of a new profile has the id 0.
        let origin = self.evaluate("location.origin")?;
        let message = json!({ "origin": origin, "registrationId": "0", "data": data });
        self.call("ServiceWorker.deliverPushMessage", message)?;
        Ok(())
    }
}
