//! Looks for a newer release of the line that is built, because maintenance releases have security fixes.
//!
//! Only the server that has the packages is asked. The vendor has a repository for each line and one for each release.

use crate::apt_repository::Repository;
use crate::versions::Version;

/// A message that names the newest release and how to build it. None if `built` is the newest, or if the server does not tell.
pub(super) fn notice(built: Version, repository: &Repository) -> Option<String> {
    let newer_in = |address: String| {
        let other = Repository {
            address,
            key: repository.key.clone(),
        };
        let release = other.release().ok()?;
        (release.line() == built.line() && release > built && !release.is_preview())
            .then_some((release, other.address))
    };
    let mut found = Vec::from_iter(newer_in(repository.address.clone()));
    if let Some((server, distribution)) = repository.address.rsplit_once(&format!("/{built}/")) {
        let beside = |name: String| newer_in(format!("{server}/{name}/{distribution}"));
        found.extend(beside(built.line().to_string()));
        let later = std::iter::successors(Some(built.next()), |release| Some(release.next()));
        let later = later.take_while(|release| !release.is_preview());
        found.extend(later.map_while(|release| beside(release.to_string())));
    }
    let (release, address) = found.into_iter().max()?;
    Some(format!(
        "OpenNebula {release} is newer than {built}, and may have security fixes. To build it, run this command again with\n  \
         ONE_VERSION={release} ONE_REPOSITORY={address}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files;

    /// The notice for 7.4.0 on a server whose repositories have these releases.
    fn notice_among(repositories: &[(&str, &str)]) -> Option<String> {
        let dir = tempfile::tempdir().unwrap();
        for (name, release) in repositories {
            for architecture in ["amd64", "arm64"] {
                let list = format!("{name}/Ubuntu/dists/stable/opennebula/binary-{architecture}/Packages");
                let text = format!("Package: opennebula\nVersion: {release}-1\n");
                files::write(&dir.path().join(list), text).unwrap();
            }
        }
        let server = format!("file://{}", dir.path().display());
        let repository = Repository {
            address: format!("{server}/7.4.0/Ubuntu"),
            key: String::new(),
        };
        let notice = notice("7.4.0".parse().unwrap(), &repository)?;
        Some(notice.lines().last()?.trim().replace(&server, ""))
    }

    #[test]
    fn finds_the_newest_maintenance_release() {
        for (repositories, release, name) in [
            (&[("7.4", "7.4.1")][..], "7.4.1", "7.4"),
            (&[("7.4", "7.4.0.1")], "7.4.0.1", "7.4"),
            (&[("7.4.0", "7.4.1")], "7.4.1", "7.4.0"),
            (
                &[("7.4", "7.4.0"), ("7.4.1", "7.4.1"), ("7.4.2", "7.4.2")],
                "7.4.2",
                "7.4.2",
            ),
        ] {
            let expected = format!("ONE_VERSION={release} ONE_REPOSITORY=/{name}/Ubuntu");
            assert_eq!(notice_among(repositories), Some(expected), "{repositories:?}");
        }
    }

    #[test]
    fn previews_and_other_lines_are_not_newer() {
        for release in ["7.4.0", "7.4.80", "7.6.0"] {
            assert_eq!(
                notice_among(&[("7.4.0", "7.4.0"), ("7.4", release)]),
                None,
                "{release}"
            );
        }
    }
}
