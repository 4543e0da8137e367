//! Estimates the peak memory of an upload from the header of its image.

use image::ImageFormat;

/// The request, the decoder's copy of the file, and its metadata.
const FILE_COPIES: u64 = 3;
/// The size of a pixel in the buffer of the sharp filter: four `f32`.
const FILTER_BYTES_PER_PIXEL: u64 = 16;
/// The converted pixels and the encoded file.
const ENCODER_BYTES_PER_PIXEL: u64 = 8;
/// The canvases of an animation's decoder, and the buffers of its current frame.
const ANIMATION_BYTES_PER_PIXEL: u64 = 20;
/// Four components with coefficients of four bytes.
const JPEG_BYTES_PER_PIXEL_MAX: u64 = 16;

/// How an image is scaled down.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Scaling {
    /// Averages down to twice the final size, and then applies a sharper filter.
    Sharp,
    /// Only averages, which needs no buffer.
    Averaging,
}

/// A width and a height in pixels.
#[derive(Debug, Clone, Copy)]
pub(super) struct Size {
    pub(super) width: u32,
    pub(super) height: u32,
}

impl Size {
    pub(super) fn n_pixels(self) -> u64 {
        u64::from(self.width) * u64::from(self.height)
    }

    pub(super) const fn doubled(self) -> Self {
        Self {
            width: 2 * self.width,
            height: 2 * self.height,
        }
    }

    /// The size after scaling down with the same aspect ratio, rounded up.
    fn within(self, bounds: Self) -> Self {
        let side = |side: u32, other: u32, other_max: u32| {
            let scaled = (u64::from(side) * u64::from(other_max)).div_ceil(other.max(1).into());
            u32::try_from(scaled).unwrap_or(u32::MAX).min(side)
        };
        Self {
            width: side(self.width, self.height, bounds.height).min(bounds.width),
            height: side(self.height, self.width, bounds.width).min(bounds.height),
        }
    }
}

/// The properties of an image that decide its memory.
#[derive(Debug, Clone, Copy)]
pub(super) struct Header {
    pub(super) format: ImageFormat,
    pub(super) size: Size,
    pub(super) bytes_per_pixel: u64,
    /// Whether the image is an animated WebP or PNG.
    pub(super) is_animated: bool,
    /// The largest stored size, before the image is turned upright.
    pub(super) bounds: Size,
}

impl Header {
    /// The memory of the most expensive stage: decoding, averaging, filtering or encoding.
    pub(super) fn peak_bytes(&self, file: &[u8], scaling: Scaling) -> usize {
        let bytes_of = |size: Size| size.n_pixels() * self.bytes_per_pixel;
        let stored = self.size.within(self.bounds);
        let (averaged, filter_bytes) = match scaling {
            Scaling::Sharp => {
                let averaged = self.size.within(self.bounds.doubled());
                let n_filtered = u64::from(averaged.width) * u64::from(stored.height);
                (averaged, n_filtered * FILTER_BYTES_PER_PIXEL)
            }
            Scaling::Averaging => (stored, 0),
        };
        let decoding = bytes_of(self.size) + self.decoder_bytes(file).max(bytes_of(averaged));
        let filtering = bytes_of(averaged) + filter_bytes + bytes_of(stored);
        let encoding = bytes_of(stored) + stored.n_pixels() * ENCODER_BYTES_PER_PIXEL;
        let mut peak = FILE_COPIES * file.len() as u64 + decoding.max(filtering).max(encoding);
        if self.is_animated {
            peak += self.size.n_pixels() * ANIMATION_BYTES_PER_PIXEL;
        }
        usize::try_from(peak).unwrap_or(usize::MAX)
    }

    /// The decoder's buffers beside the decoded pixels.
    fn decoder_bytes(&self, file: &[u8]) -> u64 {
        let n_pixels = self.size.n_pixels();
        if self.format == ImageFormat::Jpeg {
            jpeg_coefficient_bytes(file, n_pixels).unwrap_or(n_pixels * JPEG_BYTES_PER_PIXEL_MAX)
        } else if self.format == ImageFormat::Png {
            0
        } else {
            // GIF and WebP can have a frame and a canvas.
            n_pixels * 8
        }
    }
}

/// A JPEG with several scans keeps all coefficients until its last scan. Returns `None` if the
/// segments before the first scan are irregular.
fn jpeg_coefficient_bytes(file: &[u8], n_pixels: u64) -> Option<u64> {
    const START_OF_SCAN: u8 = 0xda;
    let (mut rest, mut frame) = (file.get(2..)?, None);
    let n_scanned_components = loop {
        let [0xff, marker @ (0xc0..=0xcf | 0xda..=0xfe), high, low] = *rest.first_chunk::<4>()?
        else {
            return None;
        };
        let end = 2 + usize::from(u16::from_be_bytes([high, low]));
        let segment = rest.get(4..end)?;
        if marker == START_OF_SCAN {
            break usize::from(*segment.first()?);
        }
        if matches!(marker, 0xc0..=0xc3 | 0xc5..=0xc7 | 0xc9..=0xcb | 0xcd..=0xcf) {
            frame = frame.or(Some((marker, segment.get(6..)?)));
        }
        rest = &rest[end..];
    };
    let (marker, components) = frame?;
    let sampling = || components.iter().skip(1).step_by(3);
    let is_progressive = marker & 3 == 2;
    if !is_progressive && n_scanned_components == sampling().count() {
        return Some(0);
    }
    let n_blocks = |factors: &u8| u64::from(factors >> 4) * u64::from(factors & 0xf);
    let n_samples = n_pixels * sampling().map(n_blocks).sum::<u64>();
    let n_samples = n_samples.checked_div(sampling().map(n_blocks).max()?)?;
    // A progressive coefficient has 16 bits and a flag, and a sequential one has 32 bits.
    Some(n_samples * if is_progressive { 17 } else { 32 } / 8)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The segments of a JPEG with three components, up to its first scan.
    fn jpeg(frame_marker: u8, luma_sampling: u8, n_scanned_components: u8) -> Vec<u8> {
        let start = [0xff, 0xd8, 0xff, frame_marker, 0, 17, 8, 0, 0, 0, 0, 3];
        let components = [1, luma_sampling, 0, 2, 0x11, 0, 3, 0x11, 0];
        let scan = [0xff, 0xda, 0, 3, n_scanned_components];
        [&start[..], &components[..], &scan[..]].concat()
    }

    #[test]
    fn a_jpeg_with_several_scans_needs_its_coefficients() {
        let bytes = |file: &[u8]| jpeg_coefficient_bytes(file, 16);
        assert_eq!(bytes(&jpeg(0xc0, 0x11, 3)), Some(0));
        assert_eq!(bytes(&jpeg(0xc0, 0x11, 1)), Some(192));
        assert_eq!(bytes(&jpeg(0xc2, 0x11, 3)), Some(102));
        assert_eq!(bytes(&jpeg(0xc2, 0x22, 3)), Some(51));
        assert_eq!(bytes(&jpeg(0xc2, 0x11, 3)[..20]), None);
    }

    #[test]
    fn a_phone_photo_fits_the_smallest_budget_by_averaging() {
        let header = Header {
            format: ImageFormat::Jpeg,
            size: Size {
                width: 4_032,
                height: 3_024,
            },
            bytes_per_pixel: 3,
            is_animated: false,
            bounds: Size {
                width: 3_600,
                height: 1_200,
            },
        };
        let mib = |scaling| header.peak_bytes(&jpeg(0xc0, 0x22, 3), scaling) >> 20;
        assert_eq!((mib(Scaling::Sharp), mib(Scaling::Averaging)), (86, 40));
    }
}
