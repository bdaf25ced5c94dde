//! Random edits of a declaration, applied to a model of oned that checks nothing itself.

use std::collections::{BTreeMap, BTreeSet};

use one_xmlrpc::Element;
use serde_json::Value;

use super::*;
use crate::attributes::{Attributes, Item, Vector, get};

/// The networks and templates, by the name of their element and their id.
#[derive(Default)]
struct Model {
    objects: BTreeMap<(&'static str, i32), Attributes>,
    ranges: BTreeMap<i32, Vec<Vector>>,
    records: [BTreeSet<String>; 2],
}

impl Model {
    fn state(&self) -> State {
        let document = |((element, id), attributes): (&(&str, i32), &Attributes)| {
            let ranges = self.ranges[id].iter().cloned().map(Item::Vector);
            let ranges = Attributes([("AR".to_owned(), ranges.collect())].into()).to_xml();
            let ranges = ranges
                .replace("TEMPLATE>", "AR_POOL>")
                .replace("<AR><_/></AR>", "");
            let name = attributes.text("NAME");
            let template = attributes.to_xml();
            format!(
                "<{element}><ID>{id}</ID><UID>0</UID><GID>0</GID><NAME>{name}</NAME><STATE>1</STATE><PERMISSIONS/>\
                 <CLUSTERS><ID>0</ID></CLUSTERS>{template}{ranges}</{element}>"
            )
        };
        let mut state = state(&self.objects.iter().map(document).collect::<String>());
        [state.deleted, state.recorded] = self.records.clone();
        state
    }

    fn execute(&mut self, call: &Call) {
        let element = if call.method.starts_with("one.vn.") {
            "VNET"
        } else {
            "VMTEMPLATE"
        };
        let (id, text) = match &call.arguments[..] {
            [Argument::Int(id), Argument::Text(text), ..] => (*id, text),
            [Argument::Text(text), ..] => (self.objects.len().try_into().unwrap(), text),
            _ => panic!("{} is unexpected", call.method),
        };
        let given = || Attributes::of(&text.parse::<Element>().unwrap().children).0;
        let object = self.objects.entry((element, id)).or_default();
        let ranges = self.ranges.entry(id).or_default();
        match call.method.rsplit('.').next().unwrap() {
            "allocate" | "update" => object.0.extend(given()),
            "rename" => object.set("NAME", text),
            "add_ar" => ranges.push(attributes::vector(&text.parse::<Element>().unwrap().children[0])),
            "hold" => {
                let range = ranges
                    .iter_mut()
                    .find(|range| text.contains(&format!("\"{}\"", get(range, "IP"))));
                range
                    .unwrap()
                    .insert("ALLOCATED".to_owned(), format!("0 {}", u32::MAX));
            }
            other => panic!("{other} changes or removes what no edit has asked for"),
        }
    }

    /// Returns the warnings, or `None` if the declaration is refused.
    fn apply(&mut self, yaml: &str) -> Option<Vec<String>> {
        let declaration = parse(yaml).ok()?;
        for round in 0..5 {
            let plan = plan(&declaration, &self.state(), Options::default());
            assert!(plan.is_ok() || round == 0, "it is refused after a write: {yaml}");
            let plan = plan.ok()?;
            self.records = [plan.deleted, plan.declared];
            if plan.changes.is_empty() {
                return Some(plan.warnings);
            }
            plan.changes
                .iter()
                .flat_map(|change| &change.calls)
                .for_each(|call| self.execute(call));
        }
        panic!("the apply does not end: {yaml}");
    }

    /// The number of ranges and the held addresses of each network.
    fn networks(&self) -> BTreeMap<&str, (usize, BTreeSet<&str>)> {
        let mut networks = BTreeMap::new();
        for ((_, id), attributes) in self.objects.iter().filter(|(key, _)| key.0 == "VNET") {
            let ranges = &self.ranges[id];
            let held = ranges.iter().filter(|range| range.contains_key("ALLOCATED"));
            let held = held.map(|range| get(range, "IP")).collect();
            networks.insert(attributes.text("NAME"), (ranges.len(), held));
        }
        networks
    }
}

fn expect_as_declared_or_named(model: &Model, cloud: &Value, warnings: &[String]) {
    let mut left = model.networks();
    for (name, network) in cloud["networks"].as_object().unwrap() {
        let held = network["held"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str);
        let declared = (network["AR"].as_array().unwrap().len(), held.collect());
        assert_eq!(left.remove(name.as_str()), Some(declared), "{name}");
    }
    let mut left: Vec<_> = left.into_keys().map(str::to_owned).collect();
    let attributes = model.objects.values().flat_map(Attributes::flat);
    let mut context: BTreeMap<_, _> = attributes
        .filter(|(path, _)| path.starts_with("CONTEXT"))
        .collect();
    for (key, value) in cloud["templates"]["t"]["CONTEXT"].as_object().unwrap() {
        assert_eq!(
            context.remove(&format!("CONTEXT.{key}")),
            Some(value.to_string().trim_matches('"'))
        );
    }
    left.extend(context.into_keys());
    for name in left {
        let words = format!(".{name} is no longer declared");
        assert!(
            warnings.iter().any(|line| line.contains(&words)),
            "{name}: {warnings:?}"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, rng_seed: RngSeed::Fixed(55), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn edits_arrive_and_never_share_an_address_and_survive_an_export(series in prop::collection::vec(any::<[u8; 4]>(), 25)) {
        let mut model = Model::default();
        let mut applied = edits::first();
        for (step, choices) in (0..).zip(series) {
            let mut cloud = applied.clone();
            edits::edit(&mut cloud, step, choices).unwrap();
            let Some(warnings) = model.apply(&json!({"cloud": cloud}).to_string()) else { continue };
            expect_as_declared_or_named(&model, &cloud, &warnings);
            applied = cloud;

            let spans = model.ranges.values().flatten().filter_map(|range| ranges::span(range, "IP"));
            let mut addresses = BTreeSet::new();
            prop_assert!(spans.flatten().all(|address| addresses.insert(address)), "{}", applied);
        }
        let mut copy = Model::default();
        let exported = export(&model.state(), &[].into()).yaml;
        // The model has only networks and templates.
        let mut exported: Value = serde_saphyr::from_str(&exported).unwrap();
        exported["cloud"].as_object_mut().unwrap().retain(|kind, _| applied.get(kind).is_some());
        prop_assert!(copy.apply(&exported.to_string()).is_some(), "{}", exported);
        prop_assert_eq!(copy.networks(), model.networks());
    }
}
