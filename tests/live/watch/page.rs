//! The status page as Chromium has it, after its script has run.

use super::*;
use crate::common::url;
use crate::readers::server::Server;

/// If it became markup, the page would have an element `mark`.
const NAME: &str = "n1<mark>\"'</td><script>document.title=1</script>\u{202e}";

/// `seconds` pass on the clock of the page.
fn load_page(home: &Home, address: &str, seconds: u32) -> String {
    let mut command = Command::new("chromium");
    command.args([
        "--headless",
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--no-proxy-server",
        "--dump-dom",
    ]);
    command.args([
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--enable-logging=stderr",
    ]);
    command.args(rustix::process::geteuid().is_root().then_some("--no-sandbox"));
    command.arg(format!("--user-data-dir={}", home.path("chromium").display()));
    let done = command
        .arg(format!("--virtual-time-budget={seconds}000"))
        .arg(address)
        .output()
        .expect("chromium runs");
    let messages = String::from_utf8_lossy(&done.stderr);
    // Errors of the script and refusals of the security policy.
    assert!(done.status.success() && !messages.contains(":CONSOLE"), "{messages}");
    String::from_utf8(done.stdout).expect("text")
}

/// The first word of each row of the fleet, with a minus if it is hidden.
fn list_rows(page: &str) -> Vec<String> {
    let describe = |row: &str| {
        let (words, rest) = row.split_once('"').expect("an attribute");
        format!(
            "{}{}",
            if rest.starts_with(" hidden") { "-" } else { "" },
            words.split(' ').next().expect("a name")
        )
    };
    page.split("<tr data-words=\"").skip(1).map(describe).collect()
}

fn start_hostile_server() -> Server {
    let peer = url();
    let name = NAME.replace('=', "");
    let flags = [
        format!("--name={name}"),
        format!("--listen-peer-urls={peer}"),
        format!("--initial-advertise-peer-urls={peer}"),
        format!("--initial-cluster={name}={peer}"),
    ];
    Server::start(versions::etcd(), &flags.each_ref().map(String::as_str))
}

#[test]
fn names_stay_text_and_nothing_is_loaded_from_elsewhere() {
    let (home, server) = (Home::new(), start_hostile_server());
    let config = home
        .file("fleet.toml", &(list_clusters(["<mark>"], server.endpoint()) + &list_clusters(["z"], &url())));
    let file = home.run(&["check", "--all", "-o", "html", "--config=fleet.toml"]).exits(3).stdout;
    let exporter = Exporter::start(&home, &config, &[]);
    for page in [file, exporter.get("/"), exporter.get("/cluster?target=%3Cmark%3E")] {
        assert!(page.contains("n1&lt;mark&gt;&quot;'&lt;/td&gt;") && page.contains("\\u{202e}"), "{page}");
        assert!(
            !page.contains("<mark") && !page.contains('\u{202e}') && page.matches("<script").count() == 1
        );
        assert!(!page.contains("src=") && !page.contains("href=\"http") && !page.contains("url("));
        assert!(
            page.contains("until stuck")
                && page.contains("<b>Fix: </b>")
                && page.contains("etcd-hardening</a>")
        );
    }
    assert_eq!(list_rows(&exporter.get("/")), ["z", "&lt;mark&gt;"]);
}

#[test]
fn chromium_filters_the_fleet_and_keeps_the_page_fresh() {
    let (home, server) = (Home::new(), start_hostile_server());
    let config = home
        .file("fleet.toml", &(list_clusters(["a", "b"], server.endpoint()) + &list_clusters(["z"], &url())));
    let exporter = Exporter::start(&home, &config, &[]);
    let served = load_page(&home, &format!("{}/?filter=WARNING+client-tls", exporter.url), 70);
    assert_eq!(list_rows(&served), ["-z", "a", "b"]);
    assert!(served.contains("class=\"line c0\"") && !served.contains("<mark"), "{served}");
    let offline = served.split("id=\"offline\"").nth(1).and_then(|rest| rest.split('>').next());
    assert!(offline.is_some_and(|attributes| attributes.contains("hidden")), "{offline:?}");

    home.run(&["check", "--all", "--report=html=status.html", "--config=fleet.toml"]).exits(3);
    let file =
        load_page(&home, &format!("file://{}?filter=unknown", home.path("status.html").display()), 400);
    assert_eq!(list_rows(&file), ["z", "-a", "-b"]);
    assert!(file.contains("class=\"stale\"") && file.contains(" min ago</time>"), "{file}");
}

#[test]
fn a_large_fleet_is_not_checked_for_its_page() {
    let home = Home::new();
    let config = home.file("fleet.toml", &list_clusters((0..40).map(|at| format!("c{at}")), &url()));
    let exporter = Exporter::start(&home, &config, &[]);
    assert!(exporter.get("/").contains("40 not checked"));
    exporter.get("/cluster?target=c7");
    let page = exporter.get("/");
    assert!(page.contains("39 not checked") && list_rows(&page)[0] == "c7", "{page}");
}
