// A member and a stock libp2p node, each in a network namespace. The latter is given the mesh's service name.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { discoveryTag } from "@pi-controller/mesh";
import { networkKeyOf } from "@pi-controller/trust";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { startOn } from "../support/hosts.ts";
import { Ethernet } from "../support/namespaces.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { copyCard, readCard } from "../support/stolen-card.ts";
import { waitFor } from "../support/wait.ts";

const STOCK_PROGRAM = join(import.meta.dirname, "../support/stock-mdns.ts");
const STOCK_ADDRESSES = ["/ip4/10.99.0.2/tcp/4001", "/ip4/10.99.0.2/tcp/4002"];

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let member: PeerProcess;
/** The stock node's output: itself, and then the peers that it has found. */
const printed: { readonly id: string; readonly addresses?: readonly string[] }[] = [];

describe.skipIf(skipWithout(capabilities.namespaces))("stock @libp2p/mdns", () => {
  beforeAll(startBoth);

  it("finds a member, with its id and address", async () => {
    const found = await waitFor("the stock node finds a peer", () => printed[1]);
    expect(found).toEqual({ id: await nodeOf(member), addresses: ["/ip4/10.99.0.1/tcp/4101"] });
  });

  it("is found by a member, with its id and all addresses", async () => {
    const isFind = (line: string) => line.includes("Found a peer by mDNS");
    const line = await waitFor("the member finds a peer", () => member.log.split("\n").find(isFind));
    const peer = printed[0]?.id;
    expect(JSON.parse(line)).toMatchObject({ peer, addresses: STOCK_ADDRESSES });
  });
});

async function startBoth(): Promise<void> {
  const lan = new Ethernet();
  cleanup.add(() => lan.remove());
  member = await startOn(cleanup, lan.addHost("member"), "member", { flags: ["--mesh-port", "4101"] });
  await member.claim("stock");
  const service = await waitFor("the member has stored its mesh", serviceOfMember);
  const host = lan.addHost("stock");
  // It sends wherever the routing table says.
  host.addDefaultRoute();
  const [program = "", ...args] = [
    ...host.wrapper,
    process.execPath,
    STOCK_PROGRAM,
    service,
    ...STOCK_ADDRESSES,
  ];
  const stock = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  cleanup.add(() => stock.kill("SIGKILL"));
  createInterface({ input: stock.stdout }).on("line", (line) => printed.push(JSON.parse(line)));
  await waitFor("the stock node starts", () => printed[0]);
}

/** Reads a copy of the member's data, which fails if it is taken during a write. */
async function serviceOfMember(): Promise<string> {
  const { trust } = await readCard(cleanup, copyCard(cleanup, member));
  return `_pic-${discoveryTag(networkKeyOf(trust))}._tcp.local`;
}
