//! The console's endpoints for files: previews of uploads, and CSV exports. Both share their code with the command line.

mod export;
mod payments;
mod preview;

use holdfast_api::{
    ExportPage, ItemsPreview, OrderExportQuery, PaymentExportQuery, PlaceExportQuery, PlanPreview, ProblemType as P, RefundExportQuery,
    RefundRecordExportQuery, ReportExportQuery, StockExportQuery, Upload,
};

use crate::gate::endpoints;
use crate::spec::Permission::{Manage, ReadSales};
use crate::spec::{json, query, takes};

endpoints! {
    /// Reads a spreadsheet or a plain list of items, and shows what it says. It changes nothing.
    PREVIEW_ITEMS = "previewItems" POST ITEMS_PREVIEW => preview::items { may: Manage, body: takes::<Upload>(), answer: json::<ItemsPreview>() }
    /// Reads a file of seats, and returns the plan of each category and their picture. It changes nothing.
    PREVIEW_PLAN = "previewPlan" POST PLAN_PREVIEW => preview::plan { may: Manage, body: takes::<Upload>(), answer: json::<PlanPreview>() }
    /// Exports orders as CSV, newest first, a page at a time.
    EXPORT_ORDERS = "exportOrders" GET ORDERS_EXPORT => export::orders {
        may: ReadSales, query: query::<OrderExportQuery>(), answer: json::<ExportPage>(),
        problems: &[P::UnknownSku, P::NoLeader, P::Overloaded, P::Draining],
    }
    /// Exports the stock of goods as CSV, a page at a time.
    EXPORT_STOCK = "exportStock" GET STOCK_EXPORT => export::stock {
        may: ReadSales, query: query::<StockExportQuery>(), answer: json::<ExportPage>(), problems: &[P::UnknownSku],
    }
    /// Exports the report of a sale as CSV. The pages are empty until it is ready.
    EXPORT_REPORT = "exportReport" GET REPORT_EXPORT => export::report {
        may: ReadSales, query: query::<ReportExportQuery>(), answer: json::<ExportPage>(),
        problems: &[P::UnknownSku, P::Stale, P::Overloaded, P::Draining],
    }
    /// Exports the records of refunds as CSV, a page at a time.
    EXPORT_REFUND_RECORDS = "exportRefundRecords" GET REFUND_RECORDS_EXPORT => export::refund_records {
        may: ReadSales, query: query::<RefundRecordExportQuery>(), answer: json::<ExportPage>(),
        problems: &[P::UnknownSku, P::NoLeader, P::Stale, P::Overloaded, P::Draining],
    }
    /// Exports payments and refunds as CSV, oldest first, a page at a time. A page may be empty although a next one exists.
    EXPORT_PAYMENTS = "exportPayments" GET PAYMENTS_EXPORT => export::payments {
        may: ReadSales, query: query::<PaymentExportQuery>(), answer: json::<ExportPage>(),
        problems: &[P::NoLeader, P::Stale, P::Overloaded, P::Draining],
    }
    /// Exports the refunds of a SKU or a sale as CSV, a page at a time.
    EXPORT_REFUNDS = "exportRefunds" GET REFUNDS_EXPORT => export::refunds {
        may: ReadSales, query: query::<RefundExportQuery>(), answer: json::<ExportPage>(),
        problems: &[P::UnknownSku, P::NoLeader, P::Stale, P::Overloaded, P::Draining],
    }
    /// Exports the places of a queue as CSV, a page at a time.
    EXPORT_PLACES = "exportPlaces" GET PLACES_EXPORT => export::places {
        may: ReadSales, query: query::<PlaceExportQuery>(), answer: json::<ExportPage>(),
        problems: &[P::UnknownSku, P::NoLine, P::NoLeader, P::Overloaded, P::Draining],
    }
}
