//! Compiles the helper that works on the volumes of pods and containers: `src/host/volumes/helper.c`.

#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "the interface of a build script")]

use std::error::Error;
use std::path::PathBuf;
use std::{env, fs};

const SOURCE: &str = "src/host/volumes/helper.c";

/// It runs in any image, so it has no C library. It must fit into a ConfigMap.
const FLAGS: [&str; 11] = [
    "-O2",
    "-static",
    "-nostdlib",
    "-ffreestanding",
    "-fno-stack-protector",
    "-fno-pie",
    "-no-pie",
    "-fno-lto",
    "-U_FORTIFY_SOURCE",
    "-g0",
    "-s",
];

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={SOURCE}");
    let program = PathBuf::from(env::var("OUT_DIR")?).join("helper");
    let is_known = ["x86_64", "aarch64"].contains(&env::var("CARGO_CFG_TARGET_ARCH")?.as_str());
    if !is_known || env::var("CARGO_CFG_TARGET_OS")? != "linux" {
        // A recovery in containers is then refused.
        return Ok(fs::write(program, [])?);
    }
    let mut compiler = cc::Build::new().pic(false).inherit_rustflags(false).try_get_compiler()?.to_command();
    let status = compiler.args(FLAGS).arg("-o").arg(program).args([SOURCE, "-lgcc"]).status()?;
    if status.success() { Ok(()) } else { Err(format!("{SOURCE} was not compiled").into()) }
}
