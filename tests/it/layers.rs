//! The house's order, held: a module uses only those above it in lib.rs, and the pure ones touch nothing outside.

use quorate::facts::BackendKind;
use std::fs;
use std::path::{Path, PathBuf};

/// Modules that take values and return values: no clock, no network, no files, no async.
const PURE: [&str; 17] = [
    "procfs",
    "copies",
    "explain",
    "logs",
    "profile",
    "start",
    "baseline",
    "facts",
    "value",
    "quorum",
    "policy",
    "finding",
    "checks",
    "guards",
    "membership",
    "report",
    "format",
];

/// What a pure module may not name.
const IMPURE: [&str; 9] = [
    "std::fs",
    "std::net",
    "std::process",
    "std::env",
    "tokio",
    "reqwest",
    "SystemTime",
    "Instant",
    "Timestamp::now",
];

/// Each crate uses only those before it.
const CRATES: [&str; 8] = [
    "crates/model/src",
    "crates/checks/src",
    "crates/files/src",
    "crates/reach/src",
    "crates/systems/src",
    "crates/backups/src",
    "crates/plans/src",
    "src",
];

fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Modules of all crates in the order in which they are declared, each with its folder.
fn modules() -> Vec<(&'static str, String)> {
    let declared = CRATES.map(|folder| {
        let text = fs::read_to_string(repository().join(folder).join("lib.rs")).expect("lib.rs is there");
        let names = text.lines().filter_map(|line| line.strip_prefix("pub mod ")?.strip_suffix(';'));
        names.map(|name| (folder, name.to_owned())).collect::<Vec<_>>()
    });
    declared.concat()
}

/// Every file of a module.
fn files(folder: &str, module: &str) -> Vec<PathBuf> {
    fn walk(dir: &Path, found: &mut Vec<PathBuf>) {
        for entry in fs::read_dir(dir).expect("a readable folder").flatten() {
            let path = entry.path();
            if path.is_dir() {
                walk(&path, found);
            } else if path.extension().is_some_and(|e| e == "rs") {
                found.push(path);
            }
        }
    }
    let mut found = Vec::new();
    let source = repository().join(folder);
    let single = source.join(format!("{module}.rs"));
    if single.exists() {
        found.push(single);
    }
    if source.join(module).exists() {
        walk(&source.join(module), &mut found);
    }
    found
}

/// Code lines with their numbers, without comments.
fn code(path: &Path) -> Vec<(usize, String)> {
    let text = fs::read_to_string(path).expect("a readable file");
    let lines =
        text.lines().enumerate().map(|(at, line)| (at + 1, line.split("//").next().unwrap_or("").to_owned()));
    lines.filter(|(_, line)| !line.trim().is_empty()).collect()
}

#[test]
fn a_module_uses_only_those_above_it() {
    let order = modules();
    let mut wrong = Vec::new();
    for (rank, (folder, module)) in order.iter().enumerate() {
        for file in files(folder, module) {
            for (number, line) in code(&file) {
                for used in line.split("crate::").skip(1) {
                    let name: String =
                        used.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
                    if order.iter().position(|(_, other)| *other == name).is_some_and(|used| used > rank) {
                        wrong.push(format!("{}:{number}: {module} may not use {name}", file.display()));
                    }
                }
            }
        }
    }
    assert!(order.len() > 8, "lib.rs declares its modules as `pub mod name;`");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn pure_modules_touch_nothing_outside() {
    let mut wrong = Vec::new();
    for (folder, module) in modules().iter().filter(|(_, module)| PURE.contains(&module.as_str())) {
        for file in files(folder, module) {
            for (number, line) in code(&file) {
                // An address is a value, not a connection.
                if let Some(word) =
                    IMPURE.iter().find(|word| line.replace("std::net::IpAddr", "").contains(*word))
                {
                    wrong.push(format!(
                        "{}:{number}: {module} is pure and may not name {word}",
                        file.display()
                    ));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_top_of_each_crate_names_its_modules() {
    let is_named = |(folder, module): &(&str, String)| {
        let text = fs::read_to_string(repository().join(folder).join("lib.rs")).expect("lib.rs is there");
        text.lines().any(|line| line.starts_with("//! - ") && line.contains(&format!("`{module}`")))
    };
    let missing: Vec<_> = modules().into_iter().filter(|module| !is_named(module)).collect();
    assert!(missing.is_empty(), "the list at the top of lib.rs lacks {missing:?}");
}

/// Fails with the lines outside tests that `is_wrong` finds. It gets the path in the repository, and the line.
#[track_caller]
fn forbid(rule: &str, is_wrong: impl Fn(&str, &str) -> bool) {
    let mut wrong = Vec::new();
    for file in CRATES.iter().flat_map(|folder| files(folder, "")) {
        let name = file.strip_prefix(repository()).expect("inside").display().to_string();
        if ["tests", "testing", "plan/model"].iter().any(|word| name.contains(word)) {
            continue;
        }
        let lines = code(&file).into_iter().take_while(|(_, line)| !line.ends_with("mod tests {"));
        wrong.extend(
            lines
                .filter(|(_, line)| is_wrong(&name, line))
                .map(|(number, line)| format!("{name}:{number}: {}", line.trim())),
        );
    }
    assert!(wrong.is_empty(), "{rule}:\n{}", wrong.join("\n"));
}

/// A new system then does not compile until each of these places has decided about it.
#[test]
fn common_code_chooses_a_system_by_an_exhaustive_match() {
    let names = BackendKind::ALL.map(|system| (system.name(), format!("BackendKind::{system:?}")));
    // Of the arms of the match that is being read.
    let arms_indent = std::cell::Cell::new(None);
    forbid("write a match that names every system, or move this to a file of the system", |file, line| {
        let is_named = names.iter().any(|(name, variant)| line.contains(variant) && !file.contains(name));
        let (text, indent) = (line.trim_start(), line.len() - line.trim_start().len());
        if is_named
            && (text.starts_with("BackendKind::") || text.starts_with("Some(BackendKind::"))
            && text.contains("=>")
        {
            arms_indent.set(Some(indent));
        } else if arms_indent.get().is_some_and(|arms| indent < arms) {
            arms_indent.set(None);
        }
        let is_comparison = ["== BackendKind", "!= BackendKind", "= Some(BackendKind"]
            .iter()
            .any(|words| line.contains(words))
            || line.contains("matches!") && !line.contains("=>");
        is_named && is_comparison || arms_indent.get() == Some(indent) && text.starts_with("_ =>")
    });
}

#[test]
fn calls_of_linux_are_in_one_module() {
    let calls = [
        "OFlags::PATH",
        "ClockId::Boottime",
        "CMSG_CLOEXEC",
        "NETLINK",
        "PROC_SUPER_MAGIC",
        "death_signal",
        "fadvise",
        "memfd_",
        "os::linux",
        "pidfd_",
        "subreaper",
        "syncfs(",
        "sysinfo",
        "timerfd_",
    ];
    forbid("use the module `os`", |file, line| {
        !file.contains("/os/") && calls.iter().any(|call| line.contains(call))
    });
}

/// Adapters read the words of servers and libraries. The code above them gets types.
#[test]
fn decisions_do_not_depend_on_sentences() {
    let places = [
        "crates/model/",
        "crates/checks/",
        "crates/plans/src/plan/",
        "crates/plans/src/maintain/",
        "src/cli/",
        "src/guards/",
        "src/render/",
    ];
    let is_phrase = |rest: &str| rest.split('"').next().is_some_and(|text| text.trim().contains(' '));
    forbid("use a type, such as `Reason` or `EtcdError`", |file, line| {
        let searches = [".contains(\"", ".starts_with(\"", ".ends_with(\"", ".strip_prefix(\""];
        places.iter().any(|place| file.starts_with(place))
            && searches.iter().any(|search| line.split(search).skip(1).any(is_phrase))
    });
}

#[test]
fn no_error_is_a_string() {
    forbid("use an enum, or an `ErrorChain` with a context", |_, line| {
        line.split("Result<").skip(1).any(|rest| {
            let mut depth = 1;
            let end = rest.replace("->", "  ").find(|letter| {
                depth += i32::from(letter == '<') - i32::from(letter == '>');
                depth == 0
            });
            end.is_some_and(|end| rest[..end].ends_with(", String"))
        })
    });
}
