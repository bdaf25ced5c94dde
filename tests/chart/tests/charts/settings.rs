//! How values reach OpenNebula's configuration.

use chart_tests::object::Object;
use serde_json::{Value, json};

use crate::{
    environment, find, front_end, manifests, named, objects, overrides, pod, refuses, render, try_find,
};

/// The mounted file that an environment variable of the front-end names.
fn mounted_file<'a>(objects: &'a [Object], variable: &str) -> Option<&'a str> {
    let container = front_end(objects);
    let mut variables = environment(container).into_iter();
    let (_, path) = variables.find(|(name, _)| *name == variable)?;
    let (folder, _) = path.rsplit_once('/').unwrap();
    let mounts = container["volumeMounts"].to_string();
    assert!(mounts.contains(&format!("\"{folder}\"")), "{mounts}");
    Some(path)
}

#[test]
fn overrides_are_mounted_as_a_file() {
    for config in [
        json!({
            "oned": {
                "SESSION_EXPIRATION_TIME": 1_000_000, "VM_MAD[NAME=kvm]/ARGUMENTS": "-t 15 -r 0 kvm", "SCHED_MAX_WND_TIME": "10",
                "RPC_LOG": true, "USER_ENCRYPTED_ATTR": ["SSH_PRIVATE_KEY"],
            },
            "monitord": {"DB/CONNECTIONS": 20},
            "rank": {"MEMORY_SYSTEM_DS_SCALE": 0.5},
            "oneflow": {"log/level": 3},
            "onegate": {"permissions/vm/update": false},
            "onehem": {"concurrency": 20},
            "oneform": {"expire_delta": 60},
            "oneks": {"base_name": "k"},
            "fireedge": {"guacd/port": 4823, "session_expiration": 60},
            "sunstone": {"supported_fs": ["xfs"]},
        }),
        // A map of attributes adds a driver.
        json!({
            "oned": {"VM_MAD[NAME=dummy]": {"EXECUTABLE": "one_vmm_dummy", "TYPE": "xml"}, "DB/CONNECTIONS": 50},
            "monitord": {"IM_MAD[NAME=dummy]": {"EXECUTABLE": "one_im_sh", "ARGUMENTS": "-r 3 dummy", "THREADS": 0}},
        }),
    ] {
        let objects = render(&json!({"config": config}));
        assert_eq!(overrides(&objects), config);
        assert_eq!(
            mounted_file(&objects, "ONEPOD_CONFIG"),
            Some("/etc/onepod/config.yaml")
        );
    }
    let without = render(&json!({}));
    assert!(try_find(&without, "ConfigMap", "opennebula-overrides").is_none());
    assert_eq!(mounted_file(&without, "ONEPOD_CONFIG"), None);
}

#[test]
fn host_keys_of_hypervisors_are_mounted_as_a_file() {
    let lines = "node1 ssh-ed25519 AAAAC3Nza\n# the second\nnode2,192.0.2.2 ssh-rsa AAAAB3Nza";
    for given in [lines.to_owned(), format!("{lines}\n")] {
        let objects = render(&json!({"ssh": {"knownHosts": given}}));
        let map = find(&objects, "ConfigMap", "opennebula-known-hosts");
        assert_eq!(map.text("/data/known_hosts"), format!("{lines}\n"));
        let path = mounted_file(&objects, "SSH_KNOWN_HOSTS_FILE");
        assert_eq!(path, Some("/run/config/ssh/known_hosts"));
    }
    let without = render(&json!({}));
    assert!(try_find(&without, "ConfigMap", "opennebula-known-hosts").is_none());
    assert_eq!(mounted_file(&without, "SSH_KNOWN_HOSTS_FILE"), None);
}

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

#[test]
fn exclusions_without_a_url_leave_the_users_variable_alone() {
    let own = |name| json!([{"name": name, "value": "mine"}]);
    for mut values in [
        json!({"extraEnv": own("NO_PROXY")}),
        json!({"extraEnv": own("no_proxy")}),
        json!({"jobs": {"extraEnv": own("NO_PROXY")}}),
        json!({"extraEnvFrom": [{"secretRef": {"name": "my-proxy"}}]}),
    ] {
        values["proxy"] = json!({"exclude": [".example.org"]});
        let objects = render(&values);
        let variables = environment(front_end(&objects));
        assert!(
            !variables.contains(&("NO_PROXY", ".svc,.cluster.local,.example.org")),
            "{values}"
        );
    }
}

#[test]
fn proxy_authorities_and_variables_reach_the_front_end() {
    let reference = json!({"name": "a", "key": "b"});
    let objects = render(&json!({
        "proxy": {"url": "http://proxy:3128", "exclude": [".example.org"]},
        "extraCAs": [{"configMapKeyRef": reference}, {"secretKeyRef": reference}],
        "services": {"environment": {"all": [{"name": "A", "value": "1"}], "oned": [{"name": "B", "valueFrom": {"secretKeyRef": reference}}]}},
    }));
    let variables = environment(front_end(&objects));
    for variable in [
        ("HTTPS_PROXY", "http://proxy:3128"),
        ("NO_PROXY", ".svc,.cluster.local,.example.org"),
        ("ONEPOD_EXTRA_CAS", "/run/config/ca"),
        ("ONEPOD_ENV_all__A", "1"),
    ] {
        assert!(variables.contains(&variable), "{variable:?}: {variables:?}");
    }
    assert!(
        front_end(&objects)["env"]
            .to_string()
            .contains("ONEPOD_ENV_oned__B")
    );
    let volumes = pod(&objects, "opennebula")["volumes"].to_string();
    for path in ["0.crt", "1.crt"] {
        assert!(
            volumes.contains(&format!(r#"{{"key":"b","path":"{path}"}}"#)),
            "{volumes}"
        );
    }
}

/// Passwords for LDAP are files of the user's Secrets; the URL for answers of SAML providers is that of the Ingress.
#[test]
fn logins_are_in_the_configuration_without_passwords() {
    let server = json!({"host": "a", "base": "b", "user": "c", "password": {"secretKeyRef": {"name": "mine", "key": "word"}}});
    let objects = render(&json!({
        "auth": {
            "ldap": {"servers": {"main": server}},
            "saml": {"providers": {"okta": {"issuer": "i", "idp_cert": "MIIB"}}},
        },
        "ingress": {"enabled": true, "hostname": "one.example.org", "tls": {"enabled": true}},
    }));
    let text = find(&objects, "ConfigMap", "opennebula-overrides")
        .text("/data/config.yaml")
        .to_owned();
    let config: Value = serde_saphyr::from_str(&text).unwrap();
    let path = "/run/secrets/ldap/main";
    assert_eq!(
        config["auth"]["ldap"]["servers"]["main"],
        json!({"host": "a", "base": "b", "user": "c", "password_file": path})
    );
    assert_eq!(
        config["auth"]["saml"]["acs_url"],
        "https://one.example.org/fireedge/api/auth/acs"
    );
    let volumes = pod(&objects, "opennebula")["volumes"].to_string();
    assert!(
        volumes.contains(r#"{"items":[{"key":"word","path":"main"}],"name":"mine"}"#),
        "{volumes}"
    );
    assert!(
        front_end(&objects)["volumeMounts"]
            .to_string()
            .contains("\"/run/secrets/ldap\"")
    );
    let without = render(&json!({}));
    assert!(!pod(&without, "opennebula").to_string().contains("ldap"));
}

/// The rehearsal comes before the release's own Secret is changed.
#[test]
fn a_rehearsal_has_the_new_files() {
    let objects = render(
        &json!({"files": {"/etc/one/vmm_exec/vmm_execrc": {"content": "A=1\n"}}, "upgrade": {"rehearse": true}}),
    );
    let secret = find(&objects, "Secret", "opennebula-rehearsal-files");
    assert!(
        secret
            .at("/metadata/annotations")
            .to_string()
            .contains("pre-upgrade")
    );
    let job = find(&objects, "Job", "opennebula-rehearsal")
        .at("/spec/template/spec")
        .to_string();
    assert!(
        job.contains("\"opennebula-rehearsal-files\"") && job.contains("ONEPOD_FILES"),
        "{job}"
    );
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

#[test]
fn null_disables_a_probe_and_is_the_default_elsewhere() {
    let objects = render(&json!({
        "probes": {"liveness": null}, "podSecurityContext": null, "commonLabels": null, "config": {"oned": null},
        "service": {"api": null, "type": null}, "persistence": {"accessMode": null, "annotations": null},
        "image": {"registry": null},
    }));
    let container = front_end(&objects);
    assert!(container["livenessProbe"].is_null());
    assert!(container["readinessProbe"].is_object());
    let image = container["image"].as_str().unwrap();
    assert!(image.starts_with("docker.io/pablodelarco/"), "{image}");
}

/// A file with passwords is a Secret; without any it is a ConfigMap, which more people can read.
#[test]
fn overrides_with_passwords_are_a_secret() {
    for config in [
        json!({"sunstone": {"token_remote_support": "hunter2hunter2"}}),
        json!({"oned": {"VM_MAD[NAME=netapp]": {"EXECUTABLE": "x", "NETAPP_PASSWORD": "hunter2hunter2"}}}),
        json!({"sunstone": {"proxy": "http://me:hunter2hunter2@proxy.example.org:3128"}}),
    ] {
        let objects = render(&json!({"config": config}));
        assert!(try_find(&objects, "ConfigMap", "opennebula-overrides").is_none());
        let secret = find(&objects, "Secret", "opennebula-overrides");
        assert!(secret.at("/data/config.yaml").is_string());
        let text: String = objects.iter().map(|object| object.value().to_string()).collect();
        assert!(!text.contains("hunter2"), "{config}");
        let volumes = pod(&objects, "opennebula")["volumes"].to_string();
        assert!(
            volumes.contains(r#""secretName":"opennebula-overrides""#),
            "{volumes}"
        );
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
    let (before, after) = (with("1"), with("2"));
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
