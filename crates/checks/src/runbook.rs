//! The pages of `runbooks/`, built in, and the commands that `quorate runbook run` takes from them.
//!
//! A page is Markdown. The first line is its title, the first paragraph says when to use it. The words after the fence of
//! a block say how its commands are run: `sh look` changes nothing and runs at once, `sh change` runs after a
//! confirmation, `sh step` is a change that the later ones need, and the commands of any other block are typed by hand. The user supplies the values of placeholders,
//! such as `{cluster}`.

/// One page of the runbook.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Page {
    /// The name that findings use for the page. It is also the file name without `.md`.
    pub name: &'static str,
    pub text: &'static str,
}

macro_rules! pages {
    ($($name:literal),* $(,)?) => {
        /// Every page, in the order in which they are listed.
        pub const PAGES: &[Page] =
            &[$(Page { name: $name, text: include_str!(concat!("../runbooks/", $name, ".md")) }),*];
    };
}

pages![
    "etcd-stuck-quorum",
    "member-does-not-start",
    "unfinished-run",
    "after-recovery",
    "recover-kafka",
    "recover-bookkeeper",
    "recover-solr",
    "recover-hbase",
    "recover-patroni",
    "recover-vault",
    "kubernetes-distributions",
    "etcd-replace-member",
    "even-members",
    "etcd-membership-drift",
    "etcd-split-brain",
    "etcd-data-divergence",
    "etcd-nospace",
    "slow-disk",
    "expired-certificates",
    "all-certificates-expired",
    "change-ca",
    "etcd-old-snapshot",
    "baseline-changed",
    "recovery-drill",
    "take-snapshots",
    "etcd-hardening",
    "etcd-peer-tls",
    "zookeeper-stuck-quorum",
    "zookeeper-old-snapshot",
    "zookeeper-replace-member",
    "zookeeper-membership-drift",
    "zookeeper-data-divergence",
    "zookeeper-hardening",
    "zookeeper-peer-tls",
    "consul-stuck-quorum",
    "consul-old-snapshot",
    "consul-data-divergence",
    "consul-replace-member",
    "consul-membership-drift",
    "consul-hardening",
    "consul-peer-tls",
    "vault-sealed",
    "vault-stuck-quorum",
    "vault-old-snapshot",
    "vault-replace-member",
    "vault-membership-drift",
    "vault-hardening",
    "pods",
    "slow-cluster",
    "full-disk",
    "rolling-upgrade",
    "fencing",
    "no-monitoring-data",
];

/// How the commands of a block are run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BlockKind {
    /// The commands run at once, because they change nothing.
    Look,
    /// The commands run after a confirmation.
    Change,
    /// Like `Change`, but the runbook ends if the block is skipped.
    Step,
    /// The operator runs the commands; quorate does not.
    ByHand,
}

impl BlockKind {
    pub fn is_change(self) -> bool {
        matches!(self, BlockKind::Change | BlockKind::Step)
    }
}

/// One fenced block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandBlock {
    /// The heading above it.
    pub under: String,
    pub kind: BlockKind,
    /// The block's commands, with continued lines joined and comments left out.
    pub commands: Vec<String>,
}

/// The page with this name.
pub fn find_runbook(name: &str) -> Option<&'static Page> {
    PAGES.iter().find(|page| page.name == name)
}

impl Page {
    /// The page on this topic for one system: its own, named after both, else the one for all.
    pub fn for_topic(topic: &str, system: &str) -> Option<&'static Page> {
        find_runbook(&format!("{system}-{topic}")).or_else(|| find_runbook(topic))
    }

    /// Returns the page's first line, without the heading mark.
    pub fn title(&self) -> &'static str {
        self.text.lines().next().unwrap_or_default().trim_start_matches("# ")
    }

    /// Returns the page's first paragraph, joined into one line.
    pub fn summary(&self) -> String {
        let body = self.text.lines().skip(1).skip_while(|line| line.trim().is_empty());
        let lines: Vec<&str> = body.take_while(|line| !line.trim().is_empty()).collect();
        lines.join(" ")
    }

    /// Returns the page's fenced blocks, in order.
    pub fn blocks(&self) -> Vec<CommandBlock> {
        let mut blocks: Vec<CommandBlock> = Vec::new();
        let mut under = "";
        let mut inside = false;
        let mut more = false;
        for line in self.text.lines() {
            match line.trim_start().strip_prefix("```") {
                Some(_) if inside => inside = false,
                Some(words) => {
                    blocks.push(CommandBlock {
                        under: under.to_owned(),
                        kind: parse_block_kind(words),
                        commands: Vec::new(),
                    });
                    (inside, more) = (true, false);
                }
                None if inside => {
                    if let Some(block) = blocks.last_mut() {
                        more = push_line(&mut block.commands, line, more);
                    }
                }
                None => {
                    under = line.strip_prefix('#').map_or(under, |rest| rest.trim_start_matches(['#', ' ']))
                }
            }
        }
        blocks
    }
}

fn parse_block_kind(words: &str) -> BlockKind {
    match words.trim() {
        "sh look" => BlockKind::Look,
        "sh change" => BlockKind::Change,
        "sh step" => BlockKind::Step,
        _ => BlockKind::ByHand,
    }
}

/// Adds a line, and returns whether the next line continues it.
fn push_line(commands: &mut Vec<String>, line: &str, continued: bool) -> bool {
    let text = line.split(" # ").next().unwrap_or_default().trim();
    if text.is_empty() || text.starts_with('#') {
        return false;
    }
    let (text, more) = text.strip_suffix('\\').map_or((text, false), |text| (text.trim_end(), true));
    match commands.last_mut().filter(|_| continued) {
        Some(command) => *command = format!("{command} {text}"),
        None => commands.push(text.to_owned()),
    }
    more
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_have_a_kind_and_commands() {
        let text = "# T\n\nWhen it\nburns.\n\n## Look\n\n```sh look\nquorate check {cluster}   # all of it\n```\n\
                    ```sh change\n# not this\nquorate a \\\n  b\n```\n```\nx\n```\n";
        let page = Page { name: "t", text };
        assert_eq!((page.title(), page.summary().as_str()), ("T", "When it burns."));
        let blocks = page.blocks();
        let of =
            |kind, command: &str| CommandBlock { under: "Look".into(), kind, commands: vec![command.into()] };
        assert_eq!(
            blocks,
            [
                of(BlockKind::Look, "quorate check {cluster}"),
                of(BlockKind::Change, "quorate a b"),
                of(BlockKind::ByHand, "x")
            ]
        );
    }

    #[test]
    fn runnable_commands_are_plain_quorate_commands() {
        for page in PAGES {
            assert!(page.text.starts_with("# ") && !page.summary().is_empty(), "{}", page.name);
            for block in page.blocks().into_iter().filter(|block| block.kind != BlockKind::ByHand) {
                assert!(!block.commands.is_empty(), "{}: an empty block", page.name);
                for command in block.commands {
                    let plain =
                        command.starts_with("quorate ") && !command.contains(['\'', '"', '|', '>', '$', '&']);
                    assert!(plain, "{}: {command}", page.name);
                }
            }
        }
    }
}
