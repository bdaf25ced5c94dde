//! Images.

use crate::numbered::numbered;

numbered! {
    /// `STATE`: `enum ImageState` in `include/Image.h`.
    State {
        Init = 0,
        Ready = 1,
        Used = 2,
        Disabled = 3,
        Locked = 4,
        Error = 5,
        Clone = 6,
        Delete = 7,
        UsedPers = 8,
        LockedUsed = 9,
        LockedUsedPers = 10,
        _ => Other,
    }
}

impl State {
    /// Whether the image waits for a driver to write its content.
    #[must_use]
    pub fn is_locked(self) -> bool {
        matches!(self, Self::Locked | Self::LockedUsed | Self::LockedUsedPers)
    }

    /// Whether a driver works on the image.
    #[must_use]
    pub fn is_operation(self) -> bool {
        self.is_locked() || matches!(self, Self::Clone | Self::Delete)
    }

    /// Whether the image has all its content, and is not being deleted.
    #[must_use]
    pub fn is_complete(self) -> bool {
        matches!(
            self,
            Self::Ready | Self::Used | Self::Disabled | Self::Clone | Self::UsedPers
        )
    }
}

numbered! {
    /// `TYPE`: `enum ImageType` in `include/Image.h`.
    Type {
        Os = 0,
        Cdrom = 1,
        Datablock = 2,
        Kernel = 3,
        Ramdisk = 4,
        Context = 5,
        Backup = 6,
        Filesystem = 7,
        _ => Other,
    }
}

numbered! {
    /// `DISK_TYPE`: `enum DiskType` in `include/Image.h`.
    DiskType {
        File = 0,
        Cdrom = 1,
        Block = 2,
        Rbd = 3,
        RbdCdrom = 4,
        Gluster = 5,
        GlusterCdrom = 6,
        Sheepdog = 7,
        SheepdogCdrom = 8,
        Iscsi = 9,
        Filesystem = 10,
        None = 255,
        _ => Other,
    }
}
