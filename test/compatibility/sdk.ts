import type * as main from "@pi-controller/client";
import type * as procedures from "@pi-controller/client/procedures";
import { fill } from "./match.ts";
import type { SentRequest, WatchedPeer } from "./watched-peer.ts";

/** The exports of both entry points of a release's SDK, or of this repository's. */
export interface Sdk {
  readonly main: typeof main;
  readonly procedures: typeof procedures;
}

/** A call, and what a release's SDK did with it. */
export interface RecordedCall {
  /** A path from `sdkFunctions`. */
  readonly call: string;
  /** `{file}` is a small Blob. */
  readonly args: readonly unknown[];
  /** `returns`, or the code of the error. */
  readonly outcome: string;
  readonly sends?: SentRequest;
}

export interface RecordedSdk {
  /** The paths from `sdkFunctions`. */
  readonly functions: readonly string[];
  readonly calls: readonly RecordedCall[];
}

type AnyFunction = (...args: readonly unknown[]) => unknown;

/** Every function that a program can reach, by its path: `main.createClient`, `client.nodes.get`, `mesh.pins.write`. */
export function sdkFunctions(sdk: Sdk, { url, access }: WatchedPeer): ReadonlyMap<string, AnyFunction> {
  const client = sdk.main.createClient({ baseUrl: url, credentials: { bearer: access.apiToken } });
  return new Map(functionsIn({ ...sdk, client, mesh: sdk.procedures.meshMethods(client) }));
}

/** Makes a call. @throws Error if the function does not exist */
export async function callSdk(
  functions: ReadonlyMap<string, AnyFunction>,
  peer: WatchedPeer,
  { call, args }: Pick<RecordedCall, "call" | "args">,
): Promise<RecordedCall> {
  const called = functions.get(call);
  if (called === undefined) throw new Error(`The SDK has no function ${call}`);
  const values = fill(args, peer.names).map((arg) =>
    arg === "{file}" ? new Blob(["content of the file"]) : arg,
  );
  const outcome = await Promise.resolve(called(...values)).then(
    () => "returns",
    (error: unknown) => (error as { code?: string }).code ?? String(error),
  );
  const sends = peer.takeRequests().at(-1);
  return { call, args, outcome, ...(sends && { sends }) };
}

function functionsIn(value: unknown, path: readonly string[] = []): [string, AnyFunction][] {
  if (typeof value === "function") return [[path.join("."), value as AnyFunction]];
  if (typeof value !== "object" || value === null || Array.isArray(value)) return [];
  // The schemas in a stream's definition belong to zod, which adds functions to them as they are used.
  if ("_zod" in value) return [];
  return Object.entries(value).flatMap(([key, inner]) => functionsIn(inner, [...path, key]));
}
