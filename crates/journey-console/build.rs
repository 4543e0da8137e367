//! Compresses the pages and images of the manual, and lists them for `src/manual/files.rs`.

use std::error::Error;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::DeflateEncoder;

fn main() -> Result<(), Box<dyn Error>> {
    let variable = |name: &'static str| std::env::var_os(name).ok_or(name);
    let manual = Path::new(&variable("CARGO_MANIFEST_DIR")?).join("../../docs");
    let out = PathBuf::from(variable("OUT_DIR")?);
    if variable("PROFILE")? == "debug" {
        // A debug build prefers the files of the checkout, so an edit of a page rebuilds nothing.
        println!("cargo:rustc-env=MANUAL_DIRECTORY={}", manual.display());
        println!("cargo:rerun-if-changed=build.rs");
    } else {
        println!("cargo:rerun-if-changed={}", manual.display());
    }
    let mut files = Vec::new();
    collect(&manual, &mut files)?;
    files.sort();
    let mut list = String::new();
    for (idx, file) in files.iter().enumerate() {
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::best());
        encoder.write_all(&std::fs::read(file)?)?;
        let compressed = out.join(format!("{idx}.deflate"));
        std::fs::write(&compressed, encoder.finish()?)?;
        let name = file.strip_prefix(&manual)?;
        writeln!(list, "({name:?}, include_bytes!({compressed:?})),")?;
    }
    Ok(std::fs::write(out.join("manual.rs"), format!("&[{list}]"))?)
}

fn collect(directory: &Path, files: &mut Vec<PathBuf>) -> std::io::Result<()> {
    for entry in std::fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            collect(&path, files)?;
        } else if path.extension().is_some_and(|it| it == "md" || it == "png") {
            files.push(path);
        }
    }
    Ok(())
}
