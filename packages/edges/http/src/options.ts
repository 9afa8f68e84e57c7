import type { PlainHttp } from "./http/http-redirect.ts";
import type { UserSocket } from "./http/listen.ts";

/** Limits on the resources that clients can use. The defaults suit a Pi Zero 2 W with a dozen open pages. */
export const defaultLimits = {
  maxBodyBytes: 64 * 1024,
  maxHeaderBytes: 16 * 1024,
  /** Time allowed for a request's headers, against slowloris attacks. */
  headersTimeoutMs: 10_000,
  /** Time allowed for a whole request to arrive. */
  requestTimeoutMs: 30_000,
  keepAliveTimeoutMs: 30_000,
  /** Counts sockets of all kinds. Open HTTP/2 requests have the same limit, in total and per address. */
  maxConnections: 512,
  /** Per remote address, or per /64 for IPv6. This machine is exempt. */
  maxConnectionsPerAddress: 128,
  /** Brief connections beyond these limits, so that a request to switch something off still gets in. */
  maxSpareConnections: 32,
  /** Sustained rate of new connections per remote address, each of which may cost a TLS handshake. */
  connectionsPerSecond: 30,
  /** Burst of new connections per remote address. */
  connectionBurst: 150,
  /** Connections that have not finished their handshake. Beyond this, the oldest is closed. */
  maxHandshakes: 64,
  /** Time allowed for the first byte and the TLS handshake. */
  handshakeTimeoutMs: 10_000,
  /** A connection without traffic is closed after this time, because a client that reads no responses ties up memory. */
  stalledTimeoutMs: 120_000,
  maxRequestsInFlight: 64,
  /** Sustained rate per remote address. */
  requestsPerSecond: 100,
  /** Burst per remote address. */
  requestBurst: 400,
  /** Relayed requests have limits of their own, so that busy or slow functions leave the API usable. */
  maxRelaysInFlight: 256,
  /** Sustained rate of relayed requests per remote address. The burst is twice this. */
  relaysPerSecond: 2_000,
  /** Sustained rate of requests for files of the UI and the manual, per remote address. They do not count against the API. */
  filesPerSecond: 100,
  /** Burst of those, enough for several browsers behind one address to load the whole UI. */
  fileBurst: 1_000,
  /** Remote addresses whose rates are tracked. */
  maxRateLimitedAddresses: 1_024,
  /** WebSockets and responses of server-sent events, over all paths. */
  maxStreams: 128,
  maxStreamsPerAddress: 32,
  /** An idle stream sends a heartbeat after this time. */
  streamHeartbeatMs: 15_000,
  /** Time allowed for requests in flight when the peer stops. */
  stopTimeoutMs: 5_000,
};
export type ApiLimits = Readonly<typeof defaultLimits>;

/** Tighter limits for an unclaimed node: one person sets it up, and strangers must not keep it busy. */
export const setupLimits: Partial<ApiLimits> = {
  maxBodyBytes: 4 * 1024,
  maxHeaderBytes: 8 * 1024,
  headersTimeoutMs: 5_000,
  requestTimeoutMs: 10_000,
  keepAliveTimeoutMs: 10_000,
  maxConnections: 64,
  maxConnectionsPerAddress: 32,
  maxSpareConnections: 0,
  maxRequestsInFlight: 16,
  requestsPerSecond: 20,
  requestBurst: 200,
  filesPerSecond: 20,
  maxRateLimitedAddresses: 256,
};

export interface ApiOptions {
  /** The address to listen on, such as `127.0.0.1`. */
  readonly host: string;
  /** More addresses to listen on, on the same port. */
  readonly moreHosts?: readonly string[];
  /** 0 picks a free port. */
  readonly port: number;
  /** The flag that sets the port, for the error when it is taken. */
  readonly portOption?: string;
  /** Host names that are accepted besides `host` and those of loopback. */
  readonly hostNames?: readonly string[] | (() => readonly string[]);
  /** Host names that are refused even if they match `hostNames`, in lower case. */
  readonly reservedHostNames?: () => readonly string[];
  /** Defaults to `loopback`. All other requests are redirected to TLS. */
  readonly plainHttp?: PlainHttp;
  /** Tells browsers to use only TLS from now on. Enable it only once they trust the mesh's root. */
  readonly hsts?: boolean;
  /** Networks that may connect besides this machine, such as `192.168.1.0/24`. Defaults to all. */
  readonly allowedNetworks?: readonly string[] | undefined;
  /** Addresses or networks of reverse proxies that may name the client's address. */
  readonly trustedProxies?: readonly string[];
  /** A socket for local users, who need no login. */
  readonly userSocket?: UserSocket | undefined;
  readonly uiDirectory?: string;
  readonly version: string;
  readonly limits?: Partial<ApiLimits>;
}

export type ApiSettings = Readonly<ReturnType<typeof settingsOf>>;

/** Applies the defaults. */
export function settingsOf({ host, moreHosts = [], hostNames = [], ...options }: ApiOptions) {
  return {
    ...options,
    hosts: [...new Set([host, ...moreHosts])],
    hostNames: typeof hostNames === "function" ? hostNames : () => hostNames,
    portOption: options.portOption ?? "--port",
    plainHttp: options.plainHttp ?? "loopback",
    hsts: options.hsts ?? false,
    limits: { ...defaultLimits, ...options.limits },
  };
}
