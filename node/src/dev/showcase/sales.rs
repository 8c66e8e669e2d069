//! The sales of the demo. The commands of the manual make them, and a second start leaves them as they are.

use std::process::Stdio;
use std::time::{SystemTime, UNIX_EPOCH};

use holdfast_client::api::{Credential, NewLine, NewPlace, Time};
use holdfast_client::{ClientConfig, Holdfast, IdempotencyKey, OrderDraft};
use holdfast_node_cli::failure::Failure;
use holdfast_node_process::confined::own_program;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::super::layout::Layout;
use super::theatre;
use crate::limits::{DEMO_DRAW_AFTER, DEMO_DRAW_JOINED_WITHIN, DEMO_RIVALS};

const SIZES: &str = "SKU,Title,Stock
runner-39,\"Night Runner, EU 39\",12
runner-40,\"Night Runner, EU 40\",30
runner-41,\"Night Runner, EU 41\",45
runner-42,\"Night Runner, EU 42\",3
runner-43,\"Night Runner, EU 43\",0
runner-44,\"Night Runner, EU 44\",25
";

const STOPS: [&str; 4] = ["Ashgrove", "Birchfield", "Cliffmoor", "Dunehaven"];

const COACHES: &str = "coach,row,seats,class
1,1..9,A | C D,First class
2,1..12,A B | C D,Second class
3,1..12,A B | C D,Second class
";

/// Calls the cluster of the demo.
pub(super) struct Sales {
    api: Vec<String>,
    admin: Vec<String>,
    key: Option<Credential>,
    pub(super) holdfast: Holdfast,
    /// The number of the latest draw, and until when a visitor still has time to join it.
    draw: Mutex<(u32, Instant)>,
}

impl Sales {
    pub(super) fn new(layout: &Layout) -> Result<Self, Failure> {
        let (api, admin): (Vec<_>, Vec<_>) =
            layout.members().iter().map(|member| (format!("http://{}", member.api), format!("http://{}", member.admin))).unzip();
        let key = layout.operator_key();
        let holdfast = Holdfast::new(ClientConfig::with_api(api.clone()).and_credential(key.clone()))?;
        Ok(Self { api, admin, key, holdfast, draw: Mutex::new((0, Instant::now())) })
    }

    pub(super) async fn put_on_sale(&self) -> Result<(), Failure> {
        self.run("sale create runner --per-buyer-limit 2 --title", &["Night Runner"], "").await?;
        self.run("sku import - --sale runner --apply", &[], SIZES).await?;

        let is_new = self.run("sale create theatre --title", &["The Glass Orchard"], "").await?;
        self.run("plan import - --sale theatre --kinds Adult,Child --focus 0,0 --apply", &[], &theatre::plan()).await?;
        for (category, seats) in theatre::sold().into_iter().filter(|_| is_new) {
            let mut line = NewLine::new(format!("theatre-{category}-Adult"), u32::try_from(seats.len()).unwrap_or_default());
            line.seats = seats.into_iter().map(Into::into).collect();
            self.sell(line).await?;
        }

        let is_new = self.run("sale create train --title", &["Coast Express, 08:15"], "").await?;
        self.run("plan import - --sale train --apply --stops", &[&STOPS.join(",")], COACHES).await?;
        for (from, to) in [(0, 1), (0, 2), (2, 3), (1, 3)].into_iter().filter(|_| is_new) {
            let mut line = NewLine::new("train-Second class", 11);
            (line.from, line.to, line.apart) = (Some(STOPS[from].into()), Some(STOPS[to].into()), true);
            self.sell(line).await?;
        }
        self.open_draw().await.map(drop)
    }

    /// The SKU of a draw that can still be joined. A draw happens once, so there is a new one if the last is due.
    pub(super) async fn open_draw(&self) -> Result<String, Failure> {
        let mut draw = self.draw.lock().await;
        while draw.1 <= Instant::now() {
            draw.0 += 1;
            let (sku, due) = (print(draw.0), SystemTime::now() + DEMO_DRAW_AFTER);
            let due = Time(due.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs() * 1_000));
            let create = format!("sku create {sku} --stock 8 --per-buyer-limit 1 --opens-at {due} --title");
            if self.run(&create, &["Harbour at Dusk, signed print"], "").await? {
                self.run(&format!("line set {sku} --draw-at {due} --offer-ttl-ms 20s --any-name"), &[], "").await?;
                // They never pay, so their prints pass to the next in line.
                for rival in 1..=DEMO_RIVALS {
                    self.holdfast.lines().join(&sku, &NewPlace::new(format!("visitor-{rival}"))).await?;
                }
                draw.1 = Instant::now() + DEMO_DRAW_JOINED_WITHIN;
            }
        }
        Ok(print(draw.0))
    }

    /// The SKUs of all draws so far.
    pub(super) async fn draws(&self) -> impl Iterator<Item = String> + use<> {
        (1..=self.draw.lock().await.0).map(print)
    }

    async fn sell(&self, line: NewLine<'static>) -> Result<(), Failure> {
        self.holdfast
            .orders()
            .create(&mut OrderDraft::new("box-office").with_line(line).confirmed().under(IdempotencyKey::random()))
            .await?;
        Ok(())
    }

    /// Runs `holdfast` with these words and further arguments. False if it would create a SKU that exists.
    pub(super) async fn run(&self, words: &str, more: &[&str], input: &str) -> Result<bool, Failure> {
        let mut command = Command::new(own_program()?);
        command.args(words.split(' ')).args(more).arg("--json").env_clear();
        command.env("HOLDFAST_API", self.api.join(",")).env("HOLDFAST_ADMIN", self.admin.join(","));
        command.envs(self.key.as_ref().map(|key| ("HOLDFAST_KEY", key.reveal())));
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true).spawn()?;
        if let Some(mut to) = child.stdin.take() {
            // A command that ends before it has read says why.
            to.write_all(input.as_bytes()).await.ok();
        }
        let ended = child.wait_with_output().await?;
        match String::from_utf8_lossy(&ended.stderr) {
            _ if ended.status.success() => Ok(true),
            said if said.contains(":sku-exists\"") => Ok(false),
            said => Err(Failure::Failed(format!("the demo's `holdfast {words}` failed: {}", said.trim_end()))),
        }
    }
}

fn print(number: u32) -> String {
    format!("print-{number}")
}
