//! Finds everyone who has a disk in the database or uses it now, so that each disk keeps one writer. Pure.
//!
//! A guest's own disks can have a second writer only on a host that nobody has examined, and the storage tells of that. A persistent image
//! can also have passed from one guest to another. It then belongs to the domain that has it, or else to the guest that booted last.

use std::collections::{BTreeMap, BTreeSet};

use super::Known;
use super::judge::has_booted_since;
use crate::difference::Objection;
use crate::disks::found;
use crate::guest::{Guest, Whereabouts};
use crate::host::Host;
use crate::images::PersistentImages;
use crate::record::Record;
use crate::storage::volumes;
use crate::vm::Vm;
use crate::vm::disk::{Disk, Store};

/// An id with what the database has, and with the likeliest news of its guest. At least one of the two exists.
#[derive(Clone, Copy)]
pub(super) struct Subject<'a> {
    pub(super) id: i32,
    pub(super) vm: Option<&'a Vm>,
    pub(super) seen: Option<&'a Guest>,
}

/// A guest's claim to a persistent image. The greatest one wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    access: Access,
    deployed: Option<i64>,
    vm: i32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Access {
    /// The database or a `vm.xml` names the image.
    Named,
    /// A domain writes to a copy, which replaces the image later.
    ToCopy,
    /// A domain writes to the image itself.
    InPlace,
}

/// The claims to each image that only one guest may have.
pub(super) struct Writers<'a> {
    claims: BTreeMap<i32, BTreeSet<Claim>>,
    /// The images of each guest.
    claimed: BTreeMap<i32, BTreeSet<i32>>,
    /// The confirmed virtual machines to which the database gives one of these images.
    pub(super) confirmed_users: BTreeSet<i32>,
    record: &'a Record,
    known: &'a Known,
}

impl<'a> Writers<'a> {
    pub(super) fn find(subjects: &[Subject<'_>], record: &'a Record, known: &'a Known) -> Self {
        let mut claims: BTreeMap<i32, BTreeSet<Claim>> = BTreeMap::new();
        let mut claimed: BTreeMap<i32, BTreeSet<i32>> = BTreeMap::new();
        for subject in subjects {
            // The ids of another cloud's images mean nothing here.
            if subject.vm.is_none() && subject.seen.is_some_and(|seen| record.is_on_shared_host(seen)) {
                continue;
            }
            for (image, claim) in subject.claims(record, &known.images) {
                claims.entry(image).or_default().insert(claim);
                claimed.entry(subject.id).or_default().insert(image);
            }
        }
        let examined: BTreeSet<i32> = subjects.iter().map(|subject| subject.id).collect();
        let mut confirmed_users = BTreeSet::new();
        for (image, claims) in &mut claims {
            for &vm in known.images.users(*image) {
                if !examined.contains(&vm) && !record.dismissed.contains(&vm) {
                    confirmed_users.insert(vm);
                    claims.insert(Claim {
                        access: Access::Named,
                        deployed: None,
                        vm,
                    });
                }
            }
        }
        Self {
            claims,
            claimed,
            confirmed_users,
            record,
            known,
        }
    }

    /// Empty if the guest was seen to be the one user of all its disks.
    pub(super) fn objections(&self, subject: Subject<'_>) -> Vec<Objection> {
        let mut objections = Vec::new();
        if subject.vm.is_some_and(|vm| vm.is_dummy) {
            return objections;
        }
        for image in self.images_of(subject.id) {
            objections.extend(self.rivals(subject.id, image));
        }
        if subject.seen.is_none() && self.has_volumes(subject) {
            objections.push(Objection::LostFolder);
        }
        if let (Some(vm), None) = (subject.vm, subject.seen) {
            objections.extend(unlisted_disks(vm));
        }
        if subject.seen.is_none_or(|seen| seen.domain.is_none()) && !self.is_container(subject) {
            objections.extend(self.unknown_host(subject));
            objections.extend(self.open_files(subject));
            objections.extend(self.open_volumes(subject));
        }
        objections.sort();
        objections.dedup();
        objections
    }

    fn images_of(&self, vm: i32) -> impl Iterator<Item = i32> {
        self.claimed.get(&vm).into_iter().flatten().copied()
    }

    fn winner(&self, image: i32) -> Option<&Claim> {
        self.claims.get(&image)?.last()
    }

    fn rivals(&self, id: i32, image: i32) -> Vec<Objection> {
        let claims = &self.claims[&image];
        let writes_in_place = |vm: i32| {
            claims
                .iter()
                .any(|claim| claim.vm == vm && claim.access == Access::InPlace)
        };
        let winner = self.winner(image).map(|claim| claim.vm);
        let mut objections = Vec::new();
        for vm in claims.iter().map(|claim| claim.vm).filter(|vm| *vm != id) {
            if writes_in_place(id) && writes_in_place(vm) {
                objections.push(Objection::SecondDomain { image, vm });
            } else if winner == Some(vm) {
                objections.push(Objection::Successor { image, vm });
            } else if winner == Some(id) {
                objections.push(Objection::Predecessor { image, vm });
            }
        }
        objections
    }

    /// Whether Ceph has a volume that is named after the guest, or a persistent image that it has booted from and still owns.
    fn has_volumes(&self, Subject { id, vm, .. }: Subject<'_>) -> bool {
        let was_deployed = vm.is_some_and(|vm| vm.guest.place != Whereabouts::Nowhere);
        let is_own_image = |name: &str| {
            let winner = self.known.images.named(name).and_then(|image| self.winner(image));
            was_deployed && winner.is_some_and(|claim| claim.vm == id)
        };
        let mut names = self.record.volumes_of(id).keys();
        names.any(|name| volumes::own_disk(name, id).is_some() || is_own_image(name))
    }

    /// A container has no domain, although its disks are open.
    fn is_container(&self, Subject { vm, seen, .. }: Subject<'_>) -> bool {
        let guests = seen.into_iter().chain(vm.map(|vm| &vm.guest));
        guests
            .filter_map(|guest| self.known.hosts.get(guest.place.host()?))
            .any(Host::runs_containers)
    }

    /// Some file servers do not show the locks of one client to another.
    fn unknown_host(&self, Subject { vm, seen, .. }: Subject<'_>) -> Option<Objection> {
        let seen = seen.filter(|seen| vm.is_none_or(|vm| has_booted_since(seen, vm)))?;
        let host = seen.folder.as_ref()?.booted_on.as_ref()?;
        (!self.known.hosts.contains_key(host)).then(|| Objection::UnknownHost(host.clone()))
    }

    /// Whether the guest has this image, and no known domain explains that it is open.
    fn expects_closed(&self, id: i32, image: i32) -> bool {
        self.images_of(id).any(|own| own == image)
            && self
                .winner(image)
                .is_some_and(|claim| claim.access != Access::InPlace)
    }

    fn open_files(&self, Subject { id, seen, .. }: Subject<'_>) -> Vec<Objection> {
        let mut objections = Vec::new();
        let mut images: BTreeSet<i32> = self.images_of(id).collect();
        images.retain(|image| self.record.open_images.contains(image));
        let files = seen
            .iter()
            .flat_map(|seen| &seen.folder)
            .flat_map(|folder| &folder.files);
        for file in files.filter(|file| file.is_open) {
            match &file.link {
                Some(link) => images.extend(self.known.images.named(link)),
                None => objections.push(Objection::OpenDisk(file.id)),
            }
        }
        images.retain(|image| self.expects_closed(id, *image));
        objections.extend(images.into_iter().map(Objection::OpenImage));
        objections
    }

    fn open_volumes(&self, Subject { id, vm, seen }: Subject<'_>) -> Vec<Objection> {
        let mut objections = Vec::new();
        let unasked = |name: &str| Objection::Unasked(volumes::pool(name).to_owned());
        for disk in vm.iter().flat_map(|vm| &vm.disks) {
            if let Store::Volume(name) = &disk.store
                && !self.record.pools.contains(volumes::pool(name))
            {
                objections.push(unasked(name));
            }
        }
        // Hearsay does not say which volumes are left.
        if seen.is_some_and(|seen| !seen.is_observed()) {
            return objections;
        }
        for name in self.record.volumes_of(id).keys() {
            let image = self.known.images.named(name);
            let open = match (volumes::own_disk(name, id), image) {
                (Some(disk), _) => Objection::OpenDisk(disk),
                (None, Some(image)) if self.expects_closed(id, image) => Objection::OpenImage(image),
                _ => continue,
            };
            match self.record.watched.get(name) {
                Some(true) => objections.push(open),
                Some(false) => {}
                None => objections.push(unasked(name)),
            }
        }
        objections
    }
}

/// A removal would leave no trace of these. A persistent image outlasts it.
fn unlisted_disks(vm: &Vm) -> impl Iterator<Item = Objection> {
    let was_deployed = vm.guest.place != Whereabouts::Nowhere;
    let is_unlisted = move |disk: &&Disk| {
        was_deployed && disk.store == Store::Other && disk.persistent_image.is_none() && !disk.is_read_only
    };
    vm.disks
        .iter()
        .filter(is_unlisted)
        .map(|disk| Objection::Unlisted(disk.id))
}

impl Subject<'_> {
    /// By the ids of the images.
    fn claims(self, record: &Record, images: &PersistentImages) -> BTreeMap<i32, Claim> {
        let mut claims = BTreeMap::new();
        let mut claim = |image: i32, access: Access, guest: &Guest| {
            let is_shareable = guest.shareable_images.contains(&image);
            if images.is_exclusive(image).unwrap_or(!is_shareable) {
                let (deployed, vm) = (guest.deployed, self.id);
                let new = Claim { access, deployed, vm };
                claims
                    .entry(image)
                    .and_modify(|old: &mut Claim| *old = new.max(*old))
                    .or_insert(new);
            }
        };
        let own = self.vm.map(|vm| &vm.guest);
        if let Some(own) = own {
            for image in &own.persistent_images {
                claim(*image, Access::Named, own);
            }
        }
        let Some(seen) = self.seen else {
            return claims;
        };
        let is_newer = self.vm.is_none_or(|vm| has_booted_since(seen, vm));
        let access = if seen.domain.is_some() {
            Access::ToCopy
        } else {
            Access::Named
        };
        for image in &seen.persistent_images {
            // What only an older `vm.xml` names was detached before the backup.
            if is_newer || own.is_some_and(|own| own.persistent_images.contains(image)) {
                claim(*image, access, seen);
            }
        }
        for found in found::all(seen, record.volumes_of(self.id)) {
            let Some(drive) = found
                .drive
                .filter(|drive| !drive.is_read_only && !drive.is_shareable)
            else {
                continue;
            };
            let source = found
                .file
                .and_then(|file| file.link.as_ref())
                .unwrap_or(&drive.source);
            if let Some(image) = images.named(source) {
                claim(image, Access::InPlace, seen);
            }
        }
        claims
    }
}

#[cfg(test)]
mod tests;
