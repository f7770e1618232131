//! Environment files are read as systemd reads them.

use super::properties::generate;
use super::shell;
use crate::common::Home;
use quorate::host::launch::UnitLaunch;

/// It reads `environment.d` with the parser of `EnvironmentFile=`, and runs without systemd. It leaves out empty values.
const GENERATOR: &str = "/usr/lib/systemd/user-environment-generators/30-systemd-environment-d-generator";

#[test]
fn generated_environment_files_mean_what_they_mean_to_systemd() {
    const PIECES: [&[u8]; 16] = [
        b"\nA=",
        b"\nA=",
        b"\nA = ",
        b"\nexport A=",
        b"\n;A=1\n",
        b"\n # A=1\n",
        b"a",
        b"b#",
        b" ",
        b"\t",
        b"\"",
        b"'",
        b"\\ ",
        b"\\\"",
        b"\\\n",
        b"\r\n",
    ];
    let home = Home::new();
    shell(&home, "mkdir environment.d");
    let texts = generate(&PIECES, 500);
    let texts = texts.iter().map(|text| String::from_utf8_lossy(text)).enumerate();
    let texts: Vec<String> = texts.map(|(number, text)| text.replace('A', &format!("V{number}_"))).collect();
    for (number, text) in texts.iter().enumerate() {
        home.file(&format!("environment.d/{number}.conf"), text);
    }
    let listed = shell(&home, &format!("XDG_CONFIG_HOME=$PWD {GENERATOR} | grep '^V[0-9]*_='"));
    let decode = |value: &str| {
        let mut chars =
            value.strip_prefix('"').and_then(|value| value.strip_suffix('"')).unwrap_or(value).chars();
        let next = || match chars.next()? {
            '\\' => chars.next().map(|c| {
                [('n', '\n'), ('r', '\r'), ('t', '\t')]
                    .iter()
                    .find(|pair| pair.0 == c)
                    .map_or(c, |pair| pair.1)
            }),
            c => Some(c),
        };
        std::iter::from_fn(next).collect::<String>()
    };
    let mut compared = 0;
    for (number, text) in texts.iter().enumerate() {
        let name = format!("V{number}_");
        let theirs = listed.lines().find_map(|line| line.strip_prefix(&format!("{name}="))).map(decode);
        let ours = UnitLaunch::default().with_variables([text.as_str()].into_iter()).env.remove(&name);
        if ours.as_deref() != Some("") {
            assert_eq!(ours, theirs, "{text:?}");
            compared += usize::from(ours.is_some());
        }
    }
    assert!(compared > 200, "{compared}");
}

#[test]
fn quotes_in_a_variable_make_one_argument() {
    let shown = "ExecStart={ path=/e ; argv[]=/e $ARGS --name=${A}$$ ; ignore_errors=no }\n\
                 Environment=\"ARGS=--data-dir=\\\"/my disk\\\" -x\" \"A=\\${B}\" B=1\n";
    let command = UnitLaunch::parse(shown).with_variables(std::iter::empty());
    assert_eq!(command.argv, ["/e", "--data-dir=/my disk", "-x", "--name=${B}$"]);
}
