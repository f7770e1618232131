//! The shared config and credentials files of Amazon's tools.

use std::collections::BTreeMap;

/// A nested setting is named `OUTER.INNER`.
pub(super) type Section = BTreeMap<String, String>;

/// By what is between the brackets, such as `profile prod`. Lines that are not understood are passed over, and never shown: they
/// may hold a secret.
pub(super) fn parse_sections(text: &str) -> BTreeMap<String, Section> {
    let mut sections: BTreeMap<String, Section> = BTreeMap::new();
    let mut current = None;
    let mut outer: Option<(String, usize)> = None;
    for line in text.lines().filter(|line| !line.trim_start().starts_with(['#', ';'])) {
        let indent = line.len() - line.trim_start().len();
        if let Some((header, _)) = line.trim_start().strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            let words: Vec<&str> = header.split_whitespace().map(|word| word.trim_matches('"')).collect();
            current = Some(sections.entry(words.join(" ")).or_default());
            outer = None;
        } else if let (Some(section), Some((name, value))) = (&mut current, line.split_once('=')) {
            let name = name.trim().to_ascii_lowercase();
            let value = [" #", "\t#", " ;", "\t;"]
                .iter()
                .fold(value, |value, comment| value.split(comment).next().unwrap_or(value))
                .trim();
            let name = match &outer {
                Some((outer, outer_indent)) if indent > *outer_indent => format!("{outer}.{name}"),
                _ => {
                    outer = value.is_empty().then(|| (name.clone(), indent));
                    name
                }
            };
            if !value.is_empty() {
                section.insert(name, value.to_owned());
            }
        }
    }
    sections
}

/// The credentials file wins. `endpoint_url` is that for S3.
pub(super) fn find_profile(name: &str, config: &str, credentials: &str) -> Option<Section> {
    let mut config = parse_sections(config);
    let sections = [
        config.remove("default").filter(|_| name == "default"),
        config.remove(&format!("profile {name}")),
        parse_sections(credentials).remove(name),
    ];
    let mut profile = sections.into_iter().flatten().reduce(|mut merged, section| {
        merged.extend(section);
        merged
    })?;
    let services = profile.get("services").and_then(|name| config.remove(&format!("services {name}")));
    if let Some(url) = services.and_then(|mut services| services.remove("s3.endpoint_url")) {
        profile.insert("endpoint_url".to_owned(), url);
    }
    Some(profile)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_profile_is_merged_from_both_files() {
        let config = "# mine\n[default]\nregion=a\n[profile  prod] ; old\nRegion = b # near\nservices = own\n\
                      s3 =\n  region = nested\naws_access_key_id = old\n\
                      [services own]\nsts =\n  endpoint_url = http://sts\ns3 =\n  endpoint_url = http://s3\n";
        let credentials = "[prod]\r\n  aws_access_key_id=id\r\n  aws_secret_access_key = a+b/c==\r\n";
        let profile = find_profile("prod", config, credentials).expect("a profile");
        let found = ["region", "aws_access_key_id", "aws_secret_access_key", "endpoint_url"];
        assert_eq!(found.map(|name| profile[name].as_str()), ["b", "id", "a+b/c==", "http://s3"]);
        assert_eq!(find_profile("default", config, credentials).expect("a profile")["region"], "a");
        assert_eq!(find_profile("own", config, credentials), None);
    }
}
