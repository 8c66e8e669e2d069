//! `PostgreSQL` with a row for each unit or with many purchases in a statement, driven by its own `pgbench`.

use std::fs::Permissions;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_harness::command_line::{run_within, succeed};
use holdfast_harness::limits::{READY_WITHIN, STOPPED_WITHIN};
use holdfast_harness::process::{Process, Signal};
use holdfast_harness::wait;
use tempfile::TempDir;
use tokio::process::Command;

use super::cell::{Measured, System};
use super::limits::{
    JOINED_IN_A_STATEMENT, JOINED_POSTGRESQL_LADDER, LOAD_OVERTIME, LONG_STEP_WITHIN, POSTGRESQL_WARMED_A_SECOND, SKIP_LOCKED_LADDER,
    UNIT_ROWS_A_SECOND,
};
use super::peer::{Peer, Site};
use super::subject::watch;
use super::wrk::{Told, bench_file};

/// Where Debian keeps the programs of each version.
const VERSIONS: &str = "/usr/lib/postgresql";

/// Whom it runs as if this program runs as root, which it refuses to.
const USER: &str = "postgres";

/// For a busy server: the tables fit into memory, no checkpoint falls into a run, and a prepared statement is planned once.
const SETTINGS: [&str; 6] = [
    "listen_addresses=",
    "checkpoint_timeout=1h",
    "max_connections=1100",
    "shared_buffers=1GB",
    "max_wal_size=8GB",
    "plan_cache_mode=force_generic_plan",
];

/// With a row for each unit.
pub type SkipLocked = PostgreSql<true>;

/// With one row for the stock, which each statement locks once for all its purchases.
pub type JoinedPostgreSql = PostgreSql<false, JOINED_IN_A_STATEMENT>;

/// The same with three copies. A commit waits until either standby has synced it, like a majority of three nodes.
pub type ReplicatedPostgreSql = PostgreSql<false, JOINED_IN_A_STATEMENT, 2>;

/// A server with its data in a temporary directory. Dropped: killed.
#[derive(Debug)]
pub struct PostgreSql<const HAS_UNIT_ROWS: bool, const JOINED: u32 = 1, const STANDBYS: usize = 0> {
    server: Process,
    standbys: Vec<Process>,
    programs: PathBuf,
    dir: TempDir,
}

impl<const HAS_UNIT_ROWS: bool, const JOINED: u32, const STANDBYS: usize> Peer for PostgreSql<HAS_UNIT_ROWS, JOINED, STANDBYS> {
    const SYSTEM: System = Self::FORM.0;
    const LADDER: &'static [u32] = Self::FORM.1;

    async fn why_not() -> Option<String> {
        let missing = programs().and_then(|_| owner()).err();
        missing.map(|error| format!("{error:#}"))
    }

    async fn start(_: &Site<'_>) -> Result<Self> {
        let (programs, owner) = (programs()?, owner()?);
        let dir = TempDir::with_prefix("holdfast-postgresql-")?;
        std::fs::set_permissions(dir.path(), Permissions::from_mode(0o755))?;
        let data = create_data_dir(dir.path().join("data"), owner)?;
        let mut command = as_owner(&programs.join("initdb"), &data, owner);
        command.args(["--username", USER, "--auth", "trust", "--no-locale", "--encoding", "UTF8"]);
        succeed(&mut command, READY_WITHIN).await?;
        let mut command = server_command(&programs, &data, owner);
        if STANDBYS > 0 {
            command.arg("--synchronous_standby_names=ANY 1 (*)");
        }
        if JOINED > 1 {
            // A plan that is made while the table is small would scan all of it for each list of ids, however large it grows.
            command.arg("--enable_seqscan=off");
        }
        let server = Process::start(command, &dir.path().join("postgresql.log"))?;
        let mut started = PostgreSql { server, standbys: Vec::new(), programs, dir };
        wait::until("postgresql", READY_WITHIN, async || succeed(&mut started.client("pg_isready"), READY_WITHIN).await.ok()).await?;
        started.start_standbys(owner).await?;
        let mut command = started.client("psql");
        command.args(["--quiet", "--set", "ON_ERROR_STOP=1", "--file"]).arg(bench_file("postgresql-schema.sql"));
        succeed(&mut command, READY_WITHIN).await?;
        Ok(started)
    }

    async fn measure(&self, clients: u32, seconds: u32) -> Result<Measured> {
        let warm_up = clients.div_ceil(POSTGRESQL_WARMED_A_SECOND);
        // The report of the last second may be missing.
        let lasting = warm_up + seconds.max(2);
        let units = lasting * UNIT_ROWS_A_SECOND;
        if HAS_UNIT_ROWS {
            self.restock(units).await?;
        }
        let mut command = self.client("pgbench");
        // Prepared, over connections that stay, as a pool's do.
        command.args(["--no-vacuum", "--protocol", "prepared", "--jobs", "2", "--client", &clients.to_string(), "--progress", "1"]);
        command.args(["--time", &lasting.to_string(), "--define", &format!("units={units}"), "--define", &format!("joined={JOINED}")]);
        command.arg("--file").arg(bench_file(Self::FORM.2));
        let load = async {
            let said = run_within(command, Duration::from_secs(lasting.into()) + LOAD_OVERTIME).await?;
            self.wait_for_standbys().await?;
            let told = read(&said.stdout, &said.stderr, warm_up).filter(|_| said.code == Some(0));
            told.map(|told| Told { expected: told.expected * u64::from(JOINED), ..told })
                .with_context(|| format!("pgbench failed: {said:?}"))
        };
        let standbys = self.standbys.iter().map(|standby| ("standbys".to_owned(), standby.id()));
        watch(&standbys.chain([("server".to_owned(), self.server.id())]).collect(), load).await
    }

    async fn end(mut self) -> Result<()> {
        for server in self.standbys.iter_mut().chain([&mut self.server]) {
            // An immediate shutdown writes no checkpoint of the data that is about to be removed.
            server.signal(Signal::QUIT)?;
            server.wait(STOPPED_WITHIN).await?;
        }
        Ok(())
    }
}

impl<const HAS_UNIT_ROWS: bool, const JOINED: u32, const STANDBYS: usize> PostgreSql<HAS_UNIT_ROWS, JOINED, STANDBYS> {
    /// Who it is, its ladder and its script.
    const FORM: (System, &'static [u32], &'static str) = if HAS_UNIT_ROWS {
        (System::SkipLocked, &SKIP_LOCKED_LADDER, "skip-locked.sql")
    } else {
        (System::JoinedPostgreSql, &JOINED_POSTGRESQL_LADDER, "joined.sql")
    };

    async fn start_standbys(&mut self, owner: Option<(u32, u32)>) -> Result<()> {
        for number in 0..STANDBYS {
            let data = create_data_dir(self.dir.path().join(format!("standby-{number}")), owner)?;
            let mut copy = as_owner(&self.programs.join("pg_basebackup"), &data, owner);
            copy.arg("--host").arg(self.dir.path().join("data")).args(["--username", USER, "--write-recovery-conf", "--checkpoint=fast"]);
            succeed(&mut copy, READY_WITHIN).await?;
            // The copy includes the lock of the primary's socket, which would keep the standby from starting.
            std::fs::remove_file(data.join(".s.PGSQL.5432.lock"))?;
            self.standbys.push(Process::start(server_command(&self.programs, &data, owner), &data.with_extension("log"))?);
        }
        self.wait_for_standbys().await
    }

    /// Waits until every standby belongs to the quorum and has replayed the whole log, so that its processor time is complete.
    async fn wait_for_standbys(&self) -> Result<()> {
        if STANDBYS == 0 {
            return Ok(());
        }
        let query = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum' AND replay_lsn >= pg_current_wal_flush_lsn()";
        wait::until("the standbys of postgresql", READY_WITHIN, async || {
            let count = succeed(self.client("psql").args(["--tuples-only", "-c", query]), READY_WITHIN).await.ok()?;
            (count.trim().parse() == Ok(STANDBYS)).then_some(())
        })
        .await
    }

    /// A new table of units, as after the best vacuum: no dead rows, and fresh statistics.
    async fn restock(&self, units: u32) -> Result<()> {
        let fill = format!("TRUNCATE units; INSERT INTO units SELECT 'bench', generate_series(1, {units})");
        let words = ["--set", "ON_ERROR_STOP=1", "-c", &fill, "-c", "VACUUM (FREEZE, ANALYZE) units"];
        succeed(self.client("psql").args(words), LONG_STEP_WITHIN).await.map(drop)
    }

    fn client(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        command.arg("--host").arg(self.dir.path().join("data")).args(["--username", USER]);
        command.env("PGDATABASE", USER);
        command
    }
}

fn create_data_dir(data: PathBuf, owner: Option<(u32, u32)>) -> Result<PathBuf> {
    std::fs::create_dir(&data)?;
    std::fs::set_permissions(&data, Permissions::from_mode(0o700))?;
    if let Some((user, group)) = owner {
        chown(&data, Some(user), Some(group))?;
    }
    Ok(data)
}

/// A server that listens only on a socket in `data`.
fn server_command(programs: &Path, data: &Path, owner: Option<(u32, u32)>) -> Command {
    let mut command = as_owner(&programs.join("postgres"), data, owner);
    command.args(SETTINGS.map(|setting| format!("--{setting}"))).arg(format!("--unix_socket_directories={}", data.display()));
    command
}

/// A program of the server, which owns its data.
fn as_owner(program: &Path, data: &Path, owner: Option<(u32, u32)>) -> Command {
    let mut command = Command::new("setpriv");
    if let Some((user, group)) = owner {
        command.args([format!("--reuid={user}"), format!("--regid={group}")]).arg("--clear-groups");
    }
    command.arg(program).arg("-D").arg(data).current_dir(data);
    command
}

/// Its programs, of the newest version.
fn programs() -> Result<PathBuf> {
    let missing = "PostgreSQL is not installed (Debian: postgresql)";
    let versions = std::fs::read_dir(VERSIONS).context(missing)?.flatten();
    let number = |path: &PathBuf| path.file_name().and_then(|name| name.to_str()?.parse::<u32>().ok());
    let newest = versions.map(|entry| entry.path()).max_by_key(number).context(missing)?.join("bin");
    ensure!(newest.join("pgbench").exists() && newest.join("initdb").exists(), missing);
    Ok(newest)
}

/// User and group that it must run as; none if it may run as this program does.
fn owner() -> Result<Option<(u32, u32)>> {
    if !rustix::process::geteuid().is_root() {
        return Ok(None);
    }
    let users = std::fs::read_to_string("/etc/passwd")?;
    let line = users.lines().find_map(|line| line.strip_prefix(USER)?.strip_prefix(":"));
    let mut fields = line.with_context(|| format!("there is no user {USER}, and it does not run as root"))?.split(':').skip(1);
    let mut number = || fields.next().and_then(|field| field.parse().ok()).context("/etc/passwd is not as it should be");
    Ok(Some((number()?, number()?)))
}

/// What pgbench tells. The rate is that after `warm_up` seconds: the connections of a pool are not new.
fn read(summary: &str, progress: &str, warm_up: u32) -> Option<Told> {
    let after = |begin: &str| summary.lines().find_map(|line| line.strip_prefix(begin))?.split_whitespace().next();
    let expected = after("number of transactions actually processed: ")?.parse::<u64>().ok()?;
    let unexpected = after("number of failed transactions: ").map_or(Some(0), |failed| failed.parse().ok())?;
    let (mut last, mut seconds, mut orders) = (0.0, 0.0, 0.0);
    for line in progress.lines().filter_map(|line| line.strip_prefix("progress: ")) {
        let mut numbers = line.split_whitespace().filter_map(|word| word.parse::<f64>().ok());
        let (now, per_second) = (numbers.next()?, numbers.next()?);
        if last >= f64::from(warm_up) {
            seconds += now - last;
            orders += (now - last) * per_second;
        }
        last = now;
    }
    (orders > 0.0).then(|| Told { expected, unexpected, seconds: expected as f64 * seconds / orders, p50_ms: None, p99_ms: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_pgbench_tells_is_read_without_its_warm_up() {
        let summary = "pgbench (15.8)\nnumber of transactions actually processed: 6000\nnumber of failed transactions: 2 (0.033%)\n";
        let progress = "progress: 1.5 s, 90.0 tps, lat 9.0 ms stddev 1.9, 0 failed\nprogress: 2.0 s, 1500.0 tps, lat 4.0 ms\n\
            progress: 3.0 s, 3750.0 tps, lat 2.0 ms\n";
        assert_eq!(read(summary, progress, 1), Some(Told { expected: 6000, unexpected: 2, seconds: 2.0, p50_ms: None, p99_ms: None }));
        assert_eq!(read(summary, progress, 3), None);
        assert_eq!(read("tps = 1", progress, 1), None);
    }
}
