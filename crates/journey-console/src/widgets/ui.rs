//! The components that pages share. `assets/styles/base.css` has their styles.

mod icon;

use maud::{Html, ToHtml, html};

pub(crate) use self::icon::{Icon, icon};

/// The title of a page, with an optional subtitle and the page's buttons.
pub(crate) fn heading(title: &str, subtitle: &str, actions: &Html) -> Html {
    html! { div.heading {
        div { h1 { (title) } @if !subtitle.is_empty() { p.quiet { (subtitle) } } }
        div.actions { (actions) }
    } }
}

/// A control with its label above it and an optional hint below it.
pub(crate) fn field(label: &str, hint: &str, control: &Html) -> Html {
    html! { div.field {
        label { span { (label) } (control) }
        @if !hint.is_empty() { small.hint { (hint) } }
    } }
}

/// A drop-down list of values with their labels. A selected value that is not listed is added, so
/// that submitting the form does not change it.
pub(crate) fn select(name: &str, options: &[(&str, &str)], selected: &str) -> Html {
    let is_listed = selected.is_empty() || options.iter().any(|(value, _)| *value == selected);
    html! { select name=(name) {
        @for (value, label) in options {
            option value=(value) selected[*value == selected] { (label) }
        }
        @if !is_listed { option value=(selected) selected { (selected) } }
    } }
}

/// A drop zone and file chooser for images. The URL of the image goes into the form's control named
/// `target`. Without a target, it accepts several files and then reloads the page.
pub(crate) fn image_upload(label: &str, target: Option<&str>) -> Html {
    html! { label.image-upload.needs-script {
        b { (label) }
        span.hint { "Drop a PNG, JPEG, GIF or WebP file here, or choose one." }
        input type="file" accept="image/png,image/jpeg,image/gif,image/webp" aria-label=(label)
            data-image-upload=(target.unwrap_or_default()) multiple[target.is_none()];
    } }
}

/// The content of a page or list that has nothing to show yet.
pub(crate) fn empty(title: &str, text: &str, action: &Html) -> Html {
    html! { div.empty {
        h2 { (title) }
        p { (text) }
        @if has_content(action) { div.actions { (action) } }
    } }
}

/// Whether an optional part of a page is present.
pub(crate) fn has_content(part: &Html) -> bool {
    !part.clone().into_string().is_empty()
}

/// A number with its label, for use inside `div.cards`.
pub(crate) fn stat(label: &str, value: &(impl ToHtml + ?Sized), note: &Html) -> Html {
    html! { div.card { span.label { (label) } b { (value) } div.note { (note) } } }
}

/// Links to related pages: the name and address of each, and whether it is the current page.
pub(crate) fn tabs(label: &str, tabs: &[(&str, String, bool)]) -> Html {
    html! { nav.tabs aria-label=(label) { @for (name, address, is_current) in tabs {
        a href=(address) aria-current=[is_current.then_some("page")] { (name) }
    } } }
}

/// A small line chart without axes. The last period is still open, so its line is dotted.
pub(crate) fn sparkline(values: &[u64], label: &str) -> Html {
    const HEIGHT: u128 = 100;
    let peak = u128::from(values.iter().copied().max().unwrap_or(0).max(1));
    let point =
        |(x, value): (usize, &u64)| format!("{x} {}", HEIGHT - u128::from(*value) * HEIGHT / peak);
    let points: Vec<String> = values.iter().enumerate().map(point).collect();
    let Some(last) = points.len().checked_sub(1).filter(|last| *last > 0) else {
        return html! {};
    };
    html! {
        svg.sparkline viewBox={ "0 0 " (last) " " (HEIGHT) } preserveAspectRatio="none" role="img"
            aria-label=(label) {
            path.area d={ "M0 " (HEIGHT) "L" (points.join("L")) "V" (HEIGHT) "z" } {}
            path.line d={ "M" (points[..last].join("L")) } {}
            path.line.open d={ "M" (points[last - 1..].join("L")) } {}
        }
    }
}
