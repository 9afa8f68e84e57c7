import type { IncomingMessage } from "node:http";
import { type Clock, RateLimiter, senderOf } from "@pi-controller/runtime";
import { MeshError, requireNoWait } from "@pi-controller/schema";
import type { ApiSettings } from "../options.ts";
import { clientFilter, connectionInfo, proxyFilter } from "./connection-info.ts";
import { createHostCheck, type HostCheck, isSameOrigin } from "./host-check.ts";

type Options = Pick<ApiSettings, "hosts" | "hostNames" | "allowedNetworks" | "trustedProxies" | "limits">;

const BUSY_RETRY_MS = 1_000;

/** Decides which connections and requests are looked at at all. */
export class RequestFilter {
  readonly #clock: Clock;
  readonly #maxRequestsInFlight: number;
  readonly #isOurHost: HostCheck;
  readonly #isAllowed: (address: string) => boolean;
  readonly #rate: RateLimiter;
  readonly isProxy: (address: string) => boolean;
  #inFlight = 0;

  /** @throws MeshError INVALID_ARGUMENT when an allowed network is none */
  constructor({ clock }: { readonly clock: Clock }, options: Options) {
    const { maxRateLimitedAddresses: maxSenders, requestBurst: burst, requestsPerSecond } = options.limits;
    this.#clock = clock;
    this.#maxRequestsInFlight = options.limits.maxRequestsInFlight;
    this.#isOurHost = createHostCheck(options.hosts, options.hostNames);
    this.#isAllowed = clientFilter(options.allowedNetworks ?? []);
    this.isProxy = proxyFilter(options.trustedProxies ?? []);
    this.#rate = new RateLimiter({ perSecond: requestsPerSecond, burst, maxSenders });
  }

  /** Whether somebody may connect, before a byte is read. @param address in its normal form */
  allowsAddress(address: string): boolean {
    return this.#isAllowed(address) || this.isProxy(address);
  }

  /** @throws MeshError RESOURCE_EXHAUSTED when too much comes from there, PERMISSION_DENIED for a foreign name */
  admitTarget(request: IncomingMessage): void {
    const { remoteAddress, localAddress } = connectionInfo(request);
    // Those who come through a proxy are known only now.
    if (!this.#isAllowed(remoteAddress)) {
      throw new MeshError("PERMISSION_DENIED", "Access from your address is not allowed");
    }
    const waitMs = this.#rate.take(senderOf(remoteAddress), this.#clock.monotonic());
    requireNoWait(waitMs, "Too many requests from this address");
    const { host } = request.headers;
    if (!this.#isOurHost(host, localAddress)) {
      const name = host === undefined ? "no name" : `the host name ${JSON.stringify(host.slice(0, 100))}`;
      throw new MeshError("PERMISSION_DENIED", `This node does not answer to ${name}`);
    }
  }

  /**
   * @param sameOriginOnly whether a page of another origin must be refused
   * @throws MeshError RESOURCE_EXHAUSTED, PERMISSION_DENIED
   */
  admit(request: IncomingMessage, sameOriginOnly: boolean): void {
    this.admitTarget(request);
    const { host, origin, "sec-fetch-site": site } = request.headers;
    const { secure } = connectionInfo(request);
    if (sameOriginOnly && !isSameOrigin(origin, host, { secure, site })) {
      throw new MeshError("PERMISSION_DENIED", "Requests from pages of other origins are not allowed");
    }
  }

  /** Runs `handle` unless too many run already. @throws MeshError RESOURCE_EXHAUSTED */
  async run(handle: () => Promise<void>): Promise<void> {
    if (this.#inFlight >= this.#maxRequestsInFlight) {
      throw new MeshError("RESOURCE_EXHAUSTED", "This node is overloaded: try again in a moment", {
        retryAfterMs: BUSY_RETRY_MS,
      });
    }
    this.#inFlight += 1;
    try {
      await handle();
    } finally {
      this.#inFlight -= 1;
    }
  }
}
