//! Serves the HTML of emails to sandboxed frames.
//!
//! A frame with `srcdoc` inherits the console's content security policy, which forbids the inline
//! styles that emails consist of. Each email therefore gets a URL with a policy of its own.

use std::collections::VecDeque;

use axum::http::StatusCode;
use axum::http::header::{CONTENT_SECURITY_POLICY, REFERRER_POLICY};
use axum::response::{Html, IntoResponse as _, Response};
use data_encoding::HEXLOWER;
use journey_content::rebase_images;
use parking_lot::Mutex;
use ring::hmac;
use ring::rand::SystemRandom;
use tokio::time::Instant;

use crate::routes;
use crate::shell::limits::{FRAME_LIFETIME, FRAMES_MAX, FRAMES_SIZE_BYTES_MAX};

/// An email has no scripts, no forms and no access to the console. Its links open new tabs.
pub(super) const SANDBOX: &str = "allow-popups allow-popups-to-escape-sandbox";
/// An email loads images and fonts, as it does in a mail client.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src https: http: data:; \
    font-src https: data:; form-action 'none'; base-uri 'none'; frame-ancestors 'self'";
/// It is appended, because text before the doctype would change the rendering mode.
const LINKS_OPEN_TABS: &str = "<base target=\"_blank\">";

/// The emails that pages have shown recently.
#[derive(Debug)]
pub(crate) struct Frames {
    /// Only a caller who was shown an email knows its URL, even if another guesses the HTML.
    key: hmac::Key,
    /// Oldest first.
    kept: Mutex<VecDeque<Frame>>,
}

#[derive(Debug)]
struct Frame {
    id: String,
    html: String,
    shown_at: Instant,
}

impl Default for Frames {
    fn default() -> Self {
        let key = hmac::Key::generate(hmac::HMAC_SHA256, &SystemRandom::new());
        Self {
            key: key.expect("the system provides random numbers"),
            kept: Mutex::default(),
        }
    }
}

impl Frames {
    /// Returns the URL of the HTML. It is stable, so a live page does not reload its frames.
    pub(crate) fn keep(&self, html: &str) -> String {
        // The console serves uploaded images itself, so their public URL does not matter here.
        // A variable such as `brand.logo` has escaped slashes.
        let html = html.replace("&#x2f;", "/");
        let html = rebase_images(&html, "", |_| true);
        let id = HEXLOWER.encode(&hmac::sign(&self.key, html.as_bytes()).as_ref()[..16]);
        let url = routes::email_frame(&id);
        let mut kept = self.kept.lock();
        kept.retain(|frame| frame.id != id && frame.shown_at.elapsed() < FRAME_LIFETIME);
        kept.push_back(Frame {
            id,
            html: html.into_owned(),
            shown_at: Instant::now(),
        });
        let mut size_bytes: usize = kept.iter().map(|frame| frame.html.len()).sum();
        while (kept.len() > FRAMES_MAX || size_bytes > FRAMES_SIZE_BYTES_MAX)
            && let Some(oldest) = kept.pop_front()
        {
            size_bytes -= oldest.html.len();
        }
        url
    }

    pub(crate) fn clear(&self) {
        self.kept.lock().clear();
    }

    /// Responds to the request of a frame.
    pub(crate) fn respond(&self, id: &str) -> Response {
        let mut kept = self.kept.lock();
        kept.retain(|frame| frame.shown_at.elapsed() < FRAME_LIFETIME);
        let (status, html) = match kept.iter().find(|frame| frame.id == id) {
            Some(frame) => (StatusCode::OK, frame.html.as_str()),
            None => (
                StatusCode::NOT_FOUND,
                "This preview has expired. Reload the page.",
            ),
        };
        let headers = [
            (
                CONTENT_SECURITY_POLICY,
                format!("sandbox {SANDBOX}; {POLICY}"),
            ),
            (REFERRER_POLICY, "no-referrer".to_owned()),
        ];
        (status, headers, Html(format!("{html}{LINKS_OPEN_TABS}"))).into_response()
    }
}

#[cfg(test)]
mod tests;
