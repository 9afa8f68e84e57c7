import { once } from "node:events";

const MEGABYTE = 2 ** 20;
const TIMEOUT_MS = 60_000;

/**
 * Forces a full garbage collection through Node's inspector, which lets us measure the program exactly as it ships.
 *
 * @param port the inspector's, on loopback
 * @returns the size of the objects that survive, with the contents of their buffers, in MB
 */
export async function liveHeapMb(port: number): Promise<number> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const targets = await fetch(`http://127.0.0.1:${port}/json/list`, { signal });
  const [{ webSocketDebuggerUrl }] = (await targets.json()) as [{ webSocketDebuggerUrl: string }];
  const socket = new WebSocket(webSocketDebuggerUrl);
  // No domain is enabled, so the inspector sends nothing but responses.
  const call = async <Result>(method: string): Promise<Result> => {
    socket.send(JSON.stringify({ id: 1, method }));
    const [{ data }] = (await once(socket, "message", { signal })) as [{ readonly data: string }];
    return (JSON.parse(data) as { result: Result }).result;
  };
  try {
    await once(socket, "open", { signal });
    await call("HeapProfiler.collectGarbage");
    const heap = await call<{ usedSize: number; backingStorageSize: number }>("Runtime.getHeapUsage");
    return (heap.usedSize + heap.backingStorageSize) / MEGABYTE;
  } finally {
    socket.close();
  }
}
