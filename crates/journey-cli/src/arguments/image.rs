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
    /// Delete an image permanently, unless a document uses it.
    #[command(after_help = "Examples:
  journeyctl image delete logo.png")]
    Delete {
        /// Name, id or URL of the image.
        image: String,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
        /// Delete the image even if a published document or a draft uses it.
        #[arg(long)]
        force: bool,
    },
}
