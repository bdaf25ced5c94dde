//! Bodies of OpenNebula objects: the elements and their order are those of recorded answers.

use std::fmt::Write as _;

use crate::template::Template;
use crate::xml::{self, Element, cdata, escape};

/// A kind of object, as calls, tables, documents and messages name it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ObjectKind {
    /// `host` in `one.host.info`.
    pub(crate) call: &'static str,
    pub(crate) table: &'static str,
    /// Root element of one object.
    pub(crate) root: &'static str,
    /// Root element of a pool.
    pub(crate) pool: &'static str,
    /// The name in error messages.
    pub(crate) label: &'static str,
}

macro_rules! kinds {
    ($($name:ident: $call:literal $table:literal $root:literal $pool:literal $label:literal;)*) => {
        $(pub(crate) const $name: ObjectKind = ObjectKind { call: $call, table: $table, root: $root, pool: $pool, label: $label };)*
        /// Every kind that has info and pool calls.
        pub(crate) const ALL: &[ObjectKind] = &[$($name),*];
    };
}

kinds! {
    USER: "user" "user_pool" "USER" "USER_POOL" "user";
    GROUP: "group" "group_pool" "GROUP" "GROUP_POOL" "group";
    HOST: "host" "host_pool" "HOST" "HOST_POOL" "host";
    VM: "vm" "vm_pool" "VM" "VM_POOL" "virtual machine";
    TEMPLATE: "template" "template_pool" "VMTEMPLATE" "VMTEMPLATE_POOL" "virtual machine template";
    DATASTORE: "datastore" "datastore_pool" "DATASTORE" "DATASTORE_POOL" "datastore";
    CLUSTER: "cluster" "cluster_pool" "CLUSTER" "CLUSTER_POOL" "cluster";
    IMAGE: "image" "image_pool" "IMAGE" "IMAGE_POOL" "image";
    NETWORK: "vn" "network_pool" "VNET" "VNET_POOL" "virtual network";
    NETWORK_TEMPLATE: "vntemplate" "vn_template_pool" "VNTEMPLATE" "VNTEMPLATE_POOL" "virtual network template";
    DOCUMENT: "document" "document_pool" "DOCUMENT" "DOCUMENT_POOL" "document";
    ZONE: "zone" "zone_pool" "ZONE" "ZONE_POOL" "zone";
    SECURITY_GROUP: "secgroup" "secgroup_pool" "SECURITY_GROUP" "SECURITY_GROUP_POOL" "security group";
    VDC: "vdc" "vdc_pool" "VDC" "VDC_POOL" "VDC";
    VROUTER: "vrouter" "vrouter_pool" "VROUTER" "VROUTER_POOL" "virtual router";
    MARKET: "market" "marketplace_pool" "MARKETPLACE" "MARKETPLACE_POOL" "marketplace";
    APP: "marketapp" "marketplaceapp_pool" "MARKETPLACEAPP" "MARKETPLACEAPP_POOL" "marketplace app";
    VM_GROUP: "vmgroup" "vmgroup_pool" "VM_GROUP" "VM_GROUP_POOL" "VM group";
    HOOK: "hook" "hook_pool" "HOOK" "HOOK_POOL" "hook";
    BACKUP_JOB: "backupjob" "backupjob_pool" "BACKUPJOB" "BACKUPJOB_POOL" "backup job";
}

#[derive(Clone)]
pub(crate) struct Owner {
    pub(crate) uid: i64,
    pub(crate) gid: i64,
    pub(crate) uname: String,
    pub(crate) gname: String,
}

impl Owner {
    /// The user with id 0.
    pub(crate) fn oneadmin(name: &str) -> Self {
        Self {
            uid: 0,
            gid: 0,
            uname: name.to_owned(),
            gname: "oneadmin".to_owned(),
        }
    }
}

/// An element from its text, in which only escaped values are inserted.
fn element(xml: &str) -> Element {
    xml::parse(xml).unwrap_or_default()
}

/// An object with an owner; `rest` are the elements behind its name.
fn owned(kind: ObjectKind, oid: i64, owner: &Owner, name: &str, rest: &str) -> Element {
    element(&format!(
        "<{root}><ID>{oid}</ID><UID>{}</UID><GID>{}</GID><UNAME>{}</UNAME><GNAME>{}</GNAME><NAME>{}</NAME>{rest}</{root}>",
        owner.uid,
        owner.gid,
        escape(&owner.uname),
        escape(&owner.gname),
        escape(name),
        root = kind.root,
    ))
}

/// `mode` is as for chmod, with use, manage and admin in place of read, write and execute.
fn permissions(mode: u16) -> String {
    let mut xml = String::new();
    for (who, digit) in [("OWNER", mode >> 6), ("GROUP", mode >> 3), ("OTHER", mode)] {
        for (right, bit) in [("U", 4), ("M", 2), ("A", 1)] {
            xml += &Element::leaf(&format!("{who}_{right}"), u8::from(digit & bit != 0)).render();
        }
    }
    format!("<PERMISSIONS>{xml}</PERMISSIONS>")
}

fn ids(ids: &[i64]) -> String {
    let ids = ids.iter().map(|id| format!("<ID>{id}</ID>"));
    ids.collect::<Vec<_>>().concat()
}

/// The element with four empty quota elements at its end.
pub(crate) fn with_quotas(element: Element) -> Element {
    ["DATASTORE_QUOTA", "NETWORK_QUOTA", "VM_QUOTA", "IMAGE_QUOTA"]
        .iter()
        .fold(element, |element, name| element.with(Element::new(name)))
}

/// A user; `password` is the column of the table, a digest for the core driver.
pub(crate) fn user(oid: i64, name: &str, password: &str, driver: &str, gid: i64, token: &str) -> Element {
    element(&format!(
        "<USER><ID>{oid}</ID><GID>{gid}</GID><GROUPS>{}</GROUPS><GNAME>{}</GNAME><NAME>{}</NAME>\
         <PASSWORD>{}</PASSWORD><AUTH_DRIVER>{}</AUTH_DRIVER><ENABLED>1</ENABLED>\
         <TEMPLATE><TOKEN_PASSWORD>{}</TOKEN_PASSWORD></TEMPLATE></USER>",
        ids(&[gid]),
        if gid == 0 { "oneadmin" } else { "users" },
        escape(name),
        cdata(password),
        cdata(driver),
        cdata(token)
    ))
}

pub(crate) fn group(oid: i64, name: &str, users: &[i64]) -> Element {
    element(&format!(
        "<GROUP><ID>{oid}</ID><NAME>{name}</NAME><TEMPLATE></TEMPLATE><USERS>{}</USERS><ADMINS></ADMINS></GROUP>",
        ids(users)
    ))
}

pub(crate) fn default_cluster(datastores: &[i64]) -> Element {
    element(&format!(
        "<CLUSTER><ID>0</ID><NAME>default</NAME><HOSTS></HOSTS><DATASTORES>{}</DATASTORES><VNETS></VNETS>\
         <TEMPLATE><RESERVED_CPU><![CDATA[]]></RESERVED_CPU><RESERVED_MEM><![CDATA[]]></RESERVED_MEM></TEMPLATE></CLUSTER>",
        ids(datastores)
    ))
}

/// The default VDC has the group `users`, and all clusters of the zone.
pub(crate) fn vdc(is_default: bool) -> Element {
    let all = "<CLUSTER><ZONE_ID>0</ZONE_ID><CLUSTER_ID>-10</CLUSTER_ID></CLUSTER>";
    let (groups, clusters) = if is_default { ("<ID>1</ID>", all) } else { ("", "") };
    element(&format!(
        "<VDC><ID>0</ID><NAME>default</NAME><GROUPS>{groups}</GROUPS><CLUSTERS>{clusters}</CLUSTERS><HOSTS></HOSTS>\
         <DATASTORES></DATASTORES><VNETS></VNETS><TEMPLATE></TEMPLATE></VDC>"
    ))
}

/// The zone of this installation. Its endpoint has the daemon's port (7.4.0, `ZonePool.cc`).
pub(crate) fn zone(port: &str) -> Element {
    element(&format!(
        "<ZONE><ID>0</ID><NAME>OpenNebula</NAME><STATE>0</STATE><TEMPLATE><ENDPOINT><![CDATA[http://localhost:{port}/RPC2]]>\
         </ENDPOINT></TEMPLATE><SERVER_POOL></SERVER_POOL></ZONE>"
    ))
}

/// A built-in object that everybody may use (`SecurityGroupPool.cc`, `MarketPlacePool.cc`).
pub(crate) fn public(kind: ObjectKind, oid: i64, owner: &Owner, name: &str) -> Element {
    let rest = format!("{}<TEMPLATE></TEMPLATE>", permissions(0o744));
    owned(kind, oid, owner, name, &rest)
}

/// An object with only a name and an owner.
pub(crate) fn plain(kind: ObjectKind, oid: i64, owner: &Owner, name: &str) -> Element {
    owned(
        kind,
        oid,
        owner,
        name,
        &format!("{}<TEMPLATE></TEMPLATE>", permissions(0o640)),
    )
}

/// A datastore before its first monitoring.
pub(crate) fn datastore(oid: i64, owner: &Owner, name: &str, base: &str, template: &Template) -> Element {
    let kind = match template.get("TYPE") {
        Some("SYSTEM_DS") => 1,
        Some("FILE_DS") => 2,
        Some("BACKUP_DS") => 3,
        _ => 0,
    };
    let rest = format!(
        "{}<DS_MAD>{}</DS_MAD><TM_MAD>{}</TM_MAD><BASE_PATH>{}</BASE_PATH><TYPE>{kind}</TYPE><DISK_TYPE>0</DISK_TYPE>\
         <STATE>0</STATE><CLUSTERS><ID>0</ID></CLUSTERS><TOTAL_MB>0</TOTAL_MB><FREE_MB>0</FREE_MB><USED_MB>0</USED_MB>\
         <IMAGES></IMAGES>{}",
        permissions(0o640),
        cdata(template.get("DS_MAD").unwrap_or("-")),
        cdata(template.get("TM_MAD").unwrap_or_default()),
        cdata(&format!("{base}/{oid}")),
        template.to_xml("TEMPLATE").render()
    );
    owned(DATASTORE, oid, owner, name, &rest)
}

/// A host before its first monitoring.
pub(crate) fn host(oid: i64, name: &str, im: &str, vmm: &str) -> Element {
    let im = cdata(im);
    let vmm = cdata(vmm);
    element(&format!(
        "<HOST><ID>{oid}</ID><NAME>{}</NAME><STATE>0</STATE><PREV_STATE>0</PREV_STATE><IM_MAD>{im}</IM_MAD>\
         <VM_MAD>{vmm}</VM_MAD><CLUSTER_ID>0</CLUSTER_ID><CLUSTER>default</CLUSTER><HOST_SHARE><MEM_USAGE>0</MEM_USAGE>\
         <CPU_USAGE>0</CPU_USAGE><TOTAL_MEM>0</TOTAL_MEM><TOTAL_CPU>0</TOTAL_CPU><MAX_MEM>0</MAX_MEM><MAX_CPU>0</MAX_CPU>\
         <RUNNING_VMS>0</RUNNING_VMS><VMS_THREAD>1</VMS_THREAD>{}<PCI_DEVICES></PCI_DEVICES><NUMA_NODES></NUMA_NODES>\
         </HOST_SHARE><VMS></VMS><TEMPLATE><IM_MAD>{im}</IM_MAD><RESERVED_CPU><![CDATA[]]></RESERVED_CPU>\
         <RESERVED_MEM><![CDATA[]]></RESERVED_MEM><VM_MAD>{vmm}</VM_MAD></TEMPLATE><MONITORING/></HOST>",
        escape(name),
        disks(0, 0)
    ))
}

fn disks(max: i64, used: i64) -> String {
    format!(
        "<DATASTORES><DISK_USAGE><![CDATA[0]]></DISK_USAGE><FREE_DISK><![CDATA[{max}]]></FREE_DISK>\
         <MAX_DISK><![CDATA[{max}]]></MAX_DISK><USED_DISK><![CDATA[{used}]]></USED_DISK></DATASTORES>"
    )
}

/// Adds what the dummy probes report: 8 CPUs, 16 GiB, 20 GiB of disk.
pub(crate) fn monitored_dummy(body: &mut Element) {
    body.set("PREV_STATE", body.text_at("STATE").to_owned());
    body.set("STATE", 2);
    let attributes = [
        ("CPUSPEED", "3200"),
        ("HYPERVISOR", "dummy"),
        ("MODELNAME", "Dummy(R) Core @ 3.2GHz"),
    ];
    add_probed(body, 16_777_216, 800, &disks(20480, 9720), &attributes);
}

/// Adds a host's capacity, with the memory in KiB and the CPU in percent, and the other attributes that its probes report.
fn add_probed(body: &mut Element, memory: i64, cpu: i64, disks: &str, attributes: &[(&str, &str)]) {
    if let Some(share) = body.child_mut("HOST_SHARE") {
        share.set("TOTAL_MEM", memory);
        share.set("TOTAL_CPU", cpu);
        share.set("MAX_MEM", memory);
        share.set("MAX_CPU", cpu);
        share.replace(element(disks));
    }
    let name = body.text_at("NAME").to_owned();
    if let Some(template) = body.child_mut("TEMPLATE") {
        template.replace(Element::cdata("ARCH", "x86_64"));
        template.replace(Element::cdata("HOSTNAME", name));
        template.replace(Element::cdata("TOTALCPU", cpu));
        template.replace(Element::cdata("TOTALMEMORY", memory));
        for (key, value) in attributes {
            template.replace(Element::cdata(key, value));
        }
        template.sort();
    }
}

/// Adds what the probes of KVM report for a server: 64 CPUs in two NUMA nodes, 512 GiB.
pub(crate) fn monitored_server(body: &mut Element) {
    const NODES: i64 = 2;
    const CORES: i64 = 16;
    const MEMORY: i64 = 512 << 20;
    const MODELS: &str =
        "486 pentium Nehalem Westmere SandyBridge IvyBridge Haswell Broadwell Skylake-Server EPYC EPYC-Rome";
    const MACHINES: &str = "pc-i440fx-7.2 pc q35 pc-q35-7.2 pc-q35-7.1 pc-q35-7.0 pc-q35-6.2 microvm";
    let core = |core: i64| {
        Element::new("CORE")
            .with(Element::cdata(
                "CPUS",
                format!("{core}:-1,{}:-1", core + NODES * CORES),
            ))
            .with(Element::cdata("DEDICATED", "NO"))
            .with(Element::cdata("FREE", 2))
            .with(Element::cdata("ID", core))
    };
    let node = |node: i64| {
        let memory = Element::new("MEMORY")
            .with(Element::cdata("DISTANCE", format!("{node} {}", 1 - node)))
            .with(Element::cdata("TOTAL", MEMORY / NODES))
            .with(Element::cdata("USAGE", 0));
        Element::parent("NODE", (node * CORES..(node + 1) * CORES).map(core))
            .with(memory)
            .with(Element::cdata("NODE_ID", node))
    };
    let attributes = [
        ("CGROUPS_VERSION", "2"),
        ("CPUSPEED", "2900"),
        ("HYPERVISOR", "kvm"),
        ("KVM_CPU_MODELS", MODELS),
        ("KVM_MACHINES", MACHINES),
        ("MODELNAME", "AMD EPYC 7543 32-Core Processor"),
        ("VERSION", "7.0.0"),
    ];
    add_probed(body, MEMORY, 6400, &disks(1_900_000, 350_000), &attributes);
    if let Some(share) = body.child_mut("HOST_SHARE") {
        share.replace(Element::parent("NUMA_NODES", (0..NODES).map(node)));
    }
}

/// An image in a datastore. That of a backup names its virtual machine.
pub(crate) fn image(
    oid: i64,
    owner: &Owner,
    name: &str,
    datastore: &Element,
    backup_of: Option<i64>,
    now: i64,
) -> Element {
    let (kind, attribute) = match backup_of {
        Some(vm) => (6, format!("<VM_ID>{}</VM_ID>", cdata(&vm.to_string()))),
        None => (0, format!("<DEV_PREFIX>{}</DEV_PREFIX>", cdata("vd"))),
    };
    let vms = ids(backup_of.as_slice());
    let source = format!("{}/{oid}", datastore.text_at("BASE_PATH"));
    let rest = format!(
        "{}<TYPE>{kind}</TYPE><DISK_TYPE>0</DISK_TYPE><PERSISTENT>0</PERSISTENT><REGTIME>{now}</REGTIME><MODTIME>{now}</MODTIME>\
         <SOURCE>{}</SOURCE><PATH>{}</PATH><FORMAT>{}</FORMAT><FS>{}</FS><SIZE>2252</SIZE><STATE>1</STATE><PREV_STATE>1</PREV_STATE>\
         <RUNNING_VMS>{}</RUNNING_VMS><CLONING_OPS>0</CLONING_OPS><CLONING_ID>-1</CLONING_ID><TARGET_SNAPSHOT>-1</TARGET_SNAPSHOT>\
         <DATASTORE_ID>{}</DATASTORE_ID><DATASTORE>{}</DATASTORE><VMS>{vms}</VMS><CLONES></CLONES><APP_CLONES></APP_CLONES>\
         <TEMPLATE>{attribute}</TEMPLATE><SNAPSHOTS></SNAPSHOTS><BACKUP_INCREMENTS></BACKUP_INCREMENTS>\
         <BACKUP_DISK_IDS></BACKUP_DISK_IDS>",
        permissions(0o600),
        cdata(&source),
        cdata(""),
        cdata("raw"),
        cdata(""),
        i64::from(backup_of.is_some()),
        datastore.text_at("ID"),
        escape(datastore.text_at("NAME")),
    );
    owned(IMAGE, oid, owner, name, &rest)
}

/// Consecutive addresses of a network.
pub(crate) struct AddressRange<'a> {
    pub(crate) ip: String,
    pub(crate) mac: String,
    pub(crate) size: usize,
    /// The virtual machines that have the first addresses.
    pub(crate) leases: &'a [i64],
}

/// The hardware address of a lease of the network with this number.
pub(crate) fn mac(network: i64, index: usize) -> String {
    format!(
        "02:00:0a:{:02x}:{:02x}:{:02x}",
        network % 256,
        index / 256 % 256,
        index % 256
    )
}

/// A virtual network as its table has it (7.0.2, `VirtualNetwork::to_xml`).
pub(crate) fn network(oid: i64, owner: &Owner, name: &str, ranges: &[AddressRange<'_>]) -> Element {
    /// `PoolObjectSQL::VM`, in front of the id of a virtual machine with a lease.
    const LEASED_BY_VM: i64 = 0x10_0000_0000;
    let used: usize = ranges.iter().map(|range| range.leases.len()).sum();
    let bridge = cdata(&format!("br{oid}"));
    let empty = cdata("");
    let mut pool = String::new();
    for (id, range) in ranges.iter().enumerate() {
        let leases = range.leases.iter().enumerate();
        let leases = leases.map(|(index, vm)| format!(" {index} {}", LEASED_BY_VM | vm));
        let _ = write!(
            pool,
            "<AR><ALLOCATED>{}</ALLOCATED><AR_ID>{}</AR_ID><IP>{}</IP><MAC>{}</MAC><SIZE>{}</SIZE><TYPE>{}</TYPE></AR>",
            cdata(&leases.collect::<String>()),
            cdata(&id.to_string()),
            cdata(&range.ip),
            cdata(&range.mac),
            cdata(&range.size.to_string()),
            cdata("IP4")
        );
    }
    let rest = format!(
        "{}<CLUSTERS><ID>0</ID></CLUSTERS><BRIDGE>{bridge}</BRIDGE><BRIDGE_TYPE>{linux}</BRIDGE_TYPE><STATE>1</STATE>\
         <PREV_STATE>1</PREV_STATE><PARENT_NETWORK_ID/><TEMPLATE_ID/><VN_MAD>{driver}</VN_MAD><PHYDEV/><VLAN_ID/><OUTER_VLAN_ID/>\
         <VLAN_ID_AUTOMATIC>0</VLAN_ID_AUTOMATIC><OUTER_VLAN_ID_AUTOMATIC>0</OUTER_VLAN_ID_AUTOMATIC>\
         <USED_LEASES>{used}</USED_LEASES><VROUTERS></VROUTERS><UPDATED_VMS></UPDATED_VMS><OUTDATED_VMS></OUTDATED_VMS>\
         <UPDATING_VMS></UPDATING_VMS><ERROR_VMS></ERROR_VMS><TEMPLATE><BRIDGE>{bridge}</BRIDGE><BRIDGE_TYPE>{linux}</BRIDGE_TYPE>\
         <OUTER_VLAN_ID>{empty}</OUTER_VLAN_ID><PHYDEV>{empty}</PHYDEV><SECURITY_GROUPS>{group}</SECURITY_GROUPS>\
         <VLAN_ID>{empty}</VLAN_ID><VN_MAD>{driver}</VN_MAD></TEMPLATE><AR_POOL>{pool}</AR_POOL>",
        permissions(0o640),
        linux = cdata("linux"),
        driver = cdata("bridge"),
        group = cdata("0"),
    );
    owned(NETWORK, oid, owner, name, &rest)
}

/// Attributes of a VM template that stay in the VM's TEMPLATE; the others go to `USER_TEMPLATE`.
const VM_ATTRIBUTES: &str = "AUTOMATIC_REQUIREMENTS BACKUP_CONFIG CONTEXT CPU CPU_COST CPU_MODEL DISK DISK_COST EMULATOR \
    FEATURES GRAPHICS INPUT MEMORY MEMORY_COST MEMORY_MAX NIC NIC_ALIAS NIC_DEFAULT NUMA_NODE OS PCI RAW SCHED_ACTION TEMPLATE_ID \
    TOPOLOGY VCPU VCPU_MAX VMGROUP";

/// A pending VM.
pub(crate) fn vm(
    oid: i64,
    owner: &Owner,
    name: &str,
    template: &Template,
    now: i64,
    on_hold: bool,
) -> Element {
    let mut inside = template.to_xml("TEMPLATE");
    inside.children.retain(|attribute| attribute.name != "NAME");
    let is_outside = |attribute: &mut Element| !VM_ATTRIBUTES.split(' ').any(|name| name == attribute.name);
    let outside = Element::parent("USER_TEMPLATE", inside.children.extract_if(.., is_outside));
    inside.children.push(Element::cdata(
        "AUTOMATIC_REQUIREMENTS",
        "(CLUSTER_ID = 0) & !(PUBLIC_CLOUD = YES) & !(PIN_POLICY = PINNED)",
    ));
    inside.children.push(Element::cdata("VMID", oid));
    inside.sort();
    let state = if on_hold { 2 } else { 1 };
    let rest = format!(
        "{}<LAST_POLL>0</LAST_POLL><STATE>{state}</STATE><LCM_STATE>0</LCM_STATE><PREV_STATE>{state}</PREV_STATE>\
         <PREV_LCM_STATE>0</PREV_LCM_STATE><RESCHED>0</RESCHED><STIME>{now}</STIME><ETIME>0</ETIME><DEPLOY_ID></DEPLOY_ID>\
         <MONITORING/><SCHED_ACTIONS></SCHED_ACTIONS>{}{}<HISTORY_RECORDS/>\
         <BACKUPS><BACKUP_CONFIG></BACKUP_CONFIG><BACKUP_IDS></BACKUP_IDS></BACKUPS>",
        permissions(0o600),
        inside.render(),
        outside.render()
    );
    owned(VM, oid, owner, name, &rest)
}

/// The history record of a VM that was placed on a host.
pub(crate) fn history(vm: i64, host: &Element, datastore: &Element, now: i64) -> Element {
    element(&format!(
        "<HISTORY><OID>{vm}</OID><SEQ>0</SEQ><HOSTNAME>{}</HOSTNAME><HID>{}</HID><CID>0</CID><STIME>{now}</STIME>\
         <ETIME>0</ETIME><VM_MAD>{}</VM_MAD><TM_MAD>{}</TM_MAD><DS_ID>{}</DS_ID><PLAN_ID>-1</PLAN_ID>\
         <ACTION_ID>-1</ACTION_ID><PSTIME>{now}</PSTIME><PETIME>{now}</PETIME><RSTIME>{now}</RSTIME><RETIME>0</RETIME>\
         <ESTIME>0</ESTIME><EETIME>0</EETIME><ACTION>0</ACTION><UID>-1</UID><GID>-1</GID><REQUEST_ID>-1</REQUEST_ID></HISTORY>",
        escape(host.text_at("NAME")),
        host.text_at("ID"),
        cdata(host.text_at("VM_MAD")),
        cdata(datastore.text_at("TM_MAD")),
        datastore.text_at("ID")
    ))
}

/// The short form of a VM in the answer of `one.vmpool.info` (7.0.2, `to_xml_short` in `src/vm`).
pub(crate) fn short_vm(body: &Element) -> Element {
    let copy = |root: &str, from: &Element, names: &str, with_cdata: &[&str]| {
        let leaf = |name| Element {
            cdata: with_cdata.contains(&name),
            ..Element::leaf(name, from.text_at(name))
        };
        Element::parent(root, names.split(' ').map(leaf))
    };
    // Vectors have all their values as CDATA, and the names of the first list only with a value.
    let vector = |from: &Element, optional: &str, names: &str| {
        let optional = optional.split(' ').filter(|name| !from.text_at(name).is_empty());
        let names = optional.chain(names.split(' ').filter(|name| !name.is_empty()));
        let children = names.map(|name| Element::cdata(name, from.text_at(name)));
        Element::parent(&from.name, children)
    };
    let mut records = Element::new("HISTORY_RECORDS");
    if let Some(last) = body.items("HISTORY_RECORDS").last() {
        let names = "OID SEQ HOSTNAME HID CID DS_ID VM_MAD TM_MAD ACTION";
        let with_cdata = ["HOSTNAME", "VM_MAD", "TM_MAD", "ACTION"];
        records.children.push(copy("HISTORY", last, names, &with_cdata));
    }
    let template = body.child("TEMPLATE").cloned().unwrap_or_default();
    let mut short = copy("TEMPLATE", &template, "CPU MEMORY VCPU", &[]);
    for (name, optional, names) in [
        (
            "DISK",
            "",
            "DISK_ID DATASTORE DATASTORE_ID IMAGE IMAGE_ID SIZE TYPE CLONE CLONE_TARGET LN_TARGET DISK_SNAPSHOT_TOTAL_SIZE",
        ),
        (
            "NIC",
            "IP EXTERNAL_IP IP6 IP6_ULA IP6_LINK IP6_GLOBAL NETWORK_MODE SCHED_REQUIREMENTS SCHED_RANK",
            "MAC NETWORK NETWORK_ID NIC_ID SECURITY_GROUPS",
        ),
    ] {
        let found = template.children.iter().filter(|child| child.name == name);
        short
            .children
            .extend(found.map(|from| vector(from, optional, names)));
    }
    short.children.extend(template.child("GRAPHICS").cloned());
    let user_template = body.child("USER_TEMPLATE").cloned().unwrap_or_default();
    let shown = "LABELS ERROR SCHED_MESSAGE SCHED_RANK SCHED_DS_RANK SCHED_REQUIREMENTS SCHED_DS_REQUIREMENTS USER_PRIORITY";
    let names = "ID UID GID UNAME GNAME NAME LAST_POLL STATE LCM_STATE RESCHED STIME ETIME DEPLOY_ID";
    copy("VM", body, names, &[])
        .with(short)
        .with(Element::new("MONITORING"))
        .with(Element {
            name: "USER_TEMPLATE".to_owned(),
            ..vector(&user_template, shown, "")
        })
        .with(records)
}
