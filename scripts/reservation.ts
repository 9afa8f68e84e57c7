// Lets the scripts on one machine share something, such as a build directory or a port, without a lock file that could go stale.
import { hash } from "node:crypto";
import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

const RETRY_MS = 100;

/**
 * Reserves a name until the result is disposed of. It is an abstract socket, which Linux frees however this process ends.
 *
 * @returns undefined if the name is already reserved
 */
export function tryReserve(name: string): Promise<Disposable | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy()).unref();
    server.on("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(undefined) : reject(error),
    );
    server.listen(`\0pi-controller-scripts-${hash("sha256", name)}`, () =>
      resolve({ [Symbol.dispose]: () => void server.close() }),
    );
  });
}

/** Like `tryReserve`, but waits until the name is free. */
export async function reserve(name: string): Promise<Disposable> {
  for (;;) {
    const reservation = await tryReserve(name);
    if (reservation !== undefined) return reservation;
    await sleep(RETRY_MS);
  }
}
