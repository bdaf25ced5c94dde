//! Evaluates `${{ }}` and `if`. Grammar, comparisons and functions are those of the crate `github-actions-expressions`; this adds the
//! contexts and the status functions.

use anyhow::{Context as _, Result, anyhow, bail};
use github_actions_expressions::call::{Call, Function};
use github_actions_expressions::op::{BinExpr, BinOp, UnOp};
use github_actions_expressions::{Evaluation, Expr, SpannedExpr};
use serde_json::{Value, json};

use super::definition::Templates;
use super::{Conclusion, Strings};

const STATUS_FUNCTIONS: [&str; 4] = ["success()", "failure()", "cancelled()", "always()"];

#[derive(Debug, Clone)]
pub(super) struct Scope {
    pub(super) contexts: Value,
    /// The worst that happened in the earlier steps of a job, or in the ancestors of a job. `Skipped` is neither `success()` nor
    /// `failure()`, and a skipped step does not cause it.
    pub(super) status: Conclusion,
}

impl Scope {
    pub(super) fn new(contexts: Value) -> Self {
        Self {
            contexts,
            status: Conclusion::Success,
        }
    }

    /// A condition without a status function also requires `success()`.
    pub(super) fn condition(&self, condition: Option<&str>) -> Result<bool> {
        let text = condition.unwrap_or("success()").trim();
        let text = only_expression(text).unwrap_or(text);
        let has_status = STATUS_FUNCTIONS.iter().any(|function| text.contains(function));
        Ok((has_status || self.status == Conclusion::Success) && is_true(&self.expression(text)?)?)
    }

    /// Evaluates all templates in a value. A string that is one expression gets the type of its result.
    pub(super) fn value(&self, template: &Value) -> Result<Value> {
        match template {
            Value::String(text) => match only_expression(text) {
                Some(expression) => self.expression(expression),
                None => self.text(text).map(Value::String),
            },
            Value::Array(items) => items.iter().map(|item| self.value(item)).collect(),
            Value::Object(members) => members
                .iter()
                .map(|(name, member)| Ok((name.clone(), self.value(member)?)))
                .collect(),
            other => Ok(other.clone()),
        }
    }

    pub(super) fn strings(&self, templates: &Templates) -> Result<Strings> {
        let strings = templates
            .iter()
            .map(|(name, template)| Ok((name.clone(), to_text(&self.value(template)?)?)));
        strings.collect()
    }

    pub(super) fn text(&self, template: &str) -> Result<String> {
        let mut parts = template.split("${{");
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (expression, rest) = part.split_once("}}").context("${{ is not closed")?;
            text += &to_text(&self.expression(expression)?)?;
            text += rest;
        }
        Ok(text)
    }

    fn expression(&self, text: &str) -> Result<Value> {
        let evaluate = || self.evaluate(&Expr::parse(text.trim())?);
        evaluate().with_context(|| format!("cannot evaluate `{}`", text.trim()))
    }

    fn evaluate(&self, expression: &SpannedExpr<'_>) -> Result<Value> {
        match &expression.inner {
            Expr::Context(context) => self.look_up(&context.parts),
            Expr::Call(call) => self.call(call),
            Expr::UnExpr { op: UnOp::Not, expr } => Ok(json!(!is_true(&self.evaluate(expr)?)?)),
            Expr::BinExpr(BinExpr { lhs, op, rhs }) => {
                let left = self.evaluate(lhs)?;
                match (op, is_true(&left)?) {
                    (BinOp::And, false) | (BinOp::Or, true) => Ok(left),
                    (BinOp::And | BinOp::Or, _) => self.evaluate(rhs),
                    (BinOp::Eq | BinOp::Neq, _) => {
                        let is_equal = evaluation(&left)?.sema() == evaluation(&self.evaluate(rhs)?)?.sema();
                        Ok(json!(is_equal == (*op == BinOp::Eq)))
                    }
                    _ => bail!("the operator {op:?} is not implemented"),
                }
            }
            other => constant(other),
        }
    }

    /// A missing property is null, and a missing context an error.
    fn look_up(&self, parts: &[SpannedExpr<'_>]) -> Result<Value> {
        let (first, properties) = parts.split_first().context("the context is empty")?;
        let value = match &first.inner {
            Expr::Identifier(name) => {
                let context = self.contexts.get(name.as_str()).cloned();
                context.with_context(|| format!("the context {} is not available here", name.as_str()))?
            }
            _ => self.evaluate(first)?,
        };
        self.descend(&value, properties)
    }

    fn descend(&self, value: &Value, properties: &[SpannedExpr<'_>]) -> Result<Value> {
        let Some((property, rest)) = properties.split_first() else {
            return Ok(value.clone());
        };
        let key = match (&property.inner, value) {
            (Expr::Identifier(name), _) => json!(name.as_str()),
            (Expr::Index(index), _) => self.evaluate(index)?,
            (Expr::Star, Value::Object(members)) => {
                return members
                    .values()
                    .map(|member| self.descend(member, rest))
                    .collect();
            }
            _ => bail!("* is only implemented for objects"),
        };
        match key.as_u64() {
            Some(index) => self.descend(&value[usize::try_from(index)?], rest),
            None => self.descend(&value[to_text(&key)?], rest),
        }
    }

    fn call(&self, call: &Call<'_>) -> Result<Value> {
        match call.func {
            Function::Success => Ok(json!(self.status == Conclusion::Success)),
            Function::Failure => Ok(json!(self.status == Conclusion::Failure)),
            Function::Cancelled => Ok(json!(false)),
            Function::Always => Ok(json!(true)),
            // The crate evaluates a call whose arguments are constants.
            function => {
                let arguments = call.args.iter().map(|argument| {
                    let json = self.evaluate(argument)?.to_string();
                    Ok(format!("fromJSON('{}')", json.replace('\'', "''")))
                });
                let text = format!(
                    "{function:?}({})",
                    arguments.collect::<Result<Vec<String>>>()?.join(", ")
                );
                constant(&Expr::parse(&text)?.inner)
            }
        }
    }
}

fn only_expression(text: &str) -> Option<&str> {
    let inner = text.strip_prefix("${{")?.strip_suffix("}}")?;
    (!inner.contains("${{")).then_some(inner)
}

fn constant(expression: &Expr<'_>) -> Result<Value> {
    let value = expression.consteval().and_then(|value| value.try_into().ok());
    value.context("a function is not implemented, or an argument is not valid")
}

fn evaluation(value: &Value) -> Result<Evaluation> {
    Evaluation::try_from(value.clone()).map_err(|()| anyhow!("{value} is not a valid value"))
}

fn is_true(value: &Value) -> Result<bool> {
    Ok(evaluation(value)?.as_boolean())
}

fn to_text(value: &Value) -> Result<String> {
    Ok(evaluation(value)?.sema().to_string())
}
