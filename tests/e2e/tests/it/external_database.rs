//! Upgrades of a release whose database is not its own, while a client writes.

use anyhow::Result;
use k8s_openapi::api::core::v1::Secret;
use serde_json::{Value, json};
use support::random::word;

use crate::bad_upgrades::table::expect_refusal;
use crate::cases::Cases;
use crate::data;
use crate::pod::shell_container;
use crate::release::{Release, scenario};
use crate::shell::Shell;
use crate::valid_upgrades::limits::require_minimums;

/// The port of the API's Service on every node.
const API: u16 = 30748;
/// The name of the server's Service, and of its Secret.
pub(crate) const SERVER: &str = "outside-mariadb";
/// Makes the database `former`, whose last front-end has stopped an hour ago.
const STALE_COPY: &str = r#"export MYSQL_PWD=$(cat "$MARIADB_ROOT_PASSWORD_FILE")
mariadb -u root -e "CREATE DATABASE former; GRANT ALL ON former.* TO $MARIADB_USER"
mariadb-dump -u root --single-transaction "$MARIADB_DATABASE" | mariadb -u root former
mariadb -u root -e 'UPDATE former.onepod_lease SET valid_until = valid_until - INTERVAL 1 HOUR'"#;
/// Passes connections to the pod's port 3306 on to the host in its argument.
const PROXY: &str = "
trap('TERM') { exit! 0 }
Socket.tcp_server_loop('127.0.0.1', 3306) do |client|
  Thread.new do
    server = TCPSocket.new(ARGV[0], 3306)
    [client, server].each { |socket| socket.setsockopt(:TCP, :NODELAY, 1) }
    Thread.new { IO.copy_stream(client, server) rescue nil; server.close }
    IO.copy_stream(server, client) rescue nil
  ensure
    client.close
  end
end";

#[test]
#[cfg_attr(
    not(all(cluster, long)),
    ignore = "needs TEST_CLUSTER and TEST_LONG: `cargo xtask e2e external_database` prepares them"
)]
fn external_database() -> Result<()> {
    scenario(external_database, |release| {
        release.step("install", |release| {
            require_minimums(&release.cluster)?;
            start_server(release, "--set tls.enabled=false")?;
            let values = json!({"mariadb": {"enabled": false}, "externalDatabase": {"host": SERVER, "existingSecret": SERVER}});
            data::install(release, API, &values)
        })?;
        let mut cases = Cases::default();
        cases.run(release, "fullname with an external database", |release, notes| {
            let words = ["would lose", "secret/opennebula/one-key", "The name changes from"];
            expect_refusal(release, notes, &json!({"fullnameOverride": "cloud"}), &words)
        });
        cases.run(
            release,
            "a database that an earlier move has left",
            |release, notes| {
                Shell::new(release)?.run(&format!(
                    "kubectl --namespace it exec --stdin {SERVER}-0 -- bash -e <<'END'\n{STALE_COPY}\nEND"
                ))?;
                let changes = json!({"externalDatabase": {"database": "former"}});
                expect_refusal(release, notes, &changes, &["has only a state from before"])
            },
        );
        for (name, changes) in [
            ("proxy as a native sidecar", behind_proxy(&release.image()?)),
            ("proxy beside a change", json!({"log": {"format": "json"}})),
        ] {
            cases.run(release, name, |release, notes| {
                data::upgrade(release, notes, &changes).map(drop)
            });
        }
        cases.finish()
    })
}

/// `options` are those of Helm, for the chart of MariaDB.
pub(crate) fn start_server(release: &Release, options: &str) -> Result<()> {
    let passwords = json!({"password": word(24), "root-password": word(24)});
    release
        .cluster
        .create::<Secret>(json!({"metadata": {"name": SERVER}, "stringData": passwords}))?;
    Shell::new(release)?.run(&format!(
        "helm template outside \"$CHART/charts/mariadb\" --namespace it --set auth.existingSecret={SERVER},networkPolicy.enabled=false \
         {options} | kubectl --namespace it apply -f -"
    ))?;
    release.cluster.wait_ready()
}

/// `image` must have Ruby.
fn behind_proxy(image: &str) -> Value {
    let mut proxy = shell_container("proxy", "");
    proxy["image"] = json!(image);
    proxy["command"] = json!(["ruby", "-rsocket", "-e", PROXY, SERVER]);
    proxy["restartPolicy"] = json!("Always");
    let server = json!({"podSelector": {"matchLabels": {"app.kubernetes.io/instance": "outside"}}});
    json!({
        "externalDatabase": {"host": "127.0.0.1"},
        "extraInitContainers": [proxy],
        "networkPolicy": {"extraEgress": [{"to": [server], "ports": [{"port": 3306, "protocol": "TCP"}]}]},
    })
}
