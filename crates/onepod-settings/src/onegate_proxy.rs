//! Configures the proxy on the hypervisors through which guests on isolated networks reach `OneGate`.

use onepod_os::files::{self, FileError};
use onepod_os::paths::Paths;

use crate::advertised::ONEGATE_PROXY_PORT;
use crate::extra_files::Place;
use crate::vendor::keys::TPROXY;
use crate::{ExtraFile, Settings};

/// Below the remotes.
const CONFIGURATION: &str = "etc/vnm/OpenNebulaNetwork.conf";

/// The user's own files, and the configuration of the proxy if the settings ask for it. Proxies that the user's file defines take
/// precedence.
pub fn extra_files(settings: &Settings, paths: &Paths) -> Result<Vec<ExtraFile>, FileError> {
    let mut extra = settings.extra_files().to_vec();
    let advertised = settings.advertised();
    let Some(address) = advertised
        .address
        .as_ref()
        .filter(|_| advertised.has_onegate_proxy)
    else {
        return Ok(extra);
    };
    let place = Place::Remote(CONFIGURATION.into());
    let mut file = if let Some(index) = extra.iter().position(|file| file.place == place) {
        extra.remove(index)
    } else {
        let shipped = files::read_text(&paths.pristine_data().join("remotes").join(CONFIGURATION))?;
        ExtraFile::of_onepod(CONFIGURATION, &shipped.unwrap_or_default())
    };
    let text = String::from_utf8_lossy(&file.content);
    let key = format!(":{}:", TPROXY.name);
    if !text
        .trim_start_matches('\u{feff}')
        .lines()
        .any(|line| line.starts_with(&key))
    {
        let proxy = format!(
            "\n{key}\n- :service_port: {ONEGATE_PROXY_PORT}\n  :remote_addr: \"{address}\"\n  :remote_port: {}\n",
            advertised.onegate_port
        );
        file.content.extend(proxy.bytes());
    }
    extra.push(file);
    Ok(extra)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn adds_the_proxy_to_the_file_of_the_release_or_of_the_user() {
        let proxy = json!([{":service_port": 5030, ":remote_addr": "192.0.2.1", ":remote_port": 30030}]);
        for (own, expected) in [
            (None, json!({":vlan_mtu": 1500, ":tproxy": proxy})),
            (
                Some(":vlan_mtu: 9000"),
                json!({":vlan_mtu": 9000, ":tproxy": proxy}),
            ),
            (Some(":tproxy: []\r\n"), json!({":tproxy": []})),
        ] {
            let root = tempfile::tempdir().unwrap();
            let paths = Paths::new(root.path());
            let given = root.path().join("files");
            let shipped = Some(":vlan_mtu: 1500\n# :tproxy:\n");
            for (folder, text) in [(paths.pristine_data(), shipped), (given.join("var/lib/one"), own)] {
                let path = folder.join("remotes").join(CONFIGURATION);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                if let Some(text) = text {
                    fs::write(path, text).unwrap();
                }
            }
            let environment = [
                ("OPENNEBULA_ADVERTISED_ADDRESS", "192.0.2.1"),
                ("OPENNEBULA_ADVERTISED_ONEGATE_PORT", "30030"),
                ("OPENNEBULA_ONEGATE_PROXY", "yes"),
                ("ONEPOD_FILES", given.to_str().unwrap()),
            ];
            let settings = crate::load(environment.map(|(name, value)| (name.into(), value.into()))).unwrap();
            let [file] = &extra_files(&settings, &paths).unwrap()[..] else {
                panic!("not one file with {own:?}");
            };
            let text = std::str::from_utf8(&file.content).unwrap();
            assert_eq!(
                serde_saphyr::from_str::<Value>(text).unwrap(),
                expected,
                "{own:?}"
            );
        }
    }
}
