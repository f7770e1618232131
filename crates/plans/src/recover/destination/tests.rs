use super::*;
use crate::facts::Observed;
use crate::recover::situation::Replacement;
use crate::recover::testing::sample_situation;
use crate::site::declarations::check_declarations;

fn find_destination(situation: &Situation) -> Destination {
    situation.find_destination(&mut situation.facts.common.clone())
}

fn list_names(destination: &Destination) -> Vec<&str> {
    destination.places.iter().map(|place| place.member.name.as_str()).collect()
}

/// With the files of n2, if it has any.
fn declare_n4(situation: &mut Situation, has_data: bool) {
    let mut site = situation.sites["n2"].clone();
    site.addresses.declared_peer = Some("http://n4:2380".into());
    if !has_data {
        site.disk = Observed::Known(None);
    }
    situation.sites.insert("n4".into(), site);
}

#[test]
fn members_stay_in_their_places_unless_their_hosts_are_silent() {
    let mut situation = sample_situation();
    situation.sites.get_mut("n3").expect("a site").running = Observed::unknown("no route");
    let destination = find_destination(&situation);
    assert_eq!((list_names(&destination), destination.is_reshaped()), (vec!["n1", "n2"], false));
}

#[test]
fn a_declared_address_moves_a_member() {
    let mut situation = sample_situation();
    situation.sites.get_mut("n2").expect("a site").addresses.declared_peer = Some("http://m2:2380".into());
    assert_eq!(find_destination(&situation).describe(), ["n2 moves from http://n2:2380 to http://m2:2380."]);
}

#[test]
fn a_new_host_is_used_if_it_is_empty_or_named() {
    for (has_data, is_named, is_used) in [(false, false, true), (true, false, false), (true, true, true)] {
        let mut situation = sample_situation();
        declare_n4(&mut situation, has_data);
        situation.assumed_dead.extend(is_named.then(|| "n4".to_owned()));
        assert_eq!(
            find_destination(&situation).list_new().count(),
            usize::from(is_used),
            "{has_data} {is_named}"
        );
    }
}

#[test]
fn an_old_member_whose_name_an_empty_host_has_taken_must_be_called_dead() {
    let mut situation = sample_situation();
    let site = situation.sites.get_mut("n2").expect("a site");
    (site.addresses.declared_peer, site.disk) = (Some("http://m2:2380".into()), Observed::Known(None));
    assert_eq!(find_destination(&situation).check(&situation).expect_err("n2 may run").unproven, ["n2"]);
    situation.assumed_dead.push("n2".into());
    assert_eq!(find_destination(&situation).check(&situation), Ok(()));
}

#[test]
fn full_disks_are_left_out_unless_all_are_full() {
    let mut situation = sample_situation();
    situation.sites.get_mut("n1").expect("a site").free = Observed::Known(0);
    assert_eq!(find_destination(&situation).leave_out_full(&situation, 1 << 30), ["n1"]);
    assert!(find_destination(&situation).leave_out_full(&situation, 1 << 50).is_empty());
    situation.replaces_data = true;
    assert!(find_destination(&situation).leave_out_full(&situation, 1 << 30).is_empty());
}

#[test]
fn an_address_means_a_server_only_if_that_is_known() {
    let mut site = sample_situation().sites.remove("n1").expect("a site");
    site.addresses.ips = ["10.0.0.4".parse().expect("an address")].into();
    site.addresses.endpoint = Some("http://staging-1:8500".into());
    for (address, is_own) in [
        ("10.0.0.4", true),
        ("staging-1:8301", true),
        ("10.0.0.1", false),
        ("prod-1", false),
        ("provider=aws tag_key=consul", false),
    ] {
        assert_eq!(is_address_of(address, &site), is_own, "{address}");
    }
}

#[test]
fn a_running_server_with_data_is_not_taken_by_replace() {
    let mut situation = sample_situation();
    declare_n4(&mut situation, true);
    situation.sites.get_mut("n4").expect("a site").running = Observed::Known(true);
    let new = Member { name: "n4".into(), ..Member::default() };
    situation.replacements.push(Replacement { old: "n3".into(), new, given: String::new() });
    let refusal = find_destination(&situation).check(&situation).expect_err("it may have clients");
    assert!(refusal.instead.to_string().contains("--assume-dead=n4"), "{}", refusal.instead);
    situation.assumed_dead.push("n4".into());
    assert_eq!(find_destination(&situation).list_new().count(), 1);
}

#[test]
fn only_its_replacement_may_have_the_directory_of_a_member() {
    let check = |old: &str| {
        let mut situation = sample_situation();
        declare_n4(&mut situation, false);
        let lost = situation.sites["n3"].clone();
        let site = situation.sites.get_mut("n4").expect("a site");
        (site.host, site.data_dir) = (lost.host, lost.data_dir);
        let new = Member { name: "n4".into(), ..Member::default() };
        situation.replacements.push(Replacement { old: old.into(), new, given: String::new() });
        let destination = find_destination(&situation);
        check_declarations(
            &situation.sites,
            &situation.facts.common,
            destination.list_new_elsewhere(&situation),
        )
    };
    check("n3").expect("n4 takes the place of n3");
    let refusal = check("n2").expect_err("n3 stays");
    assert!(refusal.to_string().contains("n3 and n4 have the same data directory"), "{refusal}");
}

#[test]
fn the_old_address_of_a_disk_that_has_moved_is_probed_first() {
    let mut situation = sample_situation();
    situation.sites.get_mut("n2").expect("a site").addresses.declared_peer = Some("http://m2:2380".into());
    let mut steps = crate::plan::model::sample_plan().steps;
    find_destination(&situation).require_old_addresses_closed(&situation, &mut steps);
    let closed = PortsClosed { member: "the former n2".into(), addresses: vec!["http://n2:2380".into()] };
    assert_eq!(steps[0].pre, [closed.into()]);
}
