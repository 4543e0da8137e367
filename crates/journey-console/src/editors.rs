//! The editors of drafts: the canvas, the message editor, the segment builder, YAML and the review.

pub(crate) mod advice;
pub(crate) mod canvas;
pub(crate) mod drafts;
pub(crate) mod gallery;
pub(crate) mod message_editor;
pub(crate) mod panel;
pub(crate) mod paste;
pub(crate) mod published;
pub(crate) mod review;
pub(crate) mod risks;
pub(crate) mod segment_builder;
pub(crate) mod yaml;
