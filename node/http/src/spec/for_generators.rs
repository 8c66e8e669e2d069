//! Rewrites derived schemas into equivalent ones from which code generators make usable clients. `tests/api` tests those clients.

use std::collections::BTreeMap;

use utoipa::openapi::schema::{AdditionalProperties, AllOf, Object, OneOf, SchemaType};
use utoipa::openapi::{Ref, RefOr, Schema, Type};

type Schemas = BTreeMap<String, RefOr<Schema>>;

/// Rewrites the schemas of a document.
pub(super) fn rewrite(schemas: &mut Schemas) {
    let unions: Vec<_> = schemas.iter().filter_map(|(name, schema)| as_union(name, schema, schemas)).flatten().collect();
    schemas.extend(unions);
    if let Some(result) = schemas.get_mut("BatchResult") {
        merge_variants(result);
    }
    name_returned_lines(schemas);
    add_refund_to_problem(schemas);
    schemas.values_mut().for_each(open_objects);
}

/// Adds the member `refund` to a problem. The Rust type cannot have it, because programs build it with a struct literal.
fn add_refund_to_problem(schemas: &mut Schemas) {
    if let Some(RefOr::T(Schema::Object(problem))) = schemas.get_mut("Problem") {
        problem.properties.insert("refund".to_owned(), Ref::from_schema_name("RefundRecord").into());
    }
}

/// Rewrites a union of single-field objects as one object that has exactly one of those fields. The generated Java client cannot decode the
/// union: it ignores unknown and missing fields, so every variant would match.
fn merge_variants(schema: &mut RefOr<Schema>) {
    let RefOr::T(Schema::OneOf(union)) = schema else { return };
    let mut merged = Object::new();
    (merged.description, merged.min_properties, merged.max_properties) = (union.description.take(), Some(1), Some(1));
    for variant in &mut union.items {
        if let RefOr::T(Schema::Object(variant)) = variant {
            merged.properties.append(&mut variant.properties);
        }
    }
    *schema = Schema::Object(merged).into();
}

/// Gives the field `lines` of a partial return a named schema, so that the generated Go client makes it a pointer to a slice. A plain slice
/// would be omitted if it is nil, and a request without `lines` releases or cancels the whole order. The schema must not be nullable, or
/// the Java client would likewise omit an empty list.
fn name_returned_lines(schemas: &mut Schemas) {
    const NAME: &str = "ReturnLines";
    for body in ["ReturnUnits", "CancelOrder"] {
        if let Some(RefOr::T(Schema::Object(body))) = schemas.get_mut(body)
            && let Some(list) = body.properties.insert("lines".to_owned(), Ref::from_schema_name(NAME).into())
        {
            schemas.insert(NAME.to_owned(), list);
        }
    }
}

/// Rewrites a struct with a flattened enum as a union with one named object for each variant. `None` for any other schema. Without this,
/// openapi-python-client drops the `allOf` that contains a `oneOf`, and every schema that refers to it.
fn as_union(name: &str, schema: &RefOr<Schema>, all: &Schemas) -> Option<Schemas> {
    let RefOr::T(Schema::AllOf(AllOf { items, description, .. })) = schema else { return None };
    let [RefOr::Ref(flattened), RefOr::T(Schema::Object(common))] = items.as_slice() else { return None };
    let RefOr::T(Schema::OneOf(variants)) = all.get(flattened.ref_location.rsplit('/').next()?)? else { return None };
    let (mut union, mut named) = (OneOf { description: description.clone(), ..OneOf::default() }, Schemas::new());
    for variant in &variants.items {
        let RefOr::T(Schema::Object(variant)) = variant else { return None };
        let (own_name, mut whole) = (format!("{name}{}", capitalized(tag(variant)?)), variant.clone());
        whole.properties.extend(common.properties.clone());
        whole.required.extend(common.required.clone());
        union.items.push(Ref::from_schema_name(&own_name).into());
        named.insert(own_name, Schema::Object(whole).into());
    }
    named.insert(name.to_owned(), Schema::OneOf(union).into());
    Some(named)
}

/// Returns the tag of an enum variant: the constant value of its property `type`.
fn tag(variant: &Object) -> Option<&str> {
    let RefOr::T(Schema::Object(tag)) = variant.properties.get("type")? else { return None };
    tag.enum_values.as_ref()?.first()?.as_str()
}

/// Converts a tag such as `order-held` to a type name such as `OrderHeld`.
fn capitalized(tag: &str) -> String {
    tag.split('-').filter_map(|word| word.split_at_checked(1)).map(|(first, rest)| first.to_uppercase() + rest).collect()
}

/// Explicitly allows additional properties on each object that declares no properties. That is already the default in `OpenAPI`, but
/// without it openapi-typescript generates a type that allows only `{}`.
fn open_objects(schema: &mut RefOr<Schema>) {
    match schema {
        RefOr::T(Schema::Object(object)) => {
            let is_object = match &object.schema_type {
                SchemaType::Type(kind) => *kind == Type::Object,
                SchemaType::Array(kinds) => kinds.contains(&Type::Object),
                SchemaType::AnyValue => false,
            };
            if is_object && object.properties.is_empty() {
                object.additional_properties.get_or_insert_with(|| Box::new(AdditionalProperties::FreeForm(true)));
            }
            object.properties.values_mut().for_each(open_objects);
        }
        RefOr::T(Schema::OneOf(OneOf { items, .. }) | Schema::AllOf(AllOf { items, .. })) => items.iter_mut().for_each(open_objects),
        _ => {}
    }
}
