//! A host's baseboard management controller, which speaks IPMI 2.0 at the address in the host's attribute `FENCE_IP`.

use std::time::Duration;

use onepod_os::error::{BoxError, fail};
use onepod_os::files;
use onepod_os::paths::Paths;
use onepod_os::process::tool::Tools;
use onepod_settings::text;
use tokio::time::{Instant, sleep, timeout};

use crate::pool::{Member, Members};
use crate::shell::{Shell, whole_error};

pub(crate) const NO_ADDRESS: &str = "it has no attribute FENCE_IP";

const COMMAND_TIMEOUT: Duration = Duration::from_secs(40);
const SHORT_TIMEOUT: Duration = Duration::from_secs(15);
const POWER_OFF_TIME: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// ipmitool would choose between these from the BMC's list. But some BMCs list 17 and refuse it, and one without a list costs 10 s a command.
const CIPHER_SUITES: [&str; 2] = ["17", "3"];

/// The limit of IPMI 2.0.
const MAX_PASSWORD_BYTES: usize = 20;

/// ipmitool would cut a password from a file at its first tab.
const IPMITOOL: &str = r#"IFS= read -r IPMITOOL_PASSWORD; export IPMITOOL_PASSWORD; exec ipmitool -I lanplus -L OPERATOR -E "$@""#;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Power {
    On,
    Off,
}

/// Runs a verb of `chassis power`.
pub(crate) trait Chassis {
    fn run(&mut self, verb: &str) -> impl Future<Output = Result<String, BoxError>> + Send;
}

pub(crate) struct Bmc<C>(C);

impl<'a> Bmc<Ipmi<'a>> {
    pub(crate) fn of(
        member: &'a Member,
        members: &Members,
        paths: &Paths,
        tools: &'a Tools,
    ) -> Result<Self, BoxError> {
        let address = member.bmc.as_deref().ok_or(NO_ADDRESS)?;
        if let Some(twin) = members
            .values()
            .find(|other| other.bmc == member.bmc && other.host.id != member.host.id)
        {
            return fail(format!("{} has the same FENCE_IP", twin.host.name));
        }
        let [user, password] = ["username", "password"].map(|key| {
            match read_key(&format!("{}.{key}", member.host.name), paths)? {
                Some(own) => Ok::<_, BoxError>(own),
                None => Ok(read_key(key, paths)?.ok_or_else(|| {
                    format!("fencing.existingSecret is not set, or its Secret has no key {key}")
                })?),
            }
        });
        Ok(Self(Ipmi {
            address,
            user: user?,
            password: password?,
            suites: &CIPHER_SUITES,
            tools,
        }))
    }
}

impl<C: Chassis> Bmc<C> {
    pub(crate) async fn power(&mut self) -> Result<Power, BoxError> {
        match self
            .0
            .run("status")
            .await?
            .lines()
            .find_map(|line| line.strip_prefix("Chassis Power is "))
        {
            Some("on") => Ok(Power::On),
            Some("off") => Ok(Power::Off),
            _ => fail("its BMC reports no power state"),
        }
    }

    /// For a caller that has other work, and asks again soon.
    pub(crate) async fn power_soon(&mut self) -> Result<Power, BoxError> {
        let power = timeout(SHORT_TIMEOUT, self.power()).await;
        power.map_err(|_| format!("the BMC has not answered within {} s", SHORT_TIMEOUT.as_secs()))?
    }

    /// Only the state counts. A BMC accepts the command before it acts, may refuse it without power, and can lose its link with the
    /// power if it shares the host's network port.
    pub(crate) async fn power_off(&mut self) -> Result<(), BoxError> {
        let command = self.0.run("off").await;
        let deadline = Instant::now() + POWER_OFF_TIME;
        loop {
            // An unanswered query takes most of the time, so the last one starts after the deadline.
            let is_last = Instant::now() > deadline;
            match self.power().await {
                Ok(Power::Off) => return Ok(()),
                state if is_last => return command.and(state).and(fail("its BMC leaves the power on")),
                _ => sleep(POLL_INTERVAL).await,
            }
        }
    }
}

pub(crate) struct Ipmi<'a> {
    address: &'a str,
    user: String,
    password: String,
    /// Those that may work.
    suites: &'static [&'static str],
    tools: &'a Tools,
}

impl Chassis for Ipmi<'_> {
    async fn run(&mut self, verb: &str) -> Result<String, BoxError> {
        let mut causes = Vec::new();
        for suite in self.suites {
            let words = [
                "sh",
                "-c",
                IPMITOOL,
                "sh",
                "-H",
                self.address,
                "-U",
                &self.user,
                "-C",
                suite,
                "chassis",
                "power",
                verb,
            ];
            match Shell::new(self.tools, COMMAND_TIMEOUT)
                .output(None, &words, &self.password)
                .await
            {
                Ok(output) => {
                    self.suites = std::slice::from_ref(suite);
                    return Ok(output);
                }
                Err(error) => causes.push(whole_error(&error).replace('\n', "; ")),
            }
        }
        causes.dedup();
        fail(format!(
            "the BMC {} fails: {}. Check FENCE_IP, the login and networkPolicy.bmcs",
            self.address,
            causes.join(". With the cipher suite 3: ")
        ))
    }
}

/// Fails if a login in the Secret cannot be used.
pub fn check_logins(paths: &Paths) -> Result<(), BoxError> {
    let keys = files::names(&paths.fencing_logins())?;
    let mut logins = keys
        .iter()
        .filter(|key| matches!(key.rsplit('.').next(), Some("username" | "password")));
    logins.try_for_each(|key| read_key(key, paths).map(drop))
}

fn read_key(key: &str, paths: &Paths) -> Result<Option<String>, BoxError> {
    let value = files::read(&paths.fencing_logins().join(key))?
        .map(|bytes| decode(key, &bytes))
        .transpose();
    Ok(value.map_err(|problem| format!("the key {key} of fencing.existingSecret {problem}"))?)
}

fn decode(key: &str, bytes: &[u8]) -> Result<String, &'static str> {
    let text = text::decode(bytes)
        .filter(|text| !text.contains('\0'))
        .ok_or("has an unknown encoding: save it as UTF-8")?;
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    match (lines.next().unwrap_or_default(), lines.next()) {
        (_, Some(_)) => Err("has more than one line"),
        (line, _) if key.ends_with("password") && line.len() > MAX_PASSWORD_BYTES => {
            Err("is longer than the 20 bytes that IPMI allows")
        }
        (line, _) => Ok(line.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// The answer to the command, and those to queries, of which the last one repeats.
    impl Chassis for Vec<&'static str> {
        async fn run(&mut self, _verb: &str) -> Result<String, BoxError> {
            match if self.len() > 1 { self.remove(0) } else { self[0] } {
                "silent" => {
                    sleep(Duration::from_secs(20)).await;
                    fail("silent")
                }
                "refused" => fail("refused"),
                state => Ok(format!("Chassis Power is {state}")),
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_power_state_decides_whether_a_host_is_fenced() {
        for (answers, error) in [
            ("accepted on on off", None),
            ("accepted silent silent off", None),
            ("accepted unknown off", None),
            ("silent off", None),
            ("refused off", None),
            ("accepted on", Some("its BMC leaves the power on")),
            ("accepted silent silent silent off", Some("silent")),
            ("refused on", Some("refused")),
        ] {
            let result = Bmc(answers.split(' ').collect::<Vec<_>>()).power_off().await;
            assert_eq!(
                result.err().map(|error| error.to_string()).as_deref(),
                error,
                "{answers}"
            );
        }
    }

    #[test]
    fn a_login_is_read_as_any_editor_saves_it() {
        let root = tempfile::tempdir().unwrap();
        let paths = &Paths::new(root.path());
        let marked = "\u{feff}ä b\r\n";
        let utf16 = |order: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(order).collect();
        let ways: [(&str, Vec<u8>); 6] = [
            ("no line end", "ä b".into()),
            ("CR", "ä b\r".into()),
            ("blank lines around", "\nä b\r\n\r\n".into()),
            ("byte order mark", marked.into()),
            ("UTF-16 LE", utf16(u16::to_le_bytes)),
            ("UTF-16 BE", utf16(u16::to_be_bytes)),
        ];
        fs::create_dir_all(paths.fencing_logins()).unwrap();
        for key in ["username", "password", "kvm-1.username", "kvm-1.password"] {
            for (way, bytes) in &ways {
                fs::write(paths.fencing_logins().join(key), bytes).unwrap();
                let value = read_key(key, paths).unwrap();
                assert_eq!(value.as_deref(), Some("ä b"), "{key}: {way}");
            }
        }
        check_logins(paths).unwrap();

        fs::write(paths.fencing_logins().join("kvm-1.username"), b"a\0b\0").unwrap();
        assert_eq!(
            check_logins(paths).unwrap_err().to_string(),
            "the key kvm-1.username of fencing.existingSecret has an unknown encoding: save it as UTF-8"
        );
    }

    #[test]
    fn a_password_that_ipmi_cannot_take_is_refused() {
        for (file, problem) in [
            (&b"a\0b\0"[..], "encoding"),
            (b"a\nb", "one line"),
            (&[b'a'; 21], "20 bytes"),
        ] {
            assert!(decode("password", file).unwrap_err().contains(problem));
        }
    }
}
