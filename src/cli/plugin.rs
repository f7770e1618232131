//! As `kubectl-quorate`, a target is a StatefulSet in a namespace, and kubectl's options can stand anywhere.

use crate::failure::Failure;
use std::ffi::OsString;
use std::path::Path;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PluginNamespace {
    /// Empty for that of the context.
    Named(String),
    All,
}

impl PluginNamespace {
    pub(super) fn to_url(&self) -> String {
        match self {
            PluginNamespace::Named(name) => format!("k8s://{name}/"),
            PluginNamespace::All => "k8s://".to_owned(),
        }
    }

    /// `word` is `NAME` or `statefulset/NAME`.
    pub(super) fn name_stateful_set(&self, word: &str) -> Result<String, Failure> {
        match self {
            PluginNamespace::Named(_) => Ok(self.to_url() + word),
            PluginNamespace::All => Err(Failure::usage(format!("`{word}` is in one namespace"))
                .hint("give -n NAMESPACE instead of -A")),
        }
    }
}

/// What kubectl's options have chosen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PluginOptions {
    pub namespace: PluginNamespace,
    pub access: crate::kubernetes::ApiAccess,
}

/// Takes kubectl's options out of the arguments. `None` if this is not the plugin.
pub(super) fn take_plugin_options(args: &mut Vec<OsString>) -> Result<Option<PluginOptions>, Failure> {
    if !args.first().is_some_and(|program| Path::new(program).ends_with("kubectl-quorate")) {
        return Ok(None);
    }
    let mut options =
        PluginOptions { namespace: PluginNamespace::Named(String::new()), access: Default::default() };
    let mut given = std::mem::take(args).into_iter();
    args.extend(given.next().map(|_| "kubectl quorate".into()));
    while let Some(word) = given.next() {
        let text = word.to_str().unwrap_or_default();
        let (name, attached) = match text.strip_prefix("-n").filter(|rest| !rest.is_empty()) {
            Some(rest) => ("-n", Some(rest.trim_start_matches('='))),
            None => text.split_once('=').map_or((text, None), |(name, value)| (name, Some(value))),
        };
        let mut value = || {
            let value = attached.map(str::to_owned).or_else(|| given.next()?.into_string().ok());
            value.ok_or_else(|| Failure::usage(format!("{name} needs a value")))
        };
        match name {
            "-n" | "--namespace" => options.namespace = PluginNamespace::Named(value()?),
            "-A" | "--all-namespaces" => options.namespace = PluginNamespace::All,
            "--context" => options.access.context = Some(value()?),
            "--kubeconfig" => options.access.kubeconfig = Some(value()?.into()),
            "--" => args.extend(std::iter::once(word).chain(given.by_ref())),
            _ => args.push(word),
        }
    }
    Ok(Some(options))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn take(line: &str) -> (String, Option<PluginOptions>) {
        let mut args = line.split(' ').map(OsString::from).collect();
        let options = take_plugin_options(&mut args).expect("valid");
        (args[1..].join(" ".as_ref()).into_string().expect("text"), options)
    }

    #[test]
    fn options_of_kubectl_stand_anywhere_before_a_command() {
        for line in [
            "-n a check etcd",
            "check -na etcd",
            "check etcd -n=a",
            "check --namespace a etcd",
            "--namespace=a check etcd",
        ] {
            let (rest, options) = take(&format!("/bin/kubectl-quorate {line}"));
            assert_eq!(
                (rest.as_str(), options.expect("a plugin").namespace.to_url().as_str()),
                ("check etcd", "k8s://a/")
            );
        }
        let (rest, options) = take("kubectl-quorate --context c lock exec job -- echo -n x");
        assert_eq!(
            (rest.as_str(), options.expect("a plugin").access.context.as_deref()),
            ("lock exec job -- echo -n x", Some("c"))
        );
        assert_eq!(take("quorate probe commit -n 5"), ("probe commit -n 5".into(), None));
    }
}
