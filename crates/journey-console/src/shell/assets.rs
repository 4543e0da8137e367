//! The console's style sheet and scripts. Their URLs contain a checksum, so browsers can cache them.

use axum::Router;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::routing::get;

use crate::routes;
use crate::shell::app::App;

/// A file that is embedded in the binary.
#[derive(Debug)]
pub(crate) struct Asset {
    /// The path below [`routes::ASSET`].
    path: &'static str,
    content_type: &'static str,
    text: &'static str,
}

pub(crate) static STYLE: Asset = Asset {
    path: "console.css",
    content_type: "text/css",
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
    path: "console.js",
    content_type: "text/javascript",
    text: concat!(
        include_str!("assets/scripts/live.js"),
        include_str!("assets/scripts/forms.js"),
        include_str!("assets/scripts/condition.js"),
        include_str!("assets/scripts/images.js"),
        include_str!("assets/scripts/paste.js"),
    ),
};
pub(crate) static EDITOR: Asset = Asset {
    path: "write.js",
    content_type: "text/javascript",
    text: include_str!("assets/write.js"),
};
pub(crate) static CANVAS: Asset = Asset {
    path: "canvas.js",
    content_type: "text/javascript",
    text: include_str!("assets/scripts/canvas.js"),
};
pub(crate) static MESSAGE: Asset = Asset {
    path: "message.js",
    content_type: "text/javascript",
    text: include_str!("assets/scripts/message.js"),
};
pub(crate) static ICON: Asset = Asset {
    path: "icon.svg",
    content_type: "image/svg+xml",
    text: include_str!("assets/icon.svg"),
};

macro_rules! email_modules {
    ($($name:literal)*) => { [$(Asset {
        path: concat!("email/{version}/", $name, ".js"),
        content_type: "text/javascript",
        text: include_str!(concat!("assets/scripts/email/", $name, ".js")),
    }),*] };
}

/// The visual email editor. Its modules import each other, so the version is a directory.
static EMAIL_MODULES: &[Asset] = &email_modules!(
    "editor" "blocks" "canvas" "condition" "controls" "drag" "edits" "gallery" "images" "inspector"
    "parse" "rich-text" "starters" "store"
);

/// The URL of the entry module of the visual email editor.
pub(crate) fn email_editor() -> String {
    let mut hasher = crc32fast::Hasher::new();
    for module in EMAIL_MODULES {
        hasher.update(module.text.as_bytes());
    }
    url_of(&format!("email/{:08x}/editor.js", hasher.finalize()))
}

fn url_of(path: &str) -> String {
    routes::ASSET.replace("{*path}", path)
}

impl Asset {
    /// The URL, which changes with the text, so that no browser uses a stale copy.
    pub(crate) fn address(&self) -> String {
        let checksum = crc32fast::hash(self.text.as_bytes());
        format!("{}?v={checksum:08x}", url_of(self.path))
    }
}

pub(crate) fn routes() -> Router<App> {
    let mut router = Router::new();
    let assets = [&STYLE, &SCRIPT, &EDITOR, &CANVAS, &MESSAGE, &ICON];
    for asset in assets.into_iter().chain(EMAIL_MODULES) {
        let caching = "private, max-age=31536000, immutable";
        let headers = [(CONTENT_TYPE, asset.content_type), (CACHE_CONTROL, caching)];
        router = router.route(&url_of(asset.path), get((headers, asset.text)));
    }
    router
}
