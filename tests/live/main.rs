//! Tests that need servers, root or other tools. They are behind the feature `live`: see `docs/testing.md`.

#![allow(clippy::disallowed_methods, reason = "tests make the files that they read")]

#[macro_use]
mod cases;
#[path = "../common/mod.rs"]
pub mod common;

mod as_users_have_it;
mod backup_directories;
mod backup_origin;
mod causes;
mod check_etcd;
mod cluster;
mod compatibility;
mod config_file;
mod consul;
mod consul_apart;
mod consul_backup;
mod consul_disks;
mod consul_files;
mod consul_local;
mod consul_wal;
mod destinations;
mod diagnose;
mod diagnosis;
mod diagnostic_log;
mod dialer;
mod drill;
mod drill_locks;
mod drill_restore;
mod drill_sandbox;
mod drill_target;
mod elections;
mod etcd_trouble;
mod gate_action;
mod gate_settings;
mod hazards;
mod hints;
mod host;
mod inspect;
mod junit;
mod keys;
mod kubernetes;
mod lab;
mod line;
mod load_balancer;
mod local_servers;
mod lock;
mod machines;
mod manual;
mod member;
mod member_replaced;
mod needs;
mod newer_formats;
mod on_call;
mod other_user;
mod packed_backups;
mod pods;
mod probe;
mod readers;
mod recover;
mod repository;
mod runbook;
mod single_keys;
mod small_disk;
mod snapshot;
mod terminal;
mod trust;
mod truth;
mod untrusted;
mod upkeep;
mod vault;
mod versions;
mod watch;
mod without_proc;
mod zookeeper;
mod zookeeper_files;
