//! `holdfast plan import`: creates a SKU for each category of a file. An import that was interrupted can be repeated.
//!
//! The cluster refuses each SKU whose seats another one has. The import refuses the usual cases first, so that its preview shows them: a SKU
//! directly in the sale has the file's seats, or one of the file's SKUs exists with a different plan.

use std::collections::HashSet;

use clap::Args;
use holdfast_api::{NewSku, SkuInfo, SkuKind};
use holdfast_client::{Client, ClientError};
use holdfast_inventory::{MAX_LEGS, MAX_MAP_WORDS};
use serde::Serialize;

use super::conflict::{ImportError, way_to_add_seats};
use super::file::PlanFile;
use super::picture::NO_STAGE;
use super::venue::{Category, Venue};
use super::{blocked, names, sale_picture};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted, word};
use crate::seats::{self, Names, read_names};
use crate::sheet::cells;
use crate::sku::import::into_sale::Target;
use crate::sku::{self, Terms};

#[derive(Debug, Args)]
pub(super) struct ImportArgs {
    #[command(flatten)]
    file: PlanFile,
    /// The existing sale that gets the seats, such as one performance or one train. The SKUs are named SALE-CATEGORY.
    #[arg(long)]
    sale: String,
    /// Make the changes. Without it the command only shows them.
    #[arg(long)]
    apply: bool,
    /// Make it a train with these stations, in order and separated by commas.
    #[arg(long, value_name = "STOPS", value_parser = read_names)]
    stops: Vec<Names>,
    /// Sell the same seats as several ticket kinds, such as adult,child. Each category becomes a sale with the plan, the limit per buyer and
    /// the hours, and each kind a SKU in it, named SALE-CATEGORY-KIND.
    #[arg(long, value_name = "KINDS", value_parser = read_names)]
    kinds: Vec<Names>,
    /// The file is of another date, hall or train than the seats with the same names elsewhere in the topmost sale.
    #[arg(long)]
    separate_seats: bool,
    #[command(flatten)]
    terms: Terms,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Serialize)]
struct Report<'a> {
    skus: Vec<Entry<'a>>,
    /// The id of the sale's new picture of the venue. `None` if the import leaves the picture unchanged.
    #[serde(skip_serializing_if = "Option::is_none")]
    picture: Option<&'a str>,
    notes: Vec<String>,
}

#[derive(Serialize)]
struct Entry<'a> {
    sku: String,
    category: &'a str,
    plan: &'a str,
    seats: u32,
    action: Action,
    /// Whether the import must still block the seats of this SKU that the file marks as sold or reserved.
    #[serde(skip)]
    is_unfinished: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    kinds: Vec<Kind>,
}

/// A ticket kind of a category.
#[derive(Serialize)]
struct Kind {
    sku: String,
    #[serde(rename = "kind")]
    name: String,
    action: Action,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Action {
    New,
    Created,
    Exists,
}

impl ImportArgs {
    pub(super) async fn run(mut self) -> Result<(), Failure> {
        let names_stage = self.file.stage.is_some();
        if !self.stops.is_empty() {
            self.file.stage.get_or_insert_with(|| NO_STAGE.to_owned());
            self.file.file_order = true;
        }
        let bytes = self.file.bytes()?;
        let (venue, client) = (self.file.parse(&bytes).map_err(|reason| self.file.wrong(reason))?, self.endpoints.admin_client()?);
        if self.apply {
            self.file.refuse_guess(&venue)?;
        }
        let existing = sku::all(&client).await?;
        let of_sale = existing.iter().filter(|sku| sku.sale.as_ref() == Some(&self.sale));
        let stored: Vec<&str> = of_sale.filter_map(|sku| Some(sku.seating.as_ref()?.plan.as_str())).collect();
        let venue = self.file.as_imported(&bytes, &venue, &stored).unwrap_or(venue);
        let target = Target::find(&self.sale, &existing).map_err(Failure::failed)?;
        let mut report = self.report(&venue, &target, &existing).map_err(|reason| self.file.wrong(reason))?;
        if !self.separate_seats {
            self.refuse_sold_seats(&client, &venue, &report, &existing).await?;
        }
        let warnings = warnings(&client, &venue, &report).await?;
        report.notes.extend(warnings.iter().map(|warning| format!("Warning: {warning}")));
        let imported: Vec<&String> = report.skus.iter().map(|entry| &entry.sku).collect();
        let only_adds_kinds = !names_stage && report.count(Action::New) > 0 && report.new_seats(&venue).next().is_none();
        match sale_picture::wanted(&venue, target.sale, &existing, &imported) {
            _ if only_adds_kinds && target.sale.picture.is_some() => {}
            Ok(picture) => report.picture = picture.map(|picture| picture.id.as_str()),
            Err(reason) => report.notes.push(reason.to_string()),
        }
        let replaced = target.sale.picture.as_ref().filter(|_| report.picture.is_some());
        report
            .notes
            .extend(replaced.map(|id| format!("This replaces the sale's picture. The old one stays until `holdfast plan remove {id}`.")));
        let outcome = if self.apply { self.carry_out(&client, &venue, &mut report).await } else { Ok(()) };
        if self.endpoints.json { output::json(&report) } else { output::lines(&report.shown(&venue, !self.apply)) }.and(outcome)
    }

    fn report<'a>(&self, venue: &'a Venue, target: &Target<'_>, existing: &[SkuInfo]) -> Result<Report<'a>, ImportError> {
        if let Some(sale) = target.seated() {
            return Err(ImportError::SaleHasPlan { sale: sale.sku.clone(), parent: sale.sale.clone() });
        }
        if !self.kinds.is_empty() && !target.may_have_sales() {
            return Err(ImportError::TooDeep { sale: self.sale.clone() });
        }
        let stops = seats::all(&self.stops);
        check_stops(&stops)?;
        let skus = venue.categories.iter().map(|category| self.entry(category, &stops, existing));
        let mut report = Report { skus: skus.collect::<Result<_, _>>()?, picture: None, notes: venue.notes.clone() };
        let mut names = HashSet::new();
        if let Some((twice, _)) = report.all().find(|(sku, _)| !names.insert(*sku)) {
            return Err(ImportError::SameName { twice: twice.clone() });
        }
        if let Some(reason) = target.lack_of_room(report.count(Action::New)) {
            return Err(ImportError::NoRoom { reason });
        }
        if report.count(Action::New) > 0 {
            let order = "The file shows no stage, so the best seats are in the middle, near its first row. To choose, add --focus X,Y.";
            report.notes.extend(venue.guesses_stage.then(|| order.to_owned()));
            report.notes.push(target.hours());
        }
        Ok(report)
    }

    fn entry<'a>(&self, category: &'a Category, stops: &[String], existing: &[SkuInfo]) -> Result<Entry<'a>, ImportError> {
        let name = cells::name(&format!("{}-{}", self.sale, category.name))?;
        if category.checked.word_count() * stops.len().saturating_sub(1) > MAX_MAP_WORDS {
            return Err(ImportError::TooManySeats { category: category.name.clone(), stops: stops.len() });
        }
        let is_same = |sku: &SkuInfo| {
            sku.sale.as_ref() == Some(&self.sale) && sku.seating.as_ref().is_some_and(|its| its.plan == category.id && its.stops == stops)
        };
        let action = match existing.iter().find(|sku| sku.sku == name) {
            None => Action::New,
            Some(sku) if is_same(sku) && sku.kind == SkuKind::Goods && !self.kinds.is_empty() => {
                return Err(ImportError::WithoutKinds { name });
            }
            Some(sku) if is_same(sku) => Action::Exists,
            Some(sku) => {
                let is_unsold = sku.held + sku.confirmed == 0 && sku.sale.as_ref() == Some(&self.sale);
                return Err(ImportError::OtherSeats { name, sale: self.sale.clone(), is_unsold, has_kinds: sku.kind == SkuKind::Sale });
            }
        };
        let kinds = seats::all(&self.kinds).into_iter().map(|kind| Kind::of(&name, kind, existing)).collect::<Result<_, _>>()?;
        let is_waiting = |sku: &SkuInfo| sku.sku == name && sku.opens_at == Some(blocked::UNFINISHED);
        let is_unfinished = !category.blocked.is_empty() && (action == Action::New || existing.iter().any(is_waiting));
        Ok(Entry { sku: name, category: &category.name, plan: &category.id, seats: category.seats, action, is_unfinished, kinds })
    }

    /// Refuses seats that another SKU of the sale already has, as happens if a category was renamed since an earlier import.
    async fn refuse_sold_seats(&self, client: &Client, venue: &Venue, report: &Report<'_>, existing: &[SkuInfo]) -> Result<(), Failure> {
        let names: HashSet<String> = report.new_seats(venue).flat_map(|(_, seats)| seats).collect();
        for other in existing.iter().filter(|sku| !names.is_empty() && sku.sale.as_ref() == Some(&self.sale)) {
            let Some(seating) = &other.seating else { continue };
            let plan = client.plan(&seating.plan).await?;
            if let Some(seat) = plan.seat_names().find(|seat| names.contains(seat)) {
                let picture = format!(
                    "For a picture alone, run `holdfast sale set {} --picture $(holdfast plan add FILE --picture)`",
                    word(&self.sale)
                );
                let way_out = format!("{}. Only another date gets a sale of its own. {picture}", way_to_add_seats(&self.sale));
                return Err(self.file.wrong(format!("{} in the sale {} sells the seat {seat} already. {way_out}", other.sku, self.sale)));
            }
        }
        Ok(())
    }

    /// Applies the import. Stores all plans first, so that no SKU is created if the cluster has no room for the plans.
    async fn carry_out(&self, client: &Client, venue: &Venue, report: &mut Report<'_>) -> Result<(), Failure> {
        let broken_off = |sku: &str, failure: Failure| {
            Failure::Failed(format!(
                "{sku}: {}. Repeat the command to continue: it does nothing twice",
                failure.detail().trim_end_matches('.')
            ))
        };
        for (category, entry) in venue.categories.iter().zip(&report.skus).filter(|(_, entry)| entry.action == Action::New) {
            client.add_plan(&category.plan).await.map_err(|error| broken_off(&entry.sku, error.into()))?;
        }
        let create = async |sku: NewSku| {
            sku::add_missing(client, &sku).await.map_err(|error| match &error {
                ClientError::Refused(problem) if problem.rule.as_deref() == Some("same-seats") => Failure::from(error),
                _ => broken_off(&sku.sku, error.into()),
            })
        };
        for (category, entry) in venue.categories.iter().zip(&mut report.skus) {
            let mut sku = self.sku_of_category(entry);
            let hours = [sku.opens_at, sku.closes_at];
            if entry.is_unfinished {
                (sku.opens_at, sku.closes_at) = (Some(blocked::UNFINISHED), None);
            }
            if entry.action == Action::New {
                create(sku).await?;
                entry.action = Action::Created;
            }
            if entry.is_unfinished {
                blocked::finish(client, &entry.sku, category, hours).await.map_err(|error| broken_off(&entry.sku, error.into()))?;
            }
            for kind in entry.kinds.iter_mut().filter(|kind| kind.action == Action::New) {
                let title = format!("{}, {}", entry.category, kind.name);
                let mut sku = self.terms.of(kind.sku.clone(), None, Some(title), Some(entry.sku.clone()));
                // Ticket kinds get no limit or hours of their own: those of the category apply to all of them.
                (sku.per_buyer_limit, sku.opens_at, sku.closes_at) = (None, None, None);
                create(sku).await?;
                kind.action = Action::Created;
            }
        }
        if let Some(picture) = venue.picture.as_ref().filter(|_| report.picture.is_some())
            && let Err(failure) = sale_picture::set(client, &self.sale, picture).await
        {
            report.picture = None;
            report.notes.push(format!(
                "Warning: {} has no new picture: {}. Repeat the command.",
                self.sale,
                failure.detail().trim_end_matches('.')
            ));
        }
        Ok(())
    }

    fn sku_of_category(&self, entry: &Entry<'_>) -> NewSku {
        let mut sku = self.terms.of(entry.sku.clone(), None, Some(entry.category.to_owned()), Some(self.sale.clone()));
        (sku.plan, sku.stops) = (Some(entry.plan.to_owned()), seats::all(&self.stops));
        sku.separate_seats = self.separate_seats;
        if !entry.kinds.is_empty() {
            (sku.kind, sku.hold_ttl_ms, sku.max_hold_ttl_ms, sku.late_confirm) = (SkuKind::Sale, None, None, None);
        }
        sku
    }
}

/// Warns of existing SKUs that sell seats which the file marks as sold.
async fn warnings(client: &Client, venue: &Venue, report: &Report<'_>) -> Result<Vec<String>, Failure> {
    let mut warnings = Vec::new();
    let marked = venue.categories.iter().zip(&report.skus).filter(|(category, entry)| !category.blocked.is_empty() && !entry.is_unfinished);
    for (category, entry) in marked {
        if let free @ [first, ..] = &blocked::still_free(client, &entry.sku, category).await?[..] {
            let (sku, seats) = (word(&entry.sku), counted(free.len() as u64, "seat"));
            let way_out = format!("Import their orders, or run `holdfast sku block {sku}`");
            warnings.push(format!("{sku} exists, and sells {seats} that the file marks as sold or kept back, such as {first}. {way_out}."));
        }
    }
    Ok(warnings)
}

fn check_stops(stops: &[String]) -> Result<(), ImportError> {
    if stops.len() == 1 || stops.len() > MAX_LEGS + 1 {
        return Err(ImportError::StopCount);
    }
    for (number, stop) in stops.iter().enumerate() {
        names::name("stop", stop)?;
        if stops[..number].contains(stop) {
            return Err(ImportError::StopTwice { stop: stop.clone() });
        }
    }
    Ok(())
}

impl Kind {
    fn of(category: &str, name: String, existing: &[SkuInfo]) -> Result<Self, ImportError> {
        let sku = cells::name(&format!("{category}-{}", names::name("kind", &name)?))?;
        let is_twin = |other: &&SkuInfo| other.sale.as_deref() == Some(category) && other.sku.eq_ignore_ascii_case(&sku);
        let action = match existing.iter().find(|other| other.sku == sku).or_else(|| existing.iter().find(is_twin)) {
            None => Action::New,
            Some(other) if other.sku != sku => return Err(ImportError::KindSpelling { existing: other.sku.clone(), name }),
            Some(other) if other.kind == SkuKind::Goods && other.sale.as_deref() == Some(category) => Action::Exists,
            Some(_) => return Err(ImportError::NoKind { sku, category: category.to_owned() }),
        };
        Ok(Self { sku, name, action })
    }
}

impl Action {
    fn word(self) -> String {
        match self {
            Self::New => "new",
            Self::Created => "created",
            Self::Exists => "exists",
        }
        .to_owned()
    }
}

impl Report<'_> {
    /// The SKU name and the action of each category and ticket kind.
    fn all(&self) -> impl Iterator<Item = (&String, Action)> {
        self.skus
            .iter()
            .flat_map(|entry| [(&entry.sku, entry.action)].into_iter().chain(entry.kinds.iter().map(|kind| (&kind.sku, kind.action))))
    }

    /// Each new SKU, with the full names of its seats.
    fn new_seats(&self, venue: &Venue) -> impl Iterator<Item = (String, Vec<String>)> {
        let new = venue.categories.iter().zip(&self.skus).filter(|(_, entry)| entry.action == Action::New);
        new.map(|(category, entry)| {
            (entry.sku.clone(), category.plan.rows.iter().flat_map(|row| row.seats.iter().map(|seat| row.full_name(seat))).collect())
        })
    }

    fn count(&self, action: Action) -> u64 {
        self.all().filter(|(_, its)| *its == action).count() as u64
    }

    fn shown(&self, venue: &Venue, is_preview: bool) -> Vec<String> {
        let row = |(category, entry): (&Category, &Entry<'_>)| {
            let best = &category.plan.rows[..1];
            let own = [entry.sku.clone(), entry.seats.to_string(), format!("{}: {}", best[0].name, seats::ends(best)), entry.action.word()];
            let kinds = entry.kinds.iter().map(|kind| [kind.sku.clone(), "-".into(), "-".into(), kind.action.word()]);
            [own].into_iter().chain(kinds).collect::<Vec<_>>()
        };
        let rows: Vec<_> = venue.categories.iter().zip(&self.skus).flat_map(row).collect();
        let summary = match (self.count(Action::New), self.count(Action::Created)) {
            (0, 0) if self.picture.is_some() && is_preview => {
                "All SKUs exist, and the sale would get a new picture. Nothing was changed: repeat with --apply.".to_owned()
            }
            (0, 0) if self.picture.is_some() => "All SKUs exist. The sale has a new picture.".to_owned(),
            (0, 0) => "All SKUs exist. Their settings stay as they are.".to_owned(),
            (new @ 1.., _) if is_preview => format!("{} to create. Nothing was changed: repeat with --apply.", counted(new, "SKU")),
            (_, created) => format!("{} created.", counted(created, "SKU")),
        };
        [output::table_lines(["SKU", "SEATS", "BEST ROW", "ACTION"], &rows), self.notes.clone(), vec![summary]].concat()
    }
}
