// `@pi-controller/client/procedures`: every procedure of a mesh. A separate entry point, because it loads the contracts of all features.
import { contracts } from "@pi-controller/catalog/contracts";
import type { Batch, Named, ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import type * as z from "zod";
import type { CallOptions } from "./call-options.ts";
import { type Definition, definitionsOf } from "./definitions.ts";
import type { EventFilter } from "./event-stream.ts";
import type { MeshEvent, MeshEventPage } from "./event-types.ts";
import { type ResourceMethods, resources } from "./generated/resources.ts";
import type { Download } from "./http.ts";
import type { ProcedureClient } from "./procedure-client.ts";
import type { StreamQuery } from "./procedure-stream.ts";
import { type Call, type Change, caller, resourceMethods } from "./resource-methods.ts";
import { type WatchedRoute, type WatchOptions, watch } from "./watch.ts";

export type { AppLogLine } from "@pi-controller/apps/contract";
export { type AppLogBatch, type FollowAppLogsOptions, followAppLogs } from "@pi-controller/apps/follow";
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
export * from "./generated/streams.ts";
export type * from "./generated/types.ts";

export type { Definition, MeshEvent };

/** Every procedure, upload and download that is offered over HTTP. */
export const definitions: readonly Definition[] = definitionsOf(contracts);

/**
 * A method for each definition, by its name in camel case: `join-tokens.create` is `joinTokens.create`. That of a stream
 * returns an async iterable, which reconnects and resumes. Resources also have `load`, `save` and `patch`.
 */
export type MeshMethods = {
  readonly [Noun in NounOf<Exported> as CamelCase<Noun>]: {
    readonly [Each in Extract<Exported, Named<`${Noun}.${string}`>> as CamelCase<VerbOf<Each>>]: Method<Each>;
  };
} & ResourceMethods & {
    readonly events: {
      /** Yields each new event, with the `data` of the types that the filter names. */
      readonly watch: <Type extends string = "*">(
        filter?: Omit<EventFilter, "type"> & { readonly type?: Type },
        options?: WatchOptions,
      ) => AsyncGenerator<MeshEvent<Type>, never>;
    };
  };

/** The only stream that is no procedure. */
const EVENTS: WatchedRoute = { name: "events.watch", path: "/api/v2/events/stream" };

/**
 * The methods of all procedures. Each takes the procedure's input, and throws MeshError as `client.call` does.
 *
 * @example
 * const mesh = meshMethods(createClient({ baseUrl, credentials }));
 * const { items } = await mesh.clusters.list();
 * await mesh.operations.cancel({ id });
 * for await (const { states } of mesh.devices.watch({ room: "Garden" })) console.log(states);
 */
export function meshMethods(client: ProcedureClient): MeshMethods {
  const methods: Record<string, Record<string, unknown>> = { events: { watch: watcherOf(client, EVENTS) } };
  for (const definition of definitions) {
    const [noun = "", verb = ""] = camelCase(definition.name).split(".");
    methods[noun] = { ...methods[noun], [verb]: methodOf(client, definition) };
  }
  for (const { noun, part, save } of resources) {
    const definition = definitions.find(({ name }) => name === save) as ProcedureDefinition;
    methods[noun] = { ...methods[noun], ...resourceMethods(client, part, definition) };
  }
  return methods as unknown as MeshMethods;
}

function watcherOf(client: ProcedureClient, route: WatchedRoute) {
  return (query = {}, options?: WatchOptions) => watch(client, { route, query }, options);
}

function methodOf(client: ProcedureClient, definition: Definition) {
  type Input = z.input<z.ZodObject>;
  const { download, upload } = client;
  if ("yields" in definition)
    return watcherOf(client, { name: definition.name, path: definition.http?.path ?? "" });
  if ("maxBytes" in definition) {
    return (input: Input, file: Blob, options?: CallOptions) => upload(definition, input, file, options);
  }
  if ("mediaType" in definition) {
    return (input: Input = {}, options?: CallOptions) => download(definition, input, options);
  }
  return caller(client, definition);
}

function camelCase(name: string): string {
  return name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

type ValuesOf<Contract> = Contract extends unknown ? Contract[keyof Contract] : never;
type Contracts = typeof contracts;
type Export = { [Name in keyof Contracts]: ValuesOf<Contracts[Name]> }[keyof Contracts];
type Derived = ValuesOf<
  Extract<Export, { readonly nameOf: unknown; readonly procedures: object }>["procedures"]
>;
type Exported = Extract<Export | Derived, Named<`${string}.${string}`>>;
type NounOf<Each> = Each extends Named<`${infer Noun}.${string}`> ? Noun : never;
type VerbOf<Each> = Each extends Named<`${string}.${infer Verb}`> ? Verb : never;
type CamelCase<Text extends string> = Text extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Text;

type Watch<Query, Output> = (
  query?: Query,
  options?: WatchOptions,
) => AsyncGenerator<Output extends Batch<infer Item> ? Item : never, never>;

type Method<Each> =
  Each extends UploadDefinition<infer Input, infer Output>
    ? (input: z.input<Input>, file: Blob, options?: CallOptions) => Promise<z.output<Output>>
    : Each extends DownloadDefinition<infer Input>
      ? Call<z.input<Input>, CallOptions, Download>
      : Each extends ProcedureDefinition<infer Input, infer Output> & Named<infer Name>
        ? Each extends { readonly yields: true }
          ? Watch<StreamQuery<Input>, z.output<Output>>
          : Change<z.input<Input>, Name extends "events.list" ? MeshEventPage : z.output<Output>>
        : never;
