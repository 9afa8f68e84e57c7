// `@pi-controller/client/procedures`: every procedure of a mesh. A separate entry point, because it loads the contracts of all features.
import { contracts } from "@pi-controller/catalog/contracts";
import type { Named, ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import type * as z from "zod";
import type { CallOptions, ChangeOptions } from "./call-options.ts";
import { type Definition, definitionsOf } from "./definitions.ts";
import type { Download } from "./http.ts";
import type { ProcedureClient } from "./procedure-client.ts";

export type { AppLogLine } from "@pi-controller/apps/contract";
export { type AppLogBatch, type FollowAppLogsOptions, followAppLogs } from "@pi-controller/apps/follow";
// The streams that `client.follow` takes.
export { type Device, type DeviceChange, watchDevices } from "@pi-controller/devices/contract";
export { watchFlags } from "@pi-controller/flags/contract";
export {
  type JobOutput,
  type JobUpdate,
  type OutputLine,
  OutputLines,
  readOutput,
  type StartedJob,
  startJob,
  watchJob,
} from "@pi-controller/jobs/follow";
export type { Rule } from "@pi-controller/rules/contract";
export { watchTopology } from "@pi-controller/topology/contract";

export type { Definition };

/** Every procedure, upload and download that is offered over HTTP. */
export const definitions: readonly Definition[] = definitionsOf(contracts);

/**
 * A method for each definition, by its name in camel case: `join-tokens.create` is `joinTokens.create`. Streaming
 * procedures are WebSockets and have none: see `client.follow`.
 */
export type MeshMethods = {
  readonly [Noun in NounOf<Exported> as CamelCase<Noun>]: {
    readonly [Each in Extract<Exported, Named<`${Noun}.${string}`>> as CamelCase<VerbOf<Each>>]: Method<Each>;
  };
};

/**
 * The methods of all procedures. Each takes the procedure's input, and throws MeshError as `client.call` does.
 *
 * @example
 * const mesh = meshMethods(createClient({ baseUrl, credentials }));
 * const { items } = await mesh.clusters.list();
 * await mesh.operations.cancel({ id });
 */
export function meshMethods(client: ProcedureClient): MeshMethods {
  const methods: Record<string, Record<string, unknown>> = {};
  for (const definition of definitions) {
    if ("yields" in definition) continue;
    const [noun = "", verb = ""] = camelCase(definition.name).split(".");
    methods[noun] = { ...methods[noun], [verb]: methodOf(client, definition) };
  }
  return methods as MeshMethods;
}

function methodOf({ call, download, upload }: ProcedureClient, definition: Definition) {
  type Input = z.input<z.ZodObject>;
  if ("maxBytes" in definition) {
    return (input: Input, file: Blob, options?: CallOptions) => upload(definition, input, file, options);
  }
  if ("mediaType" in definition) {
    return (input: Input = {}, options?: CallOptions) => download(definition, input, options);
  }
  return (input: Input = {}, options?: ChangeOptions) => call(definition, input, options);
}

function camelCase(name: string): string {
  return name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

type ValuesOf<Contract> = Contract extends unknown ? Contract[keyof Contract] : never;
type Exported = Extract<ValuesOf<ValuesOf<typeof contracts>>, Named<`${string}.${string}`>>;
type NounOf<Each> = Each extends Named<`${infer Noun}.${string}`> ? Noun : never;
type VerbOf<Each> = Each extends Named<`${string}.${infer Verb}`> ? Verb : never;
type CamelCase<Text extends string> = Text extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Text;

/** The input may be left out where it has no required field. */
type Call<Input, Options, Output> = {} extends Input
  ? (input?: Input, options?: Options) => Promise<Output>
  : (input: Input, options?: Options) => Promise<Output>;

type Method<Each> =
  Each extends UploadDefinition<infer Input, infer Output>
    ? (input: z.input<Input>, file: Blob, options?: CallOptions) => Promise<z.output<Output>>
    : Each extends DownloadDefinition<infer Input>
      ? Call<z.input<Input>, CallOptions, Download>
      : Each extends ProcedureDefinition<infer Input, infer Output>
        ? Call<z.input<Input>, ChangeOptions, z.output<Output>>
        : never;
