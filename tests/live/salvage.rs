//! `snapshot salvage` on generated damage to the files of real servers (`tests/salvage/`).

use crate::causes::{is_whole_matrix, run_python};
use crate::needs;

fn recordings_hold(system: &str, version: &str, cases: &str) {
    run_python("salvage/run.py", &["replay", system, version, "--cases", cases]);
}

cases!(recordings_hold {
    etcd_3_4("etcd", "3.4.23", "10"),
    etcd_3_6("etcd", "3.6.16", "8"),
    zookeeper("zookeeper", "3.9.5", "10"),
    vault("vault", crate::versions::vault(), "15"),
});

/// Only the last commits of the database are lost, so the result must be exact.
fn a_recorded_power_cut_loses_nothing(case: &str) {
    run_python(
        "salvage/run.py",
        &["replay", "etcd", "3.5.37", "--life", "users", "--seed", "1", "--only", case],
    );
}

cases!(a_recorded_power_cut_loses_nothing {
    no_page_has_the_first_users("131"),
    no_page_has_any_users("183"),
    a_created_value_is_torn("423"),
    the_server_denies_nested_transactions("3832"),
    a_guess_contradicts_the_tree("2119"),
});

/// A lost write has left a page from before a compaction in the place of the top page.
fn an_old_top_page_is_noticed(version: &str, only: &[&str]) {
    run_python("salvage/run.py", &[&["old-tops", "etcd", version], only].concat());
}

cases!(an_old_top_page_is_noticed {
    it_has_a_deleted_key("3.7.5", &["--only", "0"]),
    it_looks_like_surgery("3.6.16", &["--only", "41"]),
} matrix {
    each_page("*", &[]),
});

fn a_recorded_loss_is_stated(version: &str, life: &str, case: &str) {
    run_python(
        "salvage/run.py",
        &["replay", "etcd", version, "--life", life, "--seed", "2173241660", "--only", case],
    );
}

cases!(a_recorded_loss_is_stated {
    the_end_of_a_transaction_is_cut_off("3.4.23", "restored", "54"),
    an_older_leaf_stands_in_for_a_lost_one("3.5.37", "compacting", "34"),
    only_an_older_branch_leads_to_a_deleted_key("3.5.37", "compacting", "0"),
    a_compaction_has_torn_a_value("3.6.18", "compacting", "50"),
    a_leaf_ends_with_the_first_put_after_a_lost_entry("3.7.5", "young", "65"),
});

fn a_misleading_page_proves_nothing(version: &str, life: &str, case: &str) {
    run_python(
        "salvage/run.py",
        &["replay", "etcd", version, "--life", life, "--seed", "90417", "--only", case],
    );
}

cases!(a_misleading_page_proves_nothing {
    a_lower_branch_is_the_top("3.4.23", "compacting", "231"),
    the_last_leaf_is_the_top_of_the_only_list("3.4.23", "compacting", "417"),
    two_lists_name_the_last_leaf("3.7.5", "usual", "336"),
    inspect_notices_a_lower_top("3.6.18", "users", "196"),
    a_backup_has_a_branch_from_before_its_compaction("3.6.18", "users", "596"),
    a_backup_is_not_the_end_of_a_cut_file("3.5.37", "uncompacted", "263"),
});

fn a_rare_damage_is_judged_rightly(version: &str, life: &str, seed: &str, case: &str) {
    let recordings = format!("{}/tests/salvage/recorded/seed-{seed}", env!("CARGO_MANIFEST_DIR"));
    let which = ["--recordings", &recordings, "--life", life, "--seed", seed, "--only", case];
    run_python("salvage/run.py", &[&["replay", "etcd", version][..], &which].concat());
}

cases!(a_rare_damage_is_judged_rightly {
    the_last_value_is_torn_and_the_log_is_cut("3.4.23", "aged", "55831", "580"),
    a_guessed_revision_is_that_of_a_lost_entry("3.6.18", "compacting", "55831", "532"),
    unclear_requests_end_with_the_compaction_of_a_sound_file("3.6.18", "compacting", "55831", "-1"),
    a_stale_comparison_names_a_deleted_key("3.5.37", "usual", "55831", "73"),
    another_member_contradicts_the_top("3.7.5", "three", "55831", "112"),
    inspect_notes_a_value_with_a_page_of_zeros("3.7.5", "users", "55831", "345"),
    a_damaged_backup_is_from_before_the_restore("3.5.37", "restored", "64209", "25"),
    a_leaf_lacks_a_guessed_row("3.6.18", "aged", "90417", "213"),
    an_old_list_of_buckets_is_the_top("3.6.18", "aged", "90417", "293"),
    a_put_names_a_lease_that_never_existed("3.7.5", "restored", "90417", "10"),
    a_torn_value_stands_between_two_rows("3.6.18", "aged", "31877", "473"),
    a_put_keeps_the_value_of_an_unknown_key("3.6.18", "aged", "31877", "-1"),
    a_backup_has_a_row_between_two_branches("3.4.23", "usual", "2", "148"),
});

#[test]
fn the_first_leaf_in_the_place_of_its_branch_hides_no_key() {
    run_python(
        "salvage/run.py",
        &["replay", "etcd", "3.4.23", "--life", "usual", "--seed", "77", "--only", "31"],
    );
}

/// A release gets 2,300 cases for etcd, and 200 for each other system.
fn loss_is_within_the_statement_as_root(system: &str, version: &str, cases_of_each_life: u32) {
    needs::root();
    let cases = if is_whole_matrix() { cases_of_each_life } else { cases_of_each_life / 6 };
    run_python("salvage/run.py", &["live", system, version, "--cases", &cases.to_string()]);
}

cases!(loss_is_within_the_statement_as_root {} matrix {
    etcd_3_4("etcd", "3.4.23", 72),
    etcd_3_5("etcd", "3.5.37", 72),
    etcd_3_6("etcd", "3.6.18", 72),
    etcd_3_7("etcd", "3.7.5", 72),
    zookeeper("zookeeper", "3.9.5", 100),
    consul("consul", crate::versions::consul(), 50),
    consul_wal("consul", "1.14.11-wal", 50),
    vault("vault", crate::versions::vault(), 67),
});

fn a_misleading_past_changes_nothing(version: &str) {
    run_python("salvage/run.py", &["histories", "etcd", version]);
}

for_each_etcd!(a_misleading_past_changes_nothing);
