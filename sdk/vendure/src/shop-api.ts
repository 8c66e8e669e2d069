// What the plugin adds to Vendure's Shop API for lines and draws.

import { Inject } from "@nestjs/common";
import {
  Allow,
  Ctx,
  CustomerService,
  ForbiddenError,
  type ID,
  IllegalOperationError,
  Permission,
  ProductVariantService,
  type RequestContext,
  UserInputError,
} from "@vendure/core";
import { parse } from "graphql";
import { Holdfast, type LinePlace, RefusedError } from "holdfast-sdk";
import { Args, Mutation, Query, Resolver } from "./decorators.js";
import { MAX_CHOICES } from "./limits.js";
import { orderTypes } from "./order-api.js";
import { buyerOf, reasonOf, soon } from "./request.js";
import { Stock, skuOf, UNAVAILABLE } from "./stock.js";

export const schema = parse(`
  "A customer's place in a queue or a raffle."
  type HoldfastPlace {
    "waiting, served, left or over_limit"
    status: String!
    "With ticket and receipt the customer can check the raffle."
    ticket: Int!
    receipt: String!
    "The turn, from 0. Null before the draw."
    rank: Int
    "True if only cancellations or new stock can help."
    final: Boolean!
    quantity: Int!
    "The variant that is held for the customer, if it is among those of the request."
    offeredVariantId: ID
    offerExpiresAt: DateTime
  }
  extend type Query {
    holdfastPlace(productVariantIds: [ID!]!): HoldfastPlace
  }
  extend type Mutation {
    "Joins with one variant, or with up to four of one sale, best first. It can be repeated."
    joinHoldfastLine(productVariantIds: [ID!]!, quantity: Int! = 1): HoldfastPlace!
  }
  ${orderTypes}
`);

interface Wish {
  buyer: string;
  /** The SKU or the sale that has the line. */
  line: string;
  isSale: boolean;
  choices: { id: ID; sku: string }[];
}

@Resolver()
export class ShopResolver {
  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(Stock) private readonly stock: Stock,
    @Inject(CustomerService) private readonly customers: CustomerService,
    @Inject(ProductVariantService) private readonly variants: ProductVariantService,
  ) {}

  @Mutation()
  @Allow(Permission.Authenticated)
  async joinHoldfastLine(@Ctx() ctx: RequestContext, @Args() args: { productVariantIds: ID[]; quantity: number }) {
    if (args.quantity < 1) throw new UserInputError("The quantity must be at least 1.");
    const wish = await this.#wish(ctx, args.productVariantIds);
    const body = { buyer: wish.buyer, quantity: args.quantity, ...(wish.isSale && { choices: wish.choices.map(({ sku }) => sku) }) };
    return view(await this.holdfast.lines.join(wish.line, body, { signal: soon() }).catch(refuse), wish);
  }

  @Query()
  @Allow(Permission.Authenticated)
  async holdfastPlace(@Ctx() ctx: RequestContext, @Args() args: { productVariantIds: ID[] }) {
    const wish = await this.#wish(ctx, args.productVariantIds);
    const signal = soon();
    const found = await this.holdfast.places.find(wish.line, wish.buyer, { signal }).catch(refuse);
    // A list leaves out the offer.
    return found && view(await this.holdfast.places.get(found.id, { signal }).catch(refuse), wish);
  }

  async #wish(ctx: RequestContext, ids: ID[]): Promise<Wish> {
    const customer = ctx.activeUserId && (await this.customers.findOneByUserId(ctx, ctx.activeUserId));
    if (!customer) throw new ForbiddenError();
    const choices: Wish["choices"] = [];
    for (const id of ids.slice(0, MAX_CHOICES)) {
      const variant = await this.variants.findOne(ctx, id);
      const sku = variant?.enabled ? skuOf(variant) : undefined;
      if (sku !== undefined) choices.push({ id, sku });
    }
    const [first] = choices;
    if (!first || choices.length < ids.length) throw new UserInputError(`Name 1 to ${MAX_CHOICES} variants that Holdfast sells.`);
    const units = await this.stock.of(first.sku);
    if (!units) throw new IllegalOperationError(UNAVAILABLE);
    if (!units.top_sale && choices.length > 1) throw new UserInputError("Only the variants of a sale share a line.");
    return { buyer: buyerOf(customer.id), line: units.top_sale ?? first.sku, isSale: !!units.top_sale, choices };
  }
}

function view({ status, ticket, receipt, rank, final, quantity, order }: LinePlace, wish: Wish) {
  const offer = order?.status === "held" ? order : undefined;
  const offeredVariantId = wish.choices.find(({ sku }) => sku === offer?.lines[0]?.sku)?.id;
  return { status, ticket, receipt, rank, final: final ?? false, quantity, offeredVariantId, offerExpiresAt: offer?.expires_at };
}

function refuse(error: unknown): never {
  // Such as a larger quantity than the line allows.
  if (error instanceof RefusedError && error.code === "malformed") throw new UserInputError(error.problem.detail ?? error.message);
  throw new IllegalOperationError(reasonOf(error, "A line"));
}
