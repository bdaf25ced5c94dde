//! The selectors of a `PromQL` expression, and the labels by which it groups and matches.
//!
//! It is stricter than the language in one point: a selector without matchers is an error, because it would select the metrics of every
//! release in the cluster.

use std::collections::BTreeSet;

use promql_parser::parser::{self, Expr, LabelModifier, MatrixSelector};
use promql_parser::util::{ExprVisitor, walk_expr};

/// A metric with its matchers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selector {
    /// The metric's name.
    pub metric: String,
    /// Label, operator and value of each matcher.
    pub matchers: Vec<(String, String, String)>,
}

/// The names in an expression.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Query {
    /// Every selector, in order.
    pub selectors: Vec<Selector>,
    /// Labels in `by (…)`, `on (…)` and similar.
    pub labels: BTreeSet<String>,
}

/// Reads an expression. The error says why it is invalid.
pub fn read(expression: &str) -> Result<Query, String> {
    let mut query = Query::default();
    walk_expr(&mut query, &parser::parse(expression)?)?;
    Ok(query)
}

impl ExprVisitor for Query {
    type Error = String;

    fn pre_visit(&mut self, expression: &Expr) -> Result<bool, String> {
        let mut lists = Vec::new();
        match expression {
            Expr::VectorSelector(selector) | Expr::MatrixSelector(MatrixSelector { vs: selector, .. }) => {
                let metric = selector.name.clone().ok_or("a selector has no metric")?;
                let matchers = &selector.matchers.matchers;
                if matchers.is_empty() {
                    return Err(format!("{metric} has no matchers: it would select every release"));
                }
                let matchers = matchers
                    .iter()
                    .map(|one| (one.name.clone(), one.op.to_string(), one.value.clone()));
                self.selectors.push(Selector {
                    metric,
                    matchers: matchers.collect(),
                });
            }
            Expr::Aggregate(aggregate) => {
                lists.extend(aggregate.modifier.as_ref().map(LabelModifier::labels));
                // The walk leaves it out.
                if let Some(parameter) = &aggregate.param {
                    walk_expr(self, parameter)?;
                }
            }
            Expr::Binary(binary) => {
                if let Some(modifier) = &binary.modifier {
                    lists.extend(modifier.matching.as_ref().map(LabelModifier::labels));
                    lists.extend(modifier.card.labels());
                }
            }
            _ => {}
        }
        self.labels
            .extend(lists.into_iter().flat_map(|list| list.labels.clone()));
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selectors_and_labels_are_found() {
        let query = read(
            "max by (pod, le) (rate(a_total{job=\"x\", pod=~\"y|\\\"z\"}[5m])) / 2.5 > 1e3\n  and on (zone) b{c!=\"\"} == 1",
        )
        .unwrap();
        let matcher = |label: &str, operator: &str, value: &str| {
            (label.to_owned(), operator.to_owned(), value.to_owned())
        };
        assert_eq!(
            query.selectors,
            [
                Selector {
                    metric: "a_total".to_owned(),
                    matchers: vec![matcher("job", "=", "x"), matcher("pod", "=~", "y|\"z")],
                },
                Selector {
                    metric: "b".to_owned(),
                    matchers: vec![matcher("c", "!=", "")],
                },
            ]
        );
        assert_eq!(
            query.labels,
            ["le", "pod", "zone"].map(str::to_owned).into_iter().collect()
        );
    }

    #[test]
    fn a_selector_needs_matchers() {
        for expression in ["up == 0", "rate(up[5m])", "topk(scalar(up), a{b=\"c\"})"] {
            assert!(read(expression).unwrap_err().starts_with("up has no matchers"));
        }
    }
}
