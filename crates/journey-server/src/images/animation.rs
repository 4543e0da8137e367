//! Converts an animated WebP or PNG to a GIF, which is the animation format of mail clients.

use std::cell::RefCell;
use std::io::{self, Cursor, Write};

use image::codecs::gif::{GifEncoder, Repeat};
use image::codecs::png::PngDecoder;
use image::codecs::webp::WebPDecoder;
use image::metadata::LoopCount;
use image::{
    AnimationDecoder, Delay, DynamicImage, Frame, Frames, ImageError, ImageFormat, Limits,
};

use super::footprint::Size;
use crate::limits::{ANIMATION_PIXELS_MAX, IMAGE_SIZE_BYTES_MAX};

/// The speed of the color quantizer, from 1 to 30. Its authors recommend this value.
const QUANTIZER_SPEED: i32 = 10;

/// Whether the file is an animated WebP or PNG.
pub(super) fn is_animated(
    file: &[u8],
    format: ImageFormat,
    limits: Limits,
) -> Result<bool, ImageError> {
    if format == ImageFormat::Png {
        return PngDecoder::with_limits(Cursor::new(file), limits)?.is_apng();
    }
    Ok(format == ImageFormat::WebP && WebPDecoder::new(Cursor::new(file))?.has_animation())
}

/// Converts one frame at a time with `convert`, and returns the GIF with its size. Returns `None` if
/// the animation exceeds a limit.
pub(super) fn to_gif(
    file: &[u8],
    format: ImageFormat,
    convert: impl Fn(DynamicImage) -> DynamicImage,
) -> Result<Option<(Vec<u8>, Size)>, ImageError> {
    let (loop_count, frames) = decode(file, format)?;
    let gif = RefCell::new(Vec::new());
    let mut encoder = GifEncoder::new_with_speed(SharedBuffer(&gif), QUANTIZER_SPEED);
    // A GIF counts the repetitions after the first run.
    match loop_count {
        LoopCount::Infinite => encoder.set_repeat(Repeat::Infinite)?,
        LoopCount::Finite(n_runs) if n_runs.get() > 1 => {
            let n_repetitions = u16::try_from(n_runs.get() - 1).unwrap_or(u16::MAX);
            encoder.set_repeat(Repeat::Finite(n_repetitions))?;
        }
        LoopCount::Finite(_) => {}
    }
    let (mut size, mut n_decoded_pixels) = (None, 0);
    for frame in frames {
        let frame = frame?;
        n_decoded_pixels += frame.buffer().pixels().len() as u64;
        if n_decoded_pixels > ANIMATION_PIXELS_MAX {
            return Ok(None);
        }
        let delay = gif_delay(frame.delay());
        let mut pixels = convert(frame.into_buffer().into()).into_rgba8();
        // A pixel of a GIF is either opaque or invisible.
        for pixel in pixels.pixels_mut().filter(|pixel| pixel[3] < 128) {
            pixel.0 = [0; 4];
        }
        let (width, height) = pixels.dimensions();
        size = Some(Size { width, height });
        encoder.encode_frame(Frame::from_parts(pixels, 0, 0, delay))?;
        // The trailer adds one byte.
        if gif.borrow().len() >= IMAGE_SIZE_BYTES_MAX {
            return Ok(None);
        }
    }
    drop(encoder);
    let size = size.ok_or_else(|| io::Error::other("the animation has no frames"))?;
    Ok(Some((gif.into_inner(), size)))
}

fn decode(file: &[u8], format: ImageFormat) -> Result<(LoopCount, Frames<'_>), ImageError> {
    if format == ImageFormat::Png {
        let decoder = PngDecoder::with_limits(Cursor::new(file), Limits::default())?.apng()?;
        return Ok((decoder.loop_count(), decoder.into_frames()));
    }
    let decoder = WebPDecoder::new(Cursor::new(file))?;
    Ok((decoder.loop_count(), decoder.into_frames()))
}

/// A GIF counts in steps of 10 ms. Browsers show a frame of 10 ms or less for 100 ms, in any format.
fn gif_delay(delay: Delay) -> Delay {
    let (numerator, denominator) = delay.numer_denom_ms();
    let delay_ms = match numerator / denominator {
        delay_ms @ 0..=10 => delay_ms,
        delay_ms => (delay_ms.saturating_add(5) / 10 * 10).max(20),
    };
    Delay::from_numer_denom_ms(delay_ms, 1)
}

/// A buffer whose size can be read while an encoder writes to it.
struct SharedBuffer<'b>(&'b RefCell<Vec<u8>>);

impl Write for SharedBuffer<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.borrow_mut().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
