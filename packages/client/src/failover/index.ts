// The parts that pictl combines with its own transport. They are not in the published package.
export { hostClock } from "../time.ts";
export { Failover, type FailoverTiming, QUICK_FAILOVER } from "./failover.ts";
export { failoverFetch } from "./failover-fetch.ts";
export { failoverSocket } from "./failover-socket.ts";
export { firstPassing } from "./first-passing.ts";
export { NodeDirectory } from "./node-directory.ts";
export { isAddressUrl, isLoopbackUrl, safeNodeUrls } from "./node-urls.ts";
