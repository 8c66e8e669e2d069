//! `SetParams`: changes the replicated parameters. The state reads them for each decision, so nothing else needs updating.

use std::sync::Arc;

use crate::state::Inventory;
use crate::{MoreParamsPatch, ParamsPatch, UpkeepDone, UpkeepRefusal};

impl Inventory {
    pub(in crate::state) fn set_params(&mut self, patch: &ParamsPatch, more: &MoreParamsPatch) -> Result<UpkeepDone, UpkeepRefusal> {
        let (params, more) = (self.params().patched(patch)?, self.more_params.patched(more)?);
        let changed = params != *self.params() || more != self.more_params;
        // Validation is done: change the state.
        Arc::make_mut(&mut self.founding).params = params;
        self.more_params = more;
        Ok(UpkeepDone { changed, ..UpkeepDone::default() })
    }
}
