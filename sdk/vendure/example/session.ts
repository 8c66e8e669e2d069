// A session at one of Vendure's GraphQL APIs, with the calls of a checkout.

const ORDER = "... on Order { id code state holdfastExpiresAt }";

/** An order, or why there is none. */
export interface Result {
  id: string;
  code: string;
  state?: string;
  holdfastExpiresAt?: string | null;
  reason?: string;
}

export class Session {
  #token = "";

  constructor(readonly url: string) {}

  /** The value of the request's only field. */
  async ask<T = Result>(query: string, variables = {}): Promise<T> {
    const headers = { "content-type": "application/json", ...(this.#token && { authorization: `Bearer ${this.#token}` }) };
    const response = await fetch(this.url, { method: "POST", headers, body: JSON.stringify({ query, variables }) });
    this.#token = response.headers.get("vendure-auth-token") ?? this.#token;
    const { data, errors } = (await response.json()) as { data: Record<string, T>; errors?: { message: string }[] };
    if (errors) throw new Error(errors[0]?.message);
    return Object.values(data)[0] as T;
  }

  /** Fills a guest's cart with units by variant id. */
  async fill(name: string, units: Record<number, number>): Promise<void> {
    for (const [id, quantity] of Object.entries(units))
      await this.ask(`mutation { addItemToOrder(productVariantId: ${id}, quantity: ${quantity}) { __typename } }`);
    const input = { emailAddress: `${name}@example.org`, firstName: name, lastName: name };
    await this.ask("mutation ($input: CreateCustomerInput!) { setCustomerForOrder(input: $input) { __typename } }", { input });
    await this.ask("mutation { setOrderShippingMethod(shippingMethodId: 1) { __typename } }");
  }

  checkOut(): Promise<Result> {
    const refusal = "... on OrderStateTransitionError { reason: transitionError }";
    return this.ask(`mutation { transitionOrderToState(state: "ArrangingPayment") { ${ORDER} ${refusal} } }`);
  }

  pay(method: string, metadata = {}): Promise<Result> {
    const refusal = "... on IneligiblePaymentMethodError { reason: eligibilityCheckerMessage }";
    const query = `mutation ($input: PaymentInput!) { addPaymentToOrder(input: $input) { ${ORDER} ${refusal} } }`;
    return this.ask(query, { input: { method, metadata } });
  }
}
