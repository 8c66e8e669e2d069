import { verifyWebhook, WebhookError } from "holdfast-sdk";
import { payments } from "../../lib/money";
import * as database from "../../lib/stand-ins/database";

export async function POST(request: Request): Promise<Response> {
  try {
    const { event } = await verifyWebhook(await request.text(), request.headers, process.env.WEBHOOK_SECRET ?? "");
    await payments().handle(event);
    if (event.type === "order-confirmed") await database.insert("shipments", event.order.id, event.order);
    return new Response(null, { status: 204 });
  } catch (error) {
    if (error instanceof WebhookError) return new Response(null, { status: 401 });
    throw error;
  }
}
