//! A plan as a table, as Markdown and as scripts.

use quorate::plan::Plan;
use quorate::render::recover::{write_plan, write_plan_markdown};
use quorate::render::script::{EtcdctlAccess, render_order, render_scripts};
use quorate::render::{Page, Style};
use std::path::Path;

/// A plan for three hosts, of all three kinds of services.
const PLAN: &str = include_str!("../plans/etcd.json");

#[test]
fn a_name_stays_text_in_markdown() {
    let text = PLAN.replace("n2", "<script>[x](y)@all```");
    let plan: Plan = serde_json::from_str(&text).expect("a plan");
    let markdown = Page::draw(Style::FILE, |page| write_plan_markdown(&plan, page)).expect("written");
    let markdown = String::from_utf8(markdown).expect("text");
    assert!(markdown.contains("&lt;script&gt;"), "{markdown}");
    let mut fence = None;
    for line in markdown.lines() {
        match fence {
            None if line.starts_with("```") => fence = line.strip_suffix("sh"),
            Some(open) if line.starts_with(open) => fence = None,
            _ => {}
        }
        if fence.is_some() {
            continue;
        }
        assert!(["<script>", "[x](", "@all"].iter().all(|markup| !line.contains(markup)), "{line}");
    }
}

#[test]
fn plans_are_shown_as_accepted() {
    let plan: Plan = serde_json::from_str(PLAN).expect("a plan");
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let read = |path| std::fs::read_to_string(root.join(path)).expect("a file of the repository");
    let style = Style { width: Some(100), ..Style::FILE };
    let table = Page::draw(style, |page| write_plan(&plan, page)).expect("written");
    let markdown = Page::draw(style, |page| write_plan_markdown(&plan, page)).expect("written");
    let all = render_scripts(&plan, &EtcdctlAccess::default()).expect("a shell can");
    let mut shown = vec![
        ("plan.txt".to_owned(), String::from_utf8(table).expect("text")),
        ("plan.md".to_owned(), String::from_utf8(markdown).expect("text")),
        ("plan-order.md".to_owned(), render_order(&plan, &all)),
    ];
    for script in all {
        let text = script.text.replace(&read("src/render/script/lib.sh"), "# (lib.sh)\n");
        let text = text.replace(&read("src/render/script/etcd.sh"), "# (etcd.sh)\n");
        let text = text.replace(&read("crates/reach/src/service/hold.sh"), "# (hold.sh)\n");
        let text = text.replace(&read("crates/reach/src/service/systemd/boot.sh"), "# (boot.sh)\n");
        assert!(
            ["(lib.sh)", "(etcd.sh)", "(hold.sh)", "(boot.sh)"].iter().all(|name| text.contains(name)),
            "the library is in it, as it is"
        );
        shown.push((format!("plan-{}", script.file), text));
    }
    let bless = std::env::vars().any(|(key, value)| key == "QUORATE_BLESS" && value == "1");
    for (name, text) in shown {
        let path = root.join("tests/golden").join(name);
        if bless {
            std::fs::write(&path, text).expect("the golden file is written");
        } else {
            let accepted = std::fs::read_to_string(&path).unwrap_or_default();
            assert!(accepted == text, "{} differs (QUORATE_BLESS=1 accepts)", path.display());
        }
    }
}
