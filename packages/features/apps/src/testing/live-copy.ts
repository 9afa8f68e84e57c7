import { silentLogger, systemClock } from "@pi-controller/runtime";
import type { AppData } from "../root/app-data.ts";
import { receiveData } from "../root/live-copy/receiver.ts";
import { sendData } from "../root/live-copy/sender.ts";
import { TransferListener } from "../transfer/listener.ts";
import { PASSES, twoPassRelay } from "../transfer/relay.ts";
import { keptLabel } from "./disk-site.ts";
import { temporaryFolder } from "./folder-data.ts";

interface FirstPass {
  /** Cuts the connection once the relay has read this many bytes. */
  readonly breaksAfter?: number;
}

/**
 * Copies data over loopback, into the kept data `keptLabel(1)`.
 *
 * @param change runs between the passes
 * @returns the bytes of the last pass
 */
export async function copyLive(
  from: AppData,
  to: AppData,
  change: () => Promise<void> | void,
  { breaksAfter = Number.POSITIVE_INFINITY }: FirstPass = {},
): Promise<number> {
  const [clock, { signal }, relay] = [systemClock(), new AbortController(), twoPassRelay()];
  const listener = new TransferListener(
    { clock, logger: silentLogger },
    { port: 0, address: "127.0.0.1", socketFolder: temporaryFolder() },
  );
  let bytes = 0;
  const { offer, socket } = await listener.open(async (request, response) => {
    const connection = request.socket;
    const isSent = (path: string): boolean => request.method === "PUT" && request.url === path;
    if (isSent(PASSES.first)) {
      const push = request.push.bind(request);
      request.push = (chunk) => {
        if (connection.bytesRead < breaksAfter) return push(chunk);
        connection.destroy();
        return false;
      };
    }
    await relay(request, response);
    if (isSent(PASSES.last)) bytes = connection.bytesRead;
  });
  const endpoint = await listener.reach(offer, signal);
  const tasks = [
    sendData({ clock, data: from, requireHeld: async () => {} }, endpoint, signal),
    receiveData(to, { ...endpoint, socket }, keptLabel(1, "move"), signal),
  ];
  try {
    await Promise.all([...tasks, relay.copied.promise.then(change).then(relay.held.resolve)]);
    return bytes;
  } finally {
    await listener.stop();
    await Promise.allSettled(tasks);
  }
}
