//! A description of the machine without names of its owner or network.

use procfs::{CpuInfo, Current as _, Meminfo};

pub(crate) fn describe() -> String {
    let cpu = CpuInfo::current().ok();
    let cores = cpu.as_ref().map_or(0, CpuInfo::num_cores);
    let model = cpu.as_ref().and_then(|cpu| cpu.model_name(0));
    let model = model.unwrap_or("unknown processor");
    let bytes = Meminfo::current().map_or(0, |memory| memory.mem_total);
    let gib = (bytes + (1 << 29)) >> 30; // rounded
    let kernel = rustix::system::uname();
    let release = kernel.release().to_string_lossy();
    format!("{cores} cores ({model}), {gib} GiB, Linux {release}")
}
