//! Tests of the splices and the gestures: examples with exact text, and properties on all samples.

mod field_edits;
mod gestures;
mod oracle;
mod properties;
mod random;
mod samples;
mod splices;
