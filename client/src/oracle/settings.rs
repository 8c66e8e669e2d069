//! Checks reads of the cluster's settings: each shows a value that was set, and that no acknowledged change had replaced (I6).

use super::acts::{Act, Deed};
use super::case::Case;
use super::history::History;
use super::judgement::{Invariant, Judgement};

impl History {
    /// Returns the values that `setting` may have at `index`, which was applied by the time `until_us`. The list is empty unless
    /// [`found_with`](Self::found_with) named the setting. A change with an unknown outcome may take effect at any later time, so its value
    /// always stays possible.
    pub fn settings_at(&self, setting: &str, index: u64, until_us: u64) -> Vec<u64> {
        let Some(first) = self.founded.get(setting) else { return Vec::new() };
        let value_of = |act: &Act| match act.deed {
            Deed::Set { setting: name, value } if name == setting && act.may_have_had_effect() && act.began_us <= until_us => Some(value),
            _ => None,
        };
        let changes: Vec<(&Act, u64)> = self.acts().iter().filter_map(|act| Some((act, value_of(act)?))).collect();
        let applied = changes.iter().filter(|(act, _)| act.done_by().is_some_and(|done| done <= index));
        let Some(latest_us) = applied.map(|(act, _)| act.began_us).max() else {
            return changes.iter().map(|(_, value)| *value).chain([*first]).collect();
        };
        changes.iter().filter(|(act, _)| act.done_by().is_none() || act.ended_us >= latest_us).map(|(_, value)| *value).collect()
    }
}

/// Checks every read of a setting.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) {
    for act in case.history.acts() {
        let (&Deed::Show { setting, value }, Some(index)) = (&act.deed, act.done_by()) else { continue };
        let possible = case.history.settings_at(setting, index, act.ended_us);
        if !possible.contains(&value) {
            judgement.violation(Invariant::I6, || format!("the setting is one of {possible:?}: {}", case.history.tell_act(act)));
        }
    }
}
