//! The file for the operator's shell. It has no key, because a stored one would never end: it makes one from the access secret.

use std::path::Path;

use holdfast_node_cli::output::word;
use holdfast_node_server::config::Member;

use super::authority;
use super::folder::ACCESS_SECRET;

pub(super) const FILE: &str = "operator.sh";

/// The file for the absolute path `folder`.
pub(super) fn text(folder: &Path, members: &[Member]) -> String {
    let urls = |address: fn(&Member) -> &String| {
        let urls: Vec<String> = members.iter().map(|member| format!("https://{}", address(member))).collect();
        word(&urls.join(",")).into_owned()
    };
    let (api, admin) = (urls(|member| &member.api), urls(|member| &member.admin));
    let (own, ca) = (word(&folder.join(FILE).to_string_lossy()).into_owned(), authority::CERTIFICATE);
    format!(
        r#"# shellcheck shell=bash
# Read this file into your shell with `.`, and again when its key has ended, after an hour.
export HOLDFAST_API={api}
export HOLDFAST_ADMIN={admin}
# If you move the folder, correct this line. Only bash finds the file by itself.
holdfast_file={own}
holdfast_folder=$(CDPATH='' cd -- "$(dirname -- "${{BASH_SOURCE:-$holdfast_file}}")" && pwd)
HOLDFAST_CA=$holdfast_folder/{ca}
HOLDFAST_KEY=$(holdfast key root --secret-file "$holdfast_folder/{ACCESS_SECRET}")
export HOLDFAST_CA HOLDFAST_KEY
unset holdfast_file holdfast_folder
"#
    )
}
