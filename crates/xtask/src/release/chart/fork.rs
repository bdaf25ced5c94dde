//! Makes the package of a fork install the fork's image and link to the fork's pages. The files in the repository do not change.

use std::path::Path;

use crate::registry::Name;
use crate::release::destination::{Destination, UPSTREAM};

/// The text of a file of the chart for a destination. `file` is relative to the chart, and `image` is what the chart in the repository
/// installs.
pub(crate) fn rename(file: &Path, text: &str, image: &Name, destination: &Destination) -> String {
    let to = &destination.image;
    // The default of image.registry in values.yaml, files/defaults.json and README.md.
    let registry = |host: &str| {
        [
            format!("\nimage:\n  registry: {host}\n"),
            format!("\"registry\": \"{host}\""),
            format!("| `image.registry` | text | `{host}` |"),
        ]
    };
    // The image's path is a part of the two other names.
    let mut names = vec![
        (UPSTREAM.to_owned(), destination.github_repository.clone()),
        (image.to_string(), to.to_string()),
        (image.path.clone(), to.path.clone()),
    ];
    // In a subchart, image.registry is that of another image.
    if !file.starts_with("charts") {
        names.extend(registry(&image.host).into_iter().zip(registry(&to.host)));
    }
    replace(text, &names)
}

/// Replaces each name in turn, but not inside an earlier replacement.
fn replace(text: &str, names: &[(String, String)]) -> String {
    let Some(((from, to), others)) = names.split_first() else {
        return text.to_owned();
    };
    let parts: Vec<String> = text.split(from).map(|part| replace(part, others)).collect();
    parts.join(to)
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::release::destination::tests::destination;
    use crate::repo::Repo;
    use crate::{files, images};

    #[test]
    fn every_default_of_the_image_follows() {
        let root = Repo::find().unwrap().root;
        let image = images::repository(&root).unwrap().parse().unwrap();
        let fork = destination("Me/cloud", "a.test/me/one", "").unwrap();
        let renamed = |file: &str| {
            let text = files::read(&root.join("charts/opennebula").join(file)).unwrap();
            rename(Path::new(file), &text, &image, &fork)
        };
        for (file, pointer) in [
            ("values.yaml", "/image"),
            ("files/defaults.json", "/values/image"),
        ] {
            let values: Value = serde_saphyr::from_str(&renamed(file)).unwrap();
            let image = values.pointer(pointer).unwrap();
            assert_eq!(
                [&image["registry"], &image["repository"]],
                ["a.test", "me/one"],
                "{file}"
            );
        }
        assert!(renamed("README.md").contains("| `image.registry` | text | `a.test` |"));
    }

    #[test]
    fn a_new_name_may_contain_the_old_one() {
        let image = "docker.io/up/one".parse().unwrap();
        let fork = destination("Me/cloud", "a.test/mirror/up/one", "").unwrap();
        let text = format!(
            "docker.io/up/one:7 up/one docker.io/library/mariadb https://github.com/{UPSTREAM}/issues"
        );
        assert_eq!(
            rename(Path::new("README.md"), &text, &image, &fork),
            "a.test/mirror/up/one:7 mirror/up/one docker.io/library/mariadb https://github.com/Me/cloud/issues"
        );
    }
}
