//! How values reach OpenNebula's configuration. `fields/settings.yaml` has the cases with fixed fields.

use onepod_settings::helm;
use serde_json::{Value, json};

use crate::{environment, find, front_end, manifests, named, objects, pod, refuses, render, settings, yaml};

/// Each file is at its place in the volume of `ONEPOD_FILES`.
#[test]
fn files_of_the_user_are_mounted_at_their_paths() {
    let reference = json!({"name": "mine", "key": "a.conf"});
    let objects = render(&json!({"files": {
        "/etc/one/vmm_exec/vmm_execrc": {"content": "A=1\n"},
        "/etc/one/auth/x509_auth.conf": {"secretKeyRef": reference},
        "/var/lib/one/remotes/hooks/a.sh": {"configMapKeyRef": reference},
    }}));
    let variable = ("ONEPOD_FILES", "/run/config/files");
    assert!(environment(front_end(&objects)).contains(&variable));
    let mounts = front_end(&objects)["volumeMounts"].to_string();
    assert!(mounts.contains("\"/run/config/files\""), "{mounts}");
    let volumes = pod(&objects, "opennebula")["volumes"].as_array().unwrap();
    let volume = volumes.iter().find(|volume| volume["name"] == "files").unwrap();
    let sources = volume["projected"]["sources"].as_array().unwrap();
    let source = |kind: &str, name: &str, key: &str, path: &str| json!({kind: {"name": name, "items": [{"key": key, "path": path}]}});
    let contents = find(&objects, "Secret", "opennebula-files").at("/data");
    let (key, content) = contents.as_object().unwrap().iter().next().unwrap();
    assert_eq!(content, "QT0xCg==");
    let expected = [
        source("secret", "mine", "a.conf", "etc/one/auth/x509_auth.conf"),
        source("secret", "opennebula-files", key, "etc/one/vmm_exec/vmm_execrc"),
        source("configMap", "mine", "a.conf", "var/lib/one/remotes/hooks/a.sh"),
    ];
    assert_eq!(*sources, expected);
}

/// docs/configuration.md lists the files that onepod writes.
#[test]
fn files_that_config_is_for_are_refused() {
    let page = include_str!("../../../../docs/configuration.md");
    let (_, table) = page.split_once("| Section | File below `/etc/one` |").unwrap();
    let rows = table.lines().skip(2).take_while(|line| line.starts_with('|'));
    let mut count = 0;
    for row in rows {
        let [_, section, _, file, _] = *row.split('`').collect::<Vec<_>>() else {
            panic!("{row}")
        };
        let path = format!("/etc/one/{file}");
        let words = [format!("files has {path}"), format!("config.{section} instead")];
        refuses(&json!({"files": {path: {"content": ""}}}), &words);
        count += 1;
    }
    assert!(count >= 10, "{count} files");
}

#[test]
fn only_changed_settings_restart_the_pod() {
    let checksum = |values: Value| {
        let objects = render(&values);
        let set = find(&objects, "StatefulSet", "opennebula");
        set.at("/spec/template/metadata/annotations")["checksum/config"].clone()
    };
    let before = checksum(json!({}));
    for changed in [
        json!({"config": {"oned": {"DB/CONNECTIONS": 50}}}),
        json!({"log": {"format": "json"}}),
        json!({"opennebula": {"hostname": "cloud.example.org"}}),
    ] {
        assert_ne!(before, checksum(changed.clone()), "{changed}");
    }
    let others = json!({"service": {"type": "NodePort"}, "podAnnotations": {"a": "b"}});
    assert_eq!(before, checksum(others));
}

#[test]
fn names_that_yaml_reads_as_booleans_stay_strings() {
    for object in objects(&manifests("yes", &json!({"fullnameOverride": "on"}))) {
        assert_eq!(object.text("/metadata/labels/app.kubernetes.io~1instance"), "yes");
        assert!(object.at("/metadata/name").is_string(), "{:?}", object.value());
    }
}

/// Proxies and certificates of a site, and its time zone.
#[test]
fn additional_variables_reach_the_container_unchanged() {
    let given = json!([
        {"name": "HTTP_PROXY", "value": "http://proxy.example.org:3128"},
        {"name": "HTTPS_PROXY", "value": "http://proxy.example.org:3128"},
        {"name": "NO_PROXY", "value": "localhost,127.0.0.1,.svc"},
        {"name": "http_proxy", "value": "http://proxy.example.org:3128"},
        {"name": "https_proxy", "value": "http://proxy.example.org:3128"},
        {"name": "no_proxy", "value": "localhost,127.0.0.1,.svc"},
        {"name": "SSL_CERT_FILE", "value": "/etc/site-ca/bundle.pem"},
        {"name": "SSL_CERT_DIR", "value": "/etc/site-ca"},
        {"name": "NODE_EXTRA_CA_CERTS", "value": "/etc/site-ca/ca.crt"},
        {"name": "TZ", "value": "Europe/Madrid"},
    ]);
    let objects = render(&json!({"extraEnv": given}));
    for variable in given.as_array().unwrap() {
        let name = variable["name"].as_str().unwrap();
        assert_eq!(named(&front_end(&objects)["env"], name), variable);
    }
}

#[test]
fn directories_and_images_are_mounted() {
    let logo = "/usr/lib/one/fireedge/dist/client/assets/images/logos/mine.png";
    let objects = render(&json!({"files": {
        "/var/lib/one/remotes/tm/linstor": {"configMapRef": {"name": "driver"}}, logo: {"binaryContent": "iVBO\nRw=="},
    }}));
    let container = front_end(&objects);
    let root = named(&container["env"], "ONEPOD_FILES")["value"]
        .as_str()
        .unwrap();
    let mounts = container["volumeMounts"].to_string();
    for path in [logo, &format!("{root}/var/lib/one/remotes/tm/linstor")] {
        assert!(
            mounts.contains(&format!("\"mountPath\":\"{path}\"")),
            "{path}: {mounts}"
        );
    }
    let contents = find(&objects, "Secret", "opennebula-files")
        .at("/data")
        .to_string();
    assert!(contents.contains("\"iVBORw==\""), "{contents}");
}

#[test]
fn a_changed_cloud_restarts_no_pod() {
    let with = |rack| render(&json!({"cloud": {"hosts": {"a": {"RACK": rack}}}}));
    let before = with("1");
    let after = with("2");
    let template = |objects| find(objects, "StatefulSet", "opennebula").at("/spec/template");
    assert_eq!(template(&before), template(&after));
    let file = |objects| find(objects, "Secret", "opennebula-declared").text("/data/cloud.yaml");
    assert_ne!(file(&before), file(&after));
}

#[test]
fn argo_cd_applies_a_large_cloud_on_the_server() {
    let objects = render(&json!({"cloud": {"users": {"a": {"NOTE": "a b ".repeat(50_000)}}}}));
    let large = objects
        .iter()
        .filter(|object| object.at("/data/cloud.yaml").is_string());
    let options = large.map(|secret| secret.text("/metadata/annotations/argocd.argoproj.io~1sync-options"));
    assert_eq!(options.collect::<Vec<_>>(), ["ServerSideApply=true"; 2]);
}

#[test]
fn the_values_that_messages_name_exist() {
    let chart = yaml("charts/opennebula/values.schema.json");
    let mariadb = yaml("charts/mariadb/values.schema.json");
    for (variable, values) in helm::values() {
        for value in values {
            let own = value.strip_prefix("mariadb.");
            let schema = if own.is_some() { &mariadb } else { &chart };
            let path = own.unwrap_or(value).split('.');
            let declared = path.fold(schema, |group, name| &group["properties"][name]);
            assert!(declared.is_object(), "{variable}: the chart has no {value}");
            assert_ne!(declared["deprecated"], true, "{variable}: {value}");
        }
    }
}

#[test]
fn the_values_that_messages_name_set_their_variables() {
    let given = json!({
        "mariadb": {"enabled": false},
        "externalDatabase": {
            "host": "db.example.org", "port": 3307, "username": "me", "database": "mine", "existingSecret": "db", "tls": {"mode": "require"}
        },
        "opennebula": {"hostname": "one.example.org"},
        "monitord": {"advertisedAddress": "192.0.2.2"},
        "hypervisors": {"address": "192.0.2.1", "nodePorts": {"ssh": 30122, "onegate": 30130}, "drivers": ["kvm"], "onegateProxy": true},
        "log": {"format": "json", "level": "debug"},
        "backup": {"repository": "s3:x", "existingSecret": "restic", "schedule": "1 1 * * *", "keep": "last=2", "include": ["vms"]},
        "restore": {"snapshot": "latest", "token": "again", "overwrite": "mine"},
        "purge": {"afterDays": 400, "history": true, "schedule": "2 2 * * *"},
        "metrics": {"opennebula": {"enabled": true, "interval": 45, "vmLabels": ["user"]}},
        "federation": {"role": "master", "name": "north", "address": "https://north.example.org/RPC2"}
    });
    let objects = render(&given);
    let mut variables = settings(&objects).clone();
    for (name, text) in environment(front_end(&objects)) {
        variables[name] = text.into();
    }
    let mut compared = 0;
    for (variable, values) in helm::values() {
        let Some(actual) = variables.get(variable) else {
            continue;
        };
        assert_ne!(values, ["extraEnv"], "the chart sets {variable}");
        let lookup = |value: &&str| given.pointer(&format!("/{}", value.replace('.', "/")));
        let expected = match values.iter().find_map(lookup) {
            None => continue,
            Some(Value::Bool(true)) => json!("yes"),
            Some(Value::Number(number)) => json!(number.to_string()),
            Some(Value::Array(items)) => items[0].clone(),
            Some(text) => text.clone(),
        };
        assert_eq!(*actual, expected, "{variable}");
        compared += 1;
    }
    assert_eq!(compared, 29);
}
