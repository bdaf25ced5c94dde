//! The first start: tables, then the objects that every installation has.
//!
//! The order matters to those who prepare the files: `one_key` exists before the database is changed, the user pool creates
//! the services' password files, and these must not exist while user 0 does not.

use std::fs;
use std::io::Write as _;
use std::path::PathBuf;

use super::session::sha256;
use super::{create_auth_directory, create_new, random_hex};
use crate::config::Config;
use crate::db::{Db, DbError};
use crate::log::Log;
use crate::objects::{
    self, CLUSTER, DATASTORE, GROUP, MARKET, ObjectKind, Owner, SECURITY_GROUP, USER, VDC, ZONE,
};
use crate::place::{Directories, home_of};
use crate::release::Release;
use crate::schema::{self, LOCAL_VERSION, SHARED_VERSION};
use crate::store::Store;
use crate::template::Template;
use crate::xml::Element;

/// Checks the schema version and creates the missing tables.
pub(crate) fn tables(
    db: &Db,
    release: &Release,
    log: &Log,
    server_id: &str,
    bootstrap_only: bool,
) -> Result<(), String> {
    let failed = |_: DbError| "Error bootstrapping database.".to_owned();
    let local = has_version(db, LOCAL_VERSION, release, log)?;
    let shared = has_version(db, SHARED_VERSION, release, log)?;
    let solo = server_id == "-1";
    if (solo && !local) || bootstrap_only {
        schema::bootstrap_log(db).map_err(failed)?;
    }
    if !(local && shared || solo) {
        return Err("Database has to be bootstraped to start oned in HA".to_owned());
    }
    if !local {
        log.info("ONE", "Bootstrapping OpenNebula database, stage 1.");
        schema::bootstrap_local(db, release).map_err(failed)?;
    }
    if !shared {
        log.info("ONE", "Bootstrapping OpenNebula database, stage 2.");
        schema::bootstrap_shared(db, release).map_err(failed)?;
    }
    Ok(())
}

/// Whether the table has this release's version; false when it has none, an error for any other.
fn has_version(db: &Db, table: &str, release: &Release, log: &Log) -> Result<bool, String> {
    let Some(found) = schema::version_in(db, table) else {
        return Ok(false);
    };
    if found == release.schema() {
        log.info("ONE", &format!("oned is using version {found} for {table}"));
        return Ok(true);
    }
    let mismatch = format!(
        "Database version mismatch ( {table}). Installed OpenNebula {} () needs DB version '{}', and existing DB version is '{found}'.",
        release.number(),
        release.schema()
    );
    log.error("ONE", &mismatch);
    log.error("ONE", "Use onedb to upgrade DB.");
    Err("Database version mismatch. Check oned.log.".to_owned())
}

/// Fills the pools whose last id is -1, and sets the last id of each at its end, like the real daemon (7.0.2,
/// `src/group/GroupPool.cc` and others): a pool that was interrupted in between is never completed.
pub(crate) fn pools(
    store: &Store,
    place: &Directories,
    config: &Config,
    release: &Release,
    log: &Log,
) -> Result<(), String> {
    let failed = |_: DbError| "Error Initializing OpenNebula pools".to_owned();
    let is_new = |table: &str| store.last_id(table) == -1;
    let fill = |kind: ObjectKind, bodies: &[Element]| {
        for body in bodies {
            insert(store, kind, body)?;
        }
        store.set_last_id(kind.table, LAST_RESERVED)
    };
    if is_new("acl") {
        (0..3)
            .try_for_each(|rule| acl_rule(store, rule))
            .map_err(failed)?;
    }
    if is_new(CLUSTER.table) {
        fill(CLUSTER, &[objects::default_cluster(&[])]).map_err(failed)?;
    }
    if is_new(GROUP.table) {
        let groups = [
            objects::group(0, "oneadmin", &[0, 1]),
            objects::group(1, "users", &[]),
        ];
        fill(GROUP, &groups).map_err(failed)?;
        let quotas = "INSERT INTO group_quotas (group_oid, body) VALUES (0, ''), (1, '')";
        store.db.run(quotas, &[]).map_err(failed)?;
    }
    let oneadmin = match store.get(USER, 0).map_err(failed)? {
        Some(user) => user.text_at("NAME").to_owned(),
        None => users(store, place, release, log)?,
    };
    let owner = Owner::oneadmin(&oneadmin);
    if is_new(DATASTORE.table) {
        datastores(store, config, &owner).map_err(failed)?;
    }
    if is_new(ZONE.table) {
        fill(ZONE, &[objects::zone(config.get("PORT"))]).map_err(failed)?;
    }
    if is_new(VDC.table) {
        fill(VDC, &[objects::vdc(true)]).map_err(failed)?;
        // Its users may use the default cluster's hosts, datastores and networks.
        super::calls::access::update_rules(store, &objects::vdc(false), &objects::vdc(true))
            .map_err(failed)?;
    }
    for (kind, names) in [
        (SECURITY_GROUP, &["default"][..]),
        (MARKET, &["OpenNebula Public", "Linux Containers"]),
    ] {
        if is_new(kind.table) {
            let bodies = (0..)
                .zip(names)
                .map(|(oid, name)| objects::public(kind, oid, &owner, name));
            let bodies: Vec<Element> = bodies.collect();
            fill(kind, &bodies).map_err(failed)?;
        }
    }
    default_quotas(store).map_err(failed)
}

/// Ids of users' own clusters, groups, datastores and so on start after this one.
const LAST_RESERVED: i64 = 99;

fn insert(store: &Store, kind: ObjectKind, body: &Element) -> Result<(), DbError> {
    store.insert(kind, body)?;
    store.set_last_id(kind.table, body.number_at("ID").unwrap_or_default())
}

/// Adds a rule of the access control list; its rights are not simulated.
fn acl_rule(store: &Store, oid: i64) -> Result<(), DbError> {
    let text = oid.to_string();
    store.db.run(
        "INSERT INTO acl (oid, userset, resource, rights, zone) VALUES (?, ?, 0, 1, 0)",
        &[&text, &text],
    )?;
    store.set_last_id("acl", oid)
}

/// The quotas of users and groups without their own.
fn default_quotas(store: &Store) -> Result<(), DbError> {
    for name in ["DEFAULT_USER_QUOTAS", "DEFAULT_GROUP_QUOTAS"] {
        if store.system_attribute(name)?.is_none() {
            let body = objects::with_quotas(Element::new(name)).render();
            let sql = "INSERT INTO system_attributes (name, body) VALUES (?, ?)";
            store.db.run(sql, &[name, &body])?;
        }
    }
    Ok(())
}

/// `$ONE_AUTH`, else `.one/one_auth` in the home directory of the daemon's user.
pub(crate) fn one_auth_file() -> Result<PathBuf, String> {
    if let Some(path) = std::env::var_os("ONE_AUTH") {
        return Ok(PathBuf::from(path));
    }
    home_of(rustix::process::getuid().as_raw())
        .map(|home| home.join(".one/one_auth"))
        .ok_or_else(|| "Could not get one_auth file location".to_owned())
}

/// Creates users 0 and 1 and the services' password files; returns the name of user 0.
fn users(store: &Store, place: &Directories, release: &Release, log: &Log) -> Result<String, String> {
    let refuse = |message: String| {
        log.error("ONE", &message);
        message
    };
    let file = one_auth_file().map_err(|e| refuse(format!("Error reading one_auth: {e}")))?;
    let text = fs::read_to_string(&file).map_err(|_| {
        refuse(format!(
            "Error reading one_auth: Could not open file {}",
            file.display()
        ))
    })?;
    let line = text.lines().next().unwrap_or_default();
    let Some((name, password)) = line.split_once(':') else {
        return Err(refuse("Wrong format must be <username>:<password>".to_owned()));
    };
    if name == "serveradmin" {
        return Err(refuse("The name 'serveradmin' is reserved".to_owned()));
    }
    let secret = random_hex();
    create_auth_directory(place);
    for service in release.service_auth_files() {
        let path = place.auth().join(service);
        if path.exists() {
            return Err(refuse(format!(
                "Password file {} already exists but OpenNebula is boostraping the database. Check your database configuration in oned.conf.",
                path.display()
            )));
        }
        create_new(&path, 0o600)
            .and_then(|mut out| writeln!(out, "serveradmin:{secret}"))
            .map_err(|_| refuse(format!("Could not create configuration file {}", path.display())))?;
    }
    for (oid, name, password, driver, label) in [
        (0, name, password, "core", "oneadmin"),
        (1, "serveradmin", &secret, "server_cipher", "server_admin"),
    ] {
        let body = objects::user(oid, name, &sha256(password), driver, 0, &random_hex());
        insert(store, USER, &body).map_err(|e| refuse(format!("Error creating {label} user: {e}")))?;
    }
    Ok(name.to_owned())
}

fn datastores(store: &Store, config: &Config, owner: &Owner) -> Result<(), DbError> {
    let base = config.get("DATASTORE_LOCATION");
    for (oid, name, kind) in [
        (0, "system", "SYSTEM_DS"),
        (1, "default", "IMAGE_DS"),
        (2, "files", "FILE_DS"),
    ] {
        let mut template = Template::default();
        template.set("TYPE", kind);
        if kind != "SYSTEM_DS" {
            template.set("DS_MAD", "fs");
        }
        template.set("TM_MAD", "local");
        add_driver_attributes(&mut template, config);
        let mut body = objects::datastore(oid, owner, name, base, &template);
        // The real daemon measures them 15 s after its start.
        if kind != "SYSTEM_DS" {
            super::scheduler::set_space(&mut body);
        }
        insert(store, DATASTORE, &body)?;
        let ids: Vec<i64> = (0..=oid).collect();
        store.update(CLUSTER, &objects::default_cluster(&ids))?;
        let relation = "INSERT INTO cluster_datastore_relation (cid, oid) VALUES (0, ?)";
        store.db.run(relation, &[&oid.to_string()])?;
    }
    store.set_last_id(DATASTORE.table, LAST_RESERVED)
}

/// Adds the attributes that a datastore has from its transfer driver in `TM_MAD_CONF`.
pub(crate) fn add_driver_attributes(template: &mut Template, config: &Config) {
    let driver = template.get("TM_MAD").unwrap_or_default().to_owned();
    let from_driver = if template.get("TYPE") == Some("SYSTEM_DS") {
        ["SHARED", "DS_MIGRATE"]
    } else {
        ["LN_TARGET", "CLONE_TARGET"]
    };
    for key in from_driver {
        if let Some(value) = config.named("TM_MAD_CONF", &driver, key) {
            template.set(key, value);
        }
    }
    let orphans = config.named("TM_MAD_CONF", &driver, "ALLOW_ORPHANS");
    template.set("ALLOW_ORPHANS", orphans.unwrap_or("NO"));
    for (name, value) in [
        ("PERSISTENT_SNAPSHOTS", "YES"),
        ("RESTRICTED_DIRS", "/"),
        ("SAFE_DIRS", "/var/tmp"),
        ("DISK_TYPE", "FILE"),
    ] {
        let applies = name != "DISK_TYPE" || template.get("TYPE") != Some("FILE_DS");
        if applies && template.get(name).is_none() {
            template.set(name, value);
        }
    }
}
