// Finds an app's current files, and combines them with a request.
import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { type Bundle, bundleDigest, inPathOrder, withoutChoices } from "../bundle.ts";
import type { AppsComponents } from "../components.ts";
import { type AppRequest, appFilesSchema } from "../contract/index.ts";
import { defaultComposeFiles } from "../files/index.ts";
import { withLastingSettings } from "../lasting-settings.ts";
import { choicesFileFor } from "../mounts/choices.ts";
import { readPreviousBundle, readRevision } from "../node-procedures.ts";
import type { AppRecord } from "../records.ts";
import { withVariables } from "./variables.ts";

type Components = Pick<AppsComponents, "calls" | "nodes" | "registry">;

export interface RunningRevision {
  readonly revision: AppRecord["revision"];
  readonly bundle: Bundle;
}

/**
 * Asks an app's nodes for the files that they have. A stolen node could send others, so only signed ones count. A node has an
 * earlier revision than the record names if it missed an update, or restored an older backup.
 *
 * @returns undefined if no live node has signed files of the app
 */
export async function findRevision(
  { calls, nodes, registry }: Components,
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
    else if (own.name === name && own.revision.digest === digest && !(await registry.records.problemOf(own)))
      earlier ??= { revision: own.revision, bundle };
  }
  return earlier;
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
 * @throws MeshError INVALID_ARGUMENT
 */
export function bundleFor(request: AppRequest, current: Bundle | undefined): Bundle {
  const all = [
    ...withoutChoices(filesFor(request, current)),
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
  };
  return isDeepStrictEqual(bundle, current) ? bundle : { ...bundle, salt: randomBytes(16).toString("hex") };
}

function filesFor({ files, keepFiles = [] }: AppRequest, current: Bundle | undefined): Bundle["files"] {
  if (files === undefined) {
    if (current === undefined)
      throw invalid("files", "a Compose file is needed, because no node that is alive has one");
    return current.files;
  }
  const kept = keepFiles
    .filter((path) => !files.some((file) => file.path === path))
    .map((path) => {
      const file = current?.files.find((each) => each.path === path);
      if (file === undefined) throw invalid("keepFiles", `the app has no file ${path}`);
      return file;
    });
  return [...files, ...kept];
}

const invalid = (field: string, message: string): MeshError => fieldError("Invalid app", field, message);
