//! The comparisons with plain oned as one picture: how many times better onepod is, on a logarithmic axis.

use std::fmt::Write as _;

use crate::table::Table;

/// The start of the titles of the tables that have plain oned and onepod as their first two lines.
pub(crate) const PREFIX: &str = "Beside plain oned: ";

/// In pixels: where the factor is 1, the length of a factor of ten, and the height of a bar with its gap.
const ORIGIN: f64 = 420.0;
const DECADE: f64 = 170.0;
const ROW: f64 = 26.0;

pub(crate) fn svg(tables: &[Table]) -> String {
    let (mut bars, mut top) = (String::new(), 2.0 * ROW);
    for table in tables {
        let (Some(title), [plain, onepod, ..]) = (table.title.strip_prefix(PREFIX), &table.lines[..]) else {
            continue;
        };
        if onepod.program != "onepod" {
            continue;
        }
        let ratio = onepod.figure / plain.figure;
        let factor = if table.unit == "1/s" { ratio } else { 1.0 / ratio };
        let end = ORIGIN + DECADE * factor.log10();
        let (left, width, label) = (end.min(ORIGIN), (end - ORIGIN).abs(), end.max(ORIGIN) + 6.0);
        let (colour, line) = (if factor < 1.0 { "#c2410c" } else { "#2563eb" }, top + 14.0);
        let _ = writeln!(
            bars,
            r#"<text x="12" y="{line}">{title}</text><rect x="{left:.0}" y="{top}" width="{width:.0}" height="18" fill="{colour}"/><text x="{label:.0}" y="{line}">{factor:.2} ×</text>"#
        );
        top += ROW;
    }
    let height = top + ROW;
    format!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" width="860" height="{height}" font-family="sans-serif" font-size="14" fill="#111">
<rect width="100%" height="100%" fill="#fff"/>
<text x="12" y="24" font-weight="bold">How many times better than plain oned (logarithmic; below 1 is worse)</text>
<path d="M{ORIGIN} 44V{top}" stroke="#111"/><text x="{ORIGIN}" y="{top}" dy="16" text-anchor="middle">1 × = plain oned</text>
{bars}</svg>
"##
    )
}
