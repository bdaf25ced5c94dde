//! Reads a pool object by object: of each, only the wanted values are kept, and nothing of the document.

use std::str::FromStr;

use one_objects::xml::Token;

use crate::read_error::ReadError;
use crate::stream::Events;

/// A pool that oned answers a call with.
#[derive(Clone, Copy, Debug)]
pub struct Pool {
    /// The call, such as `one.hostpool.info`.
    pub method: &'static str,
    /// The state of the wanted objects, -1 for any; only the call for virtual machines takes one.
    pub state: Option<i32>,
    /// Whether the call takes a filter and a range. Others answer with all objects.
    pub has_pages: bool,
    /// The element of an object, such as `HOST`.
    pub element: &'static str,
    /// The paths of the wanted values below this element, such as `HOST_SHARE/MAX_MEM`. The path of an element that has others
    /// below it marks its beginning with an empty value.
    pub wanted: &'static [&'static str],
}

/// The wanted values of one object, in the order of the document.
#[derive(Debug, Default)]
pub struct Object {
    paths: &'static [&'static str],
    values: Vec<(usize, String)>,
}

impl Object {
    /// The value of the wanted path with this number. Empty ones count as missing.
    ///
    /// Of a list, such as the records of a history, that is the last. Of the object's own elements, it is the first: a tenant's template
    /// can add others of the same name.
    #[must_use]
    pub fn get(&self, wanted: usize) -> Option<&str> {
        let mut values = self.values.iter().filter(|(number, _)| *number == wanted);
        let is_own = self.paths.get(wanted).is_some_and(|path| !path.contains('/'));
        let found = if is_own { values.next() } else { values.next_back() };
        found
            .map(|(_, value)| value.trim())
            .filter(|value| !value.is_empty())
    }

    /// The same, if it has that form.
    #[must_use]
    pub fn parse<T: FromStr>(&self, wanted: usize) -> Option<T> {
        self.get(wanted)?.parse().ok()
    }

    /// How often the element with this number occurs.
    #[must_use]
    pub fn count(&self, wanted: usize) -> usize {
        self.values.iter().filter(|(number, _)| *number == wanted).count()
    }

    /// All values with the numbers of their paths.
    pub fn values(&self) -> impl Iterator<Item = (usize, &str)> {
        self.values.iter().map(|(number, value)| (*number, value.trim()))
    }
}

impl Pool {
    /// Calls `visit` for each object of a document, and returns how many there are.
    ///
    /// # Errors
    /// Says what is wrong with the document; `visit` has seen the objects before it.
    pub(crate) async fn read(
        &self,
        document: Events,
        visit: impl FnMut(&Object),
    ) -> Result<usize, ReadError> {
        let mut object = Object {
            paths: self.wanted,
            values: Vec::new(),
        };
        let outcome = self.read_into(&mut object, document, visit).await;
        let id = self.wanted.iter().position(|path| *path == "ID");
        outcome.map_err(|error| error.in_object(self.element, id.and_then(|id| object.parse(id))))
    }

    /// After an error, `object` has the values of the object that was being read.
    async fn read_into(
        &self,
        object: &mut Object,
        mut document: Events,
        mut visit: impl FnMut(&Object),
    ) -> Result<usize, ReadError> {
        let mut path = String::new();
        let mut count = 0;
        // The value that gets the text, while its element is open.
        let mut current = None;
        loop {
            match document.next().await? {
                (2, Token::Open(tag)) if tag.name() != self.element => {
                    return Err(ReadError::ExtraInPool(self.element));
                }
                (3.., Token::Open(tag)) => {
                    path.push('/');
                    path.push_str(tag.name());
                    current = self.wanted.iter().position(|wanted| *wanted == &path[1..]);
                    let value = current.map(|number| (number, String::new()));
                    object.values.extend(value);
                }
                (1, Token::Close) => {
                    visit(object);
                    object.values.clear();
                    document.allow_more();
                    count += 1;
                }
                (2.., Token::Close) => {
                    path.truncate(path.rfind('/').unwrap_or(0));
                    current = None;
                }
                (_, Token::Text(text)) => {
                    if let (Some(_), Some((_, value))) = (current, object.values.last_mut()) {
                        value.push_str(&text.resolve()?);
                    }
                }
                (_, Token::End) => return Ok(count),
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VMS: Pool = Pool {
        method: "one.vmpool.info",
        state: Some(-1),
        has_pages: true,
        element: "VM",
        wanted: &[
            "ID",
            "TEMPLATE/DISK",
            "TEMPLATE/DISK/SIZE",
            "HISTORY_RECORDS/HISTORY/HID",
        ],
    };

    async fn all(xml: &str) -> Result<Vec<Object>, ReadError> {
        let mut found = Vec::new();
        let add = |vm: &Object| {
            found.push(Object {
                paths: vm.paths,
                values: vm.values.clone(),
            });
        };
        VMS.read(Events::of(xml).await, add).await?;
        Ok(found)
    }

    #[tokio::test]
    async fn keeps_wanted_values_in_their_order() {
        let xml = "<VM_POOL><VM><ID>7</ID><NAME><![CDATA[a ]] b]]></NAME><TEMPLATE><DISK><ID>9</ID><SIZE>1&#48;</SIZE></DISK><DISK/>\
                   </TEMPLATE><HISTORY_RECORDS><HISTORY><HID>1</HID></HISTORY><HISTORY><HID>2</HID></HISTORY></HISTORY_RECORDS></VM>\
                   <VM><ID>8</ID></VM></VM_POOL>";
        let found = all(xml).await.unwrap();
        let [first, second] = &found[..] else {
            panic!("{found:?}")
        };
        let values: Vec<_> = first.values().collect();
        assert_eq!(
            values,
            [(0, "7"), (1, ""), (2, "10"), (1, ""), (3, "1"), (3, "2")]
        );
        assert_eq!((first.get(3), first.count(1), first.get(1)), (Some("2"), 2, None));
        assert_eq!((second.parse(0), second.parse::<i64>(2)), (Some(8), None));
    }

    #[tokio::test]
    async fn a_template_cannot_give_its_object_another_id() {
        let xml = "<VM_POOL><VM><ID>7</ID><TEMPLATE><A:B/></TEMPLATE><ID>8</ID><TEMPLATE/></VM></VM_POOL>";
        assert_eq!(all(xml).await.unwrap()[0].get(0), Some("7"));
    }

    #[tokio::test]
    async fn names_the_object_that_is_cut_off() {
        let xml = "<VM_POOL><VM><ID>6</ID></VM><VM><ID>7</ID><TEMPLATE><VM><ID>8</ID></VM></VM_POOL>";
        let of_tree = Events::of(xml).await.children(drop).await.unwrap_err();
        for error in [all(xml).await.unwrap_err(), of_tree] {
            assert!(error.to_string().starts_with("VM 7: "), "{error}");
        }
    }

    #[tokio::test]
    async fn refuses_other_documents() {
        for (xml, reason) in [
            ("<VM_POOL><VM><ID>7</ID>", "ends inside"),
            ("<VM_POOL><HOST/></VM_POOL>", "another element than <VM>"),
            ("<VM_POOL><VM><ID>&x;</ID></VM></VM_POOL>", "does not define"),
            ("<VM_POOL><VM></ID></VM></VM_POOL>", "not well-formed"),
        ] {
            let error = all(xml).await.unwrap_err().to_string();
            assert!(error.contains(reason), "{xml}: {error}");
        }
        assert!(all("<VM_POOL/>").await.unwrap().is_empty());
    }
}
