import type { GatewayLimits } from "@pi-controller/access";
import type { ApiLimits } from "@pi-controller/http";
import type { Config } from "../config/config.ts";

// A client that has been quiet may use this many seconds of its allowance at once.
const REQUEST_BURST_SECONDS = 4;
const CONNECTION_BURST_SECONDS = 5;
/** One command, such as `pictl status`, makes about a dozen requests at once. */
const MIN_BURST = 20;

/** The configured limits for each address, which the HTTP server enforces. */
export function addressRateLimits(config: Config): Partial<ApiLimits> {
  return {
    requestsPerSecond: config.addressRateLimit,
    requestBurst: burstOf(config.addressRateLimit, REQUEST_BURST_SECONDS),
    connectionsPerSecond: config.connectionRateLimit,
    connectionBurst: burstOf(config.connectionRateLimit, CONNECTION_BURST_SECONDS),
    relaysPerSecond: config.functionRateLimit,
  };
}

/** The configured limits for each user, which the gateway enforces. */
export function userRateLimits(config: Config): Partial<GatewayLimits> {
  return {
    requestsPerSecondOfUser: config.userRateLimit,
    requestBurstOfUser: burstOf(config.userRateLimit, REQUEST_BURST_SECONDS),
    highRatePerSecondOfUser: config.functionRateLimit,
  };
}

function burstOf(perSecond: number, seconds: number): number {
  return Math.max(MIN_BURST, perSecond * seconds);
}
