import { v1Path } from "@pi-controller/procedures/v1";
import type { Inventory } from "@pi-controller/schema";
import type { RouteSpec } from "../routes/route.ts";
import type { StreamSource } from "../stream/stream-sockets.ts";
import { v1Bindings } from "../v1/bindings.ts";
import { accessText, type PeerProtocol } from "./route-access.ts";

/** Lists every entry point of this peer. */
export function inventoryOf(
  routes: readonly RouteSpec[],
  webSockets: readonly Pick<StreamSource, "access" | "path">[],
  peerProtocols: readonly PeerProtocol[],
): Inventory {
  const rest = routes.flatMap((route) =>
    [route, ...v1Bindings(route)].map(({ method, path }) => ({
      protocol: "rest" as const,
      name: `${method} ${path}`,
      access: accessText(route.access, route.policy?.withForce),
    })),
  );
  const streams = webSockets.flatMap(({ path, access }) =>
    [path, v1Path(path)].map((name) => ({
      protocol: "websocket" as const,
      name,
      access: accessText(access),
    })),
  );
  return { items: [...rest, ...streams, ...peerProtocols] };
}
