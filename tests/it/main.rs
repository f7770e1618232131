//! The one integration-test binary: it drives the real binary against real servers.

#![allow(clippy::disallowed_methods, reason = "tests make the files that they read")]

#[macro_use]
mod cases;

mod backup_origin;
mod catalogue;
mod check_etcd;
mod cli;
mod compatibility;
mod config_file;
mod consul;
mod consul_answers;
mod consul_apart;
mod consul_backup;
mod consul_disks;
mod consul_files;
mod consul_local;
mod destinations;
mod diagnosis;
mod dialer;
mod drill;
mod drill_locks;
mod drill_restore;
mod drill_sandbox;
mod etcd_trouble;
mod file_verdicts;
mod gate_action;
mod cluster;
mod lab;
mod line;
mod load_balancer;
mod lock;
mod inspect;
mod local_servers;
mod first_screen;
mod gate_settings;
mod hazards;
mod hints;
mod host;
mod kubernetes;
mod layers;
mod machines;
mod manual;
mod member;
mod member_replaced;
mod missing_servers;
mod needs;
mod packaging;
mod newer_formats;
mod probe;
mod readers;
mod recover;
mod render;
mod runbook;
mod secrets;
mod small_disk;
mod snapshot;
mod other_user;
mod tls_servers;
mod trust;
mod untrusted;
mod upkeep;
mod zookeeper;
mod zookeeper_files;
