import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Host } from "./namespaces.ts";
import type { Cleanup } from "./peer-process.ts";

/** Runs on a host: answers DNS queries for a single name with IPv4 addresses (RFC 1035). */
const PROGRAM = `
  const [name, ...addresses] = process.argv.slice(1);
  const socket = require("node:dgram").createSocket("udp4");
  const labels = name.split(".").flatMap((label) => [label.length, ...Buffer.from(label)]);
  const wanted = Buffer.from([...labels, 0]).toString("latin1");
  socket.on("message", (query, { address, port }) => {
    const end = query.indexOf(0, 12) + 5;
    const isKnown = query.toString("latin1", 12, end - 4).toLowerCase() === wanted;
    const found = isKnown && query.readUInt16BE(end - 4) === 1 ? addresses : [];
    const header = Buffer.from([...query.subarray(0, 2), 0x85, isKnown ? 0x80 : 0x83, 0, 1, 0, found.length, 0, 0, 0, 0]);
    const answers = found.map((each) => Buffer.from([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, ...each.split(".").map(Number)]));
    socket.send(Buffer.concat([header, query.subarray(12, end), ...answers]), port, address);
  });
  socket.bind(53, () => console.log("ready"));
`;

/** Starts a DNS server on a host that answers one name, as clusters do for a headless service. */
export async function startDnsServer(
  cleanup: Cleanup,
  host: Host,
  name: string,
  addresses: readonly string[],
): Promise<void> {
  const [program = "", ...args] = [...host.wrapper, process.execPath, "-e", PROGRAM, name, ...addresses];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  cleanup.add(() => child.kill("SIGKILL"));
  await once(child.stdout, "data");
}
