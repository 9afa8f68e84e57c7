import type { Inventory } from "@pi-controller/schema";
import type { RouteSpec } from "../routes/route.ts";
import { secondPathOf } from "../routes/second-paths.ts";
import type { StreamSource } from "../stream/stream-sockets.ts";
import { accessText, type PeerProtocol } from "./route-access.ts";

/** Lists every entry point of this peer. */
export function inventoryOf(
  routes: readonly RouteSpec[],
  webSockets: readonly Pick<StreamSource, "access" | "path">[],
  peerProtocols: readonly PeerProtocol[],
): Inventory {
  const rest = routes.flatMap((route) =>
    [`${route.method} ${route.path}`, secondPathOf(route) ?? []].flat().map((name) => ({
      protocol: "rest" as const,
      name,
      access: accessText(route.access, route.policy?.withForce),
    })),
  );
  const streams = webSockets.map(({ path, access }) => ({
    protocol: "websocket" as const,
    name: path,
    access: accessText(access),
  }));
  return { items: [...rest, ...streams, ...peerProtocols] };
}
