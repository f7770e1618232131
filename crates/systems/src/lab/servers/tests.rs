use super::*;
use crate::lab::zookeeper;
use std::os::unix::fs::PermissionsExt;

const PROGRAM: ServerProgram = ServerProgram {
    server: "fake",
    variable: "QUORATE_FAKE",
    form: ProgramForm::Executable {
        program: "fake",
        version_argument: "--version",
        version_prefix: "fake Version:",
    },
    default_version: "3.6.18",
    install_commands: &["apt install fake"],
    download_url: "https://fake.test/",
    fork: None,
};

/// Its package is below the working directory: that of this machine must not count.
const JARS: ServerProgram = ServerProgram {
    form: ProgramForm::Jars { prefix: "zookeeper-", script: "zkServer.sh", package_dir: "java" },
    ..zookeeper::PROGRAM
};

fn write_program(dir: &Path, says: &str) -> PathBuf {
    std::fs::create_dir_all(dir).expect("directory");
    let path = dir.join("fake");
    std::fs::write(&path, format!("#!/bin/sh\necho '{says}'\n")).expect("script");
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).expect("mode");
    path
}

type Environment = BTreeMap<String, String>;

fn search(env: &Environment) -> ServerSearch<'_> {
    ServerSearch { env, cwd: Path::new("/nowhere") }
}

fn environment(pairs: &[(&str, &Path)]) -> Environment {
    pairs.iter().map(|(name, path)| ((*name).to_owned(), path.display().to_string())).collect()
}

#[test]
fn looks_in_the_environment_then_on_path_then_in_the_cache() {
    let dir = tempfile::tempdir().expect("directory");
    let cache = dir.path().join("cache");
    for version in ["3.4.23", "3.6.18", "3.10.1"] {
        write_program(&cache.join("fake").join(version), "");
    }
    let bin = write_program(&dir.path().join("bin"), "fake Version: 3.5.0");
    let own = write_program(&dir.path().join("own"), "fake Version: 3.7.5");
    let all = environment(&[
        ("QUORATE_SERVERS", &cache),
        ("PATH", bin.parent().expect("parent")),
        ("QUORATE_FAKE", &own),
    ]);
    let version =
        |wanted, env: &Environment| search(env).find_server(&PROGRAM, wanted).map(|f| f.version).ok();
    assert_eq!(version(None, &all), Some("3.7.5".into()));
    assert_eq!(version(Some("3.5.0"), &all), Some("3.5.0".into()));
    assert_eq!(version(Some("3.4.23"), &all), Some("3.4.23".into()));
    assert_eq!(version(Some("9.9.9"), &all), None);
    let only_cache = environment(&[("QUORATE_SERVERS", &cache)]);
    assert_eq!(version(None, &only_cache), Some("3.6.18".into()), "the default before the newest");
    assert_eq!(search(&all).list_candidates(&PROGRAM).len(), 5);
    let missing = search(&all).find_server(&PROGRAM, Some("9.9.9")).expect_err("no such version");
    assert!(missing.hint().starts_with("download 9.9.9 from https://fake.test/"), "{}", missing.hint());
}

#[test]
fn a_named_program_that_is_something_else_is_an_error() {
    let dir = tempfile::tempdir().expect("directory");
    let own = write_program(dir.path(), "hello");
    let env = environment(&[("QUORATE_FAKE", &own)]);
    assert!(matches!(search(&env).find_server(&PROGRAM, None), Err(ServerError::Broken { .. })));
}

#[test]
fn a_named_program_may_be_relative_or_a_bare_name() {
    let dir = tempfile::tempdir().expect("directory");
    let path = write_program(&dir.path().join("bin"), "fake Version: 3.5.0");
    let find = |named: &str| {
        let env = environment(&[("QUORATE_FAKE", Path::new(named)), ("PATH", Path::new("bin"))]);
        ServerSearch { env: &env, cwd: dir.path() }.find_server(&PROGRAM, None).map(|found| found.path).ok()
    };
    assert_eq!([find("./bin/fake"), find("fake")], [Some(dir.path().join("./bin/fake")), Some(path)]);
    assert_eq!(find("absent"), None);
}

#[test]
fn jars_tell_their_version_by_name() {
    let dir = tempfile::tempdir().expect("directory");
    let jars = |at: &str, names: &[&str]| {
        let dir = dir.path().join(at);
        std::fs::create_dir_all(&dir).expect("directory");
        names.iter().for_each(|name| std::fs::write(dir.join(name), "").expect("jar"));
        dir
    };
    let own = jars("own", &["zookeeper-jute-3.9.4.jar", "zookeeper-3.9.4.jar"]);
    jars("cache/zookeeper/3.9.5/lib", &["zookeeper-3.9.5.jar"]);
    jars("cache/zookeeper/3.9.6/lib", &["zookeeper-jute-3.9.6.jar"]);
    let env = environment(&[("QUORATE_ZOOKEEPER", &own), ("QUORATE_SERVERS", &dir.path().join("cache"))]);
    let seen: Vec<_> = search(&env).list_candidates(&JARS).into_iter().map(|s| s.version).collect();
    assert_eq!(seen, [Ok("3.9.4".to_owned()), Ok("3.9.5".to_owned())]);
    let empty = environment(&[("QUORATE_ZOOKEEPER", &dir.path().join("cache"))]);
    assert_eq!(search(&empty).list_candidates(&JARS)[0].version, Err(Unusable::Silent));
}

#[test]
fn jars_of_a_package_come_last_and_need_java() {
    let dir = tempfile::tempdir().expect("directory");
    let add = |name: &str| {
        let path = dir.path().join(name);
        std::fs::rename(write_program(path.parent().expect("parent"), ""), path).expect("renamed");
    };
    let env = environment(&[("PATH", Path::new("bin")), ("QUORATE_SERVERS", Path::new("cache"))]);
    let find = |version| ServerSearch { env: &env, cwd: dir.path() }.find_server(&JARS, version);
    add("java/zookeeper-jute-3.8.0.jar");
    assert!(matches!(find(None), Err(ServerError::Missing { .. })));
    add("java/zookeeper-3.8.0.jar");
    assert!(matches!(find(None), Err(ServerError::NoJava { .. })));
    add("bin/java");
    assert_eq!(find(None).expect("found").origin, ProgramOrigin::Package);
    add("cache/zookeeper/3.9.4/lib/zookeeper-3.9.4.jar");
    assert_eq!(find(None).expect("found").origin, ProgramOrigin::Cache);
    assert_eq!(find(Some("3.8.0")).expect("found").origin, ProgramOrigin::Package);
}

#[test]
fn versions_out_of_what_programs_say() {
    assert_eq!(
        parse_version_output("etcd Version: 3.6.18\nGit SHA: x\n", "etcd Version:").as_deref(),
        Some("3.6.18")
    );
    assert_eq!(parse_version_output("Consul v1.14.11\nRevision 1\n", "Consul").as_deref(), Some("1.14.11"));
    assert_eq!(parse_version_output("no number", "no"), None);
}
