import type { PlainHttp } from "./http/http-redirect.ts";
import type { UserSocket } from "./http/listen.ts";

/** Bounds of what clients can take from this peer. The defaults suit a Pi Zero 2 W and a dozen open pages. */
export const defaultLimits = {
  maxBodyBytes: 64 * 1024,
  maxHeaderBytes: 16 * 1024,
  /** Within this time a request's headers must have come (slowloris). */
  headersTimeoutMs: 10_000,
  /** Within this time the whole request must have come. */
  requestTimeoutMs: 30_000,
  keepAliveTimeoutMs: 30_000,
  /** Sockets of all kinds. */
  maxConnections: 512,
  /** Sockets of one remote address, or /64 of IPv6; this machine itself has no such bound. */
  maxConnectionsPerAddress: 128,
  /** New connections of one remote address, in the long run: each may cost a handshake. */
  connectionsPerSecond: 30,
  /** New connections of one remote address, at once. */
  connectionBurst: 150,
  /** Connections of which it is not known yet what they are. Where there are more the oldest is closed. */
  maxHandshakes: 64,
  /** Within this time the first byte and, with TLS, the whole handshake must have come. */
  handshakeTimeoutMs: 10_000,
  /** A connection on which nothing moves for so long is closed: a client that reads no answers holds memory. */
  stalledTimeoutMs: 120_000,
  maxRequestsInFlight: 64,
  /** Of one remote address, in the long run. */
  requestsPerSecond: 100,
  /** Of one remote address, at once. */
  requestBurst: 400,
  /** For how many remote addresses the rate is remembered. */
  maxRateLimitedAddresses: 1_024,
  /** Of all paths together. */
  maxStreams: 128,
  maxStreamsPerAddress: 32,
  /** A stream that has nothing to say says so after this time. */
  streamHeartbeatMs: 15_000,
  /** How long requests under way may take when the peer stops. */
  stopTimeoutMs: 5_000,
};
export type ApiLimits = Readonly<typeof defaultLimits>;

/** Of a node that belongs to no mesh: one person sets it up, and strangers must not keep it busy. */
export const setupLimits: Partial<ApiLimits> = {
  maxBodyBytes: 4 * 1024,
  maxHeaderBytes: 8 * 1024,
  headersTimeoutMs: 5_000,
  requestTimeoutMs: 10_000,
  keepAliveTimeoutMs: 10_000,
  maxConnections: 64,
  maxConnectionsPerAddress: 32,
  maxRequestsInFlight: 16,
  requestsPerSecond: 20,
  requestBurst: 200,
  maxRateLimitedAddresses: 256,
};

export interface ApiOptions {
  /** Address to listen on, as `127.0.0.1`. */
  readonly host: string;
  /** More addresses to listen on, on the same port. */
  readonly moreHosts?: readonly string[];
  /** 0 takes any that is free. */
  readonly port: number;
  /** What the person who configures the peer calls the port, for the error when it is taken. */
  readonly portOption?: string;
  /** Names, besides those of the loopback and `host` itself, by which browsers may ask for this peer. */
  readonly hostNames?: readonly string[] | (() => readonly string[]);
  /** Where HTTP without TLS is served; `loopback` when left out. All else is redirected to TLS. */
  readonly plainHttp?: PlainHttp;
  /** Whether browsers are told to ask over TLS alone from now on: only once they trust the root of the mesh. */
  readonly hsts?: boolean;
  /** From which networks one may connect, besides this machine, as `192.168.1.0/24`; from everywhere when left out. */
  readonly allowedNetworks?: readonly string[] | undefined;
  /** Reverse proxies, as addresses or networks, that are believed where a request came from. */
  readonly trustedProxies?: readonly string[];
  /** For users of this machine who need no login; none when left out. */
  readonly userSocket?: UserSocket | undefined;
  readonly uiDirectory?: string;
  readonly version: string;
  readonly limits?: Partial<ApiLimits>;
}

export type ApiSettings = Readonly<ReturnType<typeof settingsOf>>;

/** The options, with defaults for what was left out. */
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
