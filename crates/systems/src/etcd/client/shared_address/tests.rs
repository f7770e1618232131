use super::super::merge::{Responses, merge_facts};
use super::*;
use crate::backend::{ObserveOptions, Occasion};
use crate::facts::*;

const BALANCER: &str = "http://10.0.0.100:2379";

fn own_url(id: u8) -> String {
    format!("http://10.0.0.{id}:2379")
}

/// What `url` answers if its status comes from one member, and its pages from another one.
fn answers(url: &str, status_of: u8, pages_of: u8, advertised: &[&str]) -> (MemberStatus, MemberDetails) {
    let listed = |id: u8| {
        let client_urls = advertised.iter().map(|url| (*url).to_owned()).chain([own_url(id)]).collect();
        (
            id.to_string(),
            ListedMember { name: format!("n{id}"), voter: true, peer_urls: Vec::new(), client_urls },
        )
    };
    let origin = if url == BALANCER { EndpointOrigin::Given } else { EndpointOrigin::Discovered };
    let refused = Trouble::new(TroubleKind::ConnectionRefused, "in a test");
    let status = MemberStatus {
        answer: Ok(EtcdStatus {
            cluster_id: "c".into(),
            member_id: status_of.to_string(),
            ..EtcdStatus::default()
        }),
        members: Ok((1..=3).map(listed).collect()),
        ..MemberStatus::failed(parse_address(url).expect("an address"), origin, refused, 1.0)
    };
    let member_id = Some(pages_of.to_string());
    let process_start_seconds = Some(f64::from(pages_of) * 100.0);
    let details = MemberDetails {
        url: url.to_owned(),
        metrics_url: url.to_owned(),
        metrics: Observed::Known(EtcdMetrics {
            member_id: member_id.clone(),
            process_start_seconds,
            ..EtcdMetrics::default()
        }),
        vars: Observed::Known(EtcdVars {
            member_id,
            cmdline: vec![format!("--name=n{pages_of}")],
            ..EtcdVars::default()
        }),
        ..MemberDetails::default()
    };
    (status, details)
}

fn merge(answers: impl IntoIterator<Item = (MemberStatus, MemberDetails)>) -> Facts {
    let options = ObserveOptions {
        timeout: std::time::Duration::from_secs(1),
        deep: false,
        for_checks: false,
        occasion: Occasion::Single,
        window: None,
        state_dir: None,
        now: jiff::Timestamp::UNIX_EPOCH,
    };
    let (statuses, details) =
        answers.into_iter().map(|(status, details)| (Arc::new(status), details)).unzip();
    let responses = Responses { statuses, details, ..Responses::default() };
    merge_facts(&super::super::open_sample(), &options, responses, None, 1.0)
}

fn shared_by<'a>(facts: &'a Facts, url: &str) -> &'a [String] {
    &facts.common.endpoints.iter().find(|endpoint| endpoint.url == url).expect("it was asked").shared_by
}

/// The first argument that counts for each member.
fn arguments(facts: &Facts) -> Vec<Option<&str>> {
    let members = facts.native.etcd().expect("etcd").members_with_status(&facts.common);
    members.map(|(_, native, _)| Some(native.vars.known()?.cmdline[0].as_str())).collect()
}

#[test]
fn pages_of_another_member_are_not_used() {
    let direct = (1..=3).map(|id| answers(&own_url(id), id, id, &[]));
    let facts = merge(direct.chain([answers(BALANCER, 2, 3, &[])]));
    assert_eq!(shared_by(&facts, BALANCER), ["2", "3"]);
    assert_eq!(facts.common.unlisted, []);
    assert_eq!(facts.common.members[1].endpoint, Some(own_url(2)));
    assert_eq!(arguments(&facts), [Some("--name=n1"), Some("--name=n2"), Some("--name=n3")]);
    assert_eq!(arguments(&merge([answers(BALANCER, 2, 3, &[])])), [None]);
}

#[test]
fn a_shared_address_stays_in_use_if_only_it_receives_the_login() {
    let (direct, details) = answers(&own_url(2), 2, 2, &[]);
    let withheld = Some(Trouble::new(TroubleKind::Unauthenticated, "in a test"));
    let facts = merge([(MemberStatus { withheld, ..direct }, details), answers(BALANCER, 2, 3, &[])]);
    assert_eq!(facts.common.members[1].endpoint.as_deref(), Some(BALANCER));
    assert_eq!(arguments(&facts), [Some("--name=n2")]);
}

#[test]
fn a_service_url_says_nothing_about_a_member_that_is_down() {
    let (third, _) = answers(&own_url(3), 3, 3, &[BALANCER]);
    let refused = Trouble::new(TroubleKind::ConnectionRefused, "in a test");
    let down = (MemberStatus::failed(third.address, third.origin, refused, 1.0), MemberDetails::default());
    let facts = merge([answers(BALANCER, 1, 1, &[BALANCER]), answers(&own_url(2), 2, 2, &[BALANCER]), down]);
    assert_eq!(shared_by(&facts, BALANCER), ["1", "2", "3"]);
    let trouble = facts.common.members[2].trouble.as_ref().map(|trouble| trouble.kind);
    assert_eq!(trouble, Some(TroubleKind::ConnectionRefused));
}
