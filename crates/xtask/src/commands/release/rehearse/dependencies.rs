//! Spares the rehearsal's checkout the compilation of the dependencies.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};

use crate::files;
use crate::sh::cmd;

/// Fills the target directory `to`, if it is new, with what `workspace` has compiled in `from`. The workspace's own crates are left
/// out, because they contain its path.
pub(super) fn reuse(workspace: &Path, from: &Path, to: &Path) -> Result<()> {
    if to.exists() {
        return Ok(());
    }
    let unfinished = to.with_extension("unfinished");
    files::empty_folder(&unfinished)?;
    // The folder of the profile is copied whole, because its layout differs between releases of cargo.
    cmd("cp")
        .args(["--archive", "CACHEDIR.TAG", "debug"])
        .arg(&unfinished)
        .dir(from)
        .read()?;
    cmd("cargo")
        .args(["clean", "--workspace", "--target-dir"])
        .arg(&unfinished)
        .dir(workspace)
        .read()?;
    fs::rename(&unfinished, to).with_context(|| to.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_crates_of_the_workspace_are_compiled_again() {
        let dir = tempfile::tempdir().unwrap();
        for (name, rest) in [
            ("dependency", ""),
            ("own", "[dependencies]\ndependency.path = '../dependency'"),
        ] {
            let manifest = format!("[workspace]\n[package]\nname = '{name}'\nedition = '2024'\n{rest}");
            files::write(&dir.path().join(name).join("Cargo.toml"), manifest).unwrap();
            files::write(&dir.path().join(name).join("src/lib.rs"), "").unwrap();
        }
        let [workspace, from, to] = ["own", "from", "to"].map(|name| dir.path().join(name));
        let fresh_crates = |target: &Path| -> Vec<String> {
            let build = cmd("cargo").args(["build", "--offline", "--message-format=json", "--target-dir"]);
            let messages = build.arg(target).dir(&workspace).read().unwrap();
            let messages = serde_json::Deserializer::from_str(&messages).into_iter::<serde_json::Value>();
            messages
                .map(Result::unwrap)
                .filter(|message| message["fresh"] == true)
                .map(|message| message["target"]["name"].as_str().unwrap().to_owned())
                .collect()
        };
        assert_eq!(fresh_crates(&from), [""; 0]);

        reuse(&workspace, &from, &to).unwrap();
        assert_eq!(fresh_crates(&to), ["dependency"]);
    }
}
