//! The lines of `config init` about backups.

use crate::config::KEEP_EXAMPLE;
use crate::render::toml_text::quote_path;
use crate::repository::is_bucket;
use std::path::Path;

/// All keys but `snapshots` are comments: which backups to delete and whom to trust is for the user to state.
pub(super) fn draw_backup_keys(snapshots: Option<&Path>) -> String {
    let Some(place) = snapshots else { return String::new() };
    let mut text = format!(
        "snapshots = {}\n\
         # {KEEP_EXAMPLE}   # for `quorate snapshot prune`; without it, every backup stays\n\
         # encrypt_to = [\"age1…\"]   # the public key of `age-keygen -o key.txt`\n",
        quote_path(place)
    );
    if is_bucket(place) {
        text.push_str("# accept = [\"plain-secrets\"]   # instead of encrypt_to, if the bucket may get readable secrets\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::parse_config;

    #[test]
    fn the_comments_state_nothing_and_load_once_they_are_keys() {
        let cluster = "[clusters.c]\nbackend = 'etcd'\nendpoints = ['http://a:2379']\n";
        let keys = draw_backup_keys(Some(Path::new("s3://backups/c")));
        let list_stated = |keys: &str| {
            let config = parse_config(&format!("{cluster}{keys}"), Path::new("q.toml")).expect(keys);
            let own = &config.clusters["c"];
            [own.keep.is_some(), !own.encrypt_to.is_empty(), !own.accept.is_empty()]
        };
        assert_eq!(list_stated(&keys), [false; 3]);
        assert_eq!(list_stated(&keys.replace("\n# ", "\n")), [true; 3]);
    }
}
