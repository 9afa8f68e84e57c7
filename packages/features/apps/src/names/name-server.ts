import { isDeepStrictEqual } from "node:util";
import { errorMessage, SerialQueue, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { isAppCertificateCurrent, issueAppCertificate } from "@pi-controller/trust/app-certificates";
import type { Bundle } from "../bundle.ts";
import type { NamesPort } from "../ports.ts";
import type { AppRoute, ProxyPorts } from "../root/inputs.ts";
import type { ProxyStatus } from "../root/proxy.ts";
import { localHostOf } from "./hosts.ts";
import { chooseProxyPorts, HTTPS_PORTS } from "./proxy-ports.ts";

export interface NameServerComponents {
  /** The mesh's time, in ms since 1970. */
  readonly now: () => number;
  readonly names: Pick<NamesPort, "announce">;
  readonly root: {
    readAppProxy(): Promise<ProxyStatus>;
    setAppRoute(input: { ports: ProxyPorts; route: AppRoute }): Promise<void>;
    removeAppRoute(input: { app: string }): Promise<void>;
    setAppProxyPorts(ports: ProxyPorts): Promise<void>;
  };
}

/** An app with a web port, whose current copy is on this node. */
export interface ServedApp extends Pick<AppRoute, "app" | "upstream">, Pick<Bundle, "authority"> {
  /** The user's own domain, with its certificate. */
  readonly domain: AppRoute["hosts"][number] | null;
  /** Whether this node is its `announcingNode`. */
  readonly isAnnounced: boolean;
}

export interface ServedNames {
  /** By app. One whose route could not be changed keeps the old one, and is in both maps. */
  readonly ports: ReadonlyMap<string, ProxyPorts>;
  readonly problems: ReadonlyMap<string, string>;
}

type KnownRoute = ProxyStatus["routes"][number];

/** Serves the names of this node's apps, with the proxy and mDNS. It has no timers. */
export class NameServer {
  readonly #components: NameServerComponents;
  readonly #queue = new SerialQueue();
  /** By host. */
  readonly #announcements = new Map<string, Unsubscribe>();
  #isStopped = false;

  constructor(components: NameServerComponents) {
    this.#components = components;
  }

  /**
   * Serves exactly these apps. Call it after every change, and daily to renew certificates. It reloads the proxy only if something
   * differs, because a reload closes WebSockets.
   *
   * @param reservedPorts TCP ports that the proxy must leave free, although nothing may listen on them now: those of apps that are
   *   stopped or about to start, and of the cluster
   * @throws MeshError if the proxy cannot be read, or a route cannot be removed
   */
  serve(apps: readonly ServedApp[], reservedPorts: readonly number[]): Promise<ServedNames> {
    return this.#queue.run(() => this.#serve(apps, reservedPorts));
  }

  /** Ends the announcements. The proxy keeps running. */
  stop(): void {
    this.#isStopped = true;
    this.#announce([]);
  }

  async #serve(apps: readonly ServedApp[], reservedPorts: readonly number[]): Promise<ServedNames> {
    const { root } = this.#components;
    const announced = apps.filter(({ isAnnounced }) => isAnnounced);
    // A name that has moved away is given up even if the helper fails.
    this.#announce(announced.flatMap(hostsOf).filter((host) => this.#announcements.has(host)));
    let status = await root.readAppProxy();
    const stale = status.routes.filter((route) => !apps.some(({ app }) => app === route.app));
    for (const { app } of stale) await root.removeAppRoute({ app });
    const changed = apps.filter((app) => !this.#isCurrent(app, status.routes));
    const taken = [...status.busyPorts, ...reservedPorts];
    const mustMove = Object.values(status.ports ?? {}).some((port) => port !== null && taken.includes(port));
    const problems = new Map<string, string>();
    // A better port is taken only along with another change, so that a program that is restarting gets its port back.
    if (apps.length > 0 && (changed.length > 0 || stale.length > 0 || mustMove || !status.isCurrent)) {
      const attempt = (affected: readonly ServedApp[], act: (ports: ProxyPorts) => Promise<void>) =>
        withPorts(taken, act).catch((error: unknown) => {
          for (const { app } of affected) problems.set(app, `Cannot serve its name: ${errorMessage(error)}`);
        });
      for (const app of changed) {
        await attempt([app], async (ports) => root.setAppRoute({ ports, route: await this.#routeOf(app) }));
      }
      // Every route that was set has also applied the ports.
      if (problems.size === changed.length) {
        const others = apps.filter((app) => !changed.includes(app));
        await attempt(others, (ports) => root.setAppProxyPorts(ports));
      }
      status = await root.readAppProxy();
    }
    const { isCurrent, ports } = status;
    const routes = isCurrent ? status.routes.filter((route) => !stale.includes(route)) : [];
    const routed = routes.flatMap(({ hosts }) => hosts.map(({ host }) => host));
    this.#announce(announced.flatMap(hostsOf).filter((host) => routed.includes(host)));
    return { ports: new Map(ports === null ? [] : routes.map(({ app }) => [app, ports])), problems };
  }

  #isCurrent({ app, authority, domain, upstream }: ServedApp, routes: readonly KnownRoute[]): boolean {
    const route = routes.find((each) => each.app === app);
    const [local, own] = route?.hosts ?? [];
    return (
      local !== undefined &&
      isDeepStrictEqual(route?.upstream, upstream) &&
      own?.host === domain?.host &&
      own?.certificate === domain?.certificate &&
      isAppCertificateCurrent(local.certificate, authority, this.#components.now())
    );
  }

  async #routeOf({ app, authority, domain, upstream }: ServedApp): Promise<AppRoute> {
    const host = localHostOf(app);
    const local = { host, ...(await issueAppCertificate(host, authority, this.#components.now())) };
    return { app, upstream, hosts: domain === null ? [local] : [local, domain] };
  }

  #announce(hosts: readonly string[]): void {
    const wanted = this.#isStopped ? [] : hosts.filter((host) => host.endsWith(".local"));
    for (const [host, end] of this.#announcements) {
      if (wanted.includes(host)) continue;
      end();
      this.#announcements.delete(host);
    }
    for (const host of wanted) {
      if (!this.#announcements.has(host))
        this.#announcements.set(host, this.#components.names.announce(host));
    }
  }
}

function hostsOf({ app, domain }: ServedApp): readonly string[] {
  return domain === null ? [localHostOf(app)] : [localHostOf(app), domain.host];
}

async function withPorts(taken: readonly number[], act: (ports: ProxyPorts) => Promise<void>): Promise<void> {
  const ports = chooseProxyPorts(taken);
  if (ports === undefined) {
    throw new MeshError("FAILED_PRECONDITION", `ports ${HTTPS_PORTS.join(", ")} are all taken`);
  }
  await act(ports);
}
