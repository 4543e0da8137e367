//! `journeyctl image …`

use std::path::PathBuf;

use clap::Subcommand;

/// The image commands.
#[derive(Debug, Subcommand)]
#[command(after_help = "Examples:
  journeyctl image upload logo.png
  journeyctl image list")]
pub enum ImageCommand {
    /// Upload an image and print its permanent URL.
    #[command(after_help = "Examples:
  journeyctl image upload logo.png")]
    Upload {
        /// PNG, JPEG, GIF or WebP file; a large photo is scaled down.
        file: PathBuf,
    },
    /// List the images, newest first.
    #[command(after_help = "Examples:
  journeyctl image list")]
    List,
}
