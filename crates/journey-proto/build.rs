//! Compiles the `.proto` files below `proto/` without protoc.

use std::path::{Path, PathBuf};

use prost::Message as _;

/// Packages that are no part of the API.
const INTERNAL: [&str; 2] = ["journey.durable.v1", "journey.internal.v1"];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let manifest =
        PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").ok_or("no manifest folder")?);
    let root = manifest.join("../../proto");
    let mut files = Vec::new();
    // `proto/clients` is excluded: its tools install third-party `.proto` files.
    let directory = root.join("journey");
    println!("cargo:rerun-if-changed={}", directory.display());
    collect(&directory, &mut files)?;
    files.sort();
    let descriptors = protox::compile(&files, [&root])?;
    // Who asks a node for its services hears of the public ones only.
    let mut public = descriptors.clone();
    public
        .file
        .retain(|file| !INTERNAL.contains(&file.package()));
    let bytes = public.encode_to_vec();
    let out = PathBuf::from(std::env::var_os("OUT_DIR").ok_or("no output folder")?);
    std::fs::write(out.join("descriptors.bin"), &bytes)?;
    tonic_prost_build::configure()
        .bytes(".")
        .boxed(".journey.durable.v1.RelayBody.kind.merge")
        .boxed(".journey.durable.v1.RelayBody.kind.returned")
        .boxed(".journey.durable.v1.RelayBody.kind.imported_share")
        .btree_map(".")
        .compile_well_known_types(true)
        .extern_path(".google.protobuf", "::pbjson_types")
        .compile_fds(descriptors)?;
    // JSON forms are for the public API; the durable format has none.
    pbjson_build::Builder::new()
        .register_descriptors(&bytes)?
        .btree_map(["."])
        .build(&[".journey.v1"])?;
    Ok(())
}

fn collect(directory: &Path, files: &mut Vec<PathBuf>) -> std::io::Result<()> {
    for entry in std::fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            collect(&path, files)?;
        } else if path
            .extension()
            .is_some_and(|extension| extension == "proto")
        {
            files.push(path);
        }
    }
    Ok(())
}
