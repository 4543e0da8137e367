//! The output buffer of a rendering.

use std::io;

use crate::draft::write_reference;
use crate::limits::REFERENCE_SIZE_BYTES_MIN;

/// A buffer that rejects writes beyond a size limit.
pub(crate) struct Bounded<'t> {
    pub(crate) bytes: Vec<u8>,
    /// The template whose own text is written as references; empty for none.
    template: &'t str,
    /// The size of the output with the text of its references.
    pub(crate) size_bytes: usize,
    size_bytes_max: usize,
    pub(crate) is_full: bool,
}

impl<'t> Bounded<'t> {
    pub(crate) const fn new(size_bytes_max: usize) -> Self {
        Self::referring_to("", size_bytes_max)
    }

    pub(crate) const fn referring_to(template: &'t str, size_bytes_max: usize) -> Self {
        Self {
            bytes: Vec::new(),
            template,
            size_bytes: 0,
            size_bytes_max,
            is_full: false,
        }
    }
}

impl io::Write for Bounded<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.size_bytes += bytes.len();
        if self.size_bytes > self.size_bytes_max {
            self.is_full = true;
            return Err(io::Error::other("the text is larger than its bound"));
        }
        // MiniJinja writes the text between two tags as a slice of the template.
        let range = self.template.as_bytes().subslice_range(bytes);
        match range.filter(|_| bytes.len() >= REFERENCE_SIZE_BYTES_MIN) {
            Some(range) => write_reference(&mut self.bytes, range.into())?,
            None => self.bytes.extend_from_slice(bytes),
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
