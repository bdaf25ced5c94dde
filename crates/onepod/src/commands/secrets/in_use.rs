//! Finds out whether a Secret that is missing has existed. New keys in its place would not fit the volumes and the database.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;

use crate::kubernetes::RequestError;
use crate::kubernetes::namespace::{Namespace, items, text};

/// The options are variables too, because the chart's Job must work with images that do not know them.
#[derive(Debug, Default, clap::Args)]
pub(super) struct Dependents {
    /// A pod or a claim that shows that this Secret has existed, and must not be generated again
    #[arg(long = "dependent", value_name = "SECRET=RESOURCE/NAME", env = "DEPENDENTS", hide_env_values = true, value_delimiter = ' ', value_parser = super::request::label)]
    pub(super) objects: Vec<(String, String)>,
    /// A dependent of at most this age in seconds was created together with this Job, unless it is a running pod
    #[arg(
        long,
        value_name = "SECONDS",
        env = "DEPENDENTS_AGE",
        hide_env_values = true,
        default_value_t = 0
    )]
    pub(super) dependent_age: u32,
}

impl Dependents {
    /// The first object that has used the Secret, as `RESOURCE/NAME`.
    pub(super) async fn find(
        &self,
        secret: &str,
        namespace: &Namespace,
    ) -> Result<Option<&str>, RequestError> {
        for (_, path) in self.objects.iter().filter(|(name, _)| name == secret) {
            if self.has_used(&namespace.find(path).await?, secret) {
                return Ok(Some(path));
            }
        }
        Ok(None)
    }

    fn has_used(&self, object: &Value, secret: &str) -> bool {
        let (metadata, phase) = (&object["metadata"], text(&object["status"]["phase"]));
        let created = text(&metadata["creationTimestamp"]).parse::<Timestamp>();
        let age = Duration::from_secs(self.dependent_age.into());
        // Without an age, the clocks of this node and of the API server need not agree.
        let is_older = created.is_ok_and(|created| age.is_zero() || created + age < Timestamp::now());
        let mut sources =
            items(&object["spec"]["volumes"]).flat_map(|volume| items(&volume["projected"]["sources"]));
        let is_mounted = sources.any(|source| source["secret"]["name"] == secret);
        metadata["deletionTimestamp"].is_null()
            && if is_mounted {
                is_older || phase == "Running"
            } else {
                is_older && phase == "Bound"
            }
    }
}
