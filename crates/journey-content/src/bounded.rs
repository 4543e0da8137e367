//! The output buffer of a rendering.

use std::io;

/// A buffer that rejects writes beyond a size limit.
pub(crate) struct Bounded {
    pub(crate) bytes: Vec<u8>,
    size_bytes_max: usize,
    pub(crate) is_full: bool,
}

impl Bounded {
    pub(crate) const fn new(size_bytes_max: usize) -> Self {
        Self {
            bytes: Vec::new(),
            size_bytes_max,
            is_full: false,
        }
    }
}

impl io::Write for Bounded {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.bytes.len() + bytes.len() > self.size_bytes_max {
            self.is_full = true;
            return Err(io::Error::other("the text is larger than its bound"));
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
