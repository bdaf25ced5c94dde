//! One typed function for each call that several crates make, or whose numbers need names.

use one_objects::xml::Element;
use one_objects::{MERGE, host, raft, vm};

use crate::{Argument, Client, Error, Host, RaftStatus, User, Zone, document};

/// The user that a call is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UserRef {
    /// The caller; oned's `-1`.
    Caller,
    /// The user with this number.
    Id(i32),
}

impl UserRef {
    fn id(self) -> i32 {
        match self {
            Self::Caller => -1,
            Self::Id(id) => id,
        }
    }
}

impl Client {
    /// `one.system.version`: oned's release, such as `7.0.2`. Like every call, it needs valid credentials and the database.
    pub async fn system_version(&self) -> Result<String, Error> {
        self.call_for_text("one.system.version", &[]).await
    }

    /// `one.user.info`: a user's identity.
    pub async fn user_info(&self, user: UserRef) -> Result<User, Error> {
        self.call_for("one.user.info", &[Argument::Int(user.id())], document::user)
            .await
    }

    /// The same call for the user's whole document.
    pub async fn user_document(&self, user: UserRef) -> Result<Element, Error> {
        self.document("one.user.info", user.id()).await
    }

    /// `one.user.passwd`: a new password for a user. oned hashes it for the driver `core`; every other driver stores the
    /// text unchanged, so `server_cipher` needs the SHA-256 of the secret, as 64 hexadecimal digits (`User::set_password`
    /// in OpenNebula 7.0.2's `src/um/User.cc`).
    ///
    /// # Errors
    /// oned refuses empty passwords, white space, and more bytes than the driver takes, as [`Error::Action`].
    pub async fn user_passwd(&self, user: i32, password: &str) -> Result<(), Error> {
        self.change("one.user.passwd", user, &[Argument::Text(password)])
            .await
    }

    /// `one.user.login`: gives a user this token, without an end and for all groups of that user.
    pub async fn add_login_token(&self, user: &str, token: &str) -> Result<(), Error> {
        const WITHOUT_END: i32 = -1;
        self.set_token_lifetime(user, token, WITHOUT_END).await
    }

    /// The same call to revoke a token.
    pub async fn revoke_login_token(&self, user: &str, token: &str) -> Result<(), Error> {
        self.set_token_lifetime(user, token, 0).await
    }

    async fn set_token_lifetime(&self, user: &str, token: &str, seconds: i32) -> Result<(), Error> {
        use Argument::{Int, Text};
        const ALL_GROUPS: i32 = -1;
        let arguments = [Text(user), Text(token), Int(seconds), Int(ALL_GROUPS)];
        self.execute("one.user.login", &arguments).await
    }

    /// `one.zone.raftstatus`: the state of this oned in its zone. Followers answer for themselves.
    pub async fn raft_state(&self) -> Result<raft::State, Error> {
        Ok(self.raft_status().await?.state)
    }

    /// The same with the number of the server.
    pub async fn raft_status(&self) -> Result<RaftStatus, Error> {
        self.call_for("one.zone.raftstatus", &[], document::raft).await
    }

    /// `one.hostpool.info`: every host that the caller may see. [`Client::objects`] needs less memory.
    pub async fn host_pool(&self) -> Result<Vec<Host>, Error> {
        self.call_for("one.hostpool.info", &[], document::hosts).await
    }

    /// The zone of this oned: `one.system.config` has its number, and `one.zone.info` the rest.
    pub async fn own_zone(&self) -> Result<Zone, Error> {
        let id = self
            .call_for("one.system.config", &[], document::own_zone)
            .await?;
        self.zone(id).await
    }

    /// `one.zone.info`.
    pub async fn zone(&self, id: i32) -> Result<Zone, Error> {
        self.call_for("one.zone.info", &[Argument::Int(id)], document::zone)
            .await
    }

    /// `one.zone.enable`: a disabled zone refuses all calls that change something, but for those about zones (`Request::execute` in
    /// OpenNebula 7.0.2's `src/rm/Request.cc`).
    pub async fn zone_enable(&self, zone: i32, is_enabled: bool) -> Result<(), Error> {
        self.change("one.zone.enable", zone, &[Argument::Bool(is_enabled)])
            .await
    }

    /// `one.zone.update`: adds attributes to a zone, or replaces those of the same names.
    pub async fn zone_update(&self, zone: i32, attributes: &str) -> Result<(), Error> {
        self.change(
            "one.zone.update",
            zone,
            &[Argument::Text(attributes), Argument::Int(MERGE)],
        )
        .await
    }

    /// `one.host.allocate`: registers a host with its drivers for monitoring and virtualization, and returns its number.
    pub async fn host_allocate(
        &self,
        name: &str,
        im_mad: &str,
        vm_mad: &str,
        cluster: i32,
    ) -> Result<i32, Error> {
        let arguments = [
            Argument::Text(name),
            Argument::Text(im_mad),
            Argument::Text(vm_mad),
            Argument::Int(cluster),
        ];
        self.call_for_id("one.host.allocate", &arguments).await
    }

    /// `one.host.status`.
    pub async fn host_status(&self, host: i32, status: host::Status) -> Result<(), Error> {
        self.change("one.host.status", host, &[Argument::Int(status as i32)])
            .await
    }

    /// `one.host.delete`: oned refuses while the host has virtual machines.
    pub async fn host_delete(&self, host: i32) -> Result<(), Error> {
        self.change("one.host.delete", host, &[]).await
    }

    /// `one.host.info`.
    pub async fn host_document(&self, host: i32) -> Result<Element, Error> {
        self.document("one.host.info", host).await
    }

    /// `one.datastore.info`.
    pub async fn datastore_document(&self, datastore: i32) -> Result<Element, Error> {
        self.document("one.datastore.info", datastore).await
    }

    /// `one.vm.info`.
    pub async fn vm_document(&self, vm: i32) -> Result<Element, Error> {
        self.document("one.vm.info", vm).await
    }

    /// `one.vm.recover`.
    pub async fn vm_recover(&self, vm: i32, recovery: vm::Recovery) -> Result<(), Error> {
        self.execute("one.vm.recover", &[vm, recovery.number()].map(Argument::Int))
            .await
    }

    /// `one.system.config`: calls `visit` for each key of the running oned's configuration.
    pub async fn each_setting(&self, visit: impl FnMut(Element)) -> Result<(), Error> {
        self.elements("one.system.config", &[], visit).await
    }

    /// `one.acl.info`: calls `visit` for each rule.
    pub async fn each_acl_rule(&self, visit: impl FnMut(Element)) -> Result<(), Error> {
        self.elements("one.acl.info", &[], visit).await
    }

    /// `one.zonepool.info`: calls `visit` for each zone.
    pub async fn each_zone(&self, visit: impl FnMut(Element)) -> Result<(), Error> {
        self.elements("one.zonepool.info", &[], visit).await
    }

    /// `one.vdcpool.info`: calls `visit` for each VDC.
    pub async fn each_vdc(&self, visit: impl FnMut(Element)) -> Result<(), Error> {
        self.elements("one.vdcpool.info", &[], visit).await
    }

    /// The root of an object's document, without its name.
    async fn document(&self, method: &'static str, id: i32) -> Result<Element, Error> {
        let mut root = Element::default();
        self.elements(method, &[Argument::Int(id)], |child| root.children.push(child))
            .await?;
        Ok(root)
    }
}
