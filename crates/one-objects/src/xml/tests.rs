use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

/// Both kinds of tree must give the same answer.
fn root_text(xml: &str) -> Result<String, String> {
    let owned = Element::parse(xml).map(|root| root.text);
    let borrowed = Document::parse(xml).map(|document| document.root().text().to_owned());
    let [owned, borrowed] = [owned, borrowed].map(|text| text.map_err(|error| error.to_string()));
    assert_eq!(owned, borrowed, "{xml}");
    owned
}

fn nested(depth: usize) -> String {
    format!("{}{}", "<a>".repeat(depth), "</a>".repeat(depth))
}

#[test]
fn joins_text_cdata_and_references() {
    for (xml, text) in [
        ("<a>x &lt;&#65;&#x42;&amp; <![CDATA[<b>]]>y</a>", "x <AB& <b>y"),
        ("<?xml version=\"1.0\"?>\r\n<!-- c --><a\tz='1'/>\n", ""),
    ] {
        assert_eq!(root_text(xml).unwrap(), text, "{xml:?}");
    }
}

#[test]
fn refuses_anything_but_one_plain_document() {
    assert!(root_text(&nested(MAX_DEPTH)).is_ok());
    for (xml, reason) in [
        ("", "no element"),
        ("<a>", "ends inside"),
        ("<a></b>", "not well-formed XML: <a> is closed by </b>"),
        ("<a/><a/>", "more than one root"),
        ("<a/>x", "outside"),
        ("<a>&b;</a>", "does not define"),
        ("<a>&#0;</a>", "does not define"),
        ("<a>&#7;</a>", "does not define"),
        ("<a>&#xD800;</a>", "does not define"),
        ("<a>&#+65;</a>", "does not define"),
        ("<a>& b</a>", "not well-formed"),
        ("<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>", "document type"),
        (&nested(MAX_DEPTH + 1), "deeper"),
        (&"<a>".repeat(300_000), "nested"),
    ] {
        let found = root_text(xml).unwrap_err();
        assert!(found.contains(reason), "{xml}: {found}");
    }
}

#[test]
fn a_stored_document_has_no_control_character() {
    let error = Document::parse("<a><![CDATA[\u{1a}]]></a>").unwrap_err();
    assert!(error.to_string().contains("cannot carry"), "{error}");
}

// A document may hold passwords, and errors are logged.
#[test]
fn errors_quote_only_the_beginning_of_a_name() {
    let long = "x".repeat(1000);
    for text in [
        format!("<a></{long}>"),
        format!("<{long}></a>"),
        format!("</{long}>"),
        format!("<{long}>"),
        format!("<?xml {long}='1'?><a/>"),
        format!("<a>&{long};</a>"),
        format!("<a><![CDATA[{long}"),
        format!("<a b='{long}"),
        format!("<!DOCTYPE {long}"),
    ] {
        let error = root_text(&text).err().unwrap_or_default();
        assert!(error.len() < 200, "{error}");
    }
}

#[test]
fn an_edit_finds_elements_and_not_text_that_looks_like_them() {
    let changed = edit(
        "<VM><T><![CDATA[<A>ä</A>]]><A/></T><A>1</A></VM>",
        |vm, edits| {
            edits.set(vm, "B", "</B>");
            edits.set(vm, "A", &2);
        },
    );
    assert_eq!(
        changed.unwrap(),
        "<VM><T><![CDATA[<A>ä</A>]]><A/></T><A>2</A><B>&lt;/B&gt;</B></VM>"
    );
}

#[test]
fn an_empty_element_gets_children() {
    let changed = edit("\u{feff}<VM><T a='/>' /></VM>\r\n", |vm, edits| {
        edits.set(vm, "C", &3);
        edits.set(vm.find("T").unwrap(), "A", &1);
        edits.set(vm.find("T").unwrap(), "B", &2);
    });
    assert_eq!(
        changed.unwrap(),
        "\u{feff}<VM><T a='/>' ><A>1</A><B>2</B></T><C>3</C></VM>\r\n"
    );
}

#[test]
fn a_removed_element_takes_its_changes_along() {
    let changed = edit("<VM><T><A>1</A></T><B/></VM>", |vm, edits| {
        edits.set(vm.find("T").unwrap(), "A", &2);
        edits.remove(vm.find("T"));
        edits.remove(vm.find("T"));
    });
    assert_eq!(changed.unwrap(), "<VM><B/></VM>");
}

#[test]
fn reads_the_attributes_of_libvirts_tags() {
    let document = Document::parse("<disk><source dev=\"a\" file='/b&amp;c'/></disk>").unwrap();
    let source = document.root().find("source").unwrap();
    assert_eq!(source.tag_attribute("file").unwrap(), "/b&c");
    assert_eq!(source.tag_attribute("name"), None);
}

/// What libxml2 takes as the name of an element, and what resembles oned's own elements.
fn name() -> impl Strategy<Value = String> {
    prop_oneof![
        "[A-Z_:ÄΩ中][A-Z0-9_:.·ä中-]{0,6}",
        "(xml:|xmlns:|A:|:)?(ID|STATE|LOCK|TEMPLATE|IMAGE)",
    ]
}

fn value() -> impl Strategy<Value = String> {
    let markup =
        "(<|>|&|&amp;|]|]]>|<!\\[CDATA\\[|</TEMPLATE>|<STATE>9</STATE>|<!--|\r|\n|\t| |'|\"|\\\\|é|😀){0,8}";
    prop_oneof![markup, any::<String>()].prop_filter("XML carries it", |text| inexpressible(text).is_none())
}

/// Values that leave their CDATA section and `<A>`, and are well-formed as oned writes them.
fn escaping_value() -> impl Strategy<Value = String> {
    prop_oneof![
        Just("]]><!-- <STATE>9</STATE> --><?a b?><![CDATA[".to_owned()),
        Just("]]></A></TEMPLATE><ID>9</ID><STATE>9</STATE><TEMPLATE><A><![CDATA[".to_owned()),
        Just(format!("]]>{}<![CDATA[", nested(250))),
        name().prop_map(|name| format!("]]><{name} xmlns='>'/>&#13;<![CDATA[")),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_tenants_attributes_change_nothing_else(
        attributes in prop::collection::vec((name(), value()), 0..5),
        escaping in escaping_value(),
        new in value(),
    ) {
        let own: String = attributes.iter().map(|(name, value)| attribute(name, value)).collect();
        let template = format!("<TEMPLATE>{own}<A><![CDATA[{escaping}]]></A></TEMPLATE>");
        let text = format!("<IMAGE><ID>7</ID><STATE>1</STATE>{template}<VMS/></IMAGE>");

        let (document, tree) = (Document::parse(&text).unwrap(), Element::parse(&text).unwrap());
        let image = document.root();
        prop_assert_eq!((image.string("ID"), image.string("STATE")), ("7", "1"));
        prop_assert_eq!((tree.text_at("ID"), tree.text_at("STATE")), ("7", "1"));
        let nodes: Vec<_> = image.find("TEMPLATE").unwrap().children().collect();
        for (index, (name, value)) in attributes.iter().enumerate() {
            let owned = &tree.children_at("TEMPLATE")[index];
            prop_assert_eq!((nodes[index].name(), nodes[index].text()), (&**name, &**value));
            prop_assert_eq!((&owned.name, &owned.text), (name, value));
        }

        let mut edits = Edits::default();
        edits.set(image, "STATE", &4);
        edits.set(image, "LOCK", &new);
        let changed = edits.apply(&document);
        let lock = element("LOCK", &new);
        prop_assert_eq!(&changed, &format!("<IMAGE><ID>7</ID><STATE>4</STATE>{template}<VMS/>{lock}</IMAGE>"));
        let document = Document::parse(&changed).unwrap();
        prop_assert_eq!(document.root().string("LOCK"), new);
    }

    #[test]
    fn escaped_text_is_read_back(text in value()) {
        prop_assert_eq!(root_text(&element("a", &text)).unwrap(), text);
    }

    #[test]
    fn no_text_causes_a_panic(text in "(<|>|/|a|<a>|</a>|<a/>|&|;|#|x|!|\\[|\\]|CDATA|--|\\?|'|\"| |é){0,40}") {
        let _ = root_text(&text);
        let _ = edit(&text, |root, edits| {
            for child in root.children() {
                edits.set(child, "a", &child.tag_attribute("a").unwrap_or_default());
            }
        });
    }
}
