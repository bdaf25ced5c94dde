//! A host of the database. OpenNebula's state OFFLINE has three causes, and only one of them says that the host has no guests.

use one_objects::host::State;
use one_objects::xml::Node;

#[derive(Debug, Default)]
pub(crate) struct Host {
    pub(crate) id: i32,
    pub(crate) cluster: i32,
    pub(crate) driver: String,
    pub(crate) service: Service,
    /// Whether it also has the guests of other installations.
    pub(crate) is_shared: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Service {
    #[default]
    Online,
    /// Offline because this front-end stands back, or has until its last start. Another one runs guests there.
    StandingBack,
    /// Offline in a database that was set back, and silent since. It may have returned to service after the backup.
    OfflineInBackup,
    /// An operator has set it offline in the present database.
    SwitchedOff,
}

impl Host {
    pub(crate) fn read(host: Node<'_>, is_yielded: impl Fn(i32) -> bool) -> Option<Self> {
        let id = host.number("ID")?;
        let service = match host.number("STATE") {
            Some(State::Offline) if is_yielded(id) => Service::StandingBack,
            Some(State::Offline) => Service::SwitchedOff,
            _ => Service::Online,
        };
        Some(Self {
            id,
            cluster: host.number("CLUSTER_ID")?,
            driver: host.string("VM_MAD").to_owned(),
            service,
            is_shared: host.string("TEMPLATE/SHARED_HOST").eq_ignore_ascii_case("YES"),
        })
    }

    /// Whether it should answer, so that its silence locks the guests that could run there.
    pub(crate) fn is_awaited(&self) -> bool {
        matches!(self.service, Service::Online | Service::StandingBack)
    }

    pub(crate) fn runs_containers(&self) -> bool {
        self.driver == "lxc"
    }
}

#[test]
fn a_host_is_awaited_unless_somebody_has_switched_it_off() {
    use one_objects::xml::Document;
    for (state, is_yielded, expected) in [(2, false, true), (8, true, true), (8, false, false)] {
        let xml = format!("<HOST><ID>1</ID><CLUSTER_ID>0</CLUSTER_ID><STATE>{state}</STATE></HOST>");
        let host = Host::read(Document::parse(&xml).unwrap().root(), |_| is_yielded);
        assert_eq!(host.unwrap().is_awaited(), expected, "{state} {is_yielded}");
    }
}
