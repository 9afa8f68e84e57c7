/** Intentional differences from the latest release, each with what was wrong or why nobody notices. */
const corrected: readonly { readonly at: RegExp; readonly why: string }[] = [
  {
    at: /^gRPC: RPC ProcedureService\S+: \S+\.route: was "GET \/api\/v1(\S+)", is "GET \/api\/v2\1"$/,
    why: "It named each procedure's route under /api/v1, where the manual has /api/v2.",
  },
];

/** The differences found, without the intentional ones. */
export function uncorrected(found: readonly string[]): readonly string[] {
  return found.filter((line) => !corrected.some(({ at }) => at.test(line)));
}

/** A restore signs the rules and jobs that it brings back with a token of its own, which is listed only from then on. */
export function withoutRestoreToken(ask: string, body: unknown): unknown {
  const { items } = (body ?? {}) as { readonly items?: readonly { readonly name: string }[] };
  if (ask !== "GET /api/v2/api-tokens" || items === undefined) return body;
  return { ...(body as object), items: items.filter(({ name }) => name !== "Restore from a backup") };
}
