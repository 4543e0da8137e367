//! Compiles the `.proto` files below `proto/` without protoc.

mod options;
mod stubs;
mod tables;

use std::error::Error;
use std::path::{Path, PathBuf};

use prost::Message as _;

/// Packages that are not part of the public API.
const INTERNAL: [&str; 2] = ["journey.durable.v1", "journey.internal.v1"];

/// The files that define the method options. Only this script reads them.
const OPTION_FILES: [&str; 2] = [
    "journey/v1/options.proto",
    "google/protobuf/descriptor.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    let manifest = std::env::var_os("CARGO_MANIFEST_DIR").ok_or("no manifest directory")?;
    let root = Path::new(&manifest).join("../../proto");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").ok_or("no output directory")?);
    let mut files = Vec::new();
    // `proto/clients` is excluded: its tools install third-party `.proto` files.
    let directory = root.join("journey");
    println!("cargo:rerun-if-changed={}", directory.display());
    collect(&directory, &mut files)?;
    files.sort();
    let mut compiler = protox::Compiler::new([&root])?;
    compiler.include_source_info(true).include_imports(true);
    compiler.open_files(&files)?;

    let rpcs = options::read(&compiler.descriptor_pool())?;
    std::fs::write(out.join("methods.rs"), tables::generate(&rpcs))?;

    let mut descriptors = compiler.file_descriptor_set();
    let is_api = |name: &str| !OPTION_FILES.contains(&name);
    descriptors.file.retain(|file| is_api(file.name()));
    for file in &mut descriptors.file {
        file.dependency.retain(|name| is_api(name));
    }
    // Server reflection lists only the public services.
    let mut public = descriptors.clone();
    public
        .file
        .retain(|file| !INTERNAL.contains(&file.package()));
    let bytes = public.encode_to_vec();
    std::fs::write(out.join("descriptors.bin"), &bytes)?;
    prost_build::Config::new()
        .service_generator(Box::new(stubs::Generator::new(rpcs)))
        .format(false)
        .bytes(["."])
        .boxed(".journey.durable.v1.RelayBody.kind.merge")
        .boxed(".journey.durable.v1.RelayBody.kind.returned")
        .boxed(".journey.durable.v1.RelayBody.kind.imported_share")
        .btree_map(["."])
        .compile_well_known_types()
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
