//! Commands behind a shell, `env` or a program such as `nice`: units and pods start many servers that way.

use super::{LaunchCommand, file_name};

/// Programs that start the command in their arguments, each with the options whose value is the next word. A value that
/// begins with a digit needs no mention.
const STARTERS: [(&str, &[&str]); 20] = [
    ("sh", &["-o", "-eo", "-euo"]),
    ("bash", &["-o", "-eo", "-euo", "-O"]),
    ("dash", &["-o", "-eo", "-euo"]),
    ("chrt", &[]),
    ("dumb-init", &[]),
    ("env", &["-u", "--unset", "-C", "--chdir"]),
    ("exec", &["-a"]),
    ("ionice", &[]),
    ("nice", &[]),
    ("nohup", &[]),
    ("numactl", &["-i", "--interleave", "-m", "--membind", "-N", "--cpunodebind", "-C", "--physcpubind"]),
    ("prlimit", &[]),
    ("runuser", &["-u", "--user", "-g", "--group"]),
    ("setpriv", &["--reuid", "--regid"]),
    ("setsid", &[]),
    ("stdbuf", &["-i", "-o", "-e"]),
    ("sudo", &["-u", "--user", "-g", "--group"]),
    ("systemd-cat", &["-t", "-p"]),
    ("taskset", &[]),
    ("tini", &[]),
];

/// What ends a command in the text of a shell.
const SEPARATORS: [&str; 5] = [";", "&&", "||", "|", "&"];

impl LaunchCommand {
    /// The commands that run in the end: this one, or those that it starts if it is a shell or the like.
    pub fn started_commands(&self) -> Vec<LaunchCommand> {
        if find_starter(self.program()).is_none() {
            return vec![self.clone()];
        }
        let words: Vec<String> = self.argv.iter().flat_map(|text| self.split_text(text)).collect();
        words
            .split(|word| SEPARATORS.contains(&word.as_str()))
            .map(|words| self.skip_starters(words))
            .collect()
    }

    /// The words of a shell's text, with variables. Quotes are removed: no setting of a server contains a blank.
    fn split_text(&self, text: &str) -> Vec<String> {
        let mut words = Vec::new();
        for word in text.split_whitespace() {
            let bare = word.strip_suffix(';');
            // If two names begin alike, the longer one comes later.
            let value = self.env.iter().rev().fold(
                bare.unwrap_or(word).replace(['"', '\''], ""),
                |word, (name, value)| {
                    word.replace(&format!("${{{name}}}"), value).replace(&format!("${name}"), value)
                },
            );
            words.extend((!value.is_empty()).then_some(value));
            words.extend(bare.map(|_| ";".to_owned()));
        }
        words
    }

    /// One command from its program on. What redirects its output is no argument.
    fn skip_starters(&self, words: &[String]) -> LaunchCommand {
        let mut command = LaunchCommand { argv: Vec::new(), ..self.clone() };
        let mut options: &[&str] = &[];
        let mut rest = words.iter().take_while(|word| !word.contains('>'));
        while let Some(word) = rest.next() {
            if let Some((name, value)) = split_assignment(word) {
                command.env.insert(name.to_owned(), value.to_owned());
            } else if let Some(own) = find_starter(file_name(word)) {
                options = own;
            } else if options.contains(&word.as_str()) {
                rest.next();
            } else if !word.starts_with(|c: char| c == '-' || c.is_ascii_digit()) {
                command.argv = std::iter::once(word).chain(rest).cloned().collect();
                break;
            }
        }
        command
    }
}

/// The options of a program that starts another one.
fn find_starter(program: &str) -> Option<&'static [&'static str]> {
    STARTERS.iter().find(|(name, _)| *name == program).map(|(_, options)| *options)
}

/// `NAME=value` before a program.
fn split_assignment(word: &str) -> Option<(&str, &str)> {
    let is_name =
        |name: &str| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    word.split_once('=').filter(|(name, _)| is_name(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn started(argv: &[&str]) -> Vec<String> {
        let argv = argv.iter().map(|word| (*word).to_owned()).collect();
        let env = [("ETCD_NAME".to_owned(), "n1".to_owned())].into();
        let command = LaunchCommand { argv, env, cwd: "/".into(), ..LaunchCommand::default() };
        command.started_commands().iter().map(|command| command.argv.join(" ")).collect()
    }

    #[test]
    fn a_command_is_found_behind_others() {
        for (line, wanted) in [
            ("/usr/bin/etcd --name=a", "/usr/bin/etcd --name=a"),
            ("/usr/bin/env ETCD_DEBUG=1 etcd --name a", "etcd --name a"),
            ("/usr/bin/numactl --interleave all /usr/bin/etcd", "/usr/bin/etcd"),
            ("/usr/bin/nice -n -5 /usr/bin/ionice -c2 -n 0 /usr/bin/etcd", "/usr/bin/etcd"),
            ("/usr/bin/taskset -c 0-3 /usr/bin/etcd", "/usr/bin/etcd"),
            ("/usr/bin/sudo -u consul /usr/bin/consul agent", "/usr/bin/consul agent"),
            (
                "/bin/sh /usr/share/zookeeper/bin/zkServer.sh start",
                "/usr/share/zookeeper/bin/zkServer.sh start",
            ),
            (
                "/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd --name=\"${ETCD_NAME}\"",
                "/usr/bin/etcd --name=n1",
            ),
            ("/bin/sh -c exec etcd --name $ETCD_NAME >>/var/log/etcd.log 2>&1", "etcd --name n1"),
            ("/bin/sh -c rsync -a /var/lib/etcd /backup", "rsync -a /var/lib/etcd /backup"),
        ] {
            assert_eq!(started(&line.split(' ').collect::<Vec<_>>()), [wanted], "{line}");
        }
    }

    #[test]
    fn a_shell_starts_several_commands() {
        let text = "ulimit -n 65536; pkill etcd && exec etcd --data-dir /data";
        assert_eq!(started(&["sh", "-ec", text]), ["ulimit -n 65536", "pkill etcd", "etcd --data-dir /data"]);
    }

    #[test]
    fn variables_before_a_program_are_its_own() {
        let argv = ["sh", "-c", "ETCD_DATA_DIR=/data /usr/bin/etcd"].map(str::to_owned).into();
        let command = LaunchCommand { argv, ..LaunchCommand::default() };
        assert_eq!(command.started_commands()[0].etcd_setting("data-dir"), Some("/data"));
    }
}
