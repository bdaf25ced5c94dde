//! Gives the release the old cloud's password and keys in the Secret that the chart has generated, so that no value has to name them.
//!
//! A Secret of the operator's is never changed. serveradmin's secret and FireEdge's key stay new.

use std::collections::BTreeSet;
use std::time::Duration;

use onepod_os::error::{BoxError, fail};
use onepod_os::files::{self, copy};
use onepod_prepare::import::{Finding, Topic};
use onepod_settings::ssh_key::KEY_FILES;
use onepod_settings::{self as settings, Secret, SshKey, auth};
use serde_json::{Map, json};
use tokio::time::{Instant, sleep};

use crate::chart::MountedKey;
use crate::instruction::Kind;
use crate::{Move, Pod, session};

/// The kubelet updates mounted Secrets within a minute or two, and at once if the pod has changed.
const MOUNT_TIMEOUT: Duration = Duration::from_mins(3);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

const PASSWORD: &str = "ONEADMIN_PASSWORD";

/// A setting whose Secret has another value than the old machine.
struct Difference<'a> {
    setting: &'static str,
    /// Below oneadmin's home on the old machine.
    file: String,
    old: Secret,
    place: &'a MountedKey,
}

impl Difference<'_> {
    fn can_be_settled(&self) -> bool {
        let alone = [
            (self.setting, self.old.expose()),
            ("OPENNEBULA_HOSTNAME", "localhost"),
        ];
        self.place.is_generated
            && settings::load(alone.map(|(name, value)| (name.into(), value.into()))).is_ok()
    }
}

impl<P: Pod> Move<'_, P> {
    pub(crate) fn about_keys(&self) -> Result<Vec<Finding>, BoxError> {
        let finding = |difference: &Difference<'_>| {
            let Difference {
                file,
                place: MountedKey { secret, key, .. },
                ..
            } = difference;
            if difference.setting == PASSWORD {
                Finding::later(format!(
                    "oneadmin gets the password that the Secret {secret} has as {key}, which is not the old one."
                ))
            } else {
                Finding::blocking(
                    Topic::Keys,
                    format!(
                        "The key {key} of the Secret {secret} is not the old machine's /var/lib/one/{file}, so a standby or a new \
                         volume would lack that. Put the file into the Secret."
                    ),
                )
            }
        };
        let differences = self.differences()?;
        Ok(differences
            .iter()
            .filter(|difference| !difference.can_be_settled())
            .map(finding)
            .collect())
    }

    /// Returns an instruction for each Secret, and then waits until the pod has them.
    pub(crate) async fn take_keys(&mut self) -> Result<Option<Kind>, BoxError> {
        let start = Instant::now();
        loop {
            self.settings = self.pod.settings()?;
            let mut differences = self.differences()?;
            differences.retain(Difference::can_be_settled);
            let Some(name) = differences
                .first()
                .map(|difference| difference.place.secret.clone())
            else {
                break;
            };
            let of_secret = differences
                .iter()
                .filter(|difference| difference.place.secret == name);
            let data: Map<_, _> = of_secret
                .map(|one| (one.place.key.clone(), one.old.expose().into()))
                .collect();
            if self.session.patched.insert(name.clone()) {
                self.pod.say(&format!(
                    "Putting the old password and keys into the Secret {name}"
                ));
                let patch = json!({"stringData": data}).to_string();
                return Ok(Some(Kind::PatchSecret { name, patch }));
            }
            if start.elapsed() > MOUNT_TIMEOUT {
                return fail(format!(
                    "the pod has not received the changed Secret {name}: run the command again"
                ));
            }
            sleep(POLL_INTERVAL).await;
        }
        // rsync logs in with them.
        copy::tree(
            &session::old_home(self.paths).join(".ssh"),
            &self.paths.ssh_dir(),
            &BTreeSet::new(),
        )
        .await?;
        Ok(None)
    }

    /// Those with which the front-end will log in to its hosts.
    pub(crate) fn public_keys(&self) -> Result<Vec<String>, BoxError> {
        let old = self.old_ssh_keys()?;
        let keys = old.iter().chain(self.settings.ssh_key());
        Ok(Vec::from_iter(
            keys.map(|key| key.public().to_owned()).collect::<BTreeSet<_>>(),
        ))
    }

    fn old_ssh_keys(&self) -> Result<Vec<SshKey>, BoxError> {
        let mut keys = Vec::new();
        // The packages generate id_rsa, so other machines most likely know that one.
        for name in KEY_FILES.iter().rev() {
            let text = files::read_text(&session::old_home(self.paths).join(".ssh").join(name))?;
            keys.extend(text.and_then(|text| SshKey::parse(&text).ok()));
        }
        Ok(keys)
    }

    fn differences(&self) -> Result<Vec<Difference<'_>>, BoxError> {
        let home = session::old_home(self.paths);
        let mut differing = Vec::new();
        if let Some(login) = auth::read(&home.join(".one/one_auth"))?
            && self.settings.oneadmin_password() != Some(login.password())
        {
            differing.push((PASSWORD, ".one/one_auth".to_owned(), login.password().clone()));
        }
        if let Some(key) = auth::one_key(&home.join(".one/one_key"))?
            && self.settings.one_key() != Some(&key)
        {
            differing.push(("ONE_KEY", ".one/one_key".to_owned(), key));
        }
        let old = self.old_ssh_keys()?;
        let given = self.settings.ssh_key().map(SshKey::identity);
        if let Some(key) = old.first()
            && !old.iter().any(|key| Some(key.identity()) == given)
        {
            differing.push((
                "SSH_PRIVATE_KEY",
                format!(".ssh/{}", key.file_name()),
                key.pem().clone(),
            ));
        }
        // Without a Secret for it, the imported file counts.
        let with_place = |(setting, file, old)| {
            let variable = format!("{setting}_FILE");
            let place = self.chart.secrets.iter().find(|key| key.variable == variable)?;
            Some(Difference {
                setting,
                file,
                old,
                place,
            })
        };
        Ok(differing.into_iter().filter_map(with_place).collect())
    }
}
