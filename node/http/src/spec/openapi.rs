//! The `OpenAPI` document, generated from the endpoint definitions and the structs of the `api` crate.

use holdfast_api::headers;
use utoipa::openapi::path::{HttpMethod, Operation, OperationBuilder, Parameter, ParameterBuilder, ParameterIn, PathItem, PathsBuilder};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::schema::{AdditionalProperties, KnownFormat, SchemaFormat};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{
    ComponentsBuilder, Content, InfoBuilder, LicenseBuilder, ObjectBuilder, OpenApi, Ref, Required, ResponseBuilder, Type,
};

use super::{Answer, Body, Call, Header, Listener, Permission, Schema, for_generators, response_headers};

/// Pattern of SKU names.
const SKU: &str = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$";
/// Pattern of the ids of orders and places. Few strings that match it are valid ids.
const TOKEN: &str = "^[0-7][0-9a-hjkmnp-tv-z]{25}$";

/// Pattern of the names of keys.
const KEY_NAME: &str = r"^[a-z0-9][a-z0-9_-]{0,31}(\.[0-9]+)?$";

/// Each path parameter: the preceding path segment, its name, its pattern and its description.
const IN_PATHS: [(&str, &str, &str, &str); 6] = [
    ("skus", "sku", SKU, "The SKU's name."),
    ("orders", "id", TOKEN, "The order's id."),
    ("plans", "id", "^[0-9a-fA-F]{32}$", "The plan's id."),
    ("places", "place", TOKEN, "The place's id."),
    ("members", "node", "^[1-9][0-9]{0,18}$", "The member's id."),
    ("keys", "name", KEY_NAME, "The name of a key's holder. With a point and a number it is one key."),
];

const PROBLEM: Schema = Schema::of::<holdfast_api::Problem>();
/// Schemas that no body refers to: those of parameters, and superseded ones that stay for compatibility.
const FURTHER_SCHEMAS: [Schema; 5] = [
    Schema::of::<holdfast_api::SkuPhase>(),
    Schema::of::<holdfast_api::SkuSort>(),
    Schema::of::<holdfast_api::Consistency>(),
    Schema::of::<holdfast_api::ChangeEvent>(),
    Schema::of::<holdfast_api::Overview>(),
];

/// Name of the security scheme.
const KEY: &str = "key";
const ABOUT_KEYS: &str = "An API key, or the token of a buyer. Needed in mode `keys` only.";

/// The document for these calls, as JSON.
pub(crate) fn document(calls: &[&Call]) -> String {
    let description =
        "Inventory for flash sales: it never oversells and never loses an acknowledged order. Every error is a Problem (RFC 9457).";
    let license = LicenseBuilder::new().name(env!("CARGO_PKG_LICENSE")).identifier(Some(env!("CARGO_PKG_LICENSE"))).build();
    let info =
        InfoBuilder::new().title("Holdfast").version(env!("CARGO_PKG_VERSION")).description(Some(description)).license(Some(license));
    let paths = calls.iter().fold(PathsBuilder::new(), |paths, call| paths.path(call.path, PathItem::new(method(call), operation(call))));
    let answer = |call: &Call| if let Answer::Json(schema) | Answer::Events(schema) = call.answer { Some(schema) } else { None };
    let bodies = calls.iter().flat_map(|call| [call.request(), answer(call)]).flatten();
    let mut schemas = Vec::new();
    bodies.chain([PROBLEM]).chain(FURTHER_SCHEMAS).for_each(|schema| (schema.collect)(&mut schemas));
    let bearer = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(ABOUT_KEYS)).build();
    let mut components = ComponentsBuilder::new().schemas_from_iter(schemas).security_scheme(KEY, SecurityScheme::Http(bearer)).build();
    for_generators::rewrite(&mut components.schemas);
    components.headers = response_headers::components();
    let mut document = OpenApi::new(info.build(), paths);
    document.components = Some(components);
    document.to_pretty_json().unwrap_or_default() + "\n"
}

fn method(call: &Call) -> HttpMethod {
    match call.method {
        "POST" => HttpMethod::Post,
        "PUT" => HttpMethod::Put,
        "PATCH" => HttpMethod::Patch,
        "DELETE" => HttpMethod::Delete,
        _ => HttpMethod::Get,
    }
}

fn operation(call: &Call) -> Operation {
    let tag = match call.listener {
        Listener::Admin => "admin",
        Listener::Both => "api",
    };
    let mut operation = OperationBuilder::new().operation_id(Some(call.id)).tag(tag).summary(Some(call.summary));
    if call.reads_credential() {
        // The API key is optional, because nobody needs one in mode `open`.
        let securities = [SecurityRequirement::default(), SecurityRequirement::new(KEY, [""; 0])];
        let modes = if call.may == Permission::Buyer { "every mode" } else { "mode `keys`" };
        operation = operation.securities(Some(securities)).description(Some(format!("In {modes} for {}.", call.may.callers())));
    }
    for (_, name, pattern, description) in IN_PATHS.into_iter().filter(|(of, name, ..)| call.path.contains(&format!("/{of}/{{{name}}}"))) {
        operation = operation.parameter(text(name, ParameterIn::Path, Required::True, pattern, description));
    }
    operation = operation.parameters(Some(call.query.map_or_else(Vec::new, |query| query())));
    for header in call.headers {
        operation = operation.parameter(self::header(*header));
    }
    if let Some(request) = call.request() {
        let is_required = required(matches!(call.body, Body::Required(_)));
        let body = RequestBodyBuilder::new().required(Some(is_required)).content(headers::JSON, schema(request)).build();
        operation = operation.request_body(Some(body));
    }
    responses(operation, call).build()
}

fn responses(operation: OperationBuilder, call: &Call) -> OperationBuilder {
    let success = response_headers::of_success(ResponseBuilder::new().description(call.summary), call.sends);
    let success = match call.answer {
        Answer::Nothing => success,
        Answer::Json(answer) => success.content(headers::JSON, schema(answer)),
        Answer::Object => {
            let any = ObjectBuilder::new().additional_properties(Some(AdditionalProperties::FreeForm(true)));
            success.content(headers::JSON, Content::new(Some(any)))
        }
        Answer::Events(event) => success.content(headers::EVENT_STREAM, schema(event)),
        Answer::Text => success.content("text/plain", Content::new(Some(ObjectBuilder::new().schema_type(Type::String)))),
        Answer::Backup => {
            let bytes = ObjectBuilder::new().schema_type(Type::String).format(Some(SchemaFormat::KnownFormat(KnownFormat::Binary)));
            success.content(headers::BACKUP, Content::new(Some(bytes)))
        }
    };
    let mut operation = operation.response(call.status.to_string(), success.build());
    let problems = call.all_problems();
    let mut statuses: Vec<u16> = problems.iter().map(|kind| kind.status()).collect();
    statuses.sort_unstable();
    statuses.dedup();
    for status in statuses {
        let kinds = || problems.iter().filter(|kind| kind.status() == status);
        let names: Vec<String> = kinds().map(|kind| format!("`{kind}`")).collect();
        let response = ResponseBuilder::new().description(names.join(", ")).content(headers::PROBLEM_JSON, schema(PROBLEM));
        let response = response_headers::of_problem(response, &kinds());
        operation = operation.response(status.to_string(), response.build());
    }
    operation
}

fn schema(schema: Schema) -> Content {
    Content::new(Some(Ref::from_schema_name((schema.name)())))
}

fn header(header: Header) -> Parameter {
    let of = |name, required, pattern, description| text(name, ParameterIn::Header, required, pattern, description);
    match header {
        Header::Key | Header::KeyOfPart | Header::KeyOfOpening => of(
            "Idempotency-Key",
            required(header == Header::Key),
            r#"^([!#-~][!-~]{0,254}|"([!#-\[\]-~]|\\["\\]){1,255}")$"#,
            "A new key for each purchase or change, and the same key for its retries: 1–255 visible ASCII characters, bare or in quotation marks.",
        ),
        Header::ApplyBefore => of(
            "Apply-Before",
            Required::False,
            "^[0-9]+$",
            "Deadline in milliseconds of cluster time, as `/v1/time` returns it. The request certainly has no effect at that time or later.",
        ),
        Header::Solution => {
            of("Holdfast-Solution", Required::False, "^[0-9]{1,19}$", "The number that solves the `puzzle` of an earlier `rate-limited`.")
        }
        Header::IfMatch | Header::IfMatchOptional => of(
            "If-Match",
            required(header == Header::IfMatch),
            r#"^(\*|(W/)?"[!#-~]*"(, *(W/)?"[!#-~]*")*)$"#,
            "The ETag that the SKU had when the caller read it, a list of them, or `*` for any version. A change of stock leaves it true.",
        ),
        Header::LastEventId => of(
            "Last-Event-ID",
            Required::False,
            "^[0-9]{1,19}-[0-9]{1,5}$",
            "The id of the last event that the client received. The stream continues after it.",
        ),
    }
}

fn required(is_required: bool) -> Required {
    if is_required { Required::True } else { Required::False }
}

fn text(name: &str, place: ParameterIn, required: Required, pattern: &str, description: &str) -> Parameter {
    ParameterBuilder::new()
        .name(name)
        .parameter_in(place)
        .required(required)
        .description(Some(description))
        .schema(Some(ObjectBuilder::new().schema_type(Type::String).pattern(Some(pattern))))
        .build()
}
