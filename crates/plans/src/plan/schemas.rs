//! The versions of a stored plan.
use crate::stored::StoredFormat;

/// The newest schema that can be read. A planner gives each plan the oldest of these that has all it needs.
pub const PLAN_SCHEMA: &str = OWNERS_SCHEMA;
/// Of a key restore that sets the owners of objects in a step of its own, or the counters of znodes from the backup.
pub const OWNERS_SCHEMA: &str = "quorate.plan/v14";
/// Of a recovery whose first voter does not start after a reboot, as long as it is the only one, or which writes a new member
/// list into the data of ZooKeeper.
pub const BOOT_HOLD_SCHEMA: &str = "quorate.plan/v13";
/// Of a recovery that takes the files of Consul or Vault from one host to another.
pub const TRANSFER_SCHEMA: &str = "quorate.plan/v12";
/// Of any plan for Vault.
pub const SEALED_SCHEMA: &str = "quorate.plan/v11";
/// Of any other key restore.
pub const KEYS_SCHEMA: &str = "quorate.plan/v10";
/// Of a recovery in pods whose rollback leaves the empty members stopped.
pub const KEPT_GATE_SCHEMA: &str = "quorate.plan/v9";
/// Of any plan with a host that is used through sudo.
pub const SUDO_SCHEMA: &str = "quorate.plan/v8";
/// Of a recovery in pods or containers.
pub const CONTAINER_RECOVERY_SCHEMA: &str = "quorate.plan/v7";
/// Of a new member in a pod or a container.
pub const CONTAINER_MEMBER_SCHEMA: &str = "quorate.plan/v6";
/// Of a restart of pods or containers.
pub const CONTAINER_RESTART_SCHEMA: &str = "quorate.plan/v5";
/// Of a recovery that unpacks its backup or has a WAL of Consul.
pub const PACKED_SCHEMA: &str = "quorate.plan/v4";
/// Other upkeep needs nothing of version 4, so an older quorate can continue it.
pub const UPKEEP_SCHEMA: &str = "quorate.plan/v3";
/// Other recoveries need nothing of version 3, so an older quorate can continue them.
pub const RECOVERY_SCHEMA: &str = "quorate.plan/v2";
pub const PLAN_FORMAT: StoredFormat = StoredFormat::with_schema("the plan", PLAN_SCHEMA);
