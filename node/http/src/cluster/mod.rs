//! The endpoints about the cluster and this node.

mod acknowledged;
mod alarm_log;
mod backup;
mod backup_log;
mod fill;
mod gaps;
mod health;
mod members;
mod monitors;
mod outage;
mod overview;
mod phase;
mod probes;
mod retention;
mod scrape;
mod settings;
mod sku_table;
mod status;
mod survey;
mod warnings;

pub use acknowledged::Acknowledged;
pub use alarm_log::run_alarm_log;
pub use members::why_shops_need;
pub use settings::params_by_name;

use holdfast_api::{
    BackupLogQuery, BackupQuery, BackupReader, BackupReceipt, BackupRecorded, BackupReport, BackupSource, ClusterHealth, ClusterSettings,
    ClusterStatus, DropHistory, FillHistory, GapList, Health, HistoryDrop, HistoryFilled, Leader, MemberChanged, MemberList, MonitorQuery,
    MonitorsChanged, OverviewQuery, OverviewWithHealth, PatchMember, PatchSettings, ProblemKind as K, ProblemType as P, RemovalQuery,
    ServerTime, SkuTable, SkuTableQuery, TransferLeader, WebhookReport,
};

use crate::gate::endpoints;
use crate::spec::Guard::{AboutTheNode, Probe};
use crate::spec::Listener::Both;
use crate::spec::Permission::{Anyone, Backup, Browse, Read, ReadCluster, ReadSales};
use crate::spec::{Answer, Body, Schema, json, query, takes};

const CHANGE_PROBLEMS: &[P] = &[P::UnknownMember, P::MemberState, P::VotesChanging, P::QuorumAtRisk, P::NoSpareVoter, P::OlderMember];

endpoints! {
    /// Reads cluster time.
    READ_TIME = "readTime" GET TIME => probes::time { listener: Both, may: Anyone, answer: json::<ServerTime>() }
    /// Answers 200 while the process runs.
    LIVEZ = "livez" GET LIVEZ => probes::livez { listener: Both, may: Anyone, guard: Probe, answer: json::<Health>() }
    /// Answers 200 if the node can accept orders now, otherwise 503.
    READYZ = "readyz" GET READYZ => probes::readyz {
        listener: Both, may: Anyone, guard: Probe, query: query::<probes::ReadyQuery>(), answer: json::<Health>(),
    }
    /// Returns metrics in the Prometheus text format.
    METRICS = "metrics" GET METRICS => scrape::metrics { may: Read, guard: AboutTheNode, answer: Answer::Text }
    /// Shows members, counters, sales and alarms as this node sees them.
    READ_OVERVIEW = "readOverview" GET OVERVIEW => overview::overview {
        may: Browse, guard: AboutTheNode, query: query::<OverviewQuery>(), answer: json::<OverviewWithHealth>(),
    }
    /// Lists SKUs and whole sales as this node sees them, sorted and with totals.
    READ_SKU_TABLE = "readSkuTable" GET SKU_TABLE => sku_table::table {
        may: Browse, guard: AboutTheNode, query: query::<SkuTableQuery>(), answer: json::<SkuTable>(),
        problems: &[P::UnknownSku],
    }
    /// Shows the cluster as this node sees it.
    READ_CLUSTER = "readCluster" GET CLUSTER => status::cluster { may: ReadCluster, guard: AboutTheNode, answer: json::<ClusterStatus>() }
    /// Asks every member whether it is ready, which history it lacks, and how it is set up.
    READ_HEALTH = "readHealth" GET HEALTH => health::health { may: Read, guard: AboutTheNode, answer: json::<ClusterHealth>() }
    /// Accepts the loss of the history of orders that no member has.
    ACCEPT_GAPS = "acceptGaps" POST GAPS => gaps::accept { answer: json::<GapList>(), problems: &[P::OlderMember] }
    /// Fills a gap in this node's history with a block from a backup.
    FILL_HISTORY = "fillHistory" POST HISTORY_FILL => fill::fill {
        body: takes::<FillHistory>(), answer: json::<HistoryFilled>(), problems: &[P::Capacity],
    }
    /// Drops the history before a time for good, and frees its space.
    DROP_HISTORY = "dropHistory" POST HISTORY_DROP => retention::drop_history {
        body: takes::<DropHistory>(), answer: json::<HistoryDrop>(), problems: &[P::UnknownSku, P::Stale],
        newer_problems: &[K::HistoryInUse],
    }
    /// Shows the replicated settings.
    READ_SETTINGS = "readSettings" GET SETTINGS => settings::read { may: ReadSales, answer: json::<ClusterSettings>(), problems: &[P::NoLeader] }
    /// Changes replicated settings while the cluster sells.
    PATCH_SETTINGS = "patchSettings" PATCH SETTINGS => settings::patch {
        body: takes::<PatchSettings>(), answer: json::<ClusterSettings>(),
    }
    /// Lists the members, and what each pending membership change waits for.
    LIST_MEMBERS = "listMembers" GET MEMBERS => members::list { may: Read, guard: AboutTheNode, answer: json::<MemberList>() }
    /// Drains or resumes a member, or changes its vote or its weight.
    PATCH_MEMBER = "patchMember" PATCH MEMBER => members::patch {
        body: takes::<PatchMember>(), answer: json::<MemberChanged>(), problems: CHANGE_PROBLEMS,
    }
    /// Removes a member for ever. It may be down. Refused while a shop's key calls only that member.
    REMOVE_MEMBER = "removeMember" DELETE MEMBER => members::remove {
        query: query::<RemovalQuery>(), answer: json::<MemberChanged>(), problems: CHANGE_PROBLEMS,
    }
    /// Hands the leadership over to another voter.
    TRANSFER_LEADER = "transferLeader" POST LEADER => members::transfer {
        body: Body::Optional(Schema::of::<TransferLeader>()), answer: json::<Leader>(),
        problems: &[P::UnknownMember, P::MemberState, P::NoNextLeader],
    }
    /// Streams a backup file with everything that was acknowledged before the call.
    CREATE_BACKUP = "createBackup" POST BACKUP => backup::create { may: Backup, query: query::<BackupQuery>(), answer: Answer::Backup }
    /// Streams a backup file, which the cluster records only when the caller reports that it is stored.
    CREATE_BACKUP_BASE = "createBackupBase" POST BACKUP_BASE => backup::base { may: Backup, query: query::<BackupQuery>(), answer: Answer::Backup }
    /// Streams a log file with the committed entries after an index.
    CREATE_BACKUP_LOG = "createBackupLog" POST BACKUP_LOG => backup_log::log { may: Backup, query: query::<BackupLogQuery>(), answer: Answer::Backup }
    /// Asks this node to keep the entries that a continuous backup lacks.
    HOLD_BACKUP_LOG = "holdBackupLog" POST BACKUP_READER => backup_log::reader {
        may: Backup, body: takes::<BackupReader>(), answer: json::<BackupSource>(),
    }
    /// Records that a backup is stored and checked.
    RECORD_BACKUP = "recordBackup" POST BACKUP_RECEIPTS => backup_log::receipt {
        may: Backup, body: takes::<BackupReceipt>(), answer: json::<BackupRecorded>(),
    }
    /// Records the progress of a backup, or of its copy at another site.
    REPORT_BACKUP = "reportBackup" POST BACKUP_MONITORS => monitors::backup {
        may: Backup, body: takes::<BackupReport>(), answer: json::<MonitorsChanged>(), problems: &[P::Capacity],
    }
    /// Records how far behind a webhook sender is.
    REPORT_WEBHOOK = "reportWebhook" POST WEBHOOK_MONITORS => monitors::webhook {
        may: Read, body: takes::<WebhookReport>(), answer: json::<MonitorsChanged>(), problems: &[P::Capacity, P::Stale],
    }
    /// Removes the monitors of a backup or a webhook sender that is gone.
    REMOVE_MONITORS = "removeMonitors" DELETE MONITORS => monitors::remove { query: query::<MonitorQuery>(), answer: json::<MonitorsChanged>() }
}
