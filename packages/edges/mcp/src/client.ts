import { randomUUID } from "node:crypto";
import { CLIENT_CAPABILITIES_META_KEY, CLIENT_INFO_META_KEY } from "@modelcontextprotocol/server";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";

const MAX_NAME_LENGTH = 64;

const nameSchema = z.string().transform((text) => text.slice(0, MAX_NAME_LENGTH));
const infoSchema = z.object({ name: nameSchema, version: nameSchema });
const capabilitiesSchema = z.object({ elicitation: z.record(z.string(), z.unknown()).optional() });
const clientSchema = infoSchema.extend({ canAskUser: z.boolean() });

/** A client's description of itself. It is not verified. */
export type Client = z.output<typeof clientSchema>;

const envelopeSchema = z.object({
  params: z.object({
    _meta: z.object({
      [CLIENT_INFO_META_KEY]: infoSchema.default({ name: "unnamed", version: "" }),
      [CLIENT_CAPABILITIES_META_KEY]: capabilitiesSchema,
    }),
  }),
});

const initializeSchema = z.object({
  method: z.literal("initialize"),
  params: z.object({ clientInfo: infoSchema, capabilities: capabilitiesSchema }),
});

function clientOf(
  info: z.output<typeof infoSchema>,
  { elicitation }: z.output<typeof capabilitiesSchema>,
): Client {
  // A capability that names no mode stands for forms.
  const canAskUser = elicitation !== undefined && ("form" in elicitation || !("url" in elicitation));
  return { ...info, canAskUser };
}

/** Since 2026-07-28, every request describes its client. */
export function clientOfEnvelope(body: unknown): Client | undefined {
  const meta = envelopeSchema.safeParse(body).data?.params._meta;
  return meta && clientOf(meta[CLIENT_INFO_META_KEY], meta[CLIENT_CAPABILITIES_META_KEY]);
}

/**
 * An earlier client describes itself only in `initialize`, but repeats its session id in every request. So the id holds the
 * description. It grants nothing, needs no memory here, and stays valid after a restart and on other nodes. It is unique, so
 * that a client cancels only its own calls.
 *
 * @returns undefined for any other message
 */
export function sessionIdOf(body: unknown): string | undefined {
  const params = initializeSchema.safeParse(body).data?.params;
  if (params === undefined) return undefined;
  const session = { ...clientOf(params.clientInfo, params.capabilities), id: randomUUID() };
  return Buffer.from(JSON.stringify(session)).toString("base64url");
}

export function clientOfSession(sessionId: string | null): Client | undefined {
  return clientSchema.safeParse(parseJson(Buffer.from(sessionId ?? "", "base64url").toString())).data;
}
