import { type Environment, plainText, type Terminal, trappingSignals } from "@pi-controller/cli-kit";
import { type Clock, RateLimiter, systemClock } from "@pi-controller/runtime";
import { withMesh } from "../connection/mesh-session.ts";
import { Bridge } from "./bridge.ts";
import { type BridgeFlags, readOptions } from "./options.ts";
import { connectToNode } from "./remote/remote-node.ts";

interface Arguments extends BridgeFlags {
  readonly node: string;
  readonly namespace?: string;
  readonly context?: string;
}

/** Programs wait while the bridge reconnects, so it tries often. */
const connection = {
  keepAlive: true,
  streams: true,
  retryMaximumMs: 1_000,
};

/**
 * Runs the bridge until a signal ends it.
 *
 * @throws UsageError; MeshError if it cannot start, or if the mesh stops accepting the login
 */
export async function serve(args: Arguments, { env, terminal }: Environment): Promise<void> {
  const options = readOptions(args);
  const clock = systemClock();
  await withMesh(
    env,
    args.context,
    async (mesh) => {
      const id = await mesh.names.id("node", args.node);
      const node = await connectToNode(await mesh.client(), { id, namespace: args.namespace ?? "default" });
      const bridge = new Bridge({ node, clock, warn: limitedWarnings(terminal, clock) }, options);
      const stopped = Promise.withResolvers<void>();
      await trappingSignals(
        () => stopped.resolve(),
        async () => {
          try {
            const port = await bridge.start();
            terminal.stopShowingWaits?.();
            terminal.print(`Serving the pins of ${plainText(node.board.nodeName)} at localhost:${port}\n`);
            await Promise.race([stopped.promise, node.refused]);
          } finally {
            await bridge.stop();
            node.close();
          }
        },
      );
    },
    connection,
  );
}

/** Prints lines to standard error, without letting a program that fails in a loop flood it. */
function limitedWarnings(terminal: Terminal, clock: Clock): (message: string) => void {
  const repeats = new RateLimiter({ perSecond: 0.1, burst: 3, maxSenders: 256 });
  const total = new RateLimiter({ perSecond: 5, burst: 100, maxSenders: 1 });
  return (message) => {
    const nowMs = clock.monotonic();
    if (repeats.take(message, nowMs) === 0 && total.take("", nowMs) === 0)
      terminal.note(`${plainText(message)}\n`);
  };
}
