//! The rendering of the node's messages.

use super::prose;

fn check(text: &str, html: &str) {
    assert_eq!(prose(text).into_string(), html);
}

#[test]
fn names_and_times_are_marked_up() {
    check(
        "Goes on to `offer` on 2026-12-20 11:57 UTC.",
        r#"Goes on to <code>offer</code> on <time datetime="2026-12-20T11:57:00Z">2026-12-20 11:57 UTC</time>."#,
    );
    check(
        "again at 2026-12-20T11:57:03.118Z or 2026-12-21T00:00:00Z: 3",
        "again at <time datetime=\"2026-12-20T11:57:03.118Z\">2026-12-20T11:57:03.118Z</time> or \
         <time datetime=\"2026-12-21T00:00:00Z\">2026-12-21T00:00:00Z</time>: 3",
    );
}

#[test]
fn user_input_stays_text() {
    check("by `<script>`", "by <code>&lt;script&gt;</code>");
    check(
        "a ` b 2026-13-45 99:99 UTC 7ä🦊Z",
        "a ` b 2026-13-45 99:99 UTC 7ä🦊Z",
    );
    check("20261220 0x1F 2026-12-20", "20261220 0x1F 2026-12-20");
}
