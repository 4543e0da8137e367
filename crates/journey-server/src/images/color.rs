//! Converts pixels to sRGB, which mail clients assume for an image without a color profile.

use std::sync::Arc;

use image::{Rgba, RgbaImage};
use moxcms::{ColorProfile, DataColorSpace, Layout, Transform8BitExecutor, TransformOptions};

/// The largest change of a sample that counts as a rounding error.
const ROUNDING_ERROR_MAX: u8 = 2;

/// The conversion from the color profile of one image.
pub(super) struct SrgbConversion {
    transform: Arc<Transform8BitExecutor>,
    is_gray: bool,
}

impl SrgbConversion {
    /// Returns `None` for a variant of sRGB, and for a damaged profile, which browsers ignore too.
    pub(super) fn from_icc(profile: &[u8]) -> Option<Self> {
        let profile = ColorProfile::new_from_slice(profile).ok()?;
        let is_gray = profile.color_space == DataColorSpace::Gray;
        let layout = if is_gray {
            Layout::Gray
        } else if profile.color_space == DataColorSpace::Rgb {
            Layout::Rgb
        } else {
            // The decoder has already converted CMYK to RGB.
            return None;
        };
        let (srgb, options) = (ColorProfile::new_srgb(), TransformOptions::default());
        let transform = profile.create_transform_8bit(layout, &srgb, Layout::Rgb, options);
        let transform = transform.ok()?;
        Some(Self { transform, is_gray }).filter(Self::changes_colors)
    }

    fn changes_colors(&self) -> bool {
        const LEVELS: [u8; 4] = [32, 96, 160, 224];
        let original = RgbaImage::from_fn(16, 4, |x, y| {
            let levels = if self.is_gray {
                [y; 3]
            } else {
                [x / 4, x % 4, y]
            };
            let [red, green, blue] = levels.map(|level| LEVELS[level as usize]);
            Rgba([red, green, blue, u8::MAX])
        });
        let mut converted = original.clone();
        self.apply(&mut converted);
        let mut samples = original.iter().zip(converted.iter());
        samples.any(|(before, after)| before.abs_diff(*after) > ROUNDING_ERROR_MAX)
    }

    /// Converts in place, a few pixels at a time, and keeps the alpha channel. A profile that
    /// cannot be applied changes nothing.
    pub(super) fn apply(&self, pixels: &mut RgbaImage) {
        const PIXELS_AT_ONCE: usize = 4_096;
        let n_channels = if self.is_gray { 1 } else { 3 };
        let (mut source, mut target) = (Vec::new(), Vec::new());
        for batch in pixels.as_chunks_mut::<4>().0.chunks_mut(PIXELS_AT_ONCE) {
            source.clear();
            source.extend(batch.iter().flat_map(|pixel| &pixel[..n_channels]));
            target.resize(3 * batch.len(), 0);
            if self.transform.transform(&source, &mut target).is_err() {
                return;
            }
            for (pixel, color) in batch.iter_mut().zip(target.as_chunks::<3>().0) {
                pixel[..3].copy_from_slice(color);
            }
        }
    }
}
