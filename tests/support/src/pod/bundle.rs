//! The OCI configuration of a container, as restricted as the chart asks for: read-only root, uid 9869, no capabilities, no new
//! privileges, and only volume and emptyDirs are writable.

use std::path::Path;

use serde_json::{Value, json};

use super::{Mount, Pod};

impl Pod {
    /// `config.json` of a bundle, see the runtime specification of the Open Container Initiative. Without a
    /// network of its own, the container has that of the process that calls runc.
    pub(crate) fn oci_config(&self, rootfs: &Path, control_group: &str) -> Value {
        let defaults = [
            (
                "PATH",
                "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            ),
            ("HOME", "/var/lib/one"),
            ("LANG", "C.UTF-8"),
            ("TMP", "/tmp/oneadmin"),
            ("RUBYLIB", "/usr/share/onepod/ruby"),
            ("MALLOC_MMAP_THRESHOLD_", "131072"),
            ("HOSTNAME", &self.hostname),
        ];
        let defaults = defaults
            .into_iter()
            .filter(|(name, _)| !self.environment.contains_key(*name));
        let own = self
            .environment
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()));
        let environment: Vec<_> = defaults
            .chain(own)
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        let mut mounts = vec![
            json!({"destination": "/proc", "type": "proc", "source": "proc"}),
            json!({"destination": "/dev", "type": "tmpfs", "source": "tmpfs",
                   "options": ["nosuid", "strictatime", "mode=755", "size=65536k"]}),
            json!({"destination": "/dev/pts", "type": "devpts", "source": "devpts",
                   "options": ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620"]}),
            json!({"destination": "/dev/shm", "type": "tmpfs", "source": "shm",
                   "options": ["nosuid", "noexec", "nodev", "mode=1777", "size=65536k"]}),
            json!({"destination": "/sys", "type": "sysfs", "source": "sysfs", "options": ["nosuid", "noexec", "nodev", "ro"]}),
        ];
        mounts.extend(self.mounts().iter().map(|Mount { source, target, writable }| {
            let access = if *writable { "rw" } else { "ro" };
            json!({"destination": target, "type": "bind", "source": source, "options": ["rbind", "rprivate", access]})
        }));
        for tmpfs in &self.tmpfs {
            let (target, options) = tmpfs.split_once(':').unwrap_or((tmpfs, "rw"));
            let options: Vec<_> = ["noexec", "nosuid", "nodev"]
                .into_iter()
                .chain(options.split(','))
                .collect();
            if let Some(mount) = mounts.iter_mut().find(|mount| mount["destination"] == target) {
                *mount =
                    json!({"destination": target, "type": "tmpfs", "source": "tmpfs", "options": options});
            }
        }
        // What socket(2) returns on a kernel without IPv6: EAFNOSUPPORT for AF_INET6.
        let seccomp = (!self.has_ipv6).then(|| {
            json!({"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{
                "names": ["socket"], "action": "SCMP_ACT_ERRNO", "errnoRet": 97,
                "args": [{"index": 0, "value": 10, "op": "SCMP_CMP_EQ"}],
            }]})
        });
        let mut namespaces = ["pid", "ipc", "uts", "mount"]
            .map(|kind| json!({"type": kind}))
            .to_vec();
        let network = self.network.map(|name| format!("/run/netns/{name}"));
        namespaces.extend(network.map(|path| json!({"type": "network", "path": path})));
        let user = self.identity.user;
        let group = self.identity.group;
        let groups = [&[group], self.groups.as_slice()].concat();
        json!({
            "ociVersion": "1.0.2",
            "hostname": self.hostname,
            "root": {"path": rootfs, "readonly": !self.writable_root},
            "process": {
                "args": self.command,
                "cwd": "/var/lib/one",
                "env": environment,
                "user": {"uid": user, "gid": group, "additionalGids": groups},
                "noNewPrivileges": true,
                "capabilities": {"bounding": [], "effective": [], "permitted": [], "ambient": []},
            },
            "mounts": mounts,
            "linux": {
                "cgroupsPath": format!("/{control_group}"),
                "namespaces": namespaces,
                "seccomp": seccomp,
                "maskedPaths": ["/proc/acpi", "/proc/kcore", "/proc/keys", "/proc/timer_list", "/sys/firmware"],
                "readonlyPaths": ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"],
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pod::Identity;

    #[test]
    fn containers_are_restricted_as_by_the_chart() {
        let mut pod = Pod::describe(Path::new("/x"), Identity::ONEADMIN, Vec::new(), [].into());
        pod.secret.insert("key".to_owned(), String::new());
        let config = pod.oci_config(Path::new("/image"), "group");
        assert_eq!(config["root"]["readonly"], true);
        assert_eq!(config["process"]["noNewPrivileges"], true);
        assert_eq!(config["process"]["user"]["uid"], 9869);
        for set in ["bounding", "effective", "permitted", "ambient"] {
            assert_eq!(config["process"]["capabilities"][set], json!([]));
        }
        let mounts = config["mounts"].as_array().unwrap();
        let secret = mounts
            .iter()
            .find(|mount| mount["destination"] == "/run/secrets/opennebula");
        assert_eq!(secret.unwrap()["options"], json!(["rbind", "rprivate", "ro"]));
    }

    #[test]
    fn settings_replace_the_defaults_of_every_container() {
        let environment = [("HOME".to_owned(), "/tmp".to_owned())].into();
        let identity = Identity { user: 7, group: 0 };
        let mut pod = Pod::describe(Path::new("/x"), identity, Vec::new(), environment);
        pod.writable_root = true;
        let config = pod.oci_config(Path::new("/image"), "group");
        let environment = config["process"]["env"].as_array().unwrap();
        let homes = environment
            .iter()
            .filter_map(Value::as_str)
            .filter(|pair| pair.starts_with("HOME="));
        assert_eq!(homes.collect::<Vec<_>>(), ["HOME=/tmp"]);
        assert_eq!(
            config["process"]["user"],
            json!({"uid": 7, "gid": 0, "additionalGids": [0]})
        );
        assert_eq!(config["root"]["readonly"], false);
    }
}
