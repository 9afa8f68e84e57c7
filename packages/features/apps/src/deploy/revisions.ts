// Finds an app's current files, and combines them with a request.
import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { type Bundle, bundleDigest, inPathOrder, MAX_OVERRIDES, withoutChoices } from "../bundle.ts";
import type { AppsComponents } from "../components.ts";
import { type AppFile, type AppRequest, appFilesSchema } from "../contract/index.ts";
import { defaultComposeFiles, findReferences, isWithin, secretFilesOf } from "../files/index.ts";
import { withLastingSettings } from "../lasting-settings.ts";
import { choicesFileFor } from "../mounts/choices.ts";
import { readPreviousBundle, readRevision } from "../node-procedures.ts";
import { type AppRecord, instanceReportsCollection } from "../records.ts";
import { originsAfter } from "./origins.ts";
import { overridesAfter, withOverrides } from "./overrides.ts";
import { withVariables } from "./variables.ts";

type Components = Pick<AppsComponents, "calls" | "documents" | "nodes" | "registry">;

export interface RunningRevision {
  readonly revision: AppRecord["revision"];
  readonly bundle: Bundle;
}

/**
 * Asks an app's nodes for the files that they have. A stolen node could send others, so only signed ones count. A node has an
 * earlier revision than the record names if it missed an update, or restored an older backup.
 *
 * @returns undefined if no live node has signed files of the app
 * @throws MeshError FAILED_PRECONDITION if only a node that is down has the current ones, because a change would then revert them
 */
export async function findRevision(
  { calls, documents, nodes, registry }: Components,
  record: AppRecord,
  call: CallContext,
  from: readonly NodeId[] = record.instances.map(({ node }) => node),
): Promise<RunningRevision | undefined> {
  const { name } = record;
  let earlier: RunningRevision | undefined;
  for (const node of from.filter((each) => nodes.isAlive(each))) {
    const found = await calls.call(readRevision, { node, name }, call).catch((error: unknown) => {
      if (error instanceof MeshError && error.code === "NOT_FOUND") return undefined;
      throw error;
    });
    if (found === undefined) continue;
    const { bundle, record: own } = found;
    const digest = bundleDigest(bundle);
    if (digest === record.revision.digest) return { revision: record.revision, bundle };
    const revision = digest === record.previous?.digest ? record.previous : undefined;
    if (revision !== undefined) earlier ??= { revision, bundle };
    else if (own.name === name && own.revision.digest === digest && (await registry.isSigned(own)))
      earlier ??= { revision: own.revision, bundle };
  }
  const reportedOn = (node: NodeId) => documents.node(node).collection(instanceReportsCollection).get(name);
  const away = from
    .filter((node) => nodes.all().includes(node) && !nodes.isAlive(node))
    .find((node) => reportedOn(node)?.revision === record.revision.number);
  if (away === undefined || (earlier === undefined && record.state === "deleted")) return earlier;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `Only ${nodes.nameOf(away)} has the newest files of ${name}, and it is down. Try again when it is back, or remove it`,
    { reason: "NODE_DOWN" },
  );
}

/** As `findRevision`. @throws MeshError FAILED_PRECONDITION if there is none */
export async function requireRevision(...args: Parameters<typeof findRevision>): Promise<RunningRevision> {
  const found = await findRevision(...args);
  if (found !== undefined) return found;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `No node that is alive has signed files of ${args[1].name}. Deploy them again`,
  );
}

/** The previous revision with today's certificates and choices for mounts, or unchanged if no live node has the signed files of both. */
export async function revisionToReturnTo(
  components: Components,
  record: AppRecord,
  call: CallContext,
): Promise<AppRecord["previous"]> {
  const { calls, nodes } = components;
  const { instances, name, previous } = record;
  for (const { node } of instances.filter((each) => nodes.isAlive(each.node))) {
    const found = await calls.call(readPreviousBundle, { node, name }, call).catch(() => undefined);
    if (!found?.bundle || previous === null || bundleDigest(found.bundle) !== previous.digest) continue;
    const running = await findRevision(components, record, call, [node]);
    if (running === undefined) continue;
    const bundle = withLastingSettings(running, { revision: previous, bundle: found.bundle });
    return { ...previous, digest: bundleDigest(bundle), isCertified: bundle.authority !== null };
  }
  return previous;
}

/**
 * The bundle that a request asks for. It is the current one if nothing differs.
 *
 * @throws MeshError INVALID_ARGUMENT; FAILED_PRECONDITION for a stale folder
 */
export function bundleFor(request: AppRequest, current: Bundle | undefined): Bundle {
  const merged = withOverrides(withKeptModes(request, current), current);
  const all = [
    ...withoutChoices([...merged.files, ...keptFilesFor(request, current)]),
    ...choicesFileFor(current?.files ?? [], request.mounts),
  ];
  const has = (path: string): boolean => all.some((file) => file.path === path);
  const kept =
    request.files === undefined || request.keepFiles !== undefined ? current?.composeFiles : undefined;
  const composeFiles =
    request.composeFiles ??
    (kept?.every(has) === true ? kept : defaultComposeFiles(all.map(({ path }) => path)));
  const missing = composeFiles.find((path) => !has(path));
  if (composeFiles.length === 0)
    throw invalid("composeFiles", "name the Compose file, or call it compose.yaml");
  if (missing !== undefined) throw invalid("composeFiles", `${missing} is not among the files`);
  const edited = withVariables({ composeFiles, files: all }, request.variables);
  const { files } = parseInput(z.object({ files: appFilesSchema }), { files: edited }, "app");
  const names = request.variables?.map(({ name }) => name) ?? [];
  const overrides = overridesAfter({ ...merged, files: all }, names, inPathOrder(edited));
  if (overrides.length > MAX_OVERRIDES)
    throw invalid("variables", `at most ${MAX_OVERRIDES} can be set one by one. Send them in their file`);
  const origins = originsAfter(request, inPathOrder(all), current);
  const { domain } = request;
  const bundle: Bundle = {
    salt: current?.salt ?? "",
    composeFiles: [...composeFiles],
    profiles: request.profiles ?? current?.profiles ?? [],
    files: inPathOrder(files),
    authority: current?.authority ?? null,
    domain:
      domain === undefined
        ? (current?.domain ?? null)
        : domain && { certificate: domain.certificate, key: domain.key },
    ...(overrides.length > 0 && { overrides }),
    ...(origins.length > 0 && { origins }),
  };
  return isDeepStrictEqual(bundle, current) ? bundle : { ...bundle, salt: randomBytes(16).toString("hex") };
}

/** Only a folder knows its files' modes. A private key that is replaced on the page must stay private. */
function withKeptModes({ files = [], folder }: AppRequest, current: Bundle | undefined): AppFile[] {
  return files.map((file) => {
    const mode = current?.files.find(({ path }) => path === file.path)?.mode;
    return folder === undefined && mode !== undefined ? { mode, ...file } : file;
  });
}

/** The current files that a request leaves out, and that the app keeps. */
function keptFilesFor(request: AppRequest, current: Bundle | undefined): readonly AppFile[] {
  const { composeFiles, files, keepFiles = [], keepSecrets = true } = request;
  if (files === undefined) {
    if (current === undefined)
      throw invalid("files", "a Compose file is needed, because no node that is alive has one");
    return current.files;
  }
  const named = [...new Set(keepFiles)]
    .filter((path) => !files.some((file) => file.path === path))
    .map((path) => {
      const file = current?.files.find((each) => each.path === path);
      if (file === undefined) throw invalid("keepFiles", `the app has no file ${path}`);
      return file;
    });
  if (!keepSecrets || current === undefined) return named;
  return [...named, ...missingSecrets([...files, ...named], composeFiles, current)];
}

/** The app's secret files that new files refer to, and do not include. A checkout or a download usually lacks them. */
function missingSecrets(
  sent: readonly AppFile[],
  composeFiles: readonly string[] | undefined,
  current: Bundle,
): AppFile[] {
  const sentPaths = sent.map(({ path }) => path);
  const secrets = secretFilesOf(current.composeFiles, current.files).map(({ path }) => path);
  const missing = current.files.filter(({ path }) => secrets.includes(path) && !sentPaths.includes(path));
  const references = findReferences(composeFiles ?? defaultComposeFiles(sentPaths), [...sent, ...missing]);
  return missing.filter((secret) =>
    references.some(({ path, place }) => place === "app" && isWithin(secret.path, path)),
  );
}

const invalid = (field: string, message: string): MeshError => fieldError("Invalid app", field, message);
