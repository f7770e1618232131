//! A plan as Markdown.

use quorate::plan::Plan;
use quorate::render::recover::write_plan_markdown;
use quorate::render::{Page, Style};

#[test]
fn a_name_stays_text_in_markdown() {
    let text = include_str!("../../plans/etcd.json").replace("n2", "<script>[x](y)@all```");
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
