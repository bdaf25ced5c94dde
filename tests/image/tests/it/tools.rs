//! The programs that drivers and commands call work in the restricted container, with the environment of `kubectl exec`.

use anyhow::{Result, ensure};
use attributes::contract;

use crate::standalone::{Standalone, contract};

const SCRIPT: &str = r#"
cd /var/tmp
mkdir context && echo 'NAME = "Málaga"' >context/template
ruby -e 'exit File.read("context/template").valid_encoding?'
"$EDITOR" --version
xorriso -as mkisofs -o context.iso -V CONTEXT -J -R context
xz context.iso
test "$(file --brief --mime-type context.iso.xz)" = application/x-xz
qemu-img create disk 320M
mkfs -F -t ext4 disk
mkfs.xfs -f disk
qemu-img info --output json disk | jq -e '."virtual-size"'
python3 -c 'import decimal, yaml'
test "$(TZ=Asia/Tokyo date +%z)" = +0900
"#;

#[contract]
fn programs_of_drivers_and_commands_work(standalone: &mut Standalone) -> Result<()> {
    standalone.pod.command = ["bash", "-euxc", SCRIPT].map(str::to_owned).to_vec();
    let mut container = standalone.start()?;
    ensure!(container.wait()? == 0, "{}", container.output());
    Ok(())
}
