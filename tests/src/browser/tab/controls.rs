//! Operates controls by their accessible names, as a user of a keyboard and a screen reader does.
//!
//! Each method waits for its control, fails if Tab cannot reach it, and waits for the requests that
//! it causes. All methods are cancel safe.

use std::path::Path;

use anyhow::Context as _;
use serde_json::{Value, json};

use super::Tab;
use crate::wait::wait_until;

const ACTIVATED: &[&str] = &["link", "button", "radio", "checkbox", "DisclosureTriangle"];
const TYPED: &[&str] = &[
    "textbox",
    "searchbox",
    "combobox",
    "spinbutton",
    "Date",
    "DateTime",
    "InputTime",
];
const GROUPS: &[&str] = &[
    "group",
    "region",
    "form",
    "navigation",
    "complementary",
    "dialog",
    "row",
];
/// The page is loaded, is not being left, and has no pending request.
const IS_IDLE: &str = "document.readyState === 'complete' && !window.isLeaving \
    && !document.documentElement.hasAttribute('data-busy')";
/// Sets a value as a picker does, because the keys of a date field depend on the locale.
const PICK: &str = "this.value = value; \
    for (const type of ['input', 'change']) this.dispatchEvent(new Event(type, { bubbles: true }));";

impl Tab<'_> {
    /// The same tab, in which controls are searched only inside the group or region with this name.
    #[must_use]
    pub fn within(&self, group: &str) -> Self {
        Self {
            browser: self.browser,
            session: self.session.clone(),
            groups: [&self.groups[..], &[group.to_owned()]].concat(),
        }
    }

    /// Activates a link, button, radio button, checkbox or summary.
    ///
    /// # Errors
    /// When there is no such control.
    pub async fn click(&self, name: &str) -> anyhow::Result<()> {
        let control = self.focus(name, ACTIVATED).await?;
        let is_box = self.run(
            &control,
            "return this.matches('[type=radio], [type=checkbox]')",
            "",
        )?;
        self.press(if is_box == true { "Space" } else { "Enter" })?;
        self.settle().await
    }

    /// Replaces the text of a field. Dates and times have the format of the `value` attribute.
    ///
    /// # Errors
    /// When there is no such field.
    pub async fn fill(&self, label: &str, text: &str) -> anyhow::Result<()> {
        let control = self.focus(label, TYPED).await?;
        let select = format!(
            "if (/date|time/.test(this.type)) {{ {PICK} return false; }} \
             if (this.select) this.select(); else getSelection().selectAllChildren(this); return true"
        );
        if self.run(&control, &select, text)? == true {
            match text {
                "" => self.press("Backspace")?,
                _ => drop(self.call("Input.insertText", json!({ "text": text }))?),
            }
            // Leaving the field raises `change`. The focus returns, so that Enter submits the form.
            self.run(&control, "this.blur(); this.focus()", "")?;
        }
        self.settle().await
    }

    /// Chooses the option with this text in a drop-down list.
    ///
    /// # Errors
    /// When there is no such list or option.
    pub async fn select(&self, label: &str, option: &str) -> anyhow::Result<()> {
        let control = self.focus(label, &["combobox", "listbox"]).await?;
        let choose = format!(
            "const options = [...this.options], option = options.find((it) => it.text === value); \
             if (!option) throw `no option '${{value}}' among: ${{options.map((it) => it.text)}}`; \
             value = option.value; {PICK}"
        );
        let chosen = self.run(&control, &choose, option);
        chosen.map_err(|error| self.with_picture(error))?;
        self.settle().await
    }

    /// Chooses a file in a file field.
    ///
    /// # Errors
    /// When there is no such field.
    pub async fn upload(&self, label: &str, file: &Path) -> anyhow::Result<()> {
        let control = self.focus(label, &["button"]).await?;
        let files = json!({ "objectId": control, "files": [file] });
        self.call("DOM.setFileInputFiles", files)?;
        self.settle().await
    }

    /// Waits until the page has no pending request.
    ///
    /// # Errors
    /// When it never does.
    pub async fn settle(&self) -> anyhow::Result<()> {
        // A form is submitted in a task after the key press. Waiting for it fails if the page is left.
        drop(self.evaluate("new Promise((done) => setTimeout(done))"));
        self.wait_for(IS_IDLE).await
    }

    /// Waits for a control, gives it the focus and returns its handle.
    async fn focus(&self, name: &str, roles: &[&str]) -> anyhow::Result<Value> {
        let focus = "this.focus(); return this.tabIndex >= 0 && document.activeElement === this";
        let attempt = || {
            anyhow::ensure!(self.evaluate(IS_IDLE)? == true, "the page is busy");
            let mut root = self.call("Runtime.evaluate", json!({ "expression": "document" }))?;
            let mut root = root["result"]["objectId"].take();
            for group in &self.groups {
                root = self.find(&root, group, GROUPS)?;
            }
            let control = self.find(&root, name, roles)?;
            let is_focused = self.run(&control, focus, "")? == true;
            anyhow::ensure!(is_focused, "the keyboard cannot reach `{name}`");
            Ok(control)
        };
        let found = wait_until(name, async || attempt().ok()).await;
        found
            .or_else(|_| attempt())
            .map_err(|error| self.with_picture(error))
    }

    /// The handle of the first element below `root` with this accessible name and one of the roles.
    fn find(&self, root: &Value, name: &str, roles: &[&str]) -> anyhow::Result<Value> {
        let tree = self.call("Accessibility.queryAXTree", json!({ "objectId": root }))?;
        let text = |node: &Value, key: &str| {
            node[key]["value"]
                .as_str()
                .unwrap_or_default()
                .trim()
                .to_owned()
        };
        let nodes = tree["nodes"].as_array().into_iter().flatten();
        let nodes =
            nodes.filter(|node| node["ignored"] != true && roles.contains(&&*text(node, "role")));
        let node = nodes.clone().find(|node| text(node, "name") == name);
        let node = node.with_context(|| {
            let names: Vec<_> = nodes.map(|node| text(node, "name")).collect();
            format!("no control is named `{name}`, only {names:?}")
        })?;
        let id = json!({ "backendNodeId": node["backendDOMNodeId"] });
        Ok(self.call("DOM.resolveNode", id)?["object"]["objectId"].take())
    }

    /// Runs a function body with the element as `this` and with the argument `value`.
    fn run(&self, element: &Value, body: &str, value: &str) -> anyhow::Result<Value> {
        let call = json!({
            "objectId": element,
            "functionDeclaration": format!("function (value) {{ {body} }}"),
            "arguments": [{ "value": value }],
            "returnByValue": true,
        });
        let mut response = self.call("Runtime.callFunctionOn", call)?;
        let failure = &response["exceptionDetails"]["exception"];
        anyhow::ensure!(failure.is_null(), "{failure}");
        Ok(response["result"]["value"].take())
    }
}
