//! The description of the endpoints matches what is served.

use std::collections::BTreeSet;

use holdfast_api::{ProblemKind, ProblemType};
use serde_json::Value;

use super::{Reply, Shop, json};
use crate::router::calls;
use crate::router::openapi_document;
use crate::spec::{Call, Listener};

#[test]
fn every_reference_in_it_leads_somewhere() {
    let document: Value = serde_json::from_str(&openapi_document()).unwrap();
    assert_eq!(document["openapi"], "3.1.0");
    let mut found = BTreeSet::new();
    collect(&document, &mut found);
    for reference in &found {
        assert!(document.pointer(reference.strip_prefix('#').unwrap()).is_some(), "{reference}");
    }
    assert!(found.contains("#/components/schemas/Order"));
}

#[test]
fn each_parameter_of_a_path_is_described_as_what_it_names() {
    let document: Value = serde_json::from_str(&openapi_document()).unwrap();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for operation in methods.as_object().unwrap().values() {
            let described = operation["parameters"].as_array().into_iter().flatten().filter(|parameter| parameter["in"] == "path");
            assert_eq!(described.count(), path.matches('{').count(), "{path}");
        }
    }
    assert_eq!(document["paths"]["/v1/plans/{id}"]["get"]["parameters"][0]["schema"]["pattern"], "^[0-9a-fA-F]{32}$");
}

/// A generated Java client sends `[]` for an optional list that was never set, unless the schema lets the list be `null`. So a list that
/// must not be empty has to allow `null`, or the node would refuse that client's requests.
#[test]
fn an_optional_list_that_must_not_be_empty_may_be_null_except_that_of_a_return() {
    let document: Value = serde_json::from_str(&openapi_document()).unwrap();
    let schemas = &document["components"]["schemas"];
    for (name, schema) in schemas.as_object().unwrap() {
        for (field, list) in schema["properties"].as_object().into_iter().flatten().filter(|(_, field)| field["type"] == "array") {
            let is_required = schema["required"].as_array().is_some_and(|required| required.contains(&field.as_str().into()));
            assert!(is_required || list["minItems"].is_null(), "{name}.{field}");
        }
    }
    assert_eq!(schemas["PatchSku"]["properties"]["presales"]["type"][1], "null", "an empty list removes the presales");
    assert_eq!(schemas["ReturnLines"]["type"], "array");
    for body in ["ReturnUnits", "CancelOrder"] {
        assert_eq!(schemas[body]["properties"]["lines"]["$ref"], "#/components/schemas/ReturnLines");
    }
}

#[test]
fn metadata_is_open_and_an_event_is_a_union_of_whole_objects() {
    let document: Value = serde_json::from_str(&openapi_document()).unwrap();
    let schemas = &document["components"]["schemas"];
    assert_eq!(schemas["CreateOrder"]["properties"]["metadata"]["additionalProperties"], true);
    assert_eq!(schemas["Event"]["oneOf"][0]["$ref"], "#/components/schemas/EventOrderHeld");
    assert_eq!(schemas["EventOrderHeld"]["required"], serde_json::json!(["order", "type", "index", "position", "at"]));
    assert!(document["paths"]["/v1/cluster/leader"]["post"]["responses"]["404"].is_object());
}

fn collect(value: &Value, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(map) => {
            found.extend(map.get("$ref").and_then(Value::as_str).map(str::to_owned));
            map.values().for_each(|value| collect(value, found));
        }
        Value::Array(list) => list.iter().for_each(|value| collect(value, found)),
        _ => {}
    }
}

/// Whether the request reached a handler. A handler's own 404, such as `unknown-sku`, counts as reached.
fn is_served(reply: &Reply) -> bool {
    ![404, 405].contains(&reply.status.as_u16()) || !["not-found", "method-not-allowed"].contains(&reply.problem())
}

#[tokio::test]
async fn every_described_call_is_served_by_its_listener() {
    for call in calls() {
        let shop = Shop::selling(1);
        let path = call.path.replace("{sku}", "tee").replace("{id}", "x").replace("{node}", "1");
        // One of the calls streams the change feed until the node stops. Signal the stop now, so that its response ends.
        shop.node.stopping.cancel();
        let admin = shop.admin(json(call.method, &path, &[], "")).await;
        assert!(is_served(&admin), "{} on admin: {admin:?}", call.id);
        let api = shop.api(json(call.method, &path, &[], "")).await;
        assert_eq!(is_served(&api), call.listener == Listener::Both, "{} on api: {api:?}", call.id);
    }
}

#[test]
fn the_page_of_problems_lists_exactly_those_that_are_answered() {
    let routers = [ProblemType::NotFound, ProblemType::MethodNotAllowed].map(ProblemKind::from);
    let answered: BTreeSet<_> = calls().flat_map(Call::all_problems).chain(routers).collect();
    let table = holdfast_api::reference_table();
    let listed: BTreeSet<_> = ProblemKind::all().filter(|kind| table.contains(&format!("| `{kind}` |"))).collect();
    assert_eq!(listed, answered);
}

#[test]
fn calls_have_unique_names_and_places() {
    let names: BTreeSet<_> = calls().map(|call| call.id).collect();
    let places: BTreeSet<_> = calls().map(|call| (call.method, call.path)).collect();
    assert_eq!((names.len(), places.len()), (calls().count(), calls().count()));
}
