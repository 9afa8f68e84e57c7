// A stock libp2p node that only discovers. Usage: stock-mdns.ts SERVICE ADDRESS...
// Prints JSON lines: first its own id, then each peer that it finds.
import { mdns } from "@libp2p/mdns";
import { createLibp2p } from "libp2p";

const [serviceTag = "", ...announce] = process.argv.slice(2);
const node = await createLibp2p({
  start: false,
  addresses: { announce },
  peerDiscovery: [mdns({ serviceTag, interval: 1_000 })],
});
node.addEventListener("peer:discovery", ({ detail }) => {
  const found = { id: detail.id.toString(), addresses: detail.multiaddrs.map(String) };
  process.stdout.write(`${JSON.stringify(found)}\n`);
});
process.stdout.write(`${JSON.stringify({ id: node.peerId.toString() })}\n`);
await node.start();
