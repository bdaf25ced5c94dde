//! Where image and chart are published. A fork changes it with variables of its repository, and edits no file.

use anyhow::{Context as _, Result, ensure};

use crate::registry::Name;

/// The project on GitHub, as the files of this repository name it.
pub(crate) const UPSTREAM: &str = "pablodelarco/opennebula-kubernetes";
/// The registry that accepts the workflow's own token.
const GITHUB_REGISTRY: &str = "ghcr.io";

// Empty values are unset: GitHub passes an undefined variable so.
#[derive(Debug, Default, Clone, PartialEq, Eq, clap::Args)]
pub(crate) struct RawDestination {
    /// The repository on GitHub that publishes; by default this project's
    #[arg(long, env = "GITHUB_REPOSITORY", value_name = "OWNER/NAME")]
    github_repository: Option<String>,
    /// The image's name without a tag; by default docker.io/OWNER/opennebula
    #[arg(long, env = "IMAGE_REPOSITORY", value_name = "NAME")]
    image: Option<String>,
    /// Where the chart is pushed; by default ghcr.io/OWNER/charts
    #[arg(long, env = "CHART_REGISTRY", value_name = "REGISTRY/PATH")]
    chart_registry: Option<String>,
}

#[derive(Debug, Clone)]
pub(crate) struct Destination {
    /// `OWNER/NAME`.
    pub(crate) github_repository: String,
    pub(crate) image: Name,
    /// The chart is `opennebula` below it.
    pub(crate) charts: Name,
}

impl RawDestination {
    pub(crate) fn resolve(&self) -> Result<Destination> {
        let or = |value: &Option<String>, default: String| {
            value.clone().filter(|value| !value.is_empty()).unwrap_or(default)
        };
        let github_repository = or(&self.github_repository, UPSTREAM.to_owned());
        let (owner, _) = github_repository
            .split_once('/')
            .with_context(|| format!("GITHUB_REPOSITORY must be OWNER/NAME, not \"{github_repository}\""))?;
        // GitHub allows capital letters in the name of an owner, and registries do not.
        let owner = owner.to_lowercase();
        let image = or(&self.image, format!("docker.io/{owner}/opennebula"));
        let image: Name = image.parse().context("IMAGE_REPOSITORY")?;
        let charts = or(&self.chart_registry, format!("{GITHUB_REGISTRY}/{owner}/charts"));
        let charts = charts
            .trim_start_matches("oci://")
            .parse::<Name>()
            .context("CHART_REGISTRY")?;
        ensure!(
            charts.host == GITHUB_REGISTRY || charts.host == image.host,
            "CHART_REGISTRY must be on {GITHUB_REGISTRY} or on the image's registry {}, not on {}: the workflow has no other credentials",
            image.host,
            charts.host
        );
        ensure!(
            format!("{charts}/opennebula") != image.to_string(),
            "CHART_REGISTRY must not be {charts}: the chart would be in the image's repository"
        );
        Ok(Destination {
            github_repository,
            image,
            charts,
        })
    }
}

impl Destination {
    /// The label `org.opencontainers.image.source` of its images.
    pub(crate) fn source(&self) -> String {
        format!("https://github.com/{}", self.github_repository)
    }

    /// The outputs of a step of a workflow.
    pub(crate) fn outputs(&self) -> String {
        let Self { image, charts, .. } = self;
        format!(
            "image={image}\nimage-host={}\nimage-path={}\ncharts={charts}\nchart-host={}",
            image.host, image.path, charts.host
        )
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use insta::assert_snapshot;

    use super::*;
    use crate::repo::Repo;
    use crate::{files, images};

    pub(crate) fn destination(github_repository: &str, image: &str, charts: &str) -> Result<Destination> {
        let raw = RawDestination {
            github_repository: Some(github_repository.to_owned()),
            image: Some(image.to_owned()),
            chart_registry: Some(charts.to_owned()),
        };
        raw.resolve()
    }

    #[test]
    fn the_default_is_what_chart_and_dockerfile_name() {
        let root = Repo::find().unwrap().root;
        let default = RawDestination::default().resolve().unwrap();
        assert_eq!(default.image.to_string(), images::repository(&root).unwrap());
        let dockerfile = files::read(&root.join("image/Dockerfile")).unwrap();
        assert!(dockerfile.contains(&format!("image.source=\"{}\"", default.source())));
    }

    #[test]
    fn a_fork_without_variables_publishes_under_its_owner() {
        assert_snapshot!(destination("Some-One/cloud", "", "").unwrap().outputs(), @r"
        image=docker.io/some-one/opennebula
        image-host=docker.io
        image-path=some-one/opennebula
        charts=ghcr.io/some-one/charts
        chart-host=ghcr.io
        ");
    }

    #[derive(serde::Deserialize)]
    struct Invalid {
        github_repository: String,
        #[serde(default)]
        image: String,
        #[serde(default)]
        charts: String,
        error: String,
    }

    #[test]
    fn errors_name_the_variable() {
        cases::check(include_str!("destination/invalid.yaml"), |case: Invalid| {
            let error = destination(&case.github_repository, &case.image, &case.charts).unwrap_err();
            assert!(format!("{error:#}").contains(&case.error), "{error:#}");
        });
    }
}
