//! Makes the commands in the status's advice run on the reader's machine.

use std::env;

/// Stands for a space at which a line must not break.
pub(super) const NO_BREAK: &str = "\u{a0}";

/// On Kubernetes, commands get the plugin in front. The plugin passes its own options, which select this cloud.
pub(super) fn for_reader(text: &str) -> String {
    let default = || env::var_os("KUBERNETES_SERVICE_HOST").map(|_| "kubectl opennebula".to_owned());
    let plugin = env::var("KUBECTL_OPENNEBULA").ok().or_else(default);
    plugin.map_or_else(|| text.to_owned(), |plugin| through(&plugin, text))
}

fn through(plugin: &str, text: &str) -> String {
    let parts = text.split('`').enumerate().map(|(index, part)| {
        if index % 2 == 1 && part.starts_with("one") && part.contains(' ') {
            format!("{plugin} {}", part.trim_start_matches("onepod ")).replace(' ', NO_BREAK)
        } else {
            part.to_owned()
        }
    });
    parts.collect::<Vec<_>>().join("`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_of_the_pod_get_the_plugin() {
        let text = through(
            "k -n a",
            "oned fails. Run `onepod logs oned`, `onevm list` or `helm list` as `oneadmin`.",
        );
        assert_eq!(
            text.replace(NO_BREAK, "_"),
            "oned fails. Run `k_-n_a_logs_oned`, `k_-n_a_onevm_list` or `helm list` as `oneadmin`."
        );
    }
}
