//! The checks and the scaling of uploaded images.

use std::io::Cursor;

use image::codecs::gif::{GifDecoder, GifEncoder};
use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::PngEncoder;
use image::codecs::webp::WebPEncoder;
use image::metadata::LoopCount;
use image::{
    AnimationDecoder as _, DynamicImage, Frame, GrayImage, ImageEncoder, ImageFormat, Luma, Rgb,
    RgbImage, Rgba, RgbaImage,
};
use journey_node::images::metadata::{self, strip_png};
use moxcms::ColorProfile;
use rand::{Rng as _, SeedableRng as _};

use super::footprint::{Scaling, Size};
use super::*;
use crate::limits::{IMAGE_SIZE_BYTES_MAX, IMAGE_UPLOAD_SIZE_BYTES_MAX};

/// EXIF data that asks for a clockwise quarter turn, followed by a text.
const EXIF: &[u8] = b"II*\0\x08\0\0\0\x01\0\x12\x01\x03\0\x01\0\0\0\x06\0\0\0\0\0\0\0home";

fn prepare(file: &[u8]) -> Result<Prepared, String> {
    prepare::prepare(file, Scaling::Sharp)
}

fn file_of(pixels: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    pixels.into().write_to(&mut file, format).unwrap();
    file.into_inner()
}

fn noise(side: u32) -> DynamicImage {
    let mut pixels = RgbaImage::new(side, side);
    rand::rngs::SmallRng::seed_from_u64(1).fill_bytes(&mut pixels);
    pixels.into()
}

/// Also checks that the stored file has the reported size.
fn summary(file: &[u8]) -> (&'static str, u32, u32) {
    let it = prepare(file).unwrap();
    let stored = image::load_from_memory(&it.file).unwrap();
    assert_eq!((stored.width(), stored.height()), (it.width, it.height));
    assert!(it.file.len() <= IMAGE_SIZE_BYTES_MAX);
    (it.extension, it.width, it.height)
}

#[test]
fn small_pngs_and_animations_are_unchanged() {
    let mut gif = Vec::new();
    let frames = [0, 255].map(|red| RgbaImage::from_pixel(4, 2, Rgba([red, 0, 0, 255])));
    let encoded = GifEncoder::new(&mut gif).encode_frames(frames.map(Frame::new));
    encoded.unwrap();
    for file in [gif, file_of(RgbaImage::new(1_500, 2), ImageFormat::Png)] {
        assert_eq!(prepare(&file).unwrap().file, file);
    }
}

#[test]
fn large_images_are_scaled_down_and_keep_their_transparency() {
    let jpeg = |width, height| file_of(RgbImage::new(width, height), ImageFormat::Jpeg);
    assert_eq!(summary(&jpeg(3_000, 50)), ("jpg", 1_200, 20));
    assert_eq!(summary(&jpeg(1, 9_000)), ("jpg", 1, 9_000));
    assert_eq!(summary(&jpeg(30, 20)), ("jpg", 30, 20));
    let photo = file_of(noise(320).to_rgb8(), ImageFormat::Png);
    assert_eq!(summary(&photo), ("jpg", 320, 320));
    let transparent = file_of(noise(1_000).crop_imm(0, 0, 1_000, 400), ImageFormat::Png);
    assert_eq!(summary(&transparent), ("png", 750, 300));
    let webp = file_of(noise(8), ImageFormat::WebP);
    assert_eq!(summary(&webp), ("png", 8, 8));
}

#[test]
fn an_image_is_not_narrowed_below_the_width_of_an_email() {
    let tall = file_of(RgbImage::new(40, 6_000), ImageFormat::Jpeg);
    assert_eq!(summary(&tall), ("jpg", 40, 6_000));
    let transparent = file_of(noise(700).crop_imm(0, 0, 600, 700), ImageFormat::Png);
    let error = prepare(&transparent).unwrap_err();
    assert!(error.contains("several shorter images"), "{error}");
}

#[test]
fn the_edges_of_a_transparent_logo_keep_their_color() {
    // White stripes between invisible black pixels.
    let stripes = RgbaImage::from_fn(3_000, 10, |x, _| Rgba([if x % 7 < 3 { 255 } else { 0 }; 4]));
    let stripes = DynamicImage::from(stripes);
    let bounds = Size {
        width: 1_200,
        height: 1_200,
    };
    let variants: [DynamicImage; 4] = [
        stripes.to_luma_alpha8().into(),
        stripes.to_luma_alpha16().into(),
        stripes.to_rgba16().into(),
        stripes,
    ];
    for pixels in variants {
        for scaling in [Scaling::Sharp, Scaling::Averaging] {
            let scaled = scale::scale_down(pixels.clone(), bounds, scaling).into_rgba8();
            assert!(scaled.pixels().any(|pixel| (1..255).contains(&pixel[3])));
            let mut visible = scaled.pixels().filter(|pixel| pixel[3] > 0);
            assert!(visible.all(|pixel| pixel.0[..3] == [255; 3]));
        }
    }
}

/// A PNG, a JPEG and a WebP of one color.
fn files_with_profile(pixels: &DynamicImage, profile: &[u8]) -> [Vec<u8>; 3] {
    fn write(mut encoder: impl ImageEncoder, pixels: &DynamicImage, profile: &[u8]) {
        encoder.set_icc_profile(profile.to_vec()).unwrap();
        pixels.write_with_encoder(encoder).unwrap();
    }
    let (mut png, mut jpeg, mut webp) = (Vec::new(), Vec::new(), Vec::new());
    write(PngEncoder::new(&mut png), pixels, profile);
    write(JpegEncoder::new(&mut jpeg), pixels, profile);
    write(WebPEncoder::new_lossless(&mut webp), pixels, profile);
    [png, jpeg, webp]
}

#[test]
fn colors_are_converted_to_srgb() {
    let green = DynamicImage::from(RgbImage::from_pixel(8, 8, Rgb([60, 170, 90])));
    let gray = DynamicImage::from(GrayImage::from_pixel(8, 8, Luma([128])));
    for (pixels, profile, expected) in [
        (&green, ColorProfile::new_display_p3(), [0, 173, 79]),
        (&gray, ColorProfile::new_gray_with_gamma(1.0), [188; 3]),
    ] {
        for file in files_with_profile(pixels, &profile.encode().unwrap()) {
            let stored = image::load_from_memory(&prepare(&file).unwrap().file).unwrap();
            let color = stored.to_rgb8()[(0, 0)].0;
            let is_close = |channel: usize| color[channel].abs_diff(expected[channel]) <= 4;
            assert!((0..3).all(is_close), "{color:?}");
        }
    }
}

#[test]
fn a_png_with_an_srgb_or_a_damaged_profile_keeps_its_pixels() {
    let wide = DynamicImage::from(RgbImage::from_pixel(1_500, 2, Rgb([60, 170, 90])));
    for profile in [ColorProfile::new_srgb().encode().unwrap(), b"home".to_vec()] {
        let [png, ..] = files_with_profile(&wide, &profile);
        let plain = file_of(wide.clone(), ImageFormat::Png);
        assert_eq!(prepare(&png).unwrap().file, plain);
        // An image that moves to the file store is not converted.
        assert_eq!(strip_png(&png, metadata::ColorProfile::Keep), Some(png));
    }
}

/// A WebP that shows each frame for 16 ms, and plays three times.
fn animated_webp(frames: &[RgbaImage]) -> Vec<u8> {
    let chunk = |name: &[u8], parts: &[&[u8]]| {
        let data = parts.concat();
        let size = u32::try_from(data.len()).unwrap().to_le_bytes();
        [name, &size, &data].concat()
    };
    let [width, height] = [frames[0].width(), frames[0].height()].map(|it| (it - 1).to_le_bytes());
    let size = [&width[..3], &height[..3]].concat();
    let mut chunks = chunk(b"VP8X", &[&[0x12, 0, 0, 0], &size]);
    chunks.extend(chunk(b"ANIM", &[&[0, 0, 0, 0, 3, 0]]));
    for frame in frames {
        let still = file_of(frame.clone(), ImageFormat::WebP);
        chunks.extend(chunk(
            b"ANMF",
            &[&[0; 6], &size, &[16, 0, 0, 2], &still[12..]],
        ));
    }
    chunk(b"RIFF", &[b"WEBP", &chunks])
}

#[test]
fn an_animated_webp_becomes_a_gif() {
    let colors = [[0, 0, 0, 0], [255, 0, 0, 255], [0, 0, 255, 255]];
    let frames = colors.map(|color| RgbaImage::from_pixel(2_400, 4, Rgba(color)));
    let webp = animated_webp(&frames);
    assert_eq!(summary(&webp), ("gif", 1_200, 2));
    let gif = GifDecoder::new(Cursor::new(prepare(&webp).unwrap().file)).unwrap();
    assert!(matches!(gif.loop_count(), LoopCount::Finite(n) if n.get() == 2));
    let frames = gif.into_frames().collect_frames().unwrap();
    let shown: Vec<_> = frames.iter().map(|it| it.buffer()[(0, 0)].0).collect();
    assert_eq!(shown, colors);
    assert_eq!(frames[0].delay().numer_denom_ms(), (20, 1));
}

fn animated_png(frames: &[RgbaImage]) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, frames[0].width(), frames[0].height());
    encoder.set_color(png::ColorType::Rgba);
    encoder.set_compression(png::Compression::NoCompression);
    let n_frames = u32::try_from(frames.len()).unwrap();
    encoder.set_animated(n_frames, 0).unwrap();
    let mut writer = encoder.write_header().unwrap();
    for frame in frames {
        writer.write_image_data(frame).unwrap();
    }
    writer.finish().unwrap();
    file
}

#[test]
fn an_animated_png_stays_animated() {
    let frames = [0, 100, 200].map(|red| RgbaImage::from_pixel(400, 400, Rgba([red, 0, 0, 255])));
    let medium = animated_png(&frames[..2]);
    assert!(prepare(&medium).unwrap().file == medium);
    let large = prepare(&animated_png(&frames)).unwrap().file;
    let gif = GifDecoder::new(Cursor::new(large)).unwrap();
    assert_eq!(gif.into_frames().count(), 3);
}

#[test]
fn an_animation_that_does_not_fit_is_rejected() {
    // With 256 colors, the frames need no quantization.
    let gray = noise(600).into_rgba8();
    let frame = RgbaImage::from_fn(600, 600, |x, y| Rgba([gray[(x, y)][0], 0, 0, 255]));
    let error = prepare(&animated_png(&vec![frame; 4])).unwrap_err();
    assert!(error.contains("use fewer frames"), "{error}");
}

#[test]
fn photos_are_turned_upright_and_lose_their_metadata() {
    fn write(mut encoder: impl ImageEncoder) {
        let halves = RgbImage::from_fn(32, 16, |x, _| Rgb([if x < 16 { 255 } else { 0 }; 3]));
        encoder.set_exif_metadata(EXIF.to_vec()).unwrap();
        halves.write_with_encoder(encoder).unwrap();
    }
    let (mut jpeg, mut png, mut webp) = (Vec::new(), Vec::new(), Vec::new());
    write(WebPEncoder::new_lossless(&mut webp));
    write(JpegEncoder::new(&mut jpeg));
    write(PngEncoder::new(&mut png));
    let has_text = |file: &[u8]| file.windows(4).any(|it| it == b"home");
    for file in [jpeg, png, webp] {
        let stored = prepare(&file).unwrap().file;
        assert!(has_text(&file) && !has_text(&stored));
        let pixels = image::load_from_memory(&stored).unwrap().to_luma8();
        assert_eq!(pixels.dimensions(), (16, 32));
        assert!(pixels[(8, 4)][0] > 200 && pixels[(8, 28)][0] < 50);
    }
}

#[test]
fn files_that_are_not_re_encoded_lose_their_metadata() {
    let png = file_of(noise(8), ImageFormat::Png);
    let chunks: [&[u8]; 3] = [
        b"\x00\x00\x00\x0dtEXtLocation\0home\xcf\x3c\xcb\xfb",
        b"\x00\x00\x00\x1aiTXtXML:com.adobe.xmp\0\0\0\0\0home\xf5\x57\xff\x98",
        b"\x00\x00\x00\x04prVthome\x34\x92\xf1\xd2",
    ];
    // After the header, and between the pixels and the end.
    for offset in [33, png.len() - 12] {
        let (before, after) = png.split_at(offset);
        let file = [before, chunks.concat().as_slice(), after, b"home"].concat();
        assert_eq!(prepare(&file).unwrap().file, png);
    }

    let gif = file_of(RgbaImage::new(4, 2), ImageFormat::Gif);
    let frames = &gif[..gif.len() - 1];
    let looping: &[u8] = b"\x21\xff\x0bNETSCAPE2.0\x03\x01\0\0\0";
    let comment: &[u8] = b"\x21\xfe\x04home\0";
    let xmp: &[u8] = b"\x21\xff\x0bXMP DataXMP\x04home\0";
    let file = [frames, comment, looping, xmp, b";home"].concat();
    assert_eq!(
        prepare(&file).unwrap().file,
        [frames, looping, b";"].concat()
    );
}

#[test]
fn unsupported_damaged_and_oversized_files_are_rejected() {
    let png = file_of(noise(16), ImageFormat::Png);
    let padded = |start: &[u8], size: usize| [start, &vec![0; size]].concat();
    // A GIF of 10,000 by 10,000 pixels, whose only frame has one pixel.
    let mut bomb = file_of(RgbaImage::new(1, 1), ImageFormat::Gif);
    bomb[6..10].copy_from_slice(&[0x10, 0x27, 0x10, 0x27]);
    for (file, reason) in [
        (Vec::new(), "not a PNG"),
        (b"<html><script>".to_vec(), "not a PNG"),
        (b"BM, a bitmap".to_vec(), "not a PNG"),
        (b"<?xml version='1.0'?><svg/>".to_vec(), "SVG is not"),
        (png[..200].to_vec(), "is damaged"),
        (b"GIF89a<script>".to_vec(), "is damaged"),
        (padded(&png, IMAGE_UPLOAD_SIZE_BYTES_MAX), "than 15 MiB"),
        (padded(b"GIF89a", IMAGE_SIZE_BYTES_MAX), "than 1400 KiB"),
        (bomb, "52 megapixels"),
    ] {
        let error = prepare(&file).unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}

#[tokio::test]
async fn an_image_is_decoded_only_within_the_memory_budget() {
    let pool = journey_transport::MemoryPool::new(4 << 20, None);
    let upload = async |width, height| {
        let file = file_of(RgbImage::new(width, height), ImageFormat::Jpeg);
        prepare_within(pool.reservation(), &file.into()).await
    };
    // The sharp filter would exceed the budget.
    let averaged = upload(2_400, 200).await.unwrap();
    assert_eq!((averaged.width, averaged.height), (1_200, 100));
    let error = upload(1_200, 400).await.unwrap_err().to_string();
    assert!(error.contains("raise `limits.memory` to"), "{error}");
}

#[test]
fn a_rejected_name_gets_the_cause_and_the_fix() {
    assert_eq!(check_name(&"a".repeat(255)), Ok(()));
    let long = "a".repeat(256);
    for (name, cause) in [
        ("a\nb.png", "line break"),
        ("", "has 0 bytes"),
        (long.as_str(), "has 256 bytes"),
    ] {
        let error = check_name(name).unwrap_err();
        assert!(
            error.contains(cause) && error.ends_with("rename the file"),
            "{error}"
        );
    }
}
