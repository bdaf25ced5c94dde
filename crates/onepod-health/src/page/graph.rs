//! The start order as a picture: a column of boxes for each step, an arrow for each `after` and `wants`.
//!
//! An arrow that other arrows imply is left out. An arrow that skips columns gets a lane of its own in each of them, so that it
//! never runs behind a box. All positions are computed here, because the page has no script.

use std::fmt::Write as _;

use maud::{Markup, html};
use onepod_status::{PlanView, ServiceState};

/// Width of one letter of the names, in pixels: 13 px in a monospaced font.
const LETTER_WIDTH: f64 = 7.85;
const BOX_HEIGHT: f64 = 42.0;
/// Height of a box with the space around it.
const ROW_HEIGHT: f64 = 54.0;
const LANE_HEIGHT: f64 = 24.0;
/// Space between two columns, where the arrows bend.
const COLUMN_GAP: f64 = 58.0;
const MARGIN: f64 = 8.0;

/// A unit and its current state.
#[derive(Debug, Clone)]
pub(super) struct Node<'a> {
    pub(super) unit: &'a PlanView,
    pub(super) state: ServiceState,
}

/// An arrow, by the numbers of the two nodes and of their columns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Edge {
    from: usize,
    to: usize,
    columns: (usize, usize),
    /// `after`, not `wants`.
    hard: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ColumnItem {
    Box(usize),
    Lane(Edge),
}

impl ColumnItem {
    fn height(self) -> f64 {
        match self {
            Self::Box(_) => ROW_HEIGHT,
            Self::Lane(_) => LANE_HEIGHT,
        }
    }
}

impl Edge {
    /// The place that the arrow has in a column between its ends.
    fn place(self, column: usize) -> ColumnItem {
        match self.columns {
            (first, _) if column == first => ColumnItem::Box(self.from),
            (_, last) if column == last => ColumnItem::Box(self.to),
            _ => ColumnItem::Lane(self),
        }
    }
}

/// Writes the picture as SVG.
pub(super) fn draw(nodes: &[Node<'_>]) -> Markup {
    let layout = Layout::new(nodes);
    let width = layout.width.round();
    let height = layout.height.round();
    html! {
        svg.graph role="img" aria-labelledby="graph-title graph-desc" viewBox={ "0 0 " (width) " " (height) } width=(width) height=(height) {
            title #graph-title { "Start order" }
            desc #graph-desc { (describe(nodes)) }
            defs {
                marker #arrow viewBox="0 0 8 8" refX="7" refY="4" markerWidth="8" markerHeight="8" orient="auto" {
                    path.arrow d="M0 0.5 7.5 4 0 7.5z" {}
                }
            }
            @for edge in &layout.edges {
                path.edge.wants[!edge.hard] marker-end="url(#arrow)" d=(layout.path(*edge)) {}
            }
            @for (column, (left, width)) in layout.columns.iter().zip(&layout.sides) {
                @for (place, middle) in middles(column, layout.height) {
                    @if let ColumnItem::Box(node) = place {
                        @if let Some(node) = nodes.get(node) { (draw_box(node, *left, middle - BOX_HEIGHT / 2.0, *width)) }
                    }
                }
            }
        }
    }
}

fn draw_box(node: &Node<'_>, left: f64, top: f64, width: f64) -> Markup {
    let state = node.state.name();
    html! {
        g class={ "node " (state) } transform={ "translate(" (pixels(left)) " " (pixels(top)) ")" } {
            rect width=(pixels(width)) height=(BOX_HEIGHT) rx="8" {}
            circle cx="14" cy="15" r="4.5" {}
            text.name x="26" y="19.5" { (node.unit.name) }
            text.state x="26" y="34" { (state) }
        }
    }
}

pub(super) fn pixels(length: f64) -> String {
    format!("{length:.1}")
}

/// The picture in words, for screen readers.
fn describe(nodes: &[Node<'_>]) -> String {
    let list = |relation: &str, names: &[String]| match names {
        [] => String::new(),
        names => format!(" {relation} {}", names.join(", ")),
    };
    let sentences = nodes.iter().map(|Node { unit, state }| {
        let after = list("after", &unit.after);
        let wants = list("wants", &unit.wants);
        format!("{} ({}){after}{wants}", unit.name, state.name())
    });
    sentences.collect::<Vec<_>>().join("; ")
}

#[derive(Debug)]
struct Layout {
    /// Places from top to bottom.
    columns: Vec<Vec<ColumnItem>>,
    edges: Vec<Edge>,
    /// Left side and width of each column.
    sides: Vec<(f64, f64)>,
    width: f64,
    height: f64,
}

impl Layout {
    fn new(nodes: &[Node<'_>]) -> Self {
        let column_of = column_of_each(nodes);
        let edges = without_implied(&edges(nodes, &column_of));
        let mut columns: Vec<Vec<ColumnItem>> = Vec::new();
        for column in 0..column_of.iter().max().map_or(0, |last| last + 1) {
            let boxes = column_of.iter().enumerate();
            let boxes = boxes.filter_map(|(node, of)| (*of == column).then_some(ColumnItem::Box(node)));
            let lanes = edges
                .iter()
                .filter(|edge| edge.columns.0 < column && column < edge.columns.1);
            let mut places: Vec<ColumnItem> = boxes.chain(lanes.copied().map(ColumnItem::Lane)).collect();
            if let Some(before) = columns.last() {
                let before: Vec<(ColumnItem, f64)> = middles(before, 0.0).collect();
                places.sort_by_cached_key(|place| wanted_height(*place, column, &edges, &before));
            }
            columns.push(places);
        }
        let mut layout = Self {
            columns,
            edges,
            sides: Vec::new(),
            width: 0.0,
            height: 0.0,
        };
        layout.measure(nodes);
        layout
    }

    fn measure(&mut self, nodes: &[Node<'_>]) {
        let mut left = MARGIN;
        for column in &self.columns {
            let names = column.iter().filter_map(|place| match place {
                ColumnItem::Box(node) => Some(nodes.get(*node)?.unit.name.chars().count()),
                ColumnItem::Lane(_) => None,
            });
            let width = 26.0 + LETTER_WIDTH * as_f64(names.max().unwrap_or(0).max(8)) + 12.0;
            self.sides.push((left, width));
            left += width + COLUMN_GAP;
            let height: f64 = column.iter().map(|place| place.height()).sum();
            self.height = self.height.max(height + MARGIN);
        }
        self.width = (left - COLUMN_GAP + MARGIN).max(1.0);
    }

    /// A line that is level within each column and curved between two.
    fn path(&self, edge: Edge) -> String {
        let mut path = String::new();
        let columns = self.columns.iter().zip(&self.sides).enumerate();
        for (column, (places, (left, width))) in columns.take(edge.columns.1 + 1).skip(edge.columns.0) {
            let place = edge.place(column);
            let Some((_, middle)) = middles(places, self.height).find(|(other, _)| *other == place) else {
                continue;
            };
            let right = left + width;
            let bend = COLUMN_GAP / 2.0;
            // Writing to a String does not fail.
            let _ = match edge.columns {
                (first, _) if column == first => {
                    write!(path, "M{right:.1} {middle:.1}C{:.1} {middle:.1}", right + bend)
                }
                (_, last) if column == last => {
                    write!(path, " {:.1} {middle:.1} {left:.1} {middle:.1}", left - bend)
                }
                _ => write!(
                    path,
                    " {:.1} {middle:.1} {left:.1} {middle:.1}H{right:.1}C{:.1} {middle:.1}",
                    left - bend,
                    right + bend
                ),
            };
        }
        path
    }
}

/// Each place with the height of its middle, when the column is centred in a picture of this height.
fn middles(column: &[ColumnItem], height: f64) -> impl Iterator<Item = (ColumnItem, f64)> {
    let total: f64 = column.iter().map(|place| place.height()).sum();
    let mut top = (height - total) / 2.0;
    column.iter().map(move |place| {
        top += place.height();
        (*place, top - place.height() / 2.0)
    })
}

/// The mean height of what a place is connected with in the column before, in whole pixels.
#[expect(clippy::cast_possible_truncation, reason = "heights of a picture")]
fn wanted_height(place: ColumnItem, column: usize, edges: &[Edge], before: &[(ColumnItem, f64)]) -> i64 {
    let connected: Vec<f64> = edges
        .iter()
        .filter(|edge| edge.columns.0 < column && column <= edge.columns.1 && edge.place(column) == place)
        .filter_map(|edge| before.iter().find(|(other, _)| *other == edge.place(column - 1)))
        .map(|(_, middle)| *middle)
        .collect();
    (connected.iter().sum::<f64>() / as_f64(connected.len().max(1))) as i64
}

/// The column of each node: right of everything that it waits for.
fn column_of_each(nodes: &[Node<'_>]) -> Vec<usize> {
    let mut columns = vec![0; nodes.len()];
    // services.toml has no cycles, so the longest path has fewer arrows than there are nodes.
    for _ in nodes {
        for (node, from, _) in relations(nodes) {
            let least = columns.get(from).map_or(0, |column| column + 1);
            if let Some(column) = columns.get_mut(node) {
                *column = least.max(*column).min(nodes.len());
            }
        }
    }
    columns
}

/// Each node with one that it waits for, and whether it must.
fn relations<'a>(nodes: &'a [Node<'_>]) -> impl Iterator<Item = (usize, usize, bool)> + use<'a> {
    nodes.iter().enumerate().flat_map(move |(to, node)| {
        let after = node.unit.after.iter().map(|name| (name, true));
        let wants = node.unit.wants.iter().map(|name| (name, false));
        after.chain(wants).filter_map(move |(name, hard)| {
            let from = nodes.iter().position(|node| node.unit.name == *name)?;
            (from != to).then_some((to, from, hard))
        })
    })
}

fn edges(nodes: &[Node<'_>], columns: &[usize]) -> Vec<Edge> {
    let edge = |(to, from, hard): (usize, usize, bool)| {
        let columns = (*columns.get(from)?, *columns.get(to)?);
        Some(Edge {
            from,
            to,
            columns,
            hard,
        })
    };
    relations(nodes).filter_map(edge).collect()
}

/// Leaves out an `after` that follows from several `after`, and a `wants` that follows from anything.
fn without_implied(edges: &[Edge]) -> Vec<Edge> {
    fn leads(edges: &[Edge], from: usize, to: usize, hard: bool) -> bool {
        let mut next = edges
            .iter()
            .filter(|edge| edge.from == from && (edge.hard || !hard));
        next.any(|edge| edge.to == to || leads(edges, edge.to, to, hard))
    }
    let implied = |edge: &&Edge| {
        let mut others = edges
            .iter()
            .filter(|other| other.from == edge.from && other.to != edge.to && (other.hard || !edge.hard));
        others.any(|other| leads(edges, other.to, edge.to, edge.hard))
    };
    edges.iter().filter(|edge| !implied(edge)).copied().collect()
}

#[expect(clippy::cast_precision_loss, reason = "numbers of services")]
pub(super) fn as_f64(number: usize) -> f64 {
    number as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Names with what each comes after, and wants.
    fn drawn(units: &[(&str, &[&str], &[&str])]) -> Vec<(usize, usize)> {
        let names = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        let plan: Vec<PlanView> = units
            .iter()
            .map(|(name, after, wants)| PlanView {
                name: (*name).to_owned(),
                after: names(after),
                wants: names(wants),
                ..PlanView::default()
            })
            .collect();
        let nodes: Vec<Node<'_>> = plan
            .iter()
            .map(|unit| Node {
                unit,
                state: ServiceState::Ready,
            })
            .collect();
        let layout = Layout::new(&nodes);
        for column in &layout.columns {
            for (place, middle) in middles(column, layout.height) {
                let half = place.height() / 2.0;
                assert!(middle >= half, "{layout:?}");
                assert!(middle + half <= layout.height, "{layout:?}");
            }
        }
        let svg = draw(&nodes).into_string();
        assert_eq!(svg.matches("<g class=\"node").count(), units.len());
        layout.edges.iter().map(|edge| (edge.from, edge.to)).collect()
    }

    #[test]
    fn implied_arrows_are_left_out() {
        let units: [(&str, &[&str], &[&str]); 5] = [
            ("ssh-agent", &[], &[]),
            ("guacd", &[], &[]),
            ("oned", &["ssh-agent"], &[]),
            ("credentials", &["oned"], &[]),
            ("fireedge", &["oned", "guacd", "credentials"], &[]),
        ];
        assert_eq!(drawn(&units), [(0, 2), (2, 3), (1, 4), (3, 4)]);
    }

    #[test]
    fn a_soft_dependency_never_hides_a_hard_one() {
        let both = drawn(&[
            ("agent", &[], &[]),
            ("add", &["agent"], &[]),
            ("oned", &["agent"], &["add"]),
        ]);
        assert_eq!(both, [(0, 1), (0, 2), (1, 2)]);
        let implied = drawn(&[
            ("agent", &[], &[]),
            ("add", &["agent"], &[]),
            ("oned", &["add"], &["agent"]),
        ]);
        assert_eq!(implied, [(0, 1), (1, 2)]);
    }
}
