//! The texts of events and of their ids.

use super::*;

#[test]
fn event_ids_travel_as_text() {
    let id = EventId { index: 77, position: 3 };
    assert_eq!(id.to_string().parse(), Ok(id));
    for bad in ["", "7", "7-", "-3", "+7-3", "7-3-1", "7-65536", "x-1", "99999999999999999999-1"] {
        assert_eq!(bad.parse::<EventId>(), Err(NotAnEventId), "{bad}");
    }
}

#[test]
fn an_event_says_its_type_beside_its_place() {
    let event = ChangeEvent::new(EventId { index: 7, position: 0 }, Time(0), FeedChange::SoldOut { sku: "s".into() });
    let text = r#"{"index":7,"position":0,"at":"1970-01-01T00:00:00.000Z","type":"sold-out","sku":"s"}"#;
    assert_eq!(serde_json::to_string(&event).unwrap(), text);
    assert_eq!(serde_json::from_str::<ChangeEvent>(text).unwrap(), event);
    assert_eq!(serde_json::to_value(&event).unwrap()["type"], event.change.name());
}

#[test]
fn an_event_of_a_newer_server_is_unknown_not_an_error() {
    let text = r#"{"index":7,"position":0,"at":"1970-01-01T00:00:00.000Z","type":"order-gifted","to":{"a":1}}"#;
    assert_eq!(serde_json::from_str::<ChangeEvent>(text).unwrap().change, FeedChange::Unknown);
}
