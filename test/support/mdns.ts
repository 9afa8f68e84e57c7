// What a machine in a network namespace learns by mDNS.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import type { Host } from "./namespaces.ts";
import type { PeerProcess } from "./peer-process.ts";

export const SHARED_NAME = "pi-controller.local";
const CLIENT = join(repositoryRoot, "packages/core/mesh/src/testing/mdns-client.ts");

/** The command line that runs `mdns-client.ts` on a host. */
export function clientCommand(
  host: Host,
  command: "alias" | "garble" | "insist" | "resolve" | "watch",
  name: string,
): string[] {
  const own = host.address.includes(":") ? "::%eth0" : host.address;
  return [...host.wrapper, process.execPath, CLIENT, command, own, name];
}

export async function outputOf([program = "", ...args]: readonly string[]): Promise<string> {
  const env = { ...process.env, NODE: process.execPath };
  return (await promisify(execFile)(program, args, { env })).stdout;
}

/** The addresses in all replies to one query for the name. */
export async function resolveFrom(host: Host, name: string): Promise<string[]> {
  return JSON.parse(await outputOf(clientCommand(host, "resolve", name))) as string[];
}

/** The rows of `pictl nodes discover`, with the IP address of each URL. */
export async function discoverFrom(host: Host): Promise<{ mesh: string; node: string; address: string }[]> {
  const table = await outputOf([...host.wrapper, join(bundleDirectory, "pictl"), "nodes", "discover"]);
  return [...table.matchAll(/^(.+?) +(\S+) +https:\/\/\[?(.+?)\]?:\d+$/gm)].map(
    ([, mesh = "", node = "", address = ""]) => ({ mesh, node, address }),
  );
}

/** The IP addresses with which a member first heard another one, according to its log. */
export function addressesFoundBy(member: PeerProcess, other: string): string[] | undefined {
  const line = member.log
    .split("\n")
    .find((each) => each.includes("Found a peer by mDNS") && each.includes(other));
  if (line === undefined) return undefined;
  return (JSON.parse(line) as { addresses: string[] }).addresses.map(
    (address) => address.split("/")[2] ?? "",
  );
}
