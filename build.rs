//! What every build needs, also one by `cargo install`, which reads no `.cargo/config.toml`.

#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "the interface of a build script")]

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=build.rs");
    let commit = read_packaged_commit().or_else(read_checked_out_commit);
    let commit = commit.as_deref().and_then(|commit| commit.get(..8)).unwrap_or("unknown commit");
    println!("cargo::rustc-env=QUORATE_VERSION={} ({commit})", env::var("CARGO_PKG_VERSION")?);
    seed_random_numbers_from_kernel()
}

/// `cargo package` writes this file.
fn read_packaged_commit() -> Option<String> {
    let text = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    Some(text.split_once("\"sha1\"")?.1.split('"').nth(1)?.to_owned())
}

fn read_checked_out_commit() -> Option<String> {
    // Unpacked sources may be inside the repository of something else.
    if !Path::new(".git").exists() {
        return None;
    }
    // Every commit and checkout appends to the log.
    for name in ["HEAD", "logs/HEAD"] {
        let path = run_git(&["rev-parse", "--git-path", name])?;
        if Path::new(&path).exists() {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    run_git(&["rev-parse", "HEAD"])
}

fn run_git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// By default aws-lc seeds its generator from CPU jitter, which takes 35-48 ms in each process: longer than a whole check. Its
/// switch for that is a variable of the build, which a manifest cannot set (https://github.com/aws/aws-lc-rs/issues/1140). It
/// also takes the kernel's getrandom on machines that can be cloned, and asks one function whether this is one. That function has
/// no other caller, and the linker replaces it. If aws-lc renames it, the program is only slower, and a test fails.
fn seed_random_numbers_from_kernel() -> Result<(), Box<dyn Error>> {
    // Such as `aws_lc_0_47_0_crypto`; its symbols have the same prefix.
    let library =
        env::vars().find(|(name, _)| name.starts_with("DEP_AWS_LC_RS_") && name.ends_with("_LIBCRYPTO"));
    let Some(prefix) = library.as_ref().and_then(|(_, library)| library.strip_suffix("crypto")) else {
        return Ok(());
    };
    if env::var("CARGO_CFG_TARGET_OS")? != "linux" {
        return Ok(());
    }
    let function = format!("{prefix}CRYPTO_get_vm_ube_supported");
    let source = PathBuf::from(env::var("OUT_DIR")?).join("kernel_seed.c");
    fs::write(&source, format!("int __wrap_{function}(void) {{ return 1; }}\n"))?;
    for object in cc::Build::new().file(source).try_compile_intermediates()? {
        println!("cargo::rustc-link-arg-bins={}", object.display());
    }
    println!("cargo::rustc-link-arg-bins=-Wl,--wrap={function}");
    Ok(())
}
