// Which host names an app has, and which node answers for them.
import type { NodeId } from "@pi-controller/schema";
import type { NamesPort } from "../ports.ts";
import type { AppRecord } from "../records.ts";

/** The part of a record, or of a request for one, that decides an app's names. */
export interface NamedApp extends Pick<AppRecord, "name" | "state"> {
  readonly revision: Pick<AppRecord["revision"], "domain" | "web">;
}

export function localHostOf(app: string): string {
  return `${app}.local`;
}

/** The user's own domain comes first. A stopped app keeps its names; one without a web port has none. */
export function hostsOf({ name, revision, state }: NamedApp): readonly string[] {
  if (state === "deleted" || revision.web === null) return [];
  return [...(revision.domain === null ? [] : [revision.domain]), localHostOf(name)];
}

/** The links to an app, best first. @param proxyPort null while the proxy does not serve it */
export function urlsOf(app: NamedApp, proxyPort: number | null): string[] {
  if (proxyPort === null) return [];
  return hostsOf(app).map((host) => new URL(`https://${host}:${proxyPort}`).origin);
}

/**
 * Checks an app's names against those of the nodes and the other apps.
 *
 * @param apps the verified records, which may include the app's own
 * @returns the reasons to refuse it, for a plan
 */
export function hostRefusals(
  app: NamedApp,
  apps: readonly NamedApp[],
  names: Pick<NamesPort, "refusalOf">,
): string[] {
  const hosts = hostsOf(app);
  if (new Set(hosts).size < hosts.length)
    return [`The app already has ${hosts[0]}, so its domain must differ`];
  return hosts.flatMap((host) => {
    const owner = apps.find((other) => other.name !== app.name && hostsOf(other).includes(host));
    return owner === undefined ? (names.refusalOf(host) ?? []) : `App ${owner.name} already has ${host}`;
  });
}

/**
 * The one node that announces an app's names by mDNS, so that a browser stays with one instance and its data.
 *
 * @param isServing whether a node is alive and reports that its proxy serves the app
 */
export function announcingNode(
  { instances }: Pick<AppRecord, "instances">,
  isServing: (node: NodeId) => boolean,
): NodeId | undefined {
  return instances.find(({ node }) => isServing(node))?.node;
}
