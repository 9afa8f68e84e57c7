// How a node that catches up gets an app's files, with their secrets, from a node that runs it.
import { answerRequest, askPeer, type IncomingRequest, peerMethod } from "@pi-controller/mesh";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { type Bundle, bundleDigest, bundleSchema } from "../bundle.ts";
import type { AppsComponents } from "../components.ts";
import { appNameSchema } from "../contract/index.ts";
import type { NodeComponents } from "../node/components.ts";
import { type AppRecord, instanceReportsCollection } from "../records.ts";

const TIMEOUT_MS = 30_000;

const bundleMethod = peerMethod({
  name: "apps.invited-bundle",
  input: z.object({ name: appNameSchema }),
  output: bundleSchema,
});

/** The live nodes, except the one that asks, that report the record's revision. */
export function sourcesOf(
  { documents, nodes, registry }: Pick<AppsComponents, "documents" | "nodes" | "registry">,
  record: AppRecord,
  asker: NodeId,
): NodeId[] {
  const revisionOn = (node: NodeId) =>
    documents.node(node).collection(instanceReportsCollection).get(record.name)?.revision;
  return registry
    .withGuests(record)
    .instances.map(({ node }) => node)
    .filter((node) => node !== asker && nodes.isAlive(node))
    .filter((node) => revisionOn(node) === record.revision.number);
}

/** Asks the sources in turn. @throws MeshError UNAVAILABLE unless one sends the bundle that the user signed */
export async function fetchBundle(
  components: AppsComponents,
  record: AppRecord,
  signal: AbortSignal,
): Promise<Bundle> {
  const { network, nodes } = components;
  const { name, revision } = record;
  for (const node of sourcesOf(components, record, nodes.self)) {
    const answer = askPeer(network, node, bundleMethod, { name }, { signal, timeoutMs: TIMEOUT_MS });
    const bundle = await answer.catch(() => undefined);
    signal.throwIfAborted();
    if (bundle !== undefined && bundleDigest(bundle) === revision.digest) return bundle;
  }
  throw new MeshError("UNAVAILABLE", "No node that runs the app has sent its files");
}

/** @throws MeshError PERMISSION_DENIED unless this node can verify that the asker may run the app; NOT_FOUND */
export function serveBundle(
  { apps, registry }: NodeComponents,
  { from, payload }: IncomingRequest,
): Promise<Uint8Array> {
  return answerRequest(bundleMethod, payload, async ({ name }) => {
    const record = registry.require(name);
    const invitation = registry.invitations.openFor(record);
    const isInvited = invitation !== undefined && registry.copyOn(record, from) !== undefined;
    if (!isInvited || !(await registry.invitations.isSigned(name)))
      throw new MeshError("PERMISSION_DENIED", `No user has chosen that node for app ${name}`);
    const { bundle, record: installed } = apps.current(name);
    if (installed.revision.digest === record.revision.digest) return bundle;
    throw new MeshError("NOT_FOUND", `This node has another revision of app ${name}`);
  });
}
