import {
  type Client,
  type GpioStream,
  type GpioStreamHandlers,
  type HeldReservation,
  holdReservation,
  type PinChannel,
} from "@pi-controller/client";
import { showPins } from "@pi-controller/client/routes";
import type { GpioMode, GpioView, HeaderPin, NodeGpio } from "@pi-controller/hardware/schemas";
import { MeshError, type NodeId } from "@pi-controller/schema";

/** Port: the node whose pins the bridge serves. Methods throw MeshError. */
export interface RemoteNode {
  /** Its header when the bridge started. */
  readonly board: Pick<NodeGpio, "nodeName" | "header" | "pwm" | "lastStopAt">;
  /** The board's revision code; 0 if it has none. */
  readonly revision: number;
  readonly channel: Pick<PinChannel, "read" | "readAll" | "write" | "setMode" | "i2c" | "spi" | "status">;
  /** Asks the node itself. @throws UNAVAILABLE if it does not answer */
  probe(): Promise<Pick<NodeGpio, "lastStopAt">>;
  /** Reads those of the pins that are free, without changing them. */
  peek(gpios: readonly number[]): Promise<readonly Pick<HeaderPin, "gpio" | "level">[]>;
  /** Reserves a pin or device, and renews the lease. */
  hold(resource: string, mode: GpioMode, onLost: (reason: MeshError) => void): Promise<Held>;
  release(grant: Grant): Promise<void>;
  follow(handlers: GpioStreamHandlers): Pick<GpioStream, "close">;
}

export type Grant = Pick<GpioView, "id" | "token">;

export interface Held extends Pick<HeldReservation, "isHeld" | "letGo"> {
  readonly view: Grant;
}

interface NodeConnection extends RemoteNode {
  /** Rejects if the mesh refuses the connection for good, for example because the login has expired. */
  readonly refused: Promise<never>;
  close(): void;
}

/** How long pins stay driven after the bridge was killed or cut off. */
const LEASE_MS = 5_000;
const TIMEOUT_MS = 5_000;

/** @throws MeshError FAILED_PRECONDITION if the node has no pins */
export async function connectToNode(
  client: Client,
  { id, namespace }: { readonly id: NodeId; readonly namespace: string },
): Promise<NodeConnection> {
  const [board, { value: view }] = await Promise.all([client.gpio.node(id), client.nodes.get(id)]);
  if (board.problem !== null) throw new MeshError("FAILED_PRECONDITION", board.problem);
  const refused = Promise.withResolvers<never>();
  // Nobody may be waiting for it yet.
  refused.promise.catch(() => {});
  const channel = client.gpio.connect(id, {
    timeoutMs: TIMEOUT_MS,
    onStatus(status) {
      if (status.state === "closed" && status.error !== null) refused.reject(status.error);
    },
  });
  const terms = { node: id, namespace, ttlMs: LEASE_MS, purpose: "pictl pins pigpiod" };
  return {
    board,
    revision: Number.parseInt(view.board?.revision ?? "", 16) || 0,
    channel,
    refused: refused.promise,
    async probe() {
      const current = await client.gpio.node(id, { timeoutMs: TIMEOUT_MS });
      if (current.status === "current") return current;
      throw new MeshError("UNAVAILABLE", `${board.nodeName} is not responding`);
    },
    peek: async (gpios) =>
      (await client.call(showPins, { id, levels: gpios.join() }, { timeoutMs: TIMEOUT_MS })).header,
    hold: (resource, mode, onLost) => holdReservation(client, { ...terms, resource, mode }, { onLost }),
    release: (grant) =>
      client.gpio.release(grant.id, grant.token === null ? {} : { token: grant.token }, {
        timeoutMs: TIMEOUT_MS,
      }),
    follow: (handlers) => client.gpio.follow({ node: id, namespace }, handlers),
    close: () => channel.close(),
  };
}
