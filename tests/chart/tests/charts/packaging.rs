//! The charts as files: versions, lint, the package, use inside another chart.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use chart_tests::helm::{self, Helm};
use chart_tests::object::Object;
use chart_tests::released;
use serde_json::json;
use tempfile::TempDir;

use crate::{HELMS, RELEASE, manifests, render, text, yaml};

const CHARTS: [&str; 2] = ["charts/opennebula", "charts/opennebula/charts/mariadb"];

/// Packages the chart into a folder.
fn package(helm: &Helm, folder: &Path) {
    let chart = crate::released_chart().display().to_string();
    let folder = folder.display().to_string();
    helm.run(&["package", &chart, "--destination", &folder]).unwrap();
}

/// A chart with these dependencies, and the packaged chart for them.
pub(crate) fn parent(helm: &Helm, dependencies: &str) -> TempDir {
    let parent = tempfile::tempdir().unwrap();
    let metadata = format!("apiVersion: v2\nname: parent\nversion: 1.0.0\ndependencies: [{dependencies}]\n");
    fs::write(parent.path().join("Chart.yaml"), metadata).unwrap();
    fs::create_dir(parent.path().join("charts")).unwrap();
    package(helm, &parent.path().join("charts"));
    parent
}

#[test]
fn versions_agree() {
    let [chart, database] = CHARTS.map(|chart| yaml(format!("{chart}/Chart.yaml")));
    // A release of the chart alone changes only the last number.
    let line = |version: &str| version.rsplit_once('.').unwrap().0.to_owned();
    assert_eq!(
        line(chart["version"].as_str().unwrap()),
        line(env!("CARGO_PKG_VERSION"))
    );
    assert_eq!(chart["dependencies"][0]["version"], database["version"]);
    assert_eq!(chart["kubeVersion"], database["kubeVersion"]);
    let releases = yaml("versions.json");
    let line = releases["default"].as_str().unwrap();
    assert_eq!(chart["appVersion"], releases["lines"][line]["version"]);
}

#[test]
fn both_charts_pass_the_strict_lint() {
    for helm in &*HELMS {
        for chart in CHARTS.map(|chart| helm::repository().join(chart).display().to_string()) {
            let output = helm.run(&["lint", "--strict", "--kube-version", helm::KUBERNETES, &chart]);
            let clean = output.as_ref().is_ok_and(|text| !text.contains("[WARNING]"));
            assert!(clean, "{}: {output:?}", helm.version());
        }
    }
}

#[test]
fn the_package_renders_as_the_folder_does() {
    let version = yaml("charts/opennebula/Chart.yaml")["version"]
        .as_str()
        .unwrap()
        .to_owned();
    for helm in &*HELMS {
        let folder = tempfile::tempdir().unwrap();
        package(helm, folder.path());
        let package = folder.path().join(format!("opennebula-{version}.tgz"));
        let rendered = helm.template(&package, RELEASE, &json!({})).unwrap();
        assert_eq!(rendered, manifests(RELEASE, &json!({})));
    }
}

/// Docker Hub has another project's images under the default name, and the hooks would run one with access to Secrets.
#[test]
fn a_checkout_needs_an_image_of_the_user() {
    let digest = format!("sha256:{}", "1".repeat(64));
    for (values, is_refused) in [
        (json!({}), true),
        (json!({"image": {"tag": "latest"}}), true),
        (json!({"global": {"imageRegistry": "mirror.example"}}), true),
        (
            json!({"image": {"repository": "hub/pablodelarco/opennebula"}}),
            true,
        ),
        (json!({"image": {"repository": "team/own"}}), false),
        (json!({"image": {"digest": digest}}), false),
        (json!({"image": {"pullPolicy": "Never"}}), false),
    ] {
        for helm in &*HELMS {
            let refusal = helm.template(&helm::opennebula(), RELEASE, &values).err();
            let has_advice = refusal
                .as_ref()
                .map(|error| error.to_string().contains("make push REGISTRY="));
            assert_eq!(has_advice, is_refused.then_some(true), "{values}: {refusal:?}");
        }
    }
}

/// A published chart names its image in an annotation, which the repository does not have.
#[test]
fn a_published_chart_pulls_its_image_by_digest() {
    let folder = tempfile::tempdir().unwrap();
    let chart = folder.path().join("opennebula");
    released::copy_folder(&helm::opennebula(), &chart).unwrap();
    let image = format!("7.0.1-r2@sha256:{}", "0".repeat(64));
    let annotations = format!("annotations:\n  opennebula-kubernetes/image: {image}\n");
    let metadata = text("charts/opennebula/Chart.yaml").replace("annotations:\n", &annotations);
    fs::write(chart.join("Chart.yaml"), metadata).unwrap();
    let own = format!("sha256:{}", "1".repeat(64));
    for (values, expected) in [
        (json!({}), format!("docker.io/pablodelarco/opennebula:{image}")),
        (
            json!({"registry": "mirror.example", "repository": "hub/pablodelarco/opennebula"}),
            format!("mirror.example/hub/pablodelarco/opennebula:{image}"),
        ),
        // With a tag, a digest or an image of the user the digest does not apply.
        (
            json!({"tag": "7.2.0-r1"}),
            "docker.io/pablodelarco/opennebula:7.2.0-r1".to_owned(),
        ),
        (
            json!({"digest": own}),
            format!("docker.io/pablodelarco/opennebula@{own}"),
        ),
        (
            json!({"repository": "team/own"}),
            "docker.io/team/own:7".to_owned(),
        ),
    ] {
        for helm in &*HELMS {
            let rendered = helm.template(&chart, RELEASE, &json!({"image": values})).unwrap();
            let image = rendered.replace('"', "").contains(&format!("image: {expected}"));
            assert!(image, "{expected}");
        }
    }
}

/// A site without internet access copies the images of this list.
#[test]
fn the_list_of_images_is_complete() {
    let mut values = crate::defaults::everything();
    values["global"]["imageRegistry"] = json!("");
    let objects = render(&values);
    let containers = objects.iter().flat_map(Object::containers);
    let images: BTreeSet<_> = containers
        .filter_map(|container| container["image"].as_str())
        .collect();
    assert_eq!(
        text("charts/opennebula/images.txt")
            .lines()
            .collect::<BTreeSet<_>>(),
        images
    );
}

/// `tests/e2e` installs each of them, or has an API server validate it.
#[test]
fn the_values_for_tests_render() {
    let mut files = 0;
    for entry in fs::read_dir(helm::opennebula().join("ci")).unwrap() {
        let path = entry.unwrap().path();
        assert!(
            path.to_string_lossy().ends_with("-values.yaml"),
            "{}",
            path.display()
        );
        render(&yaml(path));
        files += 1;
    }
    assert!(files >= 10, "{files}");
}

#[test]
fn the_chart_works_inside_another_chart() {
    for helm in &*HELMS {
        let parent = parent(
            helm,
            "{name: opennebula, version: 0.x, condition: opennebula.enabled}",
        );
        let values = json!({
            "global": {"imageRegistry": "registry.example.org", "of-the-parent": 1},
            "opennebula": {"enabled": true, "log": {"format": "json"}},
        });
        let text = helm.template(parent.path(), "cloud", &values).unwrap();
        assert!(text.contains("name: \"cloud-opennebula\"\n"), "{text}");
        assert!(text.contains("ONEPOD_LOG_FORMAT: \"json\""), "{text}");
        assert!(text.contains("registry.example.org/library/mariadb"), "{text}");
        let disabled = json!({"opennebula": {"enabled": false}});
        let text = helm.template(parent.path(), "cloud", &disabled).unwrap();
        assert!(!text.contains("kind:"), "{text}");
    }
}

/// Artifact Hub has only the package, so links into the repository must be complete URLs.
#[test]
fn the_pages_in_the_package_can_be_read_without_the_repository() {
    let blob = "https://github.com/pablodelarco/opennebula-kubernetes/blob/main/";
    let raw = "https://raw.githubusercontent.com/pablodelarco/opennebula-kubernetes/main/";
    let exists = |path: &str| helm::repository().join(path).exists();
    for chart in CHARTS {
        let page = text(format!("{chart}/README.md"));
        let links: Vec<_> = page
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split([')', '#']).next())
            .collect();
        assert!(!links.is_empty(), "{chart}");
        for link in links {
            assert!(
                link.strip_prefix(blob).is_some_and(exists),
                "{chart}: {link} does not work elsewhere"
            );
        }
        let command = page.split("```sh\n").nth(1).unwrap();
        let expected = "helm install opennebula charts/opennebula ";
        assert!(command.starts_with(expected), "{chart}: {command}");
        let metadata = yaml(format!("{chart}/Chart.yaml"));
        let icon = metadata["icon"].as_str().unwrap();
        assert!(icon.strip_prefix(raw).is_some_and(exists), "{icon}");
        assert!(metadata["maintainers"][0]["name"].is_string());
    }
}
