import type { StreamMessage } from "@pi-controller/procedures";
import { v1Path } from "@pi-controller/procedures/v1";
import { withSend } from "../stream/stream-socket.ts";
import type { OneWaySource, StreamSource } from "../stream/stream-sockets.ts";
import { narrowDeviceStream } from "./device-kinds.ts";

const DEVICE_CHANGES = "/api/v1/device-changes";

/** Finds the source of a WebSocket of /api/v1. */
export function v1Source(sources: readonly StreamSource[], path: string): StreamSource | undefined {
  const source = sources.find((each) => v1Path(each.path) === path);
  return source !== undefined && path === DEVICE_CHANGES ? withKinds(source) : source;
}

function withKinds(source: OneWaySource): OneWaySource {
  return {
    ...source,
    open(socket, { caller, query: given }) {
      const { narrow, query } = narrowDeviceStream(given);
      const outlet = withSend(socket, (message) => {
        const narrowed = narrow(message as StreamMessage<unknown>);
        if (narrowed !== undefined) socket.send(narrowed);
      });
      return source.open(outlet, { caller, query });
    },
  };
}
