// A member's API with every procedure in the catalog. Edge, gateway and dispatcher are real. Each handler is a stand-in that
// takes any input and records that it ran, so a new procedure needs neither a sample request nor a fixture.
import { Readable } from "node:stream";
import { Gateway } from "@pi-controller/access";
import { kinds } from "@pi-controller/client/kinds";
import { type Definition, definitions } from "@pi-controller/client/procedures";
import { implement, type ProcedureDefinition, pollSchema } from "@pi-controller/procedures";
import { type DownloadDefinition, implementDownload } from "@pi-controller/procedures/download";
import { fileProcedures } from "@pi-controller/procedures/resource-file";
import { implementUpload, type UploadDefinition } from "@pi-controller/procedures/upload";
import { seededRandom, silentLogger, stopAll, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { onTestFinished } from "vitest";
import * as z from "zod";
import { createApi } from "../create-api.ts";
import { memoryComponents } from "./memory-components.ts";
import { localDispatcher } from "./memory-procedures.ts";
import { MemorySecurity } from "./memory-security.ts";

export const isUpload = (definition: Definition): definition is UploadDefinition => "maxBytes" in definition;
export const isDownload = (definition: Definition): definition is DownloadDefinition =>
  "mediaType" in definition;
export const isProcedure = (definition: Definition): definition is ProcedureDefinition =>
  !isUpload(definition) && !isDownload(definition);

const ofHomeFiles = kinds.flatMap((kind) => Object.values<ProcedureDefinition>(fileProcedures(kind)));

/** The catalog's definitions with their names, routes, rights and effects, but with schemas that accept anything. */
export const standIns: readonly Definition[] = [...definitions, ...ofHomeFiles].map((definition) => {
  const fields = Object.keys(definition.input.shape).map((field) => [field, z.any().optional()] as const);
  const input = z.object(Object.fromEntries(fields));
  if (!isProcedure(definition) || definition.http === undefined) return { ...definition, input };
  const { maxBodyBytes, method, path } = definition.http;
  const route = { method, path, ...(maxBodyBytes !== undefined && { maxBodyBytes }) };
  const local = { ...definition };
  // No stand-in is forwarded to another node.
  delete local.at;
  return {
    ...local,
    input: local.yields ? input.extend(pollSchema.shape) : input,
    output: z.unknown(),
    http: route,
  };
});

export interface CatalogApi {
  readonly url: string;
  readonly gateway: Gateway;
  readonly security: MemorySecurity;
  /** The gateway's clock, which drives its rate limits. */
  readonly clock: VirtualClock;
  /** The names of the procedures whose handlers have run, once for each run. Polls are left out. */
  readonly handled: string[];
}

/** Listens on a free loopback port until the test ends. @param served definitions whose outputs accept anything */
export async function startCatalogApi(served: readonly Definition[] = standIns): Promise<CatalogApi> {
  const handled: string[] = [];
  async function handle({ name }: Definition): Promise<object> {
    handled.push(name);
    return {};
  }
  const noChanges = async () => ({ cursor: "0", changes: [], coalesced: 0 });
  const procedures = localDispatcher();
  procedures.add(
    served.filter(isProcedure).map((each) => implement(each, each.yields ? noChanges : () => handle(each))),
  );
  const uploads = served.filter(isUpload).map((each) => implementUpload(each, () => handle(each)));
  const downloads = served.filter(isDownload).map((each) =>
    implementDownload(each, async () => {
      await handle(each);
      return { fileName: "file", bytes: 1, content: Readable.from([Buffer.from("x")]) };
    }),
  );
  return { ...(await startApiOf({ procedures, uploads, downloads })), handled };
}

/** Serves procedures behind a real gateway, on a free loopback port until the test ends. */
export async function startApiOf(
  served: Pick<Parameters<typeof createApi>[0], "downloads" | "procedures" | "uploads">,
): Promise<Omit<CatalogApi, "handled">> {
  const security = new MemorySecurity();
  const clock = new VirtualClock();
  const gateway = new Gateway({ security, procedures: served.procedures, clock });
  const basics = { clock: systemClock(), random: seededRandom(1), logger: silentLogger };
  const api = createApi(
    { ...memoryComponents(), ...basics, ...served, security, gateway },
    { host: "127.0.0.1", port: 0, version: "0.1.0", limits: { requestBurst: 100_000 } },
  );
  await api.start(new AbortController().signal);
  onTestFinished(() => stopAll([gateway, api]));
  return { url: api.url(), gateway, security, clock };
}
