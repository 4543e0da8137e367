//! Checks an uploaded file, and converts it to a file that is suitable for email.

use std::io::Cursor;

use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::{CompressionType, FilterType as PngFilter, PngEncoder};
use image::metadata::Orientation;
use image::{DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, Limits};
use journey_node::error::{ServerError, internal};
use journey_node::images::metadata::{ColorProfile, strip_gif, strip_png};
use journey_transport::MemoryReservation;
use tonic::codegen::Bytes;

use super::animation;
use super::color::SrgbConversion;
use super::footprint::{Header, Scaling, Size};
use super::scale::scale_down;
use crate::limits::{
    ANIMATION_PIXELS_MAX, EMAIL_WIDTH, IMAGE_DECODED_SIZE_BYTES_MAX, IMAGE_HEIGHT_MAX,
    IMAGE_SIZE_BYTES_MAX, IMAGE_UPLOAD_SIZE_BYTES_MAX, IMAGE_WIDTH_MAX,
    PNG_METADATA_SIZE_BYTES_MAX, SMALL_PNG_SIZE_BYTES_MAX,
};

const JPEG_QUALITY: u8 = 85;
/// For a JPEG that is too large at the width of an email.
const JPEG_QUALITY_LOW: u8 = 60;

/// The file to store.
#[derive(Debug)]
pub(super) struct Prepared {
    pub(super) file: Vec<u8>,
    pub(super) extension: &'static str,
    pub(super) width: u32,
    pub(super) height: u32,
}

/// Grows the call's reservation to the image's peak memory, and then prepares the file.
pub(super) async fn prepare_within(
    memory: MemoryReservation,
    file: &Bytes,
) -> Result<Prepared, ServerError> {
    let header = on_thread(&memory, file, |file| {
        let opened = open(file, format_of(file)?).map_err(|error| describe(&error))?;
        Ok(opened.header)
    });
    let header = header.await?;
    let scaling = if header.peak_bytes(file, Scaling::Sharp) <= memory.pool().capacity_bytes() {
        Scaling::Sharp
    } else {
        Scaling::Averaging
    };
    memory.grow_to(header.peak_bytes(file, scaling)).await?;
    on_thread(&memory, file, move |file| prepare(file, scaling)).await
}

/// The thread holds the reservation, because it continues if the caller disconnects.
async fn on_thread<T: Send + 'static>(
    memory: &MemoryReservation,
    file: &Bytes,
    work: impl FnOnce(&[u8]) -> Result<T, String> + Send + 'static,
) -> Result<T, ServerError> {
    let (memory, file) = (memory.clone(), file.clone());
    let result = tokio::task::spawn_blocking(move || {
        let _memory = memory;
        work(&file)
    });
    let result = result.await.map_err(internal)?;
    result.map_err(|reason| ServerError::invalid("content", reason))
}

/// Returns the file to store, or the reason why the upload is rejected. Can take seconds.
pub(super) fn prepare(file: &[u8], scaling: Scaling) -> Result<Prepared, String> {
    let format = format_of(file)?;
    let Opened {
        mut decoder,
        header,
        orientation,
    } = open(file, format).map_err(|error| describe(&error))?;
    let profile = decoder.icc_profile().ok().flatten();
    let conversion = Conversion {
        scaling,
        orientation,
        to_srgb: profile.and_then(|profile| SrgbConversion::from_icc(&profile)),
    };
    let pixels = DynamicImage::from_decoder(decoder).map_err(|error| describe(&error))?;
    if format == ImageFormat::Gif {
        let stripped = strip_gif(file).ok_or("the GIF is damaged; export it again")?;
        return Ok(Prepared::of(&pixels, stripped, "gif"));
    }
    let is_png = format == ImageFormat::Png;
    let kept_size_bytes_max = if header.is_animated {
        IMAGE_SIZE_BYTES_MAX
    } else {
        SMALL_PNG_SIZE_BYTES_MAX
    };
    let is_kept = is_png && file.len() <= kept_size_bytes_max && !conversion.is_needed();
    if is_kept && let Some(stripped) = strip_png(file, ColorProfile::Remove) {
        return Ok(Prepared::of(&pixels, stripped, "png"));
    }
    if header.is_animated {
        drop(pixels);
        return prepare_animation(file, format, &conversion);
    }
    prepare_still(conversion.apply(pixels, IMAGE_WIDTH_MAX), is_png, scaling)
}

/// The changes that make pixels look right without the metadata of their file.
struct Conversion {
    scaling: Scaling,
    orientation: Orientation,
    to_srgb: Option<SrgbConversion>,
}

impl Conversion {
    fn is_needed(&self) -> bool {
        self.orientation != Orientation::NoTransforms || self.to_srgb.is_some()
    }

    /// Scales first, because the other steps copy all pixels.
    fn apply(&self, pixels: DynamicImage, width_max: u32) -> DynamicImage {
        let bounds = bounds_before(self.orientation, width_max);
        let mut pixels = scale_down(pixels, bounds, self.scaling);
        pixels.apply_orientation(self.orientation);
        let Some(to_srgb) = &self.to_srgb else {
            return pixels;
        };
        let mut pixels = pixels.into_rgba8();
        to_srgb.apply(&mut pixels);
        pixels.into()
    }
}

/// Scales the image down until its file is small enough, but not below the width of an email.
fn prepare_still(
    mut pixels: DynamicImage,
    was_png: bool,
    scaling: Scaling,
) -> Result<Prepared, String> {
    let mut quality = JPEG_QUALITY;
    loop {
        let encoded = encode(&pixels, was_png, quality).map_err(|error| describe(&error))?;
        if encoded.file.len() <= IMAGE_SIZE_BYTES_MAX {
            return Ok(encoded);
        }
        if encoded.width > EMAIL_WIDTH {
            let width = (encoded.width * 3 / 4).max(EMAIL_WIDTH);
            pixels = scale_down(
                pixels,
                bounds_before(Orientation::NoTransforms, width),
                scaling,
            );
        } else if encoded.extension == "jpg" && quality == JPEG_QUALITY {
            quality = JPEG_QUALITY_LOW;
        } else {
            return Err(format!(
                "the image is larger than {} KiB even at the width of an email; cut it into \
                 several shorter images",
                IMAGE_SIZE_BYTES_MAX >> 10
            ));
        }
    }
}

fn prepare_animation(
    file: &[u8],
    format: ImageFormat,
    conversion: &Conversion,
) -> Result<Prepared, String> {
    for width_max in [IMAGE_WIDTH_MAX, EMAIL_WIDTH] {
        let gif = animation::to_gif(file, format, |frame| conversion.apply(frame, width_max));
        if let Some((file, Size { width, height })) = gif.map_err(|error| describe(&error))? {
            return Ok(Prepared {
                file,
                extension: "gif",
                width,
                height,
            });
        }
    }
    Err(format!(
        "the animation has more than {} megapixels in all frames, or is larger than {} KiB as a \
         GIF; use fewer frames or a smaller size",
        ANIMATION_PIXELS_MAX / 1_000_000,
        IMAGE_SIZE_BYTES_MAX >> 10
    ))
}

impl Prepared {
    fn of(pixels: &DynamicImage, file: Vec<u8>, extension: &'static str) -> Self {
        Self {
            file,
            extension,
            width: pixels.width(),
            height: pixels.height(),
        }
    }
}

fn format_of(file: &[u8]) -> Result<ImageFormat, String> {
    if file.len() > IMAGE_UPLOAD_SIZE_BYTES_MAX {
        let size_mib = IMAGE_UPLOAD_SIZE_BYTES_MAX >> 20;
        return Err(format!(
            "the file is larger than {size_mib} MiB; export a smaller image"
        ));
    }
    match image::guess_format(file) {
        Ok(ImageFormat::Gif) if file.len() > IMAGE_SIZE_BYTES_MAX => Err(format!(
            "the GIF is larger than {} KiB; use fewer frames or a smaller size",
            IMAGE_SIZE_BYTES_MAX >> 10
        )),
        Ok(format) if format.reading_enabled() => Ok(format),
        _ if file.windows(4).take(4_096).any(|it| it == b"<svg") => Err(
            "SVG is not supported, because it can contain scripts and many mail clients do not \
             show it; export the image as PNG"
                .to_owned(),
        ),
        _ => Err(
            "the file is not a PNG, JPEG, GIF or WebP image; export it as PNG or JPEG".to_owned(),
        ),
    }
}

/// An image whose header has been read.
struct Opened<'f> {
    decoder: Box<dyn ImageDecoder + 'f>,
    header: Header,
    orientation: Orientation,
}

fn open(file: &[u8], format: ImageFormat) -> Result<Opened<'_>, ImageError> {
    let mut limits = Limits::default();
    limits.max_alloc = Some(IMAGE_DECODED_SIZE_BYTES_MAX);
    let mut decoder_limits = limits.clone();
    if format == ImageFormat::Png {
        decoder_limits.max_alloc = Some(2 * file.len() as u64 + PNG_METADATA_SIZE_BYTES_MAX);
    }
    let mut reader = ImageReader::with_format(Cursor::new(file), format);
    reader.limits(decoder_limits.clone());
    let mut decoder = reader.into_decoder()?;
    let (width, height) = decoder.dimensions();
    let size = Size { width, height };
    // At four bytes per pixel, the memory limit is also the pixel limit.
    limits.reserve(decoder.total_bytes().max(size.n_pixels().saturating_mul(4)))?;
    let orientation = decoder.orientation()?;
    let header = Header {
        format,
        size,
        bytes_per_pixel: decoder.color_type().bytes_per_pixel().into(),
        is_animated: animation::is_animated(file, format, decoder_limits)?,
        bounds: bounds_before(orientation, IMAGE_WIDTH_MAX),
    };
    Ok(Opened {
        decoder: Box::new(decoder),
        header,
        orientation,
    })
}

/// The largest size of an image that has yet to be turned upright.
const fn bounds_before(orientation: Orientation, width_max: u32) -> Size {
    let is_sideways = matches!(
        orientation,
        Orientation::Rotate90
            | Orientation::Rotate270
            | Orientation::Rotate90FlipH
            | Orientation::Rotate270FlipH
    );
    let (width, height) = if is_sideways {
        (IMAGE_HEIGHT_MAX, width_max)
    } else {
        (width_max, IMAGE_HEIGHT_MAX)
    };
    Size { width, height }
}

/// Transparency needs PNG. Graphics stay PNG while they are small, and photos become JPEG.
fn encode(pixels: &DynamicImage, was_png: bool, jpeg_quality: u8) -> Result<Prepared, ImageError> {
    let is_transparent = pixels.has_alpha() && pixels.to_rgba8().pixels().any(|it| it[3] < u8::MAX);
    let pixels = if is_transparent {
        DynamicImage::from(pixels.to_rgba8())
    } else {
        DynamicImage::from(pixels.to_rgb8())
    };
    let mut file = Vec::new();
    if is_transparent || was_png {
        let png =
            PngEncoder::new_with_quality(&mut file, CompressionType::Default, PngFilter::Adaptive);
        pixels.write_with_encoder(png)?;
        if is_transparent || file.len() <= SMALL_PNG_SIZE_BYTES_MAX {
            return Ok(Prepared::of(&pixels, file, "png"));
        }
        file.clear();
    }
    pixels.write_with_encoder(JpegEncoder::new_with_quality(&mut file, jpeg_quality))?;
    Ok(Prepared::of(&pixels, file, "jpg"))
}

fn describe(error: &ImageError) -> String {
    if matches!(error, ImageError::Limits(_)) {
        let megapixels = IMAGE_DECODED_SIZE_BYTES_MAX / 4_000_000;
        format!(
            "the image is too large to decode; export it with 8 bits per channel and at most {megapixels} megapixels"
        )
    } else {
        format!("the image is damaged ({error}); export it again")
    }
}
