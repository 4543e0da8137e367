//! The console's own style and script, as files that browsers keep until they change.

use axum::Router;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::routing::get;

use crate::shell::app::App;

/// A file that is part of the program.
#[derive(Debug)]
pub(crate) struct Asset {
    path: &'static str,
    kind: &'static str,
    text: &'static str,
}

pub(crate) static STYLE: Asset = Asset {
    path: "/console/assets/console.css",
    kind: "text/css",
    text: concat!(
        include_str!("assets/styles/base.css"),
        include_str!("assets/styles/frame.css"),
        include_str!("assets/styles/pages.css"),
        include_str!("assets/styles/canvas.css"),
        include_str!("assets/styles/panel.css"),
        include_str!("assets/styles/review.css"),
        include_str!("assets/styles/audience.css"),
        include_str!("assets/styles/message.css"),
        include_str!("assets/styles/email-editor.css"),
        include_str!("assets/styles/operations.css"),
        include_str!("assets/styles/access.css"),
        include_str!("assets/styles/insights.css"),
        include_str!("assets/styles/manual.css"),
    ),
};
pub(crate) static SCRIPT: Asset = Asset {
    path: "/console/assets/console.js",
    kind: "text/javascript",
    text: concat!(
        include_str!("assets/scripts/live.js"),
        include_str!("assets/scripts/forms.js"),
        include_str!("assets/scripts/condition.js"),
        include_str!("assets/scripts/images.js"),
        include_str!("assets/scripts/paste.js"),
    ),
};
pub(crate) static EDITOR: Asset = Asset {
    path: "/console/assets/write.js",
    kind: "text/javascript",
    text: include_str!("assets/write.js"),
};
pub(crate) static CANVAS: Asset = Asset {
    path: "/console/assets/canvas.js",
    kind: "text/javascript",
    text: include_str!("assets/scripts/canvas.js"),
};
pub(crate) static MESSAGE: Asset = Asset {
    path: "/console/assets/message.js",
    kind: "text/javascript",
    text: include_str!("assets/scripts/message.js"),
};
pub(crate) static ICON: Asset = Asset {
    path: "/console/assets/icon.svg",
    kind: "image/svg+xml",
    text: include_str!("assets/icon.svg"),
};

macro_rules! email_modules {
    ($($name:literal)*) => { [$(Asset {
        path: concat!("/console/assets/email/{version}/", $name, ".js"),
        kind: "text/javascript",
        text: include_str!(concat!("assets/scripts/email/", $name, ".js")),
    }),*] };
}

/// The visual email editor. Its modules import each other, so the version is a directory.
static EMAIL_MODULES: &[Asset] = &email_modules!(
    "editor" "blocks" "canvas" "condition" "controls" "drag" "edits" "gallery" "images" "inspector"
    "parse" "rich-text" "starters" "store"
);

/// The address of the first module of the visual email editor.
pub(crate) fn email_editor() -> String {
    let mut hasher = crc32fast::Hasher::new();
    for module in EMAIL_MODULES {
        hasher.update(module.text.as_bytes());
    }
    format!("/console/assets/email/{:08x}/editor.js", hasher.finalize())
}

impl Asset {
    /// Where it lies: another address for each release, so that nobody sees the last one's.
    pub(crate) fn address(&self) -> String {
        format!(
            "{}?v={:08x}",
            self.path,
            crc32fast::hash(self.text.as_bytes())
        )
    }
}

pub(crate) fn routes() -> Router<App> {
    let mut routes = Router::new();
    let assets = [&STYLE, &SCRIPT, &EDITOR, &CANVAS, &MESSAGE, &ICON];
    for asset in assets.into_iter().chain(EMAIL_MODULES) {
        let answer = || async {
            let kept = "private, max-age=31536000, immutable";
            (
                [(CONTENT_TYPE, asset.kind), (CACHE_CONTROL, kept)],
                asset.text,
            )
        };
        routes = routes.route(asset.path, get(answer));
    }
    routes
}
