//! Scales images down.

use image::DynamicImage;
use image::imageops::FilterType;

use super::footprint::{Scaling, Size};

/// Keeps the aspect ratio, and never enlarges.
pub(super) fn scale_down(mut pixels: DynamicImage, bounds: Size, scaling: Scaling) -> DynamicImage {
    let exceeds = |pixels: &DynamicImage, size: Size| {
        pixels.width() > size.width || pixels.height() > size.height
    };
    if !exceeds(&pixels, bounds) {
        return pixels;
    }
    // Alpha is premultiplied, so that the color of invisible pixels does not bleed into edges.
    map_colors(&mut pixels, |color, alpha, max| {
        (color * alpha + max / 2) / max
    });
    let averaged = match scaling {
        Scaling::Sharp => bounds.doubled(),
        Scaling::Averaging => bounds,
    };
    if exceeds(&pixels, averaged) {
        pixels = pixels.thumbnail(averaged.width, averaged.height);
    }
    if exceeds(&pixels, bounds) {
        pixels = pixels.resize(bounds.width, bounds.height, FilterType::CatmullRom);
    }
    map_colors(&mut pixels, |color, alpha, max| {
        (color * max + alpha / 2).checked_div(alpha).unwrap_or(0)
    });
    pixels
}

/// Computes a color sample from its old value, the pixel's alpha, and the maximum of a sample.
type ColorMap = fn(u32, u32, u32) -> u32;

/// Changes the color samples of all pixels that are not opaque.
fn map_colors(pixels: &mut DynamicImage, map: ColorMap) {
    if let Some(samples) = pixels.as_mut_rgba8() {
        map_samples(samples, 4, u8::MAX, map);
    } else if let Some(samples) = pixels.as_mut_luma_alpha8() {
        map_samples(samples, 2, u8::MAX, map);
    } else if let Some(samples) = pixels.as_mut_rgba16() {
        map_samples(samples, 4, u16::MAX, map);
    } else if let Some(samples) = pixels.as_mut_luma_alpha16() {
        map_samples(samples, 2, u16::MAX, map);
    }
}

fn map_samples<S>(samples: &mut [S], n_channels: usize, max: S, map: ColorMap)
where
    S: Copy + PartialEq + Into<u32> + TryFrom<u32>,
{
    for pixel in samples.chunks_exact_mut(n_channels) {
        if let [colors @ .., alpha] = pixel
            && *alpha != max
        {
            for color in colors {
                let mapped = map((*color).into(), (*alpha).into(), max.into());
                *color = S::try_from(mapped).unwrap_or(max);
            }
        }
    }
}
