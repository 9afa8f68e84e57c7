import type { IncomingMessage } from "node:http";
import { type Clock, RateLimiter, senderOf } from "@pi-controller/runtime";
import { MeshError, rateRefusal } from "@pi-controller/schema";
import type { ApiSettings } from "../options.ts";
import { clientFilter, connectionInfo, proxyFilter, type RequestHead } from "./connection-info.ts";
import { createHostCheck, isSameOrigin } from "./host-check.ts";
import type { NamedCertificates } from "./tls.ts";

interface Components {
  readonly clock: Clock;
  /** Their names are accepted besides `hostNames`. */
  readonly ownCertificates?: Pick<NamedCertificates, "hostNames"> | undefined;
}

type Options = Pick<
  ApiSettings,
  "hosts" | "hostNames" | "reservedHostNames" | "allowedNetworks" | "trustedProxies" | "limits"
>;

const BUSY_RETRY_MS = 1_000;

/** Each kind of traffic has its own limits on rate and concurrency. */
export type Traffic = "api" | "relay" | "file";

/** For a request that may switch an output off: takes a limit's refusal, which then waits until the input is known. */
export type Defer = (refusal: MeshError) => void;

function refuseNow(refusal: MeshError): never {
  throw refusal;
}

export type RequestFilter = ReturnType<typeof createRequestFilter>;

/**
 * Creates the first checks of connections and requests: network, rate, host name and origin.
 *
 * @throws MeshError INVALID_ARGUMENT for an invalid network
 */
export function createRequestFilter({ clock, ownCertificates }: Components, options: Options) {
  const { maxRateLimitedAddresses: maxSenders, requestBurst: burst, requestsPerSecond } = options.limits;
  const hostNames = () => [...options.hostNames(), ...(ownCertificates?.hostNames() ?? [])];
  const isOurHost = createHostCheck(options.hosts, hostNames, options.reservedHostNames);
  const isAllowed = clientFilter(options.allowedNetworks ?? []);
  const isProxy = proxyFilter(options.trustedProxies ?? []);
  const {
    fileBurst,
    filesPerSecond,
    maxConnections,
    maxRelaysInFlight,
    maxRequestsInFlight,
    relaysPerSecond,
  } = options.limits;
  const rates: Record<Traffic, RateLimiter> = {
    api: new RateLimiter({ perSecond: requestsPerSecond, burst, maxSenders }),
    relay: new RateLimiter({ perSecond: relaysPerSecond, burst: 2 * relaysPerSecond, maxSenders }),
    file: new RateLimiter({ perSecond: filesPerSecond, burst: fileBurst, maxSenders }),
  };
  const freeSlots: Record<Traffic | "deferred", number> = {
    // One for each connection and HTTP/2 request, so that only abandoned requests can use them up.
    deferred: 2 * (maxConnections + options.limits.maxSpareConnections),
    api: maxRequestsInFlight,
    relay: maxRelaysInFlight,
    file: maxConnections,
  };

  /** Whether a client may connect, checked before a byte is read. @param address normalized */
  function allowsAddress(address: string): boolean {
    return isAllowed(address) || isProxy(address);
  }

  /** @throws MeshError RESOURCE_EXHAUSTED if the address exceeds its rate, PERMISSION_DENIED for a foreign host name */
  function admitTarget(request: RequestHead, traffic: Traffic = "api", defer: Defer = refuseNow): void {
    const { remoteAddress, claimedAddress, localAddress } = connectionInfo(request);
    // The address of a client behind a proxy is known only now.
    if (!isAllowed(claimedAddress ?? remoteAddress)) {
      throw new MeshError("PERMISSION_DENIED", "Access from your address is not allowed");
    }
    const waitMs = rates[traffic].take(senderOf(remoteAddress), clock.monotonic());
    const refusal = rateRefusal(waitMs, "Too many requests from this address");
    if (refusal !== undefined) defer(refusal);
    const { host } = request.headers;
    if (!isOurHost(host, localAddress)) {
      const name =
        host === undefined ? "a missing host name" : `the host name ${JSON.stringify(host.slice(0, 100))}`;
      throw new MeshError("PERMISSION_DENIED", `This node does not accept requests with ${name}`);
    }
  }

  /**
   * @param sameOriginOnly whether a page of another origin must be refused
   * @throws MeshError RESOURCE_EXHAUSTED, PERMISSION_DENIED
   */
  function admit(
    request: IncomingMessage,
    sameOriginOnly: boolean,
    traffic: Traffic = "api",
    defer?: Defer,
  ): void {
    admitTarget(request, traffic, defer);
    const { host, origin, "sec-fetch-site": site } = request.headers;
    const { secure } = connectionInfo(request);
    if (sameOriginOnly && !isSameOrigin(origin, host, { secure, site })) {
      throw new MeshError("PERMISSION_DENIED", "Requests from pages of other origins are not allowed");
    }
  }

  /** Runs `handle` unless too many requests are in flight. @throws MeshError RESOURCE_EXHAUSTED */
  async function run(
    handle: () => Promise<void>,
    traffic: Traffic = "api",
    defer: Defer = refuseNow,
  ): Promise<void> {
    const kind = freeSlots[traffic] > 0 ? traffic : "deferred";
    if (kind === "deferred") {
      const refusal = new MeshError("RESOURCE_EXHAUSTED", "This node is overloaded: try again in a moment", {
        retryAfterMs: BUSY_RETRY_MS,
      });
      if (freeSlots.deferred <= 0) throw refusal;
      defer(refusal);
    }
    freeSlots[kind] -= 1;
    try {
      await handle();
    } finally {
      freeSlots[kind] += 1;
    }
  }

  return { allowsAddress, isProxy, admitTarget, admit, run };
}
