//! `SetParams`: changes parameters. The state reads them anew for each decision, so nothing else has to follow.

use std::sync::Arc;

use crate::state::Inventory;
use crate::{ParamsPatch, UpkeepDone, UpkeepRefusal};

impl Inventory {
    pub(in crate::state) fn set_params(&mut self, patch: &ParamsPatch) -> Result<UpkeepDone, UpkeepRefusal> {
        let params = self.params().patched(patch)?;
        let changed = params != *self.params();
        // Carry out.
        Arc::make_mut(&mut self.founding).params = params;
        Ok(UpkeepDone { changed, ..UpkeepDone::default() })
    }
}
