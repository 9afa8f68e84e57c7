import { isDeepStrictEqual } from "node:util";
import { SerialQueue } from "@pi-controller/runtime";
import { announcingNode, localHostOf } from "../names/hosts.ts";
import { NameServer, type ServedApp, type ServedNames } from "../names/name-server.ts";
import type { NamesPort } from "../ports.ts";
import { type AppRecord, instanceReportsCollection } from "../records.ts";
import type { NodeComponents } from "./components.ts";
import { belongsHere, type Deployment } from "./local-apps.ts";

/** How often the proxy is checked without a change. That renews certificates, and notices a port that was taken. */
const RECHECK_MS = 3_600_000;

/** Keeps the proxy and mDNS in line with the copies that this node may run. */
export class NodeNames {
  readonly #components: NodeComponents;
  readonly #names: NamesPort;
  readonly #server: NameServer;
  readonly #queue = new SerialQueue();
  #last: { readonly request: unknown; readonly atMs: number } | undefined;
  served: ServedNames = { ports: new Map(), problems: new Map() };

  constructor(components: NodeComponents, names: NamesPort) {
    this.#components = components;
    this.#names = names;
    this.#server = new NameServer({ ...components, names });
  }

  stop(): void {
    this.#server.stop();
  }

  /** Asks the helper only if something has changed or failed. Call it before starting an app, which may need the proxy's port. */
  update(): Promise<void> {
    return this.#queue.run(async () => {
      const request = this.#wanted();
      const atMs = this.#components.clock.monotonic();
      const last = this.#last;
      if (last !== undefined && atMs - last.atMs < RECHECK_MS && isDeepStrictEqual(request, last.request))
        return;
      this.#last = undefined;
      this.served = await this.#server.serve(request.apps, request.reservedPorts);
      if (this.served.problems.size === 0) this.#last = { request, atMs };
    });
  }

  /** A warning if only a replaced root has certified the app's name. */
  outdatedWarning(app: string): string | undefined {
    const authority = this.#components.apps.get(app).current?.bundle.authority;
    if (!authority || !this.#names.chainOf(authority.certificate).isOutdated) return undefined;
    return `${localHostOf(app)} has a certificate from an old root or an earlier release. Run: pictl apps certify ${app}`;
  }

  #wanted(): { apps: ServedApp[]; reservedPorts: number[] } {
    const { apps, nodes, ports, registry } = this.#components;
    const served: ServedApp[] = [];
    const reservedPorts = [...ports.clusters.reserved().tcpPorts];
    for (const [name, local] of apps.all()) {
      const { change, current } = local;
      if (change?.hasBegun === true) reservedPorts.push(...change.next.ports);
      const record = registry.get(name);
      if (!record || !current || !belongsHere(local, registry.copyOn(record, nodes.self), nodes.self))
        continue;
      reservedPorts.push(...current.ports);
      served.push(...this.#routeOf(registry.withGuests(record), current));
    }
    return { apps: served, reservedPorts };
  }

  #routeOf(record: AppRecord, { bundle, record: { revision }, upstreamPort }: Deployment): ServedApp[] {
    const { documents, nodes } = this.#components;
    if (revision.web === null || upstreamPort === null) return [];
    const isServing = (node: string): boolean =>
      node === nodes.self ||
      (nodes.isAlive(node) &&
        (documents.node(node).collection(instanceReportsCollection).get(record.name)?.proxyPort ?? null) !==
          null);
    return [
      {
        app: record.name,
        upstream: { loopbackPort: upstreamPort, scheme: revision.web.scheme },
        authority: bundle.authority && {
          ...bundle.authority,
          certificate: this.#names.chainOf(bundle.authority.certificate).chain,
        },
        domain:
          revision.domain === null || bundle.domain === null
            ? null
            : { host: revision.domain, ...bundle.domain },
        isAnnounced: announcingNode(record, isServing) === nodes.self,
      },
    ];
  }
}
