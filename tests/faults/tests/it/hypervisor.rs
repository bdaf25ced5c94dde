//! A hypervisor copies files to the front-end and back through the front-end's own SSH server, as OpenNebula's drivers do. The
//! network between them is the loopback interface.

use std::os::unix::fs::MetadataExt as _;

use support::pod::ONEADMIN;
use support::process::Output;

use crate::keys::generate;
use crate::prelude::*;

/// Where image files are.
const FOLDER: &str = "datastores/1";
const FRONT_END: &str = "oneadmin@127.0.0.1";

/// Copies work without root, logins of strangers are refused, and the next pod has the same host key.
#[fault]
fn copies_work_and_strangers_are_refused(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let host = Hypervisor::new(bed, "127.0.0.1")?;
    let file = host.dir.join("image").display().to_string();
    let content: Vec<u8> = (0..1 << 20).map(|_| rand::random::<u8>()).collect();
    fs::write(&file, &content)?;
    let folder = bed.pod.volume().join(FOLDER);
    let expect_copied = |path: &Path| -> Result<()> {
        let copied = fs::read(path).with_context(|| path.display().to_string())?;
        ensure!(copied == content, "{} has another content", path.display());
        Ok(())
    };
    let remote = format!("{FRONT_END}:/var/lib/one/{FOLDER}");
    host.run("scp", &["-q", &file, &format!("{remote}/by-scp")])?;
    expect_copied(&folder.join("by-scp"))?;
    let shell = format!("ssh {}", host.options(&host.key).join(" "));
    process::run(Command::new("rsync").args(["-e", &shell, &file, &format!("{remote}/by-rsync")]))?;
    expect_copied(&folder.join("by-rsync"))?;
    let back = host.dir.join("back");
    host.run(
        "scp",
        &["-q", &format!("{remote}/by-scp"), &back.display().to_string()],
    )?;
    expect_copied(&back)?;
    let command = format!("cd /var/lib/one/{FOLDER} && tar -cSf by-tar by-scp");
    host.run("ssh", &[FRONT_END, &command])?;
    ensure!(
        folder.join("by-tar").exists(),
        "a command on the front-end had no effect"
    );
    expect_refusals(&host)?;

    front_end.stop()?;
    let _front_end = bed.start_in_new_pod()?;
    host.run("scp", &["-q", &file, &format!("{remote}/again")])?;
    expect_copied(&folder.join("again"))
}

fn expect_refusals(host: &Hypervisor) -> Result<()> {
    let stranger = host.dir.join("stranger");
    generate(&stranger)?;
    let forward = [
        "-o",
        "ExitOnForwardFailure=yes",
        "-W",
        "127.0.0.1:2633",
        FRONT_END,
    ];
    for (what, key, arguments) in [
        ("another key", &stranger, &[FRONT_END, "true"][..]),
        ("root", &host.key, &["root@127.0.0.1", "true"]),
        ("port forwarding", &host.key, &forward),
    ] {
        let Output { code, stderr, .. } =
            process::output(Command::new("ssh").args(host.options(key)).args(arguments))?;
        ensure!(code == 255, "{what} was not refused: {code} {stderr}");
    }
    Ok(())
}

/// It has the front-end's key, and knows the front-end's host key.
pub(crate) struct Hypervisor {
    pub(crate) dir: PathBuf,
    key: PathBuf,
    known_hosts: PathBuf,
}

impl Hypervisor {
    /// It knows the front-end by this address.
    pub(crate) fn new(bed: &TestBed, front_end: &str) -> Result<Self> {
        let dir = bed.pod.path("hypervisor");
        fs::create_dir_all(&dir)?;
        let mut files = fs::read_dir(bed.pod.volume().join(".ssh"))?
            .flatten()
            .map(|entry| entry.path());
        let is_key = |path: &PathBuf| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            name.starts_with("id_") && path.extension().is_none()
        };
        let of_front_end = files.find(is_key).context("the front-end has no key")?;
        ensure!(
            fs::metadata(&of_front_end)?.uid() == ONEADMIN,
            "the key does not belong to oneadmin"
        );
        let key = dir.join("key");
        let known_hosts = dir.join("known_hosts");
        fs::copy(&of_front_end, &key)?;
        fs::write(
            &known_hosts,
            process::run(Command::new("ssh-keyscan").args(["-p", "2222", front_end]))?,
        )?;
        Ok(Self {
            dir,
            key,
            known_hosts,
        })
    }

    fn options(&self, key: &Path) -> Vec<String> {
        let options = [
            "Port=2222",
            "BatchMode=yes",
            "IdentitiesOnly=yes",
            "ConnectTimeout=10",
            "StrictHostKeyChecking=yes",
            &format!("UserKnownHostsFile={}", self.known_hosts.display()),
            &format!("IdentityFile={}", key.display()),
        ];
        let options = options.iter().flat_map(|option| ["-o", option]);
        options.chain(["-F", "/dev/null"]).map(str::to_owned).collect()
    }

    pub(crate) fn run(&self, program: &str, arguments: &[&str]) -> Result<()> {
        process::run(
            Command::new(program)
                .args(self.options(&self.key))
                .args(arguments),
        )
        .map(drop)
    }
}
