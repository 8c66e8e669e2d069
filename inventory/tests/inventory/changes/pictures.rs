//! Tests the picture of a venue, which is a seat plan that pages only display as an overview, and the labels of a seat plan.

use holdfast_inventory::*;

use crate::seats::{Venue, rows};

fn labelled(labels: &[Label]) -> Result<Plan, PlanError> {
    Plan::labelled(rows(&[2, 3]).into(), labels.into())
}

/// A plan with a label of each kind.
pub(crate) fn picture() -> Plan {
    let (stage, section) = (Label::Stage { text: None, at: [0, -300] }, Label::Section { text: "Stalls".into(), at: [5, 0] });
    labelled(&[
        stage,
        section,
        Label::Row { text: "Box".into(), row: "r0".into() },
        Label::Seats { text: "No. %s".into(), row: "r1".into() },
    ])
    .unwrap()
}

#[test]
fn only_labels_change_the_id_and_the_level_of_a_plan() {
    let plain = labelled(&[]).unwrap();
    assert_eq!((plain.id().to_string().as_str(), plain.addition().level()), ("7a426b47a5487be39d571ddc7f3325f2", Level::L10_SEATS));
    assert_ne!(picture().id(), plain.id());
    let mut venue = Venue::new();
    assert_eq!(venue.keep_up(picture().addition()), Err(UpkeepRefusal::Level));
    let SkuOption::Plan(id) = venue.add_plan(&[2, 3]) else { panic!() };
    assert!(venue.create("gala", 9, &[SkuOption::Picture(Some(id))]).is_err());
    let mut venue = venue.raised();
    venue.keep_up(picture().addition()).unwrap();
    assert_eq!(venue.action(), format!("plan add {}: seats=5", picture().id()));
    venue.restart();
    assert_eq!(venue.state().plan(picture().id()).unwrap().labels(), picture().labels());
}

#[test]
fn a_wrong_label_is_refused_with_its_place() {
    let refused = |label| labelled(&[Label::Stage { text: None, at: [0, 0] }, label]).unwrap_err().to_string();
    assert_eq!(refused(Label::Row { text: "Box".into(), row: "r9".into() }), "labels[1]: the plan has no such row");
    for text in ["", "a\nb", &"x".repeat(MAX_LABEL_BYTES + 1)] {
        assert!(refused(Label::Section { text: text.into(), at: [0, 0] }).starts_with("labels[1]: the name"));
    }
    let long = vec![Label::Section { text: "x".repeat(MAX_LABEL_BYTES).into(), at: [0, 0] }; MAX_PLAN_BYTES / MAX_LABEL_BYTES];
    assert_eq!(labelled(&long).unwrap_err().fault, PlanFault::TooLarge);
}

#[test]
fn a_picture_covers_the_skus_under_its_sale_and_is_kept_while_one_has_it() {
    let (mut venue, id) = (Venue::new().raised(), picture().id());
    let hung = SkuOption::Picture(Some(id));
    assert_eq!(venue.create("gala", 9, &[SkuOption::IsSale, hung.clone()]), Err(MapRefusal::UnknownPlan.into()));
    let gala = venue.create("gala", 9, &[SkuOption::IsSale]).unwrap();
    let [adult, _] = venue.tickets(gala);
    assert_eq!(venue.change(gala, hung.clone()), Err(MapRefusal::UnknownPlan.into()));
    venue.keep_up(picture().addition()).unwrap();
    venue.change(gala, hung.clone()).unwrap();
    assert_eq!(venue.action(), format!("sku change gala: picture={id}"));
    let other = venue.create("other", 9, &[hung]).unwrap();
    venue.restart();
    assert_eq!((venue.state().picture(adult), venue.state().seating(adult).is_some()), (Some(id), false));
    assert_eq!(venue.remove_plan(id, true), Err(UpkeepRefusal::PlanInUse { sku: gala }));
    venue.change(gala, SkuOption::Picture(None)).unwrap();
    assert_eq!((venue.state().picture(adult), venue.remove_plan(id, true)), (None, Err(UpkeepRefusal::PlanInUse { sku: other })));
    // The plan can be removed without `forget_names`: it served only as a picture, so no order needs the names of its seats.
    venue.retire(other);
    venue.remove_plan(id, false).unwrap();
    venue.restart();
}
