//! A plan as scripts for `sh`, one for each host, for people who may not run a program there. A script looks before it
//! acts, as the executor does: the same conditions, the same table of journal and effect, the same undoing. It needs
//! GNU coreutils, curl and the tools of etcd, and nothing else.
//!
//! What the plan does "here" is done where it belongs: on the host of the member that joins, else on that of the seed.

mod closing;

use super::escape;
use crate::error::{ErrorChain, ErrorContext};
use crate::plan::shell::{decimal_id, function_call, quote_word};
use crate::plan::{
    AnyCondition, AnyOperation, EtcdCondition, EtcdOperation, LOCAL_HOST, MemberOutcome, Phase, Plan, Scope,
    ScriptContext, Step, Undo,
};
use crate::quote::shell_join;
use crate::service::{BOOT_LIBRARY, HOLD_LIBRARY};
use crate::target::{Auth, Target};
use std::fmt::Write as _;
use std::path::PathBuf;

const SHELL_LIBRARY: &str = include_str!("lib.sh");
const ETCD_LIBRARY: &str = include_str!("etcd.sh");

const REQUIRE_ROOT: &str = r#"[ "$(id -u)" = 0 ] || stop 4 "this script needs root: sudo sh $0 $*"
# The state can be in the home of the user who called sudo. Directories of root would lock that user out there.
sudo -n -u "${SUDO_USER:-root}" mkdir -p -- "$state" 2>/dev/null || true
"#;

/// One host's script.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Script {
    /// What to call it: `01-localhost.sh`.
    pub file: String,
    /// The host of the plan on which the script runs.
    pub host: String,
    pub text: String,
}

/// What etcdctl needs to be let in; a password is never written down.
#[derive(Debug, Clone, Default)]
pub struct EtcdctlAccess {
    ca: Option<PathBuf>,
    cert: Option<PathBuf>,
    key: Option<PathBuf>,
    user: Option<String>,
}

impl EtcdctlAccess {
    pub fn from_target(target: &Target) -> EtcdctlAccess {
        let user = match &target.auth {
            Some(Auth::Password { user, .. }) => Some(user.clone()),
            Some(Auth::Token { .. } | Auth::Sasl { .. } | Auth::Kerberos(_)) | None => None,
        };
        let tls = &target.tls;
        EtcdctlAccess { ca: tls.ca.clone(), cert: tls.cert.clone(), key: tls.key.clone(), user }
    }
}

/// The scripts of a plan, in the order in which they are first run; else what of it is beyond a shell.
pub fn render_scripts(plan: &Plan, access: &EtcdctlAccess) -> Result<Vec<Script>, ErrorChain> {
    let parts = ScriptSet::from_plan(plan);
    parts.hosts.iter().map(|host| parts.render_script(host, access)).collect()
}

/// Which script is run when, as Markdown.
pub fn render_order(plan: &Plan, scripts: &[Script]) -> String {
    let mut text = format!(
        "# Recovery of {} by hand, run {}\n\nEach script runs the steps of its host. If a step on another host must come \
         first, it stops and names the script to run next. Start in this order:\n\n",
        escape(&plan.cluster),
        escape(&plan.run_id)
    );
    for script in scripts {
        let _ = writeln!(
            text,
            "- on {}: `{}sh {}`",
            escape(&script.host),
            sudo_prefix(plan, &script.host),
            script.file
        );
    }
    let _ = writeln!(
        text,
        "\nA host that has stopped and disabled an old server writes `fenced-NAME.json`. The host with the survivor requires this \
         file before it renames the old data: copy it there, or create it with `touch` to confirm that the old server is \
         disabled.\n\nEach script asks for the id of the lost cluster, or reads it from the environment: `CONFIRM={} sh …`.\n\
         `sh … status` shows which steps are done. `sh … rollback` restores the old data, if no client has written to the \
         new cluster: run it in the reverse order.",
        escape(&plan.cluster_id)
    );
    if scripts.iter().any(|script| plan.uses_sudo_on(&script.host)) {
        text.push_str(
            "\nsudo clears the environment, so give variables after it: `sudo env CONFIRM=… sh …`. sudo logs them, so export a \
             password only in a shell of `sudo -i`.\n",
        );
    }
    text
}

fn sudo_prefix(plan: &Plan, host: &str) -> &'static str {
    if plan.uses_sudo_on(host) { "sudo " } else { "" }
}

/// Who does what.
struct ScriptSet<'a> {
    plan: &'a Plan,
    /// Hosts, by their first step.
    hosts: Vec<&'a str>,
    homes: Vec<&'a str>,
}

impl<'a> ScriptSet<'a> {
    fn from_plan(plan: &'a Plan) -> ScriptSet<'a> {
        let homes: Vec<&str> = plan.steps.iter().map(|step| find_step_host(plan, step)).collect();
        let mut hosts: Vec<&str> = Vec::new();
        for home in &homes {
            if !hosts.contains(home) {
                hosts.push(home);
            }
        }
        ScriptSet { plan, hosts, homes }
    }

    fn file_name(&self, host: &str) -> String {
        let at = self.hosts.iter().position(|known| *known == host).unwrap_or(0);
        let name: String = host
            .chars()
            .map(|c| if c.is_ascii_alphanumeric() || "._-".contains(c) { c } else { '_' })
            .collect();
        format!("{:02}-{name}.sh", at + 1)
    }

    fn render_script(&self, host: &str, access: &EtcdctlAccess) -> Result<Script, ErrorChain> {
        let file = self.file_name(host);
        let own: Vec<(usize, &Step)> =
            self.plan.steps.iter().enumerate().filter(|(at, _)| self.homes[*at] == host).collect();
        let mut text = self.render_header(host, &file);
        text.push_str(&self.render_constants(&file, access));
        for library in [SHELL_LIBRARY, HOLD_LIBRARY, BOOT_LIBRARY, ETCD_LIBRARY] {
            text.push('\n');
            text.push_str(library);
        }
        text.push_str(
            "\n# ------------------------------------------------------------------------------------------------\
             ---------------------\n# The steps of this host. effect_NN: whether it is done. before_NN: its \
             preconditions.\n",
        );
        for (at, step) in &own {
            text.push_str(&self.render_step(*at, step, host)?);
        }
        text.push_str(&self.render_main(&own, host));
        Ok(Script { file, host: host.to_owned(), text })
    }

    fn render_header(&self, host: &str, file: &str) -> String {
        let plan = self.plan;
        let mut text = format!(
            "#!/bin/sh\n# Recovery of {} (cluster {}), run {}: the steps of {}.\n\
             # From the plan {} of quorate {}.\n#\n",
            escape(&plan.cluster),
            escape(&plan.cluster_id),
            escape(&plan.run_id),
            escape(host),
            escape(&plan.hash),
            escape(&plan.quorate)
        );
        let order: Vec<String> =
            self.hosts.iter().map(|host| format!("{} on {}", self.file_name(host), escape(host))).collect();
        let sudo = sudo_prefix(plan, host);
        let _ =
            writeln!(text, "#   {sudo}sh {file}            run the steps, or continue after an interruption");
        let _ = writeln!(text, "#   {sudo}sh {file} status     show which steps are done; changes nothing");
        let _ =
            writeln!(text, "#   {sudo}sh {file} rollback   restore the old state, if no client has written");
        let _ = writeln!(text, "#\n# Order: {}.", order.join(", then "));
        text.push_str(
            "# It asks for the id of the lost cluster, or takes it from CONFIRM. It stops if a step or a condition\n\
             # fails, and can be run again. It deletes and overwrites nothing. It needs GNU coreutils, flock,\n\
             # curl, etcdctl and the restore tool of the server's version. Exit codes: 0 done, 2 failed, 4 refused, 75 another\n\
             # host is next.\n#\n",
        );
        if let Some(loss) = &plan.loss {
            write_comment(&mut text, &format!("LOSS: {}", loss.describe()));
            loss.entries().iter().for_each(|entry| write_comment(&mut text, &format!("  {entry}")));
        }
        plan.hazards.iter().for_each(|one| write_comment(&mut text, &format!("ACCEPTED {one}.")));
        plan.notes.iter().for_each(|note| write_comment(&mut text, note));
        plan.statements.iter().for_each(|one| write_comment(&mut text, &format!("Stated: {}", one.says)));
        text.push_str("#\n# shellcheck disable=SC2317,SC2329 # functions are called by their names\n");
        text.push_str("# shellcheck disable=SC2034 # constants for all hosts\n");
        text.push_str("# shellcheck disable=SC2016,SC1003 # literal data between quotes\n");
        text.push_str("set -eu\numask 077\n\n");
        text
    }

    fn render_constants(&self, file: &str, access: &EtcdctlAccess) -> String {
        let plan = self.plan;
        let state = state_dir(plan);
        let new = plan.new_cluster_id.as_deref().unwrap_or("");
        let mut text = String::new();
        let mut set = |name: &str, value: &str| {
            let _ = writeln!(text, "{name}={}", quote_word(value));
        };
        set("old_id", &plan.cluster_id);
        set("old_number", &decimal_id(&plan.cluster_id));
        set("new_id", new);
        set("new_number", &decimal_id(new));
        set("state", &state);
        set("journal", &format!("{state}/{}.log", file.trim_end_matches(".sh")));
        let (ctl, utl) = find_tools(plan);
        text.push_str("# The tools of the server's version; your own ETCDCTL and ETCDUTL are preferred.\n");
        for (name, path) in [("ETCDCTL", ctl), ("ETCDUTL", utl)] {
            let bare = path.rsplit('/').next().unwrap_or(&path).to_owned();
            let _ = writeln!(text, "if [ -z \"${{{name}-}}\" ]; then");
            let _ = writeln!(text, "    {name}={}", quote_word(&path));
            let _ = writeln!(text, "    [ -x \"${name}\" ] || {name}={}\nfi", quote_word(&bare));
        }
        let files =
            [("ETCDCTL_CACERT", &access.ca), ("ETCDCTL_CERT", &access.cert), ("ETCDCTL_KEY", &access.key)];
        for (name, path) in files.into_iter().filter_map(|(name, path)| Some((name, path.as_ref()?))) {
            let path = quote_word(&path.display().to_string());
            let _ = writeln!(text, "[ -n \"${{{name}-}}\" ] || {name}={path}\nexport {name}");
        }
        if let Some(user) = &access.user {
            let _ = writeln!(
                text,
                "# The cluster requires a login: first export ETCDCTL_USER={}:PASSWORD. It works only when the new \
                 cluster serves.",
                escape(user)
            );
        }
        text
    }

    fn render_step(&self, at: usize, step: &Step, host: &str) -> Result<String, ErrorChain> {
        let to_shell = |action: &AnyOperation| {
            let lines = action.operation().shell(host);
            lines.with_context(|| format!("`{}` cannot be done in a shell script: {}", step.id, step.what))
        };
        let id = format!("{:02}", at + 1);
        let mut text = format!("\n# {} · {}\n", escape(&step.id), step.phase.name());
        write_comment(&mut text, &format!("{}.", step.what));
        write_comment(&mut text, &format!("Why: {}", step.why));
        if let Some(danger) = &step.danger {
            write_comment(&mut text, &format!("Danger: {danger}"));
        }
        for argv in &step.commands {
            let _ = writeln!(text, "#   $ {}", escape(&shell_join(argv)));
        }
        for condition in &step.pre {
            let _ = writeln!(text, "# Before: {}", escape(&condition.condition().describe()));
        }
        for condition in &step.effect {
            let _ = writeln!(text, "# After: {}", escape(&condition.condition().describe()));
        }
        let script = ScriptContext { host, plan: self.plan };
        write_function(&mut text, &format!("effect_{id}"), &join_checks(&step.effect, &script));
        write_function(&mut text, &format!("before_{id}"), &join_checks(&step.pre, &script));
        write_function(&mut text, &format!("do_{id}"), &to_shell(&step.action)?);
        let way_back = match &step.undo {
            Undo::Impossible(why) => vec![format!("unmet {}", quote_word(why))],
            Undo::By { .. } | Undo::NotNeeded(_) => {
                join_checks(&self.undo_conditions(at, step, host), &script)
            }
        };
        write_function(&mut text, &format!("way_back_{id}"), &way_back);
        if let Undo::By { action, pre, effect } = &step.undo {
            write_function(&mut text, &format!("undoable_{id}"), &join_checks(pre, &script));
            write_function(&mut text, &format!("undone_{id}"), &join_checks(effect, &script));
            write_function(&mut text, &format!("undo_{id}"), &to_shell(action)?);
        }
        Ok(text)
    }

    /// What must be so to go back: also what forbids it to another host that was earlier.
    fn undo_conditions(&self, at: usize, step: &Step, host: &str) -> Vec<AnyCondition> {
        // What is asked of the server is asked where it was started; its log no shell can read.
        let asked = |step: &Step| if step.phase == Phase::Swap { Vec::new() } else { step.undo_pre.clone() };
        let mut conditions = asked(step);
        if matches!(step.undo, Undo::By { .. }) {
            let others = (0..at).filter(|earlier| self.homes[*earlier] != host);
            conditions.extend(others.flat_map(|earlier| asked(&self.plan.steps[earlier])));
        }
        conditions
    }

    /// What another host must have brought about, as far as it is seen from this one. That the old servers are kept from
    /// starting cannot be: before the old data is moved, the record of it has to be brought here.
    fn visible_effects(&self, other: &Step, host: &str) -> Vec<AnyCondition> {
        let wants_record = other.phase == Phase::Fence
            && self
                .plan
                .steps
                .iter()
                .enumerate()
                .any(|(at, step)| step.phase == Phase::Swap && self.homes[at] == host);
        let seen = |condition: &&AnyCondition| {
            let record = matches!(condition, AnyCondition::PathExists(path) if path.host == LOCAL_HOST);
            condition.condition().scope() == Scope::AnyHost || wants_record && record
        };
        other.effect.iter().filter(seen).cloned().collect()
    }

    /// What calls them, with the other hosts' turns between.
    fn render_main(&self, own: &[(usize, &Step)], host: &str) -> String {
        let steps = &self.plan.steps;
        let script = ScriptContext { host, plan: self.plan };
        let mut gates = String::new();
        let mut go = String::new();
        let mut back = String::new();
        let mut ways = String::new();
        let mut show = String::new();
        let mut last = 0;
        for (at, step) in own {
            let id = format!("{:02}", at + 1);
            let what = quote_word(&step.what);
            for earlier in (last..*at).filter(|earlier| self.homes[*earlier] != host) {
                let visible = self.visible_effects(&steps[earlier], host);
                if visible.is_empty() {
                    continue;
                }
                let gate = format!("gate_{id}_{:02}", earlier + 1);
                write_function(&mut gates, &gate, &join_checks(&visible, &script));
                let file = self.file_name(self.homes[earlier]);
                let other = self.homes[earlier];
                let _ = writeln!(
                    go,
                    "    after {gate} {} {} {}",
                    quote_word(&steps[earlier].what),
                    quote_word(&file),
                    quote_word(other)
                );
            }
            last = *at;
            let mut call = format!("step {id} {} {what}", step.settle_s);
            if step.is_dispensable() {
                let warning = escape(&format!("warning: {}", step.advise_after_omission()));
                call = format!("({call}) || say {}", quote_word(&warning));
            }
            let _ = writeln!(go, "    {call}");
            let _ = writeln!(show, "    show {id} {what}");
        }
        for (at, step) in own.iter().rev() {
            let id = format!("{:02}", at + 1);
            let what = quote_word(&step.what);
            let _ = writeln!(ways, "    may_undo {id} {what}");
            let Undo::By { .. } = &step.undo else { continue };
            for later in (*at + 1..steps.len()).filter(|later| self.homes[*later] != host) {
                for condition in &steps[later].effect {
                    let AnyCondition::Etcd(EtcdCondition::Serves(serves)) = condition else { continue };
                    let gate = format!("back_{id}_{:02}", later + 1);
                    let look =
                        function_call("serves_not", &[&serves.endpoint, &decimal_id(&serves.cluster_id)]);
                    write_function(&mut gates, &gate, &[look]);
                    let other = self.homes[later];
                    let file = format!("{} rollback", self.file_name(other));
                    let _ = writeln!(
                        back,
                        "    touched {id} && after {gate} {} {} {}",
                        quote_word(&format!("undo: {}", steps[later].what)),
                        quote_word(&file),
                        quote_word(other)
                    );
                }
            }
            let _ = writeln!(back, "    undo {id} {} {what}", step.settle_s);
        }
        let end = self.render_end(own, sudo_prefix(self.plan, host));
        let advice: String =
            self.plan.list_advice_before().map(|line| format!("    say {}\n", quote_word(line))).collect();
        let require_root = if self.plan.uses_sudo_on(host) { REQUIRE_ROOT } else { "" };
        format!(
            "{gates}
run() {{
    [ \"$(progress over)\" != undone ] || stop 4 'this run was rolled back: make a new plan'
{advice}    agree {}
{go}{end}}}

rollback() {{
    agree 'This undoes all steps, the last one first.'
{ways}{back}    note undone over
    say 'This host is as it was before the recovery.'
}}

status() {{
{show}}}

{require_root}mkdir -p -- \"$state\"
exec 9>>\"$journal\"
flock -w 15 9 || stop 4 \"this script is already running\"
command -v \"$ETCDCTL\" >/dev/null || stop 4 \"$ETCDCTL is missing: set ETCDCTL to its path\"
case ${{1-run}} in
run) run ;;
rollback) rollback ;;
status) status ;;
*) stop 64 \"usage: sh $0 [run|status|rollback]\" ;;
esac
",
            quote_word(&format!(
                "This stops the old cluster {} and creates a new one from its data.",
                escape(&self.plan.cluster)
            ))
        )
    }
}

/// The host on which a step is done.
fn find_step_host<'a>(plan: &'a Plan, step: &'a Step) -> &'a str {
    if step.host != LOCAL_HOST || plan.hosts.keys().all(|host| host == LOCAL_HOST) {
        return &step.host;
    }
    let peer = match &step.action {
        AnyOperation::Etcd(EtcdOperation::AddLearner(add)) => Some(&add.peer_url),
        AnyOperation::Etcd(EtcdOperation::Promote(promote)) => Some(&promote.peer_url),
        _ => None,
    };
    let joiner = plan.steps.iter().find_map(|other| match &other.action {
        AnyOperation::Etcd(EtcdOperation::SeedJoiner(joiner)) if Some(&joiner.peer_url) == peer => {
            Some(joiner.host.as_str())
        }
        _ => None,
    });
    let seed = plan.members.iter().find(|member| member.becomes == MemberOutcome::Seed);
    joiner.or_else(|| seed.and_then(|seed| seed.host.as_deref())).unwrap_or(LOCAL_HOST)
}

/// Lines that end with the first check that is not 0.
fn join_checks(conditions: &[AnyCondition], script: &ScriptContext<'_>) -> Vec<String> {
    let mut lines: Vec<String> = conditions.iter().map(|condition| render_check(condition, script)).collect();
    let last = lines.len().saturating_sub(1);
    for (at, line) in lines.iter_mut().enumerate() {
        if at > 0 {
            line.insert_str(0, "    ");
        }
        if at < last {
            line.push_str(" &&");
        }
    }
    lines
}

/// What quorate would check on its own machine is checked on the host of the script.
fn render_check(condition: &AnyCondition, script: &ScriptContext<'_>) -> String {
    let condition = condition.condition();
    match condition.scope() {
        Scope::Path(host, _) | Scope::Host(host) if host != script.host && host != LOCAL_HOST => {
            let what = format!("on {host}: whether {}", condition.describe());
            format!("unknown {}", quote_word(&what))
        }
        _ => condition.shell(script),
    }
}

/// Where a script keeps its record: beside the plan's evidence.
fn state_dir(plan: &Plan) -> String {
    let evidence = plan.steps.iter().find_map(|step| match &step.action {
        AnyOperation::MakeDir(make) => make.path.parent(),
        _ => None,
    });
    evidence.map_or_else(|| format!("quorate-{}", plan.run_id), |dir| dir.display().to_string())
}

/// etcdctl, and what reads and restores snapshots: etcdutl, for 3.4 etcdctl too.
fn find_tools(plan: &Plan) -> (String, String) {
    let restore = plan.steps.iter().find_map(|step| match &step.action {
        AnyOperation::Etcd(EtcdOperation::Restore(restore)) => Some(restore.tool.clone()),
        _ => None,
    });
    let utl = restore.unwrap_or_else(|| PathBuf::from("etcdutl"));
    // A script needs its tools before the step that copies them.
    let original = plan.steps.iter().find_map(|step| match &step.action {
        AnyOperation::CopyTree(copy) if copy.to == utl => Some(copy.from.clone()),
        _ => None,
    });
    let utl = original.unwrap_or(utl);
    let ctl = utl.with_file_name("etcdctl");
    (ctl.display().to_string(), utl.display().to_string())
}

/// A function of these lines, or one that does nothing.
fn write_function(text: &mut String, name: &str, lines: &[String]) {
    let body =
        if lines.is_empty() { "    :\n".to_owned() } else { lines.iter().fold(String::new(), push_indented) };
    let _ = write!(text, "{name}() {{\n{body}}}\n");
}

fn push_indented(mut text: String, line: &String) -> String {
    let _ = writeln!(text, "    {line}");
    text
}

/// A comment, broken into lines.
fn write_comment(text: &mut String, words: &str) {
    for line in super::wrap(&escape(words), Some(116)) {
        let _ = writeln!(text, "# {}", line.trim_end());
    }
}
