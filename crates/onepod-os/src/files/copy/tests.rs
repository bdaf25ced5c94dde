use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::time::{Duration, UNIX_EPOCH};

use tempfile::TempDir;

use super::*;
use crate::files::names;

/// A shipped tree `from`, and the directory `to` that it fills.
struct Trees {
    dir: TempDir,
    from: PathBuf,
    to: PathBuf,
}

impl Trees {
    fn new() -> Self {
        let dir = TempDir::new().unwrap();
        let [from, to] = ["from", "to"].map(|name| dir.path().join(name));
        for directory in [&from, &to] {
            fs::create_dir(directory).unwrap();
        }
        Self { dir, from, to }
    }

    async fn copy(&self, skip: &[&str]) -> usize {
        let skip = skip.iter().map(|path| self.to.join(path)).collect();
        tree(&self.from, &self.to, &skip).await.unwrap()
    }
}

fn put(directory: &Path, path: &str, content: &str) -> PathBuf {
    let path = directory.join(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, content).unwrap();
    path
}

#[tokio::test]
async fn missing_files_are_copied_and_existing_ones_stay() {
    let trees = Trees::new();
    put(&trees.from, "schedulers/rank.conf", "default");
    put(&trees.from, "schedulers/new.conf", "default");
    let shipped = put(&trees.from, "run", "x");
    fs::set_permissions(&shipped, fs::Permissions::from_mode(0o755)).unwrap();
    let time = UNIX_EPOCH + Duration::from_secs(1_700_000_000);
    fs::File::open(shipped).unwrap().set_modified(time).unwrap();
    symlink("run", trees.from.join("link")).unwrap();
    let own = put(&trees.to, "schedulers/rank.conf", "tuned");
    assert_eq!(trees.copy(&[]).await, 3);
    assert_eq!(fs::read_to_string(own).unwrap(), "tuned");
    let run = fs::metadata(trees.to.join("run")).unwrap();
    assert_eq!((run.mode() & 0o777, run.modified().unwrap()), (0o755, time));
    assert_eq!(fs::read_link(trees.to.join("link")).unwrap(), Path::new("run"));
    assert_eq!(trees.copy(&[]).await, 0);
    assert_eq!(fs::metadata(trees.to.join("run")).unwrap().ino(), run.ino());
}

#[tokio::test]
async fn a_users_link_to_a_directory_is_filled_and_a_users_file_stays() {
    let trees = Trees::new();
    put(&trees.from, "datastores/0/README", "shipped");
    put(&trees.from, "vms/README", "shipped");
    let elsewhere = trees.dir.path().join("elsewhere");
    fs::create_dir(&elsewhere).unwrap();
    symlink(&elsewhere, trees.to.join("datastores")).unwrap();
    let own = put(&trees.to, "vms", "the user's");
    trees.copy(&[]).await;
    assert_eq!(fs::read_to_string(elsewhere.join("0/README")).unwrap(), "shipped");
    assert_eq!(fs::read_to_string(own).unwrap(), "the user's");
}

#[tokio::test]
async fn skipped_directories_stay_empty() {
    let trees = Trees::new();
    put(&trees.from, "remotes/vmm/deploy", "shipped");
    put(&trees.from, "remotes2", "shipped");
    fs::create_dir(trees.to.join("remotes")).unwrap();
    assert_eq!(trees.copy(&["remotes"]).await, 1);
    assert_eq!(names(&trees.to).unwrap(), ["remotes", "remotes2"]);
    assert!(names(&trees.to.join("remotes")).unwrap().is_empty());
}

#[test]
fn emptying_keeps_the_directory_and_does_not_follow_links() {
    let trees = Trees::new();
    let outside = put(trees.dir.path(), "outside/file", "stays");
    put(&trees.to, "a/b/c", "");
    symlink(outside.parent().unwrap(), trees.to.join("link")).unwrap();
    let before = fs::metadata(&trees.to).unwrap().ino();
    let left_over = empty(&trees.to).unwrap();
    assert!(left_over.is_empty());
    assert!(names(&trees.to).unwrap().is_empty());
    assert_eq!(fs::metadata(&trees.to).unwrap().ino(), before);
    assert!(outside.exists());
}
