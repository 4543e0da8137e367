//! Removes metadata from the PNG and GIF files that are stored without re-encoding.
//!
//! Any text, profile or private block can name a location, so only the known blocks that affect the
//! picture are kept. Data after the end of the image is dropped too.

const PNG_SIGNATURE_SIZE_BYTES: usize = 8;
/// The length, the type and the checksum around the data of a chunk.
const PNG_CHUNK_OVERHEAD_BYTES: usize = 12;
/// The chunks for pixels, transparency, color, pixel density and animation.
const PNG_KEPT_CHUNKS: [&[u8]; 15] = [
    b"IHDR", b"PLTE", b"IDAT", b"IEND", b"tRNS", b"bKGD", b"cHRM", b"cICP", b"gAMA", b"sBIT",
    b"sRGB", b"pHYs", b"acTL", b"fcTL", b"fdAT",
];

/// The signature and the logical screen descriptor.
const GIF_HEADER_SIZE_BYTES: usize = 13;
const GIF_HEADER_FLAGS_OFFSET: usize = 10;
const GIF_DESCRIPTOR_SIZE_BYTES: usize = 10;
const GIF_EXTENSION: u8 = 0x21;
const GIF_FRAME: u8 = 0x2c;
const GIF_TRAILER: u8 = 0x3b;
/// The start and the size of the extensions for a frame's timing and for the number of loops.
const GIF_KEPT_EXTENSIONS: [(&[u8], usize); 2] = [
    (b"\x21\xf9\x04", 8),
    (b"\x21\xff\x0bNETSCAPE2.0\x03\x01", 19),
];

/// What happens to the ICC profile of a PNG.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ColorProfile {
    /// The colors may depend on the profile.
    Keep,
    /// The pixels are known to be sRGB.
    Remove,
}

/// Returns `None` if the file is truncated.
#[must_use]
pub fn strip_png(file: &[u8], profile: ColorProfile) -> Option<Vec<u8>> {
    let (signature, mut rest) = file.split_at_checked(PNG_SIGNATURE_SIZE_BYTES)?;
    let mut stripped = signature.to_vec();
    loop {
        let data_size_bytes = usize::try_from(u32::from_be_bytes(*rest.first_chunk()?)).ok()?;
        let size_bytes = data_size_bytes.checked_add(PNG_CHUNK_OVERHEAD_BYTES)?;
        let (chunk, after) = rest.split_at_checked(size_bytes)?;
        let chunk_type = &chunk[4..8];
        let is_kept_profile = chunk_type == b"iCCP" && profile == ColorProfile::Keep;
        if is_kept_profile || PNG_KEPT_CHUNKS.contains(&chunk_type) {
            stripped.extend_from_slice(chunk);
        }
        if chunk_type == b"IEND" {
            return Some(stripped);
        }
        rest = after;
    }
}

/// Returns `None` if a block is truncated or unknown. Some encoders omit the trailer.
#[must_use]
pub fn strip_gif(file: &[u8]) -> Option<Vec<u8>> {
    let palette_size_bytes = gif_palette_size_bytes(*file.get(GIF_HEADER_FLAGS_OFFSET)?);
    let (header, mut rest) = file.split_at_checked(GIF_HEADER_SIZE_BYTES + palette_size_bytes)?;
    let mut stripped = header.to_vec();
    while let Some(&introducer) = rest.first().filter(|byte| **byte != GIF_TRAILER) {
        let data_offset = match introducer {
            // The introducer and the label.
            GIF_EXTENSION => 2,
            GIF_FRAME => {
                let flags = *rest.get(GIF_DESCRIPTOR_SIZE_BYTES - 1)?;
                // One byte with the code size follows the palette.
                GIF_DESCRIPTOR_SIZE_BYTES + gif_palette_size_bytes(flags) + 1
            }
            _ => return None,
        };
        let (block, after) = rest.split_at_checked(gif_block_end(rest, data_offset)?)?;
        let is_kept_extension = GIF_KEPT_EXTENSIONS
            .iter()
            .any(|(start, size_bytes)| block.starts_with(start) && block.len() == *size_bytes);
        if introducer == GIF_FRAME || is_kept_extension {
            stripped.extend_from_slice(block);
        }
        rest = after;
    }
    stripped.push(GIF_TRAILER);
    Some(stripped)
}

/// The highest bit says whether a palette follows, and the lowest three give its number of colors.
const fn gif_palette_size_bytes(flags: u8) -> usize {
    if flags & 0x80 == 0 {
        0
    } else {
        3 << ((flags & 0x07) + 1)
    }
}

/// Skips the sub-blocks from `offset` on. Each starts with its size, and an empty one is the last.
fn gif_block_end(block: &[u8], mut offset: usize) -> Option<usize> {
    loop {
        let size_bytes = usize::from(*block.get(offset)?);
        offset += 1 + size_bytes;
        if size_bytes == 0 {
            return Some(offset);
        }
    }
}
