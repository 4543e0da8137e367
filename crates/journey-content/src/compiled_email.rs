//! Compiles an email once for all copies that have the same shape.
//!
//! ```text
//!   markup with holes ──► layout ──► MJML ──► unsubscribe footer ──► direction ──► links, fixed parts
//!                    └──► outline of the text part
//! ```

use std::convert::Infallible;
use std::sync::Arc;

use journey_types::{FixedPart, FixedParts};

use crate::anchors::{Anchor, RewriteLink, anchors};
use crate::brand::Brand;
use crate::compose::TemplateLibrary;
use crate::direction::mark_right_to_left;
use crate::field_names::{HTML, MJML, TEXT};
use crate::footer::Labels;
use crate::holes::{Compiled, fill_into, split_at_holes, write_hole};
use crate::html::{Piece, last_position, pieces};
use crate::layout::{BUILT_IN, Frame, Layout};
use crate::limits::FIXED_PART_SIZE_BYTES_MIN;
use crate::links::{MessageLinks, fill_links};
use crate::marks::{HTML_START, VALUE_END, is_mark, without_value_marks};
use crate::mjml;
use crate::plain_text::Outline;

/// The hole of the subject. The holes of the markup follow.
pub(crate) const SUBJECT_HOLE: usize = 0;
/// The hole of the message in the text part of a layout.
const TEXT_HOLE: usize = 1;

/// Everything that a compiled email depends on.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct EmailShape {
    /// The HTML or the MJML, with marks and holes.
    pub(crate) markup: String,
    pub(crate) is_mjml: bool,
    pub(crate) layout: Option<String>,
    /// A hole, unless the layout needs the subject itself.
    pub(crate) subject: String,
    pub(crate) brand: Brand,
    pub(crate) labels: &'static Labels,
    pub(crate) is_right_to_left: bool,
    pub(crate) has_links: bool,
    pub(crate) needs_unsubscribe: bool,
}

/// An email that lacks only the values and the links of a copy.
pub(crate) struct CompiledEmail {
    /// `None` if the MJML is invalid.
    html: Option<Compiled<Anchor>>,
    /// The visible parts of the markup, without the layout.
    pub(crate) outline: Outline,
    /// The text part of the layout.
    text_frame: Option<String>,
    pub(crate) fixed_parts: FixedParts,
}

impl CompiledEmail {
    /// The HTML of a copy. Only a rewritten link has lost its placeholders.
    pub(crate) fn html(
        &self,
        values: &[&str],
        links: Option<&MessageLinks>,
        mut rewrite: Option<RewriteLink<'_>>,
    ) -> Option<String> {
        let filled = self.html.as_ref()?.fill(values, |anchor, href| {
            let (rewrite, mut href) = (rewrite.as_mut()?, href.to_owned());
            fill_links(&mut href, links);
            anchor.rewrite(&href, &mut **rewrite)
        });
        filled.ok()
    }

    /// Puts the text of a copy into the layout.
    pub(crate) fn framed_text(&self, subject: &str, text: String) -> String {
        let Some(frame) = &self.text_frame else {
            return text;
        };
        let mut framed = String::with_capacity(frame.len() + text.len());
        fill_into(&mut framed, frame, &[subject, &text]);
        framed
    }
}

impl TemplateLibrary {
    pub(crate) fn compiled(&self, shape: EmailShape) -> Arc<CompiledEmail> {
        let Ok(compiled) = self.emails.get_or_compile(shape, |shape| {
            let email = self.compile(shape);
            let html_size_bytes = email.html.as_ref().map_or(0, |html| html.text.len());
            // The HTML is also stored as fixed parts, and as their encoding.
            let size_bytes =
                2 * shape.markup.len() + 3 * html_size_bytes + email.outline.size_bytes();
            Ok::<_, Infallible>((email, size_bytes))
        });
        compiled
    }

    /// A queued message must still be sent if its layout is gone or fails. HTML then gets the built-in
    /// layout, and MJML gets none.
    fn compile(&self, shape: &EmailShape) -> CompiledEmail {
        let unmarked = without_value_marks(&shape.markup);
        let markup = if shape.is_mjml {
            &shape.markup
        } else {
            &unmarked
        };
        let (framed, text_frame) = self.frame(shape, markup).unzip();
        let html = match framed {
            None if shape.is_mjml => self.mjml.to_html(markup).ok(),
            framed => framed.or_else(|| Some(markup.clone())),
        };
        let html = html.map(|html| {
            let mut html = without_value_marks(&html);
            if shape.needs_unsubscribe {
                shape.labels.add_to_html(&mut html);
            }
            if shape.is_right_to_left {
                html = mark_right_to_left(&html, shape.labels.language);
            }
            let links = anchors(&html).collect();
            Compiled::new(html, links)
        });
        CompiledEmail {
            fixed_parts: html.iter().flat_map(fixed_parts).collect(),
            html,
            outline: Outline::of(&unmarked),
            text_frame,
        }
    }

    /// The HTML in its layout, and the layout's text part.
    fn frame(&self, shape: &EmailShape, markup: &str) -> Option<(String, String)> {
        let own = self.layouts.get(shape.layout.as_deref()?);
        let frame = Frame {
            subject: &shape.subject,
            brand: &shape.brand,
            labels: shape.labels,
            has_links: shape.has_links,
            needs_unsubscribe: shape.needs_unsubscribe,
        };
        let (context, mut text) = (frame.context(), String::new());
        write_hole(&mut text, TEXT_HOLE);
        let mut layouts = own.map(Arc::as_ref).into_iter().chain([&*BUILT_IN]);
        layouts.find_map(|layout| {
            let html = self.html_in(layout, markup, shape.is_mjml, &context)?;
            Some((html, layout.render(TEXT, &context, &text).ok()?))
        })
    }

    fn html_in(
        &self,
        layout: &Layout,
        markup: &str,
        is_mjml: bool,
        context: &minijinja::value::Value,
    ) -> Option<String> {
        let mjml = match (layout.is_mjml(), is_mjml) {
            (false, false) => return layout.render(HTML, context, markup).ok(),
            (true, false) => {
                let section = format!(
                    "<mj-section><mj-column><mj-text>{HTML_START}{markup}{VALUE_END}\
                     </mj-text></mj-column></mj-section>"
                );
                layout.render(MJML, context, &section)
            }
            (true, true) if !mjml::is_document(markup) => layout.render(MJML, context, markup),
            (_, true) => return None,
        };
        self.mjml.to_html(&mjml.ok()?).ok()
    }
}

/// Splits the HTML wherever two copies can differ: at holes, at links, and at both ends of the body,
/// where the preheader and the tracking pixel go.
fn fixed_parts(html: &Compiled<Anchor>) -> Vec<FixedPart> {
    let text = html.text.as_str();
    let body_start = pieces(text).find_map(|piece| match piece {
        Piece::Tag(tag) if tag.is_one_of(&["body"]) => Some(text.substr_range(tag.source)?.end),
        Piece::Tag(_) | Piece::Text(_) | Piece::Comment(_) => None,
    });
    let ends = [body_start, last_position(text, "</body"), Some(text.len())];
    let ends = ends.into_iter().flatten().map(|at| at..at);
    let links = html.spans.iter().map(|(range, _)| range.clone());
    let mut gaps: Vec<_> = links.chain(ends).collect();
    gaps.sort_by_key(|gap| gap.start);
    let mut start = 0;
    let runs = gaps.into_iter().filter_map(|gap| {
        let run = text.get(start..gap.start)?;
        start = gap.end;
        Some(run)
    });
    let runs = runs.flat_map(split_at_holes);
    let parts = runs.flat_map(|(_, run)| run.split(is_mark).map(FixedPart::new));
    let parts = parts.filter(|part| part.text.len() >= FIXED_PART_SIZE_BYTES_MIN);
    parts.collect()
}
