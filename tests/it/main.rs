//! Tests of the program that need no server, no root and no tool beyond the base system: `cargo test` runs them anywhere.

#![allow(clippy::disallowed_methods, reason = "tests make the files that they read")]

#[path = "../common/mod.rs"]
pub mod common;

mod backup_owner;
mod catalogue;
mod cli;
mod client_certificates;
mod compatibility;
mod consul_answers;
mod emergencies;
mod file_verdicts;
mod first_screen;
mod gate;
mod gate_settings;
mod hazards;
mod incidents;
mod keeper;
mod layers;
mod missing_servers;
mod on_call;
mod packaging;
mod plan_text;
mod readers;
mod recordings;
mod render;
mod runbook;
mod secrets;
mod spelled_commands;
mod stored_shapes;
mod vault;
