//! The URLs and the bounds of frames.

use super::*;

fn status(frames: &Frames, url: &str) -> StatusCode {
    frames.respond(url.rsplit('/').next().unwrap()).status()
}

#[test]
fn a_url_is_stable_and_cannot_be_derived_from_the_html() {
    let frames = Frames::default();
    assert_eq!(frames.keep("<p>a</p>"), frames.keep("<p>a</p>"));
    let foreign = Frames::default().keep("<p>a</p>");
    assert_eq!(status(&frames, &foreign), StatusCode::NOT_FOUND);
}

#[test]
fn an_uploaded_image_is_loaded_from_the_console() {
    let image = |base: &str| format!("<img src='{base}/m/i/{}.png'>", "a".repeat(32));
    let frames = Frames::default();
    frames.keep(&image("https://old.example"));
    frames.keep(&image("https://old.example").replace('/', "&#x2f;"));
    let kept = frames.kept.lock();
    assert_eq!((kept.len(), &kept[0].html), (1, &image("")));
}

#[test]
fn the_frames_that_were_shown_least_recently_are_evicted() {
    let frames = Frames::default();
    let (stale, live) = (frames.keep("stale"), frames.keep("live"));
    for number in 0..FRAMES_MAX {
        frames.keep(&number.to_string());
        frames.keep("live");
    }
    assert_eq!(status(&frames, &stale), StatusCode::NOT_FOUND);
    assert_eq!(status(&frames, &live), StatusCode::OK);
    frames.keep(&"x".repeat(FRAMES_SIZE_BYTES_MAX));
    assert_eq!(status(&frames, &live), StatusCode::NOT_FOUND);
}
