use std::fs;

use tempfile::TempDir;

use super::*;

#[test]
fn this_repository_is_consistent() {
    let root = Repo::find().unwrap().root;
    if cmd("git").arg("rev-parse").dir(&root).succeeds() {
        check(&root).unwrap();
    } else {
        println!("\nskipped: the comparison with the published chart: git cannot read this checkout");
        check_files(&root).unwrap();
    }
}

#[test]
fn a_published_version_becomes_a_patch_release() {
    let dir = TempDir::new().unwrap();
    let root = dir.path();
    let ours = Repo::find().unwrap().root;
    for path in chart::WRITTEN
        .into_iter()
        .chain([chart::CHANGELOG, "versions.json"])
    {
        fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
        fs::copy(ours.join(path), root.join(path)).unwrap();
    }
    let git = |words: &str| cmd("git").args(words.split(' ')).dir(root).read().unwrap();
    git("init --quiet");
    assert_eq!(follow(root, &["x".to_owned()]).unwrap(), ["changed CHANGELOG.md"]);

    git("-c user.name=x -c user.email=x -c commit.gpgsign=false commit --quiet --allow-empty --message x");
    let version = texts(root).unwrap().version().unwrap();
    git(&format!("tag opennebula-{version}"));
    assert_eq!(follow(root, &["The image is newer".to_owned()]).unwrap().len(), 3);
    let after = texts(root).unwrap();
    assert_eq!(after.version().unwrap(), chart::next_patch(&version));
    let (above, _) = after
        .get(chart::CHANGELOG)
        .split_once(&format!("\n## [{version}]"))
        .unwrap();
    assert!(above.contains("- The image is newer.\n"), "{above}");
    check(root).unwrap();

    // A published version must not change.
    git("add --all");
    git("-c user.name=x -c user.email=x -c commit.gpgsign=false commit --quiet --message y");
    git(&format!("tag opennebula-{}", after.version().unwrap()));
    check(root).unwrap();
    fs::write(root.join(FOLDER).join("values.yaml"), "x: 1\n").unwrap();
    git("add --all");
    let error = check(root).unwrap_err().to_string();
    assert!(error.contains("was published"), "{error}");
}
