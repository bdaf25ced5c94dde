//! The gRPC methods that a slave's oned calls on its master, and the same methods in XML-RPC.
//!
//! Sources, 7.2.0 and 7.4.0: the requests with `fed_master_only` in `src/rm/grpc`, and `src/client/ClientGRPC.cc`.

use super::message::FieldType::{self, Bool, Int, Ints, Sint, Text};

/// The only one of these methods that answers with a text instead of an id.
pub(super) const LOGIN: &str = "one.user.login";

const CHMOD: &[FieldType] = &[Int, Sint, Sint, Sint, Sint, Sint, Sint, Sint, Sint, Sint];

/// The XML-RPC method for a path such as `/one.user.UserService/Login`, and its parameters after the session.
/// The fields of the gRPC request are numbered in the same order.
pub(super) fn find(path: &str) -> Option<(&'static str, &'static [FieldType])> {
    let (service, method) = path.strip_prefix("/one.")?.split_once('/')?;
    let (package, _) = service.split_once('.')?;
    Some(match (package, method) {
        ("acl", "AddRule") => ("one.acl.addrule", &[Text, Text, Text, Text]),
        ("acl", "DelRule") => ("one.acl.delrule", &[Int]),
        ("group", "AddAdmin") => ("one.group.addadmin", &[Int, Int]),
        ("group", "Allocate") => ("one.group.allocate", &[Text]),
        ("group", "DelAdmin") => ("one.group.deladmin", &[Int, Int]),
        ("group", "Delete") => ("one.group.delete", &[Int]),
        ("group", "Update") => ("one.group.update", &[Int, Text, Int]),
        ("market", "AllocateDB") => ("one.market.allocatedb", &[Text]),
        ("market", "Chmod") => ("one.market.chmod", CHMOD),
        ("market", "Chown") => ("one.market.chown", &[Int, Sint, Sint]),
        ("market", "Delete") => ("one.market.delete", &[Int]),
        ("market", "Enable") => ("one.market.enable", &[Int, Bool]),
        ("market", "Rename") => ("one.market.rename", &[Int, Text]),
        ("market", "UpdateDB") => ("one.market.updatedb", &[Int, Text]),
        ("marketapp", "AllocateDB") => ("one.marketapp.allocatedb", &[Text]),
        ("marketapp", "Chmod") => ("one.marketapp.chmod", CHMOD),
        ("marketapp", "Chown") => ("one.marketapp.chown", &[Int, Sint, Sint]),
        ("marketapp", "DropDB") => ("one.marketapp.dropdb", &[Int]),
        ("marketapp", "Enable") => ("one.marketapp.enable", &[Int, Bool]),
        ("marketapp", "Lock") => ("one.marketapp.lock", &[Int, Int, Bool]),
        ("marketapp", "Rename") => ("one.marketapp.rename", &[Int, Text]),
        ("marketapp", "Unlock") => ("one.marketapp.unlock", &[Int]),
        ("marketapp", "Update") => ("one.marketapp.update", &[Int, Text, Int]),
        ("marketapp", "UpdateDB") => ("one.marketapp.updatedb", &[Int, Text]),
        ("user", "AddGroup") => ("one.user.addgroup", &[Int, Int]),
        ("user", "Allocate") => ("one.user.allocate", &[Text, Text, Text, Ints]),
        ("user", "ChangeAuth") => ("one.user.chauth", &[Int, Text, Text]),
        ("user", "ChangeGroup") => ("one.user.chgrp", &[Int, Int]),
        ("user", "DelGroup") => ("one.user.delgroup", &[Int, Int]),
        ("user", "Delete") => ("one.user.delete", &[Int]),
        ("user", "Enable") => ("one.user.enable", &[Int, Bool]),
        ("user", "Login") => (LOGIN, &[Text, Text, Int, Int]),
        ("user", "Password") => ("one.user.passwd", &[Int, Text]),
        ("user", "Update") => ("one.user.update", &[Int, Text, Int]),
        ("vdc", "AddCluster") => ("one.vdc.addcluster", &[Int, Int, Int]),
        ("vdc", "AddDatastore") => ("one.vdc.adddatastore", &[Int, Int, Int]),
        ("vdc", "AddGroup") => ("one.vdc.addgroup", &[Int, Int]),
        ("vdc", "AddHost") => ("one.vdc.addhost", &[Int, Int, Int]),
        ("vdc", "AddVnet") => ("one.vdc.addvnet", &[Int, Int, Int]),
        ("vdc", "Allocate") => ("one.vdc.allocate", &[Text]),
        ("vdc", "DelCluster") => ("one.vdc.delcluster", &[Int, Int, Int]),
        ("vdc", "DelDatastore") => ("one.vdc.deldatastore", &[Int, Int, Int]),
        ("vdc", "DelGroup") => ("one.vdc.delgroup", &[Int, Int]),
        ("vdc", "DelHost") => ("one.vdc.delhost", &[Int, Int, Int]),
        ("vdc", "DelVnet") => ("one.vdc.delvnet", &[Int, Int, Int]),
        ("vdc", "Delete") => ("one.vdc.delete", &[Int]),
        ("vdc", "Rename") => ("one.vdc.rename", &[Int, Text]),
        ("vdc", "Update") => ("one.vdc.update", &[Int, Text, Int]),
        ("zone", "Allocate") => ("one.zone.allocate", &[Text]),
        ("zone", "Delete") => ("one.zone.delete", &[Int]),
        ("zone", "Rename") => ("one.zone.rename", &[Int, Text]),
        ("zone", "Update") => ("one.zone.update", &[Int, Text, Int]),
        ("zone", "UpdateDB") => ("one.zone.updatedb", &[Int, Text]),
        _ => return None,
    })
}
