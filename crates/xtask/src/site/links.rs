//! Adapts the links of a page, which are written for GitHub, to the site.

use std::path::Path;

use crate::release::destination::UPSTREAM;

pub(super) struct Links<'a> {
    /// The checkout, as a canonical path.
    pub(super) root: &'a Path,
    /// The files that the site has.
    pub(super) content: &'a [String],
    pub(super) github_repository: &'a str,
}

impl Links<'_> {
    pub(super) fn rewrite(&self, page: &str, text: &str) -> String {
        // The charts' READMEs link by URL, because they are also read outside of the repository.
        let text = text.replace(
            &format!("](https://github.com/{UPSTREAM}/blob/main/"),
            &format!("]({}", "../".repeat(page.matches('/').count())),
        );
        let mut parts: Vec<String> = text.split("](").map(str::to_owned).collect();
        for part in parts.iter_mut().skip(1) {
            if let Some(end) = part.find([')', '#', ' '])
                && let Some(url) = self.source_url(page, &part[..end])
            {
                part.replace_range(..end, &url);
            }
        }
        parts.join("](")
    }

    /// The URL of a file or folder that only the repository has. A broken link gets none, and is left for the link checker.
    fn source_url(&self, page: &str, target: &str) -> Option<String> {
        if target.is_empty() {
            return None;
        }
        let file = self.root.join(page).parent()?.join(target).canonicalize().ok()?;
        let path = file.strip_prefix(self.root).ok()?.to_str()?;
        let view = if file.is_dir() { "tree" } else { "blob" };
        let is_source = self.content.iter().all(|content| content != path);
        is_source.then(|| format!("https://github.com/{}/{view}/main/{path}", self.github_repository))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::Repo;

    #[test]
    fn only_links_to_source_files_leave_the_site() {
        let links = Links {
            root: &Repo::find().unwrap().root,
            content: &["README.md".to_owned()],
            github_repository: "me/fork",
        };
        let readme = format!("https://github.com/{UPSTREAM}/blob/main/README.md#limits");
        for (written, expected) in [
            (
                "../Makefile#L3",
                "https://github.com/me/fork/blob/main/Makefile#L3",
            ),
            ("../examples", "https://github.com/me/fork/tree/main/examples"),
            ("../README.md#limits", "../README.md#limits"),
            (readme.as_str(), "../README.md#limits"),
            ("#limits", "#limits"),
            ("../missing.rs", "../missing.rs"),
            ("https://example.org/a.md", "https://example.org/a.md"),
        ] {
            let page = |target| format!("See [this]({target}) and [that]({target}).");
            assert_eq!(
                links.rewrite("docs/a.md", &page(written)),
                page(expected),
                "{written}"
            );
        }
    }
}
