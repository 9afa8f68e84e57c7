// Asks registries about images. Docker's own commands for this download a manifest each time, which Docker Hub counts as a
// pull, and they do not tell the exposed ports.
import { hash } from "node:crypto";
import { once } from "node:events";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { readJson, writeJson } from "../json-files.ts";
import { LOOK_UPS_FOLDER } from "../places.ts";
import type { RemoteImage } from "../results.ts";
import type { TaskContext, TaskOf } from "../task-context.ts";
import { endpointsOf, type RegistryEndpoint, readDockerSettings } from "./docker-settings.ts";
import { parseImageName } from "./image-name.ts";
import { findDigest, type ImageDetails, readDetails } from "./manifests.ts";
import { RepositoryClient } from "./repository-client.ts";

/** For all images together. This is how long a plan waits on a node that is offline. */
const DIGEST_TIMEOUT_MS = 8_000;
/** Leaves time for the registry itself. */
const MIRROR_TIMEOUT_MS = 3_000;
/** Starts once a registry has answered. */
const DETAILS_TIMEOUT_MS = 20_000;

interface Query {
  readonly reference: string;
  readonly platform: string | undefined;
  /** Aborts when the time for finding the digest is over. */
  readonly deadline: AbortSignal;
}

/** @returns an answer for each image, in their order @throws MeshError UNAVAILABLE if Docker is not running */
export async function lookUp(
  { access, signal }: TaskContext,
  { images, platforms = {} }: TaskOf<"look-up">,
): Promise<RemoteImage[]> {
  const settings = await readDockerSettings(access);
  await runChecked(access, "install", ["--directory", "--mode=0700", LOOK_UPS_FOLDER]);
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(DIGEST_TIMEOUT_MS)]);
  const registries = new Map<string, Promise<readonly RegistryEndpoint[]>>();
  const answer = async (reference: string): Promise<RemoteImage> => {
    const { registry } = parseImageName(reference);
    const endpoints = registries.get(registry) ?? until(deadline, endpointsOf(access, settings, registry));
    registries.set(registry, endpoints);
    try {
      const query = { reference, platform: platforms[reference], deadline };
      return { reference, state: "available", ...(await askInTurn(access, await endpoints, query)) };
    } catch (error) {
      return { reference, ...explain(registry, error) };
    }
  };
  const answers = await Promise.all(images.map(answer));
  signal.throwIfAborted();
  return answers;
}

async function askInTurn(
  access: RootAccess,
  endpoints: readonly RegistryEndpoint[],
  query: Query,
): Promise<ImageDetails> {
  let failure: unknown;
  for (const endpoint of endpoints) {
    try {
      return await ask(access, endpoint, query);
    } catch (error) {
      failure = error;
      // A mirror may lack what the registry has.
      if (!endpoint.isMirror && error instanceof MeshError) break;
    }
  }
  throw failure;
}

async function ask(access: RootAccess, endpoint: RegistryEndpoint, query: Query): Promise<ImageDetails> {
  const { deadline, platform, reference } = query;
  const name = parseImageName(reference);
  const client = new RepositoryClient(endpoint, name.repository);
  const limit = endpoint.isMirror
    ? AbortSignal.any([deadline, AbortSignal.timeout(MIRROR_TIMEOUT_MS)])
    : deadline;
  try {
    const digest = await until(limit, findDigest(client, name.digest ?? name.tag, limit));
    const path = `${LOOK_UPS_FOLDER}/${hash("sha256", `${reference} ${platform ?? ""}`)}.json`;
    const known = await readJson<ImageDetails>(access, path);
    if (known?.digest === digest) return known;
    const signal = AbortSignal.timeout(DETAILS_TIMEOUT_MS);
    const details = await until(signal, readDetails(client, { digest, platform }, signal));
    await writeJson(access, path, details);
    return details;
  } finally {
    client.close();
  }
}

/** Stops waiting for work that cannot be aborted, such as resolving a name or opening a proxy's tunnel. */
async function until<Result>(signal: AbortSignal, work: Promise<Result>): Promise<Result> {
  const aborted = async (): Promise<never> => {
    if (!signal.aborted) await once(signal, "abort");
    throw signal.reason;
  };
  return Promise.race([work, aborted()]);
}

/** Quotes only our own messages: others may contain a token or the proxy's password. */
function explain(
  registry: string,
  error: unknown,
): { readonly state: "missing" | "unreachable"; readonly reason: string } {
  const unreachable = (cause: string) =>
    ({ state: "unreachable", reason: `Cannot ask ${registry}: ${cause}` }) as const;
  if (!(error instanceof MeshError)) {
    const isLate = error instanceof Error && ["AbortError", "TimeoutError"].includes(error.name);
    return unreachable(isLate ? "it did not answer in time" : (errorCode(error) ?? "its answer is invalid"));
  }
  if (error.code === "NOT_FOUND") return { state: "missing", reason: `${registry} has no such image` };
  if (error.code !== "PERMISSION_DENIED") return unreachable(error.message);
  const reason = `${registry} has no such image, or it is private. To log in, run on the node: sudo docker login ${registry}`;
  return { state: "missing", reason };
}
