//! The state of the zone in the database, for the time in which oned does not run. oned reads it at its start (7.4.0,
//! `src/nebula/Nebula.cc`; the document is that of `src/zone/Zone.cc`).

use onepod_os::format;
use onepod_os::paths::Paths;
use onepod_settings::Settings;

use super::query;

mod mark;

pub use mark::{MARK, Until};

const ENABLED: &str = "<STATE>0</STATE>";
const DISABLED: &str = "<STATE>1</STATE>";

/// Disables the zone, and sets an attribute that says why. Returns whether the zone is disabled: those of a federation are not changed.
pub async fn disable(
    attribute: &str,
    value: &str,
    settings: &Settings,
    paths: &Paths,
) -> Result<bool, String> {
    let body = only_zone(settings, paths).await?;
    let Some(body) = body.and_then(|body| disabled(&body, attribute, value)) else {
        return Ok(false);
    };
    // The one form of a literal that needs no escapes, which differ between the servers.
    let body = format::hexadecimal(body.as_bytes());
    let update = format!("UPDATE zone_pool SET body = CAST(X'{body}' AS CHAR)");
    query::execute(&[&update], settings, paths).await?;
    Ok(true)
}

pub async fn is_disabled(settings: &Settings, paths: &Paths) -> Result<bool, String> {
    let body = only_zone(settings, paths).await?;
    Ok(body.is_some_and(|body| body.contains(DISABLED)))
}

async fn only_zone(settings: &Settings, paths: &Paths) -> Result<Option<String>, String> {
    let mut zones = query::pairs("SELECT name, body FROM zone_pool", settings, paths).await?;
    Ok(zones.pop().filter(|_| zones.is_empty()).map(|(_, body)| body))
}

/// `None` for a document of another form. A zone that is disabled without the attribute does not get it.
fn disabled(body: &str, attribute: &str, value: &str) -> Option<String> {
    let (start, end) = (format!("<{attribute}>"), format!("</{attribute}>"));
    let (before, old, after) = match body.split_once(&start) {
        Some((before, rest)) => rest.split_once(&end).map(|(old, after)| (before, old, after))?,
        None => (body, "", ""),
    };
    if body.contains(DISABLED) && ["", "<![CDATA[]]>"].contains(&old) {
        return Some(body.to_owned());
    }
    let body = format!("{before}{after}").replacen(ENABLED, DISABLED, 1);
    let (head, template) = body.split_once("<TEMPLATE>")?;
    head.contains(DISABLED)
        .then(|| format!("{head}<TEMPLATE>{start}<![CDATA[{value}]]>{end}{template}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_the_zone_unless_an_administrator_has_disabled_it() {
        let zone = |state: u8, template: &str| {
            format!("<ZONE><ID>0</ID><STATE>{state}</STATE><TEMPLATE>{template}</TEMPLATE></ZONE>")
        };
        let marked = zone(1, "<M><![CDATA[new]]></M><A>é</A>");
        let of_administrator = zone(1, "<A>é</A><M><![CDATA[]]></M>");
        for (body, expected) in [
            (zone(0, "<A>é</A>"), Some(&marked)),
            (zone(0, "<A>é</A><M><![CDATA[]]></M>"), Some(&marked)),
            (zone(1, "<A>é</A><M><![CDATA[old]]></M>"), Some(&marked)),
            (of_administrator.clone(), Some(&of_administrator)),
            ("<ZONE><TEMPLATE></TEMPLATE></ZONE>".to_owned(), None),
            (String::new(), None),
        ] {
            assert_eq!(disabled(&body, "M", "new").as_ref(), expected, "{body}");
        }
    }
}
