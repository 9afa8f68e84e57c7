import { once } from "node:events";
import type { HeapCodeStatistics } from "node:v8";

const MEGABYTE = 2 ** 20;
const TIMEOUT_MS = 60_000;

/** The objects that survive a collection, in MB. */
export interface LiveHeap {
  /** Bytecode and machine code with their metadata. It grows as functions become hot, which is no leak. */
  readonly codeMb: number;
  /** Everything else, including the contents of buffers and the program's source text. */
  readonly dataMb: number;
}

/**
 * Forces a full garbage collection through Node's inspector, which lets us measure the program exactly as it ships.
 *
 * @param port the inspector's, on loopback
 */
export async function liveHeap(port: number): Promise<LiveHeap> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const targets = await fetch(`http://127.0.0.1:${port}/json/list`, { signal });
  const [{ webSocketDebuggerUrl }] = (await targets.json()) as [{ webSocketDebuggerUrl: string }];
  const socket = new WebSocket(webSocketDebuggerUrl);
  // No domain is enabled, so the inspector sends nothing but responses.
  const call = async <Result>(method: string, params?: object): Promise<Result> => {
    socket.send(JSON.stringify({ id: 1, method, params }));
    const [{ data }] = (await once(socket, "message", { signal })) as [{ readonly data: string }];
    return (JSON.parse(data) as { result: Result }).result;
  };
  try {
    await once(socket, "open", { signal });
    await call("HeapProfiler.collectGarbage");
    const heap = await call<{ usedSize: number; backingStorageSize: number }>("Runtime.getHeapUsage");
    const { result } = await call<{ result: { value: HeapCodeStatistics } }>("Runtime.evaluate", {
      expression: 'process.getBuiltinModule("node:v8").getHeapCodeStatistics()',
      returnByValue: true,
    });
    const codeMb = (result.value.code_and_metadata_size + result.value.bytecode_and_metadata_size) / MEGABYTE;
    return { codeMb, dataMb: (heap.usedSize + heap.backingStorageSize) / MEGABYTE - codeMb };
  } finally {
    socket.close();
  }
}
