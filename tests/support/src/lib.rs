//! What the test programs share: processes, waiting for a condition, HTTP, a search for leaked secrets, and a front-end to test.
//! That is the unpacked image as a container with `onepod` as PID 1, beside a real MariaDB or without one, in namespaces of
//! its own.
//!
//! Everything blocks. The scenarios and their assertions are in the crates that use this one.

pub mod browser;
pub mod calls;
pub mod certificates;
pub mod clock;
pub mod container;
pub mod fencing;
pub mod http;
pub mod hypervisors;
pub mod image;
pub mod ldap;
pub mod leaks;
pub mod mariadb;
pub mod namespaces;
pub mod opennebula;
pub mod plugin;
pub mod pod;
pub mod ports;
pub mod process;
pub mod prometheus;
pub mod python;
pub mod random;
pub mod relay;
pub mod schedule;
pub mod stand_in_hosts;
pub mod testbed;
pub mod text;
pub mod tls_proxy;
pub mod traffic;
pub mod upload;
pub mod wait;
