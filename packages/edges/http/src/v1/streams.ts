import { v1Path } from "@pi-controller/procedures/v1";
import type { StreamSource } from "../stream/stream-sockets.ts";

const DEVICE_CHANGES = "/api/v1/device-changes";

/** Finds the source of a WebSocket of /api/v1. */
export function v1Source(sources: readonly StreamSource[], path: string): StreamSource | undefined {
  const source = sources.find((each) => v1Path(each.path) === path);
  if (source === undefined || path !== DEVICE_CHANGES) return source;
  // The first release rejects a whole list that has a newer kind of device.
  return {
    ...source,
    open: (socket, { caller, query }) =>
      source.open(socket, { caller, query: { kinds: "basic", ...(query as object) } }),
  };
}
