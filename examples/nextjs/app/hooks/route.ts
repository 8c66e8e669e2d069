import { verifyWebhook, WebhookError } from "holdfast-sdk";
import { payments } from "../../lib/money";
import * as database from "../../lib/stand-ins/database";

export async function POST(request: Request): Promise<Response> {
  try {
    const { id, event } = await verifyWebhook(await request.text(), request.headers, process.env.WEBHOOK_SECRET ?? "");
    await payments().handle(event);
    if (event.type === "order-confirmed") await database.insert("shipments", event.order.id, event.order);
    // Refunded units must not ship. An exchange cancels the old order too.
    if (event.type === "order-cancelled") await database.insert("stops", id, { order: event.order.id, lines: event.order.lines });
    if (event.type === "order-reduced" && event.order.status === "confirmed") {
      await database.insert("stops", id, { order: event.order.id, lines: event.returned });
    }
    return new Response(null, { status: 204 });
  } catch (error) {
    if (error instanceof WebhookError) return new Response(null, { status: 401 });
    throw error;
  }
}
