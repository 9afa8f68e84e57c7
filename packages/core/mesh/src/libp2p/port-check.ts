import { once } from "node:events";
import { Socket } from "node:net";
import { type DialCandidate, explainDialError, failedDial } from "./dial-plan.ts";

/**
 * Opens a TCP connection to all addresses at once, and closes them as soon as one is accepted. libp2p cannot do this: it
 * would return the existing connection, or replace it.
 *
 * @returns undefined if one was accepted, otherwise the reason for each address
 */
export async function checkPort(
  candidates: readonly DialCandidate[],
  timeoutMs: number,
): Promise<string | undefined> {
  const signal = AbortSignal.timeout(timeoutMs);
  const attempts = candidates.map((candidate) => ({ candidate, socket: new Socket() }));
  try {
    await Promise.any(attempts.map(({ candidate, socket }) => connect(socket, candidate.address, signal)));
    return undefined;
  } catch (error) {
    if (!(error instanceof AggregateError)) throw error;
    const failures = candidates.map((candidate, index) => ({
      candidate,
      ...explainDialError(error.errors[index]),
    }));
    return failedDial(failures).reason;
  } finally {
    for (const { socket } of attempts) socket.destroy();
  }
}

/** @param address a multiaddr such as `/ip4/192.168.1.7/tcp/4101` */
async function connect(socket: Socket, address: string, signal: AbortSignal): Promise<void> {
  const [, , host = "", , port] = address.split("/");
  // A reset may still arrive after `once` has stopped listening, and would crash the process.
  socket.on("error", () => {});
  await once(socket.connect({ host, port: Number(port) }), "connect", { signal });
}
