//! What users do with the chart, on a real cluster.
//!
//! `cargo xtask e2e` prepares a cluster and runs all scenarios, several at a time. Each has a namespace of its own, which is deleted at the
//! end. One alone, on any cluster whose nodes have the images under the chart's default names:
//!
//! ```text
//! TEST_CLUSTER=~/.kube/config cargo test -p e2e rollback -- --nocapture
//! ```
//!
//! | variable | meaning |
//! |---|---|
//! | `TEST_CLUSTER` | the kubeconfig |
//! | `TEST_HELM`, `TEST_HELM3` | Helm 4 and Helm 3; by default `helm`, and no Helm 3 |
//! | `TEST_KUBECTL` | kubectl, with arguments if it needs any; by default `kubectl`, which the scenario `plugin` needs in any case |
//! | `TEST_INGRESS` | `ADDRESS:PORT` of the ingress controller; by default port 30080 of the first node |
//! | `TEST_CLUSTER_LACKS` | what the cluster is known not to have, see `needs.rs`; by default the cluster is asked |
//! | `TEST_HYPERVISORS` | the folder that `cargo xtask e2e --prepare-hypervisors` prints; needs root and the cluster of `cluster/` |
//! | `TEST_WORKERS` | the state folder of the cluster of `cluster/`, to which scenarios add worker nodes; needs root |
//! | `TEST_REAL_PACKAGES` | set if the image and that folder have real OpenNebula, for the tutorial |
//! | `TEST_LAST_RELEASE` | the last published chart, for the upgrade from it |
//! | `TEST_LAST_TAG` | the `image.tag` that it is installed with; by default its own |
//! | `TEST_OLDER_TAG` | the tag of an image with an older line of OpenNebula, for upgrades that migrate |
//! | `TEST_LONG` | set for long scenarios, which repeat others with Helm 3 or as series |
//! | `TEST_EARLIER_CHART`, `TEST_EARLIER_TAG` | the chart of an earlier commit, and the tag of its image on the nodes, for the upgrade from it and back |
//! | `TEST_CASES` | `TEXT[,TEXT]`: scenarios with named cases run only those whose names contain one of the texts |
//! | `TEST_CACHE` | a folder for pyone, which comes from `PyPI` |
//! | `TEST_PICTURES` | a folder for pictures of the browser |
//! | `TEST_KEEP_FILES` | leaves the namespace of a scenario that failed |

mod apply;
mod backup;
mod bad_upgrades;
mod calls;
mod canary;
mod cases;
mod cluster;
mod connections;
mod data;
mod database;
mod dead_ends;
mod declared;
mod demo;
mod exec;
mod expect;
mod external_database;
mod failed_upgrade;
mod federation;
mod forward;
mod full_volumes;
mod gitops;
mod helm;
mod hypervisors;
mod ingress;
mod install;
mod limit_range;
mod maintenance;
mod migration;
mod moved;
mod needs;
mod nodes;
mod operations;
mod pages;
mod plugin;
mod pod;
mod pyone;
mod release;
mod rollback;
mod rotation;
mod shell;
mod standby;
mod threads;
mod upgrade;
mod uploads;
mod valid_upgrades;
mod values;
mod writer;
