import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { Host } from "./namespaces.ts";
import type { Cleanup } from "./peer-process.ts";

const PROGRAM = `
  const socket = require("node:net").connect({ host: "127.0.0.1", port: Number(process.argv[1]), noDelay: true });
  process.stdin.pipe(socket).pipe(process.stdout);
  socket.on("close", () => process.exit());
`;

/** Lets this process reach a port of a host that has a network of its own. @returns the port on this computer's loopback */
export async function relayTo(cleanup: Cleanup, host: Host, port: number): Promise<number> {
  const [program, ...args] = [...host.wrapper, process.execPath, "-e", PROGRAM, String(port)] as const;
  // Nagle's algorithm would delay each exchange of small messages, such as an SSH command, by 40 ms.
  const server = createServer({ noDelay: true }, (socket) => {
    const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
    socket.pipe(child.stdin).on("error", () => socket.destroy());
    child.stdout.pipe(socket).on("error", () => child.kill());
    socket.on("close", () => child.kill());
  });
  server.listen(0, "127.0.0.1");
  cleanup.add(() => server.close());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}
