// A small Vendure shop, for the example and the tests. Its payment provider is a stand-in: no money moves.

import type { INestApplication } from "@nestjs/common";
import { GlobalFlag } from "@vendure/common/lib/generated-types";
import {
  bootstrap,
  DefaultLogger,
  LanguageCode,
  LogLevel,
  PaymentMethodHandler,
  PaymentMethodService,
  Populator,
  ProductService,
  ProductVariantService,
  RequestContextService,
  type VendureConfig,
} from "@vendure/core";

const languageCode = LanguageCode.en;

/** A payment's `metadata` can choose its `state`, and that of its `refund`. */
const provider = new PaymentMethodHandler({
  code: "stand-in",
  description: [{ languageCode, value: "Accepts every payment" }],
  args: {},
  createPayment: (_ctx, _order, amount, _args, metadata) => ({ amount, state: metadata.state ?? "Settled", metadata }),
  settlePayment: () => ({ success: true }),
  cancelPayment: () => ({ success: true }),
  createRefund: (_ctx, _input, _amount, _order, payment) => ({ state: payment.metadata.refund ?? "Settled" }),
});

export interface Store extends Pick<VendureConfig, "plugins" | "dbConnectionOptions"> {
  port: number;
  /** Of the administrator `superadmin`. */
  password: string;
  /** The names of the products. Each has one variant, with ids from 1. All but `socks` are Holdfast's SKUs. */
  products: string[];
}

/** For the server and its worker. */
export function configOf({ port, password, plugins, dbConnectionOptions }: Store): VendureConfig {
  process.env.VENDURE_DISABLE_TELEMETRY = "true";
  return {
    plugins,
    dbConnectionOptions,
    apiOptions: { hostname: "127.0.0.1", port, cors: false, csrfPrevention: true },
    authOptions: { tokenMethod: "bearer", requireVerification: false, superadminCredentials: { identifier: "superadmin", password } },
    paymentOptions: { paymentMethodHandlers: [provider] },
    logger: new DefaultLogger({ level: LogLevel.Warn }),
  };
}

/** Starts Vendure, and fills its database if that is empty. */
export async function open(store: Store): Promise<INestApplication> {
  const app = await bootstrap(configOf(store));
  await fill(app, store.products);
  return app;
}

async function fill(app: INestApplication, products: string[]): Promise<void> {
  const context = () => app.get(RequestContextService).create({ apiType: "admin" });
  if ((await app.get(ProductService).findAll(await context())).totalItems > 0) return;
  await app
    .get(Populator)
    .populateInitialData({
      defaultLanguage: languageCode,
      defaultZone: "Europe",
      countries: [{ code: "DE", name: "Germany", zone: "Europe" }],
      taxRates: [{ name: "Standard", percentage: 19 }],
      shippingMethods: [{ name: "Parcel", price: 500 }],
      paymentMethods: [],
      collections: [],
    });
  const ctx = await context();
  // `card` charges inside Vendure, so it checks the hold first. With `hosted` the provider has charged already.
  for (const code of ["card", "hosted"]) {
    const checker = code === "card" ? { code: "holdfast-hold", arguments: [] } : undefined;
    const handler = { code: provider.code, arguments: [] };
    await app
      .get(PaymentMethodService)
      .create(ctx, { code, enabled: true, handler, checker, translations: [{ languageCode, name: code }] });
  }
  for (const name of products) {
    const product = await app.get(ProductService).create(ctx, { translations: [{ languageCode, name, slug: name, description: "" }] });
    const stock = name === "socks" ? { stockOnHand: 1000 } : { trackInventory: GlobalFlag.FALSE, customFields: { holdfastSku: name } };
    const variant = { productId: product.id, sku: name, price: 10_000, translations: [{ languageCode, name }], ...stock };
    await app.get(ProductVariantService).create(ctx, [variant]);
  }
}
