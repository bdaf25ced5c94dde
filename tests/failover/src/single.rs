//! One front-end without encryption, or the same packages' oned without onepod.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use anyhow::Result;
use support::container::Container;
use support::testbed::TestBed;

use crate::clients::Service;
use crate::dns::Dns;
use crate::faults::Fault;
use crate::front_ends::Audit;
use crate::galera::Galera;
use crate::stalls::{self, Surroundings};
use crate::system::System;

pub(crate) struct Single {
    container: Container,
    bed: TestBed,
    surroundings: Surroundings,
    _galera: Option<Galera>,
}

impl Single {
    pub(crate) fn start(
        mut bed: TestBed,
        galera: Option<Galera>,
        is_plain: bool,
        has_fuse: bool,
    ) -> Result<Self> {
        let surroundings = Surroundings::new(has_fuse.then(|| bed.pod.volume()).as_deref())?;
        if galera.is_some() {
            bed.pod.write_hosts("127.0.0.1", bed.database.address())?;
        } else {
            Dns::serve(&bed.pod, Ipv4Addr::LOCALHOST)?;
        }
        let mut container = bed.start_services()?;
        if is_plain {
            container.stop()?;
            container = bed.start_plain_oned()?;
        }
        Audit(&bed).install()?;
        Ok(Self {
            container,
            bed,
            surroundings,
            _galera: galera,
        })
    }
}

impl System for Single {
    type Service = SocketAddr;

    fn service(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, 2633).into()
    }

    fn happen(&mut self, fault: Fault, answers: &dyn Fn() -> Result<()>) -> Result<()> {
        stalls::happen(fault, &mut self.bed.database, &self.surroundings)?;
        self.container.expect_running()?;
        answers()
    }

    fn writers(&self) -> Result<Vec<String>> {
        Audit(&self.bed).writers()
    }

    fn copy_logs(&self, to: &Path) -> Result<()> {
        fs::create_dir_all(to)?;
        fs::write(to.join("mariadb.log"), self.bed.database.log())?;
        Ok(fs::write(to.join("container.log"), self.container.output())?)
    }
}

impl Service for SocketAddr {
    fn address(&self) -> Option<SocketAddr> {
        Some(*self)
    }

    fn settled(&self) -> Result<Vec<SocketAddr>> {
        Ok(vec![*self])
    }
}
