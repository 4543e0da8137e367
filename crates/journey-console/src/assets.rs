//! The console's own style and script, as files that browsers keep until they change.

use axum::Router;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::routing::get;

use crate::app::App;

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
    for asset in [&STYLE, &SCRIPT, &EDITOR, &CANVAS, &MESSAGE, &ICON] {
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
