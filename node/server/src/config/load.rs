//! Reads and checks a configuration file.

use std::env;
use std::path::{Path, PathBuf};

use holdfast_inventory::NodeId;

use super::error::Flaw;
use super::{ClusterSecret, Config, ConfigError, path, text, validate};

/// Environment variable with the cluster secret. It overrides the file, which then need not contain a secret.
pub const SECRET_VARIABLE: &str = "HOLDFAST_CLUSTER_SECRET";

impl Config {
    /// Reads and checks a configuration, and its secret from the environment or `cluster.secret_file`.
    pub fn load(file: &Path) -> Result<Self, ConfigError> {
        let text = Self::read_text(file)?;
        let mut config = Self::parse(file, &text)?;
        config.named_keys = named_keys(&text);
        if let Some(secret) = outside_secret(&config, file)? {
            config.cluster.secret = Some(secret);
        }
        if let Some(named) = &config.cluster.other_secret_file {
            let unreadable = |error| Flaw::new("cluster.other_secret_file", format!("{} cannot be read: {error}", named.display()));
            let other = text::read(&beside(file, named)).map_err(|error| unreadable(error).in_file(file))?;
            config.cluster.other_secret = Some(ClusterSecret::new(other.trim_end()));
        }
        for named in [&mut config.access.secret_file, &mut config.tls.certificate, &mut config.tls.key].into_iter().flatten() {
            *named = beside(file, named);
        }
        validate::secret(&config).map_err(|flaw| flaw.in_file(file))?;
        Ok(config)
    }

    /// The text of a configuration file, in any encoding in which editors save it.
    pub fn read_text(file: &Path) -> Result<String, ConfigError> {
        text::read_lines(file).map_err(|source| ConfigError::Unreadable { file: file.into(), source })
    }

    /// Parses and checks the text of a configuration. `file` only appears in errors.
    pub fn parse(file: &Path, text: &str) -> Result<Self, ConfigError> {
        let config: Self = toml::from_str(text).map_err(|error| syntax(text, &error).in_file(file))?;
        validate::all(&config).map_err(|flaw| flaw.in_file(file))?;
        Ok(config)
    }

    /// One sentence for each valid but probably unintended setting.
    pub fn warnings(&self) -> Vec<&'static str> {
        validate::warnings(self)
    }

    /// Fails unless `node` is one of the members. `file` only appears in the error.
    pub fn require_member(&self, file: &Path, node: NodeId) -> Result<(), ConfigError> {
        if self.member(node).is_some() {
            return Ok(());
        }
        let known: Vec<_> = self.members.iter().map(|member| member.id.to_string()).collect();
        let reason =
            format!("node {node} is not a member (the members are {}): add it to the file, or start one of these", known.join(", "));
        Err(Flaw::new("members", reason).in_file(file))
    }
}

/// The secret from the environment, or else from `cluster.secret_file`.
fn outside_secret(config: &Config, file: &Path) -> Result<Option<ClusterSecret>, ConfigError> {
    if let Some(secret) = env::var(SECRET_VARIABLE).ok().filter(|secret| !secret.is_empty()) {
        return Ok(Some(ClusterSecret::new(secret)));
    }
    let Some(secret_file) = &config.cluster.secret_file else {
        return Ok(None);
    };
    let secret_file = beside(file, secret_file);
    let secret = text::read(&secret_file).map_err(|source| ConfigError::Unreadable { file: secret_file, source })?;
    Ok(Some(ClusterSecret::new(secret.trim_end())))
}

/// The keys that `text` sets in the sections with replicated parameters. `text` must already have parsed.
fn named_keys(text: &str) -> Vec<String> {
    let file: toml::Table = toml::from_str(text).unwrap_or_default();
    ["stock", "orders"].into_iter().filter_map(|section| file.get(section)?.as_table()).flat_map(|keys| keys.keys().cloned()).collect()
}

/// Resolves the path `named` relative to the folder of the configuration `file`.
fn beside(file: &Path, named: &Path) -> PathBuf {
    file.parent().unwrap_or(Path::new(".")).join(named)
}

/// Turns a TOML syntax error into one sentence with the key, the line number, and any lookalike character that may have caused it.
fn syntax(text: &str, error: &toml::de::Error) -> Flaw {
    let at = error.span().map_or(0, |span| span.start);
    let before = text.get(..at).unwrap_or_default();
    let key = error.span().map_or_else(String::new, |_| path::key_at(text, at));
    let (number, begin) = (before.matches('\n').count() + 1, before.rfind('\n').map_or(0, |end| end + 1));
    let hint = text.get(begin..).and_then(|rest| text::lookalike(rest.lines().next()?));
    let reason = error.message().replace('\n', ", ");
    let reason = format!("{reason} (line {number}){}", hint.map_or_default(|hint| format!(": {hint}")));
    Flaw::new(if key.is_empty() { "the file".into() } else { key }, reason)
}
