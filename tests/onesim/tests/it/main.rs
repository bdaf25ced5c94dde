//! The simulator's contract: each test is one observation on the real OpenNebula.

mod answers;
mod client;
mod configuration;
mod database;
mod front_end;
mod mariadb;
mod migration;
mod packages;
mod populate;
mod pyone;
mod scheduler;
mod servers;
mod start;
mod tools;
