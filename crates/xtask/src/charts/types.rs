//! The types that `# @schema NAME` in a values.yaml can name.
//!
//! Patterns use only syntax that Go, Rust and ECMAScript share. Objects that Kubernetes validates itself are plain objects or
//! lists here.

use serde_json::{Value, json};

#[derive(Debug)]
pub(super) struct Type {
    /// The name in the tables of the README.
    pub(super) words: &'static str,
    /// JSON Schema, draft 7.
    pub(super) schema: Value,
}

const ACCESS_MODES: [&str; 4] = [
    "ReadWriteOnce",
    "ReadWriteOncePod",
    "ReadWriteMany",
    "ReadOnlyMany",
];
const SERVICE_TYPES: [&str; 3] = ["ClusterIP", "NodePort", "LoadBalancer"];
/// Greater than zero: the API server rejects a claim of size 0.
const AMOUNT: &str = "([0-9]*[1-9][0-9]*(\\.[0-9]+)?|0+\\.[0-9]*[1-9][0-9]*)";
/// Kubernetes' format without signs and exponents. `512m` would be half a byte; kubectl prints 1.2Gi as 1288490188800m.
const QUANTITY: &str =
    "(([0-9]*[1-9][0-9]*(\\.[0-9]+)?|0+\\.[0-9]*[1-9][0-9]*)(k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei)?|[0-9]{10,}m)";
const IP_ADDRESS: &str = "^([0-9]{1,3}(\\.[0-9]{1,3}){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]*)?$";
const CRON: &str = "(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|\\S+(\\s+\\S+){4})";
/// Go's format.
const DURATION: &str = "([0-9]+(\\.[0-9]+)?(ms|s|m|h))+";
const DNS_SUBDOMAIN: &str = "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$";

/// Looks up a type by its name; `config` is the schema of onepod's configuration.
pub(super) fn named(name: &str, config: &Value) -> Option<Type> {
    let (words, schema) = match name {
        "tlsMode" => (
            "mode",
            json!({"type": "string", "enum": ["disabled", "require", "verify-ca", "verify"]}),
        ),
        "optionalAccessMode" => (
            "access mode",
            json!({"type": "string", "enum": optional(&ACCESS_MODES)}),
        ),
        "accessModes" => ("list of access modes", access_modes()),
        "address" => ("host name or address", text("^[-A-Za-z0-9.:]*$")),
        "databaseHost" => ("host name or address", text("^[-A-Za-z0-9.:_]*$")),
        "databaseName" => ("name of a database", short_text("^[A-Za-z0-9_]+$", 64)),
        "url" => ("URL", text("^(https?://[^ ]+)?$")),
        "dnsName" | "secretName" => ("name", short_text(DNS_SUBDOMAIN, 253)),
        "fullname" => ("name", text("^([a-z]([-a-z0-9]*[a-z0-9])?)?$")),
        "secretKey" => ("key of a Secret", text("^[-._a-zA-Z0-9]+$")),
        "optionalSecretKey" => ("key of a Secret", text("^[-._a-zA-Z0-9]*$")),
        "password" => ("text in one line", text("^[^\\r\\n]*$")),
        "notEmpty" => ("text", json!({"type": "string", "minLength": 1})),
        "digest" => ("sha256:…", text("^(sha256:[0-9a-f]{64})?$")),
        "pullPolicy" => (
            "pull policy",
            json!({"type": "string", "enum": ["Always", "IfNotPresent", "Never"]}),
        ),
        "pullSecrets" => ("list of names", pull_secrets()),
        "storageClass" => ("name", short_text("^(-|[a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$", 253)),
        "port" => ("port", json!({"type": "integer", "minimum": 1, "maximum": 65535})),
        "quantity" => ("quantity", quantity(&format!("^{QUANTITY}$"))),
        "optionalQuantity" => ("quantity", quantity(&format!("^({QUANTITY})?$"))),
        "duration" => ("duration", text(&format!("^{DURATION}$"))),
        "optionalDuration" => ("duration", text(&format!("^({DURATION})?$"))),
        "seconds" => ("seconds, or a time such as 90s", quantity("^([0-9]+[smh])+$")),
        "cron" => ("cron schedule", text(&format!("^\\s*{CRON}\\s*$"))),
        // Those that onepod reads.
        "zonedCron" => (
            "cron schedule",
            text(&format!("^\\s*(CRON_TZ=\\S+\\s+)?{CRON}\\s*$")),
        ),
        "intOrPercent" => (
            "number or percentage",
            json!({"type": ["integer", "string"], "minimum": 0, "pattern": "^(100|[1-9]?[0-9])%$"}),
        ),
        "cloud" => ("map of objects by kind and name", cloud()),
        "boolean" => ("boolean", json!({"type": "boolean"})),
        "stringMap" => ("map of texts", string_map()),
        "labels" => ("map of labels", labels()),
        "namePart" => ("name", short_text("^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$", 63)),
        "strings" => ("list of texts", strings()),
        "cidrs" => (
            "list of networks",
            json!({"type": "array", "items": {"type": "string", "pattern": "^[0-9a-fA-F.:]+/[0-9]{1,3}$"}}),
        ),
        "object" => ("map", json!({"type": "object"})),
        "objects" => (
            "list of maps",
            json!({"type": "array", "items": {"type": "object"}}),
        ),
        "tplObjects" => (
            "list or template",
            json!({"type": ["string", "array"], "items": {"type": ["string", "object"]}}),
        ),
        "resources" => ("resources of a container", resources()),
        "probe" => ("numbers of a probe", probe()),
        "networkPeers" => ("list of network peers", network_peers()),
        "service" => ("map", service()),
        "apiService" => ("map", api_service()),
        "monitordService" => ("map", without(service(), "nodePort")),
        "route" => ("map", route()),
        "grpcRoute" => ("map", grpc_route()),
        "serverOptions" => ("map of options", server_options()),
        "config" => ("map", config.clone()),
        "files" => ("map of files", files()),
        "keyRefs" => ("list of keys of ConfigMaps and Secrets", key_refs()),
        "serviceEnvironment" => ("map of lists of variables", service_environment()),
        "ldapServers" => ("map of servers", ldap_servers()),
        "samlProviders" => ("map of providers", login_servers(&["issuer", "idp_cert"])),
        // The chart checks host names itself: its errors say what is wrong.
        "ingressHost" => ("host name, may begin with *", json!({"type": "string"})),
        "ingressHosts" => ("list of host names", strings()),
        "ingressService" => ("map", ingress_service()),
        "ingressTls" => (
            "list of hosts and secretName",
            json!({"type": "array", "items": closed(&json!({
                "hosts": strings(), "secretName": {"type": "string"},
            }))}),
        ),
        _ => return None,
    };
    Some(Type { words, schema })
}

fn server_options() -> Value {
    json!({
        "type": "object", "additionalProperties": false,
        "patternProperties": {"^[a-z][-_a-z0-9]*$": {"type": ["string", "integer", "null"]}},
    })
}

fn text(pattern: &str) -> Value {
    json!({"type": "string", "pattern": pattern})
}

fn short_text(pattern: &str, longest: u8) -> Value {
    json!({"type": "string", "pattern": pattern, "maxLength": longest})
}

fn access_modes() -> Value {
    json!({"type": "array", "minItems": 1, "items": {"type": "string", "enum": ACCESS_MODES}})
}

fn quantity(pattern: &str) -> Value {
    json!({"type": ["string", "integer"], "pattern": pattern})
}

fn optional(words: &[&'static str]) -> Vec<&'static str> {
    [&[""], words].concat()
}

/// Only its outline: onepod checks the objects, in the preflight.
fn cloud() -> Value {
    let kinds = "clusters hosts datastores securityGroups networks images templates vdcs groups users";
    let object = json!({"type": ["object", "null"]});
    let section = json!({"type": ["object", "null"], "additionalProperties": object});
    let sections: serde_json::Map<_, _> = kinds
        .split(' ')
        .map(|kind| (kind.to_owned(), section.clone()))
        .collect();
    json!({"type": "object", "additionalProperties": false, "properties": sections})
}

fn string_map() -> Value {
    json!({"type": "object", "additionalProperties": {"type": "string"}})
}

fn labels() -> Value {
    let value = json!({"type": "string", "pattern": "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$", "maxLength": 63});
    json!({"type": "object", "additionalProperties": value})
}

fn strings() -> Value {
    json!({"type": "array", "items": {"type": "string", "minLength": 1}})
}

fn closed(properties: &Value) -> Value {
    json!({"type": "object", "additionalProperties": false, "properties": properties})
}

fn without(mut schema: Value, property: &str) -> Value {
    if let Some(properties) = schema["properties"].as_object_mut() {
        properties.remove(property);
    }
    schema
}

fn pull_secrets() -> Value {
    let name = json!({"type": "string", "minLength": 1});
    let mut object = closed(&json!({"name": name}));
    object["required"] = json!(["name"]);
    json!({"type": "array", "items": {"anyOf": [name, object]}})
}

fn resources() -> Value {
    let amounts = json!({
        "type": "object", "additionalProperties": {"type": ["string", "number"], "pattern": format!("^{QUANTITY}$")},
        "properties": {"cpu": {"type": ["string", "number"], "pattern": format!("^{AMOUNT}m?$")}},
    });
    closed(
        &json!({"requests": amounts, "limits": amounts, "claims": {"type": "array", "items": {"type": "object"}}}),
    )
}

fn probe() -> Value {
    let count = |least: u8| json!({"type": "integer", "minimum": least});
    closed(&json!({
        "initialDelaySeconds": count(0),
        "periodSeconds": count(1),
        "timeoutSeconds": count(1),
        "successThreshold": count(1),
        "failureThreshold": count(1),
        "terminationGracePeriodSeconds": count(1),
    }))
}

/// Files for the pod by their paths: the places of `ONEPOD_FILES`, and the images of `FireEdge`.
fn files() -> Value {
    let name = "[-A-Za-z0-9_][-A-Za-z0-9._]*";
    let path = format!(
        "^/(etc/one|var/lib/one/remotes|usr/lib/one/fireedge/dist/client/assets)(/{name})+$|^/var/lib/one/\\.ssh/config$"
    );
    let key = key_ref();
    let mut object = closed(&json!({"name": short_text(DNS_SUBDOMAIN, 253)}));
    object["required"] = json!(["name"]);
    let file = one_of(&json!({
        "content": {"type": "string"}, "binaryContent": text("^[A-Za-z0-9+/=\\s]*$"),
        "configMapKeyRef": key, "secretKeyRef": key, "configMapRef": object, "secretRef": object,
    }));
    json!({"type": "object", "propertyNames": {"pattern": path}, "additionalProperties": file})
}

/// An object with one of these properties.
fn one_of(properties: &Value) -> Value {
    let mut object = closed(properties);
    object["minProperties"] = json!(1);
    object["maxProperties"] = json!(1);
    object
}

fn key_refs() -> Value {
    let key = one_of(&json!({"configMapKeyRef": key_ref(), "secretKeyRef": key_ref()}));
    json!({"type": "array", "items": key})
}

fn service_environment() -> Value {
    let variable = json!({"type": "object", "required": ["name"], "properties": {"name": text("^[^=]+$")}});
    json!({"type": "object", "additionalProperties": {"type": "array", "items": variable}})
}

/// A key of a `ConfigMap` or Secret.
fn key_ref() -> Value {
    let mut key = closed(&json!({"name": short_text(DNS_SUBDOMAIN, 253), "key": text("^[-._a-zA-Z0-9]+$")}));
    key["required"] = json!(["name", "key"]);
    key
}

/// Servers of a login driver by name. onepod compares their keys with those of the release, which has a colon before each.
fn login_servers(required: &[&str]) -> Value {
    let either = |key: &&str| json!({"if": {"required": [format!(":{key}")]}, "else": {"required": [key]}});
    let required: Vec<Value> = required.iter().map(either).collect();
    json!({
        "type": "object",
        "propertyNames": {"pattern": "^[A-Za-z0-9][-A-Za-z0-9_.]*$"},
        "additionalProperties": {"type": "object", "allOf": required},
    })
}

/// The password is never a text.
fn ldap_servers() -> Value {
    let mut password = closed(&json!({"secretKeyRef": key_ref()}));
    password["required"] = json!(["secretKeyRef"]);
    let mut servers = login_servers(&["host", "base"]);
    servers["additionalProperties"]["patternProperties"] =
        json!({"^:*password:*$": password, "^:*port:*$": quantity("^[1-9][0-9]*$")});
    servers
}

fn network_peers() -> Value {
    let selector = json!({"type": "object"});
    let block = closed(&json!({"cidr": {"type": "string"}, "except": strings()}));
    let mut peer = closed(&json!({"namespaceSelector": selector, "podSelector": selector, "ipBlock": block}));
    peer["minProperties"] = json!(1);
    json!({"type": "array", "items": peer})
}

fn service() -> Value {
    closed(&json!({
        "type": {"type": "string", "enum": optional(&SERVICE_TYPES)},
        "annotations": string_map(),
        "labels": labels(),
        "nodePort": {"type": "integer", "minimum": 0, "maximum": 65535},
        "clusterIP": {"type": "string", "pattern": format!("{IP_ADDRESS}|^None$")},
        "loadBalancerClass": {"type": "string"},
        "loadBalancerIP": {"type": "string", "pattern": IP_ADDRESS},
        "loadBalancerSourceRanges": strings(),
        "externalTrafficPolicy": {"type": "string", "enum": ["", "Cluster", "Local"]},
        "ipFamilyPolicy": {"type": "string", "enum": ["", "SingleStack", "PreferDualStack", "RequireDualStack"]},
        "ipFamilies": {"type": "array", "items": {"type": "string", "enum": ["IPv4", "IPv6"]}},
    }))
}

/// A Service with a second port.
fn api_service() -> Value {
    let mut service = service();
    service["properties"]["grpcNodePort"] = service["properties"]["nodePort"].clone();
    service
}

fn ingress_service() -> Value {
    closed(&json!({
        "hostname": {"type": "string"},
        "secretName": short_text(DNS_SUBDOMAIN, 253),
        "annotations": string_map(),
        // No value equals the text, and validators show it.
        "path": {"const": "(cannot be set here: the service answers only at its own paths; use its own host name)"},
    }))
}

fn route() -> Value {
    let objects = json!({"type": "array", "items": {"type": "object"}});
    closed(&json!({
        "enabled": {"type": "boolean"},
        "kind": {"type": "string", "enum": ["HTTPRoute", "TCPRoute"]},
        "apiVersion": {"type": "string"},
        "parentRefs": objects,
        "hostnames": strings(),
        "annotations": string_map(),
        "labels": labels(),
        "matches": objects,
        "filters": objects,
        "timeouts": {"type": "object"},
        "additionalRules": objects,
    }))
}

fn grpc_route() -> Value {
    let mut route = without(route(), "timeouts");
    route["properties"]["kind"]["enum"] = json!(["GRPCRoute", "TCPRoute"]);
    route
}

#[cfg(test)]
mod tests {
    use boon::{Compiler, Schemas};

    use super::*;

    fn accepts(name: &str, value: &Value) -> bool {
        let schema = named(name, &json!({"type": "object"})).unwrap().schema;
        let (mut schemas, mut compiler) = (Schemas::new(), Compiler::new());
        compiler.set_default_draft(boon::Draft::V7);
        compiler.add_resource("file:///definition.json", schema).unwrap();
        let index = compiler.compile("file:///definition.json", &mut schemas).unwrap();
        schemas.validate(value, index).is_ok()
    }

    #[test]
    fn accepts_valid_values_and_rejects_typing_errors() {
        for (name, good, bad) in [
            ("secretName", json!("my-secret.v1"), json!("My_Secret")),
            ("secretName", json!(""), json!(null)),
            ("secretKey", json!("tls.key"), json!("")),
            ("optionalSecretKey", json!(""), json!("a b")),
            ("port", json!(4124), json!(0)),
            ("port", json!(65535), json!("4124")),
            ("quantity", json!("20Gi"), json!("20 GB")),
            ("quantity", json!(1024), json!("")),
            ("quantity", json!("1288490188800m"), json!("512m")),
            ("quantity", json!("0.5Gi"), json!("0")),
            ("quantity", json!("10Gi"), json!("0.0Gi")),
            ("optionalQuantity", json!(""), json!("Gi")),
            ("duration", json!("1h30m"), json!("30")),
            ("duration", json!("1.5s"), json!("")),
            ("optionalDuration", json!(""), json!("1d")),
            ("cron", json!("17 3 * * *"), json!("17 3 * *")),
            ("cron", json!("@daily"), json!("@never")),
            ("intOrPercent", json!(1), json!(-1)),
            ("intOrPercent", json!("50%"), json!("50")),
            ("intOrPercent", json!("100%"), json!("101%")),
            (
                "service",
                json!({"clusterIP": "None"}),
                json!({"clusterIP": "any"}),
            ),
            (
                "service",
                json!({"loadBalancerIP": "2001:db8::1"}),
                json!({"loadBalancerIP": "balancer"}),
            ),
            (
                "digest",
                json!(format!("sha256:{}", "a".repeat(64))),
                json!("sha256:abc"),
            ),
            ("url", json!("https://one.example/x"), json!("one.example")),
            ("address", json!("::1"), json!("http://x")),
            ("ingressHost", json!("*.example.org"), json!(1)),
            ("ingressHosts", json!(["a.example.org"]), json!([""])),
            (
                "ingressService",
                json!({"hostname": "a.example.org"}),
                json!({"hostname": "a.example.org", "path": "/flow"}),
            ),
            (
                "ingressTls",
                json!([{"hosts": ["a.example.org"], "secretName": "a"}]),
                json!([{"host": "a.example.org"}]),
            ),
            ("databaseName", json!("opennebula"), json!("open-nebula")),
            ("cidrs", json!(["192.0.2.0/24", "::/0"]), json!(["192.0.2.0"])),
            ("accessModes", json!(["ReadWriteOnce"]), json!([])),
            ("optionalAccessMode", json!(""), json!("ReadWriteTwice")),
            ("stringMap", json!({"a": "b"}), json!({"a": 1})),
            ("labels", json!({"a": "b.c"}), json!({"a": "b c"})),
            ("namePart", json!("one"), json!("Foo_Bar")),
            ("pullSecrets", json!(["a", {"name": "b"}]), json!([{"nam": "b"}])),
            ("resources", json!({"limits": {"cpu": 1}}), json!({"limit": {}})),
            (
                "resources",
                json!({"requests": {"memory": "1Gi"}}),
                json!({"requests": {"memory": "1 GB"}}),
            ),
            ("probe", json!({"periodSeconds": 1}), json!({"period": 1})),
        ] {
            assert!(accepts(name, &good), "{name} rejects {good}");
            assert!(!accepts(name, &bad), "{name} accepts {bad}");
        }
    }

    #[test]
    fn accepts_valid_maps_and_rejects_unknown_keys() {
        for (name, good, bad) in [
            (
                "files",
                json!({"/etc/one/auth/x509_auth.conf": {"content": ""}}),
                json!({"/etc/one/../passwd": {"content": ""}}),
            ),
            (
                "files",
                json!({"/var/lib/one/.ssh/config": {"secretKeyRef": {"name": "a", "key": "b"}}}),
                json!({"/var/lib/one/.ssh/config": {"secretKeyRef": {"name": "a", "key": "b"}, "content": ""}}),
            ),
            (
                "keyRefs",
                json!([{"configMapKeyRef": {"name": "a", "key": "b"}}]),
                json!([{"configMapKeyRef": {"name": "a"}}]),
            ),
            (
                "serviceEnvironment",
                json!({"all": [{"name": "A", "value": "b"}]}),
                json!({"all": {"A": "b"}}),
            ),
            (
                "ldapServers",
                json!({"a": {"host": "a", "base": "b", "password": {"secretKeyRef": {"name": "a", "key": "b"}}}}),
                json!({"a": {"host": "a", "base": "b", "password": "b"}}),
            ),
            (
                "samlProviders",
                json!({"a": {"issuer": "a", "idp_cert": "b"}}),
                json!({"a": {"issuer": "a"}}),
            ),
            (
                "networkPeers",
                json!([{"ipBlock": {"cidr": "::/0"}}]),
                json!([{"ipblock": {}}]),
            ),
            ("networkPeers", json!([]), json!([{}])),
            ("service", json!({"type": ""}), json!({"type": "Nodeport"})),
            ("service", json!({"nodePort": 30000}), json!({"nodeport": 30000})),
            ("monitordService", json!({}), json!({"nodePort": 30000})),
            ("route", json!({"kind": "TCPRoute"}), json!({"kind": "Ingress"})),
            ("tplObjects", json!(["{{ x }}", {"name": "a"}]), json!([1])),
            ("tplObjects", json!("{{ x }}"), json!({"name": "a"})),
            (
                "serverOptions",
                json!({"max-connections": 1, "x": null}),
                json!({"Max": 1}),
            ),
            ("password", json!("a b"), json!("a\nb")),
            ("storageClass", json!("-"), json!("Fast Disks")),
        ] {
            assert!(accepts(name, &good), "{name} rejects {good}");
            assert!(!accepts(name, &bad), "{name} accepts {bad}");
        }
    }

    #[test]
    fn the_api_over_grpc_has_its_own_fields() {
        for (name, value, accepted) in [
            ("apiService", json!({"grpcNodePort": 30634}), true),
            ("service", json!({"grpcNodePort": 30634}), false),
            ("grpcRoute", json!({"kind": "GRPCRoute", "filters": []}), true),
            ("grpcRoute", json!({"kind": "HTTPRoute"}), false),
            ("grpcRoute", json!({"timeouts": {}}), false),
        ] {
            assert_eq!(accepts(name, &value), accepted, "{name}: {value}");
        }
    }
}
