//! The XML-RPC name of a gRPC method, which the rules and the log use (7.2.0 to 7.6.0, `src/rm/grpc/proto`).

/// Methods whose name is not that of XML-RPC in lower case.
const RENAMED: [(&str, &str); 30] = [
    ("backupjob.scheddel", "backupjob.scheddelete"),
    ("group.defaultquotainfo", "groupquota.info"),
    ("group.defaultquotaupdate", "groupquota.update"),
    ("hook.loginfo", "hooklog.info"),
    ("user.changeauth", "user.chauth"),
    ("user.changegroup", "user.chgrp"),
    ("user.defaultquotainfo", "userquota.info"),
    ("user.defaultquotaupdate", "userquota.update"),
    ("user.password", "user.passwd"),
    ("vm.diskattach", "vm.attach"),
    ("vm.diskdetach", "vm.detach"),
    ("vm.execcancel", "vm.cancelexec"),
    ("vm.execretry", "vm.retryexec"),
    ("vm.nicattach", "vm.attachnic"),
    ("vm.nicdetach", "vm.detachnic"),
    ("vm.nicupdate", "vm.updatenic"),
    ("vm.pciattach", "vm.attachpci"),
    ("vm.pcidetach", "vm.detachpci"),
    ("vm.sgattach", "vm.attachsg"),
    ("vm.sgdetach", "vm.detachsg"),
    ("vmgroup.addrole", "vmgroup.roleadd"),
    ("vmgroup.delrole", "vmgroup.roledelete"),
    ("vmgroup.updaterole", "vmgroup.roleupdate"),
    ("vn.addar", "vn.add_ar"),
    ("vn.freear", "vn.free_ar"),
    ("vn.rmar", "vn.rm_ar"),
    ("vn.updatear", "vn.update_ar"),
    ("zone.replicatefedlog", "zone.fedreplicate"),
    ("zone.replicatelog", "zone.replicate"),
    ("zone.vote", "zone.voterequest"),
];

/// `one.vm.action` for `/one.vm.VirtualMachineService/Action`. `None` for a path outside of OpenNebula's services.
pub(super) fn name(path: &str) -> Option<String> {
    let (service, method) = path.strip_prefix("/one.")?.split_once('/')?;
    let (package, service) = service.split_once('.')?;
    let is_word = |part: &&str| part.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if ![package, service, method].iter().all(is_word) {
        return None;
    }
    let kind = if package == "tmpl" { "template" } else { package };
    let method = method.to_ascii_lowercase();
    let name = match method.strip_prefix("pool") {
        Some(method) => format!("{kind}pool.{method}"),
        None => format!("{kind}.{method}"),
    };
    let renamed = RENAMED.iter().find(|(of_grpc, _)| *of_grpc == name);
    Some(format!(
        "one.{}",
        renamed.map_or(&*name, |(_, of_xmlrpc)| of_xmlrpc)
    ))
}

#[test]
fn methods_get_their_names_of_xmlrpc() {
    for (path, expected) in [
        (
            "/one.vm.VirtualMachineService/PoolInfoExtended",
            Some("one.vmpool.infoextended"),
        ),
        (
            "/one.tmpl.TemplateService/Instantiate",
            Some("one.template.instantiate"),
        ),
        ("/one.user.UserService/ChangeAuth", Some("one.user.chauth")),
        ("/one.system.SystemService/Config/", None),
        ("/grpc.health.v1.Health/Check", None),
    ] {
        assert_eq!(name(path).as_deref(), expected, "{path}");
    }
}
