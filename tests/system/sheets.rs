//! Stock comes from a spreadsheet, and orders go to one.

use std::collections::BTreeSet;

use anyhow::Result;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{Said, ask};
use holdfast_tests::operator::{self, Audit};
use holdfast_tests::sale::{Sale, SalePlan};

async fn import(cluster: &Cluster, sheet: &str, options: &[&str]) -> Result<Said> {
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, sheet)?;
    let path = file.path().to_string_lossy();
    ask(cluster, 1, &[&["sku", "import", &*path, "--json"], options].concat()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_changes_stock_only_when_asked_and_only_once() -> Result<()> {
    const UPDATE: &[&str] = &["--apply", "--update"];
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let stock = async || Audit::of(cluster.admin(1), "tee").await.ok().map(|audit| audit.stock);

    assert_eq!(import(&cluster, "sku,stock\ntee,10", &[]).await?.json()?["entries"][0]["action"], "new");
    assert_eq!(import(&cluster, "sku,stock\ntee,10\ncap,1.200", &["--apply"]).await?.code, Some(1));
    assert_eq!(stock().await, None);

    // The keys of a removed SKU must not stand in the way of the next one with its name.
    for sheet in ["sku,stock\ntee,10", "sku,stock\ntee,20"] {
        import(&cluster, sheet, UPDATE).await?.json()?;
    }
    assert_eq!(ask(&cluster, 1, &["sku", "remove", "tee"]).await?.code, Some(0));
    import(&cluster, "sku,stock\ntee,10", &["--apply", "--per-buyer-limit", "4"]).await?.json()?;
    assert_eq!(ask(&cluster, 1, &["sku", "show", "tee", "--json"]).await?.json()?["per_buyer_limit"], 4);
    ask(&cluster, 1, &["buy", "tee:4", "--buyer", "ann", "--confirm", "--json"]).await?.json()?;

    assert_eq!(import(&cluster, "sku,stock\ntee,20", &["--apply"]).await?.json()?["entries"][0]["action"], "exists");
    assert!(import(&cluster, "sku,stock\ntee,3", UPDATE).await?.stdout.contains("4 are held or sold"));
    assert_eq!(import(&cluster, "SKU,Stock,Backorders allowed?\ntee,6,0", UPDATE).await?.code, Some(2));
    assert!(import(&cluster, "sku,stock\ntee,+200", UPDATE).await?.stdout.contains("write the total"));
    assert_eq!(stock().await, Some(10));

    let file = cluster.dir().join("stock.csv").display().to_string();
    std::fs::write(&file, "sku,stock\ntee,20\nTEE,5")?;
    let said = ask(&cluster, 1, &["sku", "import", &file, "--per-buyer-limit", "2"]).await?.stdout;
    for remark in ["a second SKU", "on sale at once", "add --update", "not applied to 1 existing SKU"] {
        assert!(said.contains(remark), "{said}");
    }

    for wanted in [10, 20, 10, 20] {
        let sheet = format!("sku,stock\ntee,{wanted}");
        let (one, other) = tokio::try_join!(import(&cluster, &sheet, UPDATE), import(&cluster, &sheet, UPDATE))?;
        one.json().and(other.json())?;
        assert_eq!(stock().await, Some(wanted));
    }
    for wanted in [[100, 110], [200, 210], [300, 310]] {
        let [one, other] = wanted.map(|stock| format!("sku,stock\ntee,{stock}"));
        tokio::try_join!(import(&cluster, &one, UPDATE), import(&cluster, &other, UPDATE))?;
        let found = stock().await;
        assert!(wanted.map(Some).contains(&found), "two files were added up: {found:?}");
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_has_every_line_of_every_page_and_no_formula() -> Result<()> {
    const ORDERS: usize = 1_100;
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "tee", 5_000).await?;
    operator::create_sku(cluster.admin(1), "cap", 5).await?;
    let sold = Sale::begin(cluster.apis(), SalePlan::new("tee", ORDERS).at_once(64)).finish().await?.ids();
    ask(&cluster, 1, &["buy", "tee:2", "cap", "--buyer", "=1+1", "--reference", "@\"ü\"", "--json"]).await?.json()?;

    let file = cluster.dir().join("orders.csv").display().to_string();
    assert_eq!(ask(&cluster, 1, &["order", "export", "--out", &file]).await?.code, Some(0));
    // An export that fails leaves the earlier one alone.
    assert_eq!(ask(&cluster, 1, &["order", "export", "--out", &file, "--buyer", "no name"]).await?.code, Some(1));
    let text = std::fs::read_to_string(&file)?;
    let rows: Vec<&str> = text.lines().collect();
    assert_eq!(rows.len(), 1 + 2 + ORDERS);
    assert!(rows[0].starts_with("\u{feff}\"order\",\"status\""), "{}", rows[0]);
    assert!(rows[1].contains(r#","confirmed","'=1+1","'@""ü""","tee","2","#), "{}", rows[1]);
    let exported: BTreeSet<&str> = rows[3..].iter().filter_map(|row| row.split('"').nth(1)).collect();
    assert_eq!(exported, sold.iter().map(String::as_str).collect());
    assert_eq!(ask(&cluster, 1, &["order", "export", "--sku", "cap", "--json"]).await?.json()?["buyer"], "=1+1");

    let again = ["order", "export", "--sku", "cap", "--json", "--out", &file];
    for earlier in ["CSV", "JSON"] {
        assert_eq!(ask(&cluster, 1, &again).await?.code, Some(0), "an export as {earlier} is replaced");
    }
    std::fs::write(&file, "sku,stock")?;
    assert_eq!(ask(&cluster, 1, &again).await?.code, Some(1));
    assert_eq!(std::fs::read_to_string(&file)?, "sku,stock");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_of_a_period_is_a_workbook_that_keeps_its_texts() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "00417", 50).await?;
    let buy = async |units: &str| ask(&cluster, 1, &["buy", units, "--buyer", "ann", "--json"]).await?.json();
    let (_, second, third) = (buy("00417:1").await?, buy("00417:2").await?, buy("00417:3").await?);
    let [since, until] = [&second, &third].map(|order| order["created_at"].as_str().unwrap_or_default());

    let file = cluster.dir().join("orders.xlsx").display().to_string();
    let said = ask(&cluster, 1, &["order", "export", "--out", &file, "--since", since, "--until", until]).await?;
    assert!(said.stdout.starts_with("1 order written"), "{said:?}");
    let read = ask(&cluster, 1, &["sku", "import", &file, "--source", "own", "--json"]).await?.json()?;
    assert_eq!((read["entries"][0]["sku"].as_str(), read["entries"][0]["stock"].as_u64()), (Some("00417"), Some(2)));
    cluster.end().await
}
