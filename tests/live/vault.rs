//! Vault (`tests/vault/`). It is not open source, so `tests/it/vault/` has recordings of it, and only the matrix starts it.
use crate::python::run_unittest;

fn passes(name: &str) {
    run_unittest("vault", name, &[]);
}

fn passes_on_1_19(name: &str) {
    let program = crate::versions::find_server("vault@1.19.0").1.join("vault");
    run_unittest("vault", name, &[("QUORATE_VAULT", &program)]);
}

cases!(passes_on_1_19 {} matrix {
    live_answers("record.Live"),
    key_holders("test_recover.Recover.test_waits_for_the_key_holders"),
    backup("test_recover.Recover.test_restores_a_backup"),
    auto_unseal("test_recover.Recover.test_with_auto_unseal"),
    upkeep("test_operate.Operate.test_restart_and_replace"),
    drills("test_operate.Drills"),
});

cases!(passes {} matrix {
    live_answers("record.Live"),
    key_holders("test_recover.Recover.test_waits_for_the_key_holders"),
    ended_token("test_recover.Recover.test_says_that_the_token_has_ended"),
    damaged_survivor("test_recover.Recover.test_refuses_a_survivor_with_a_damaged_page"),
    rollback("test_recover.Recover.test_rolls_back_until_a_client_writes"),
    two_survivors("test_recover.Recover.test_takes_the_best_of_two_sealed_survivors"),
    left_out("test_recover.Recover.test_leaves_out_servers_without_a_host"),
    returned_cluster("test_recover.Recover.test_old_servers_that_return_are_a_split_brain"),
    old_majority("test_recover.Recover.test_old_servers_cannot_overwrite_the_survivor"),
    old_majority_and_backup("test_recover.Recover.test_old_servers_cannot_overwrite_a_restored_server"),
    old_majority_and_newer_backup("test_recover.Recover.test_old_servers_are_not_preferred_to_the_backup_of_the_survivor"),
    backup("test_recover.Recover.test_restores_a_backup"),
    revoked_token("test_recover.Recover.test_a_revoked_token_does_not_return_unnamed"),
    renewed_lease("test_recover.Recover.test_a_renewed_lease_and_a_deleted_user_do_not_go_back_unnamed"),
    rekey("test_recover.Recover.test_check_finds_a_backup_from_before_a_rekey"),
    auto_unseal("test_recover.Recover.test_with_auto_unseal"),
    histories("test_recover.Histories"),
    operations_as_root("test_operate.Operate"),
    advice("test_operate.Advice"),
    guards("test_guards.Guards"),
    forks("test_guards.Forks"),
    drills("test_operate.Drills"),
});
