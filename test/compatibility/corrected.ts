import type { RecordedCommand } from "./pictl.ts";
import type { RecordedCall } from "./sdk.ts";

/** Intentional differences from the latest release, each with what was wrong or why nobody notices. */
const corrected: readonly { readonly at: RegExp; readonly why: string }[] = [
  {
    at: /^gRPC: RPC ProcedureService\S+: \S+\.route: was "GET \/api\/v1(\S+)", is "GET \/api\/v2\1"$/,
    why: "It named each procedure's route under /api/v1, where the manual has /api/v2.",
  },
  {
    at: /POST \/api\/v1\/gpio: headers\.location: was "\/api\/v1\/gpio\/(\S+)", is "\/api\/v2\/pins\/\1"$/,
    why: "A route gives the same answer at both of its paths. The new location is the same reservation.",
  },
  {
    at: /^reference\/mixed-versions(#|$)/,
    why: "The page described meshes with nodes of older releases, which no longer exist.",
  },
  {
    at: /^POST \/api\/v2\/apps\/\{name\}\/undo: body\.keepData: default: false /,
    why: "It set weeks of data aside without asking. The default now holds only for a change of the last hour.",
  },
  {
    at: /^Jobs and locks: GET \S+\/output: \S+: was "b3Blbi1zZXNhbWUK", is "KioqCg=="$/,
    why: "The job's stored output showed its secret, which is now masked.",
  },
  {
    at: /^\w+ \/api\/v2\/(log-forwarding|pins|nodes\/\{id\}\/pin-test): \S*(host|resource|from|to): pattern: .*(a-zA-Z|\[gG\]|\[iI\])/,
    why: "These patterns left out that they ignore case, which the peer has always done.",
  },
  {
    at: /^POST \S+\/firewall\/preview: openings\[\]\.from\[\]: pattern: "\^\(\(\(\[0-9a-fA-F\]/,
    why: "The published pattern of an IPv6 network left out addresses that end in an IPv4 address.",
  },
  {
    at: /\/source: body\.source: was "(.*)", is "# Based on revision \d+ of [\w-]+\\n\1"$/,
    why: "An exported file starts with a comment that names its revision, so that it cannot revert a later one.",
  },
  {
    at: /GET \S+-stops: body\.unconfirmed\b/,
    why: "The list of stops named no node as unconfirmed, not even one that was off.",
  },
];

/** The differences found, without the intentional ones. */
export function uncorrected(found: readonly string[]): readonly string[] {
  return found.filter((line) => !corrected.some(({ at }) => at.test(line)));
}

/** The session's heater was on GPIO6, whose pull switches it on while its Pi is shut down. A thermostat now refuses such a pin. */
export function withSafeHeater<Session>(session: Session): Session {
  return JSON.parse(JSON.stringify(session).replaceAll(/"gpio":6\b/g, '"gpio":16')) as Session;
}

/** A restore signs the rules and jobs that it brings back with a token of its own, which is listed only from then on. */
export function withoutRestoreToken(ask: string, body: unknown): unknown {
  const { items } = (body ?? {}) as { readonly items?: readonly { readonly name: string }[] };
  if (ask !== "GET /api/v2/api-tokens" || items === undefined) return body;
  return { ...(body as object), items: items.filter(({ name }) => name !== "Restore from a backup") };
}

/** Backups have gained a part since the latest release. Programs choose parts by name. */
export function withoutNewParts(ask: string, body: unknown): unknown {
  const { parts } = (body ?? {}) as { readonly parts?: readonly { readonly name: string }[] };
  if (ask !== "GET /api/v2/backups" || parts === undefined) return body;
  return { ...(body as object), parts: parts.filter(({ name }) => name !== "device-names") };
}

/** The SDK answered a filter by an unknown device with an empty list. It now passes on the API's error, which the manual describes. */
const UNKNOWN_FILTER = /^GET \/api\/v2\/rules\?device=/;

export function correctedCall(call: RecordedCall): RecordedCall {
  return UNKNOWN_FILTER.test(call.sends?.ask ?? "") ? { ...call, outcome: "NOT_FOUND" } : call;
}

export function correctedCommand(command: RecordedCommand): RecordedCommand {
  // It listed the devices only for fields that the manual does not show.
  if (command.args[0] === "status" && command.sends !== undefined)
    return { ...command, sends: { ask: "GET /api/v2/problems?all=true" } };
  // It took the test's refusal of a batch for an older node's, and went on to save each device alone.
  if (command.args[0] === "apply" && command.sends?.ask === "POST /api/v2/devices") {
    const { sends: _, ...withoutRequest } = command;
    return withoutRequest;
  }
  const ask = command.sends?.ask ?? "";
  // The recording has the day before it was made.
  if (command.args.join(" ").endsWith("--since yesterday")) {
    const yesterday = new Date(Date.now() - 86_400_000).toISOString().slice(0, 10);
    return { ...command, sends: { ask: ask.replace(/\d{4}-\d\d-\d\d/, yesterday) } };
  }
  return UNKNOWN_FILTER.test(ask) ? { ...command, exitCode: 5 } : command;
}
