// Reads requests from devices, which seldom let their owner choose the format or the content type.
import { MAX_PAYLOAD_BYTES, type PayloadFields, parsePayload } from "@pi-controller/schema/payload";
import type { RawRequest } from "./route.ts";

type Request = Pick<RawRequest, "readBytes" | "resolveNames" | "target">;

/**
 * Reads the fields of a request's query and body into the entries of `field`. A JSON body may have that field already.
 *
 * @param siblings the fields that such a body may have besides
 * @throws as `RawRequest.readBytes`
 */
export async function readLooseBody(
  request: Request,
  field: string,
  siblings: readonly string[] = [],
): Promise<{ readonly entries: PayloadFields; readonly others: PayloadFields }> {
  const bytes = await request.readBytes(MAX_PAYLOAD_BYTES, () => undefined);
  const body = Object.entries(parsePayload(new TextDecoder().decode(bytes)));
  const prefix = `${field}.`;
  const wrapped = body.flatMap(([name, value]) =>
    name.startsWith(prefix) ? [[name.slice(prefix.length), value] as const] : [],
  );
  if (wrapped.length > 0) {
    const others = Object.fromEntries(body.filter(([name]) => siblings.includes(name)));
    request.resolveNames?.(others);
    return { entries: Object.fromEntries(wrapped), others };
  }
  // The first Shelly sensors add a question mark even to a URL that has one, and some weather stations add none.
  const query = parsePayload(request.target.split(/[?&]/).slice(1).join("&"));
  return { entries: { ...query, ...Object.fromEntries(body) }, others: {} };
}
