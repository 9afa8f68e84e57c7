import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, test } from "vitest";
import { Committer } from "../commit/committer.ts";
import { encodeWrites } from "../content/draft.ts";
import { DocumentSet, nodeReplica } from "../document-set.ts";
import { updateIntake } from "../intake.ts";
import { announcedDocuments, meshClient, nodeClient } from "../names.ts";
import { SimulatedDisk } from "../testing/simulated-disk.ts";
import { SimulatedStore } from "../testing/simulated-store.ts";
import { Buckets } from "./buckets.ts";
import { pullFrom } from "./puller.ts";
import { answerSync } from "./responder.ts";

const EPOCH = "0123456789abcdef";
const GUID = `${EPOCH}-1`;
const NODES = Array.from({ length: 1000 }, (_, index) => `node-number-${index}`);

function responderOf(set: DocumentSet) {
  return { set, buckets: new Buckets({ set }), isHidden: () => false, onOwnGuid: () => undefined };
}

/** A set in which 1,000 nodes have announced a document. Only the documents of `nodes` are present. */
function setOf(nodes: readonly string[], padding = ""): DocumentSet {
  const set = new DocumentSet({ logger: silentLogger });
  const { document } = set.mesh;
  const records = NODES.map((id) => ({
    collection: announcedDocuments.name,
    id,
    record: JSON.stringify({ id, guid: GUID }),
  }));
  document.apply(encodeWrites(document, meshClient("node-author", EPOCH), records));
  for (const node of nodes) {
    const held = nodeReplica(node, GUID);
    const client = nodeClient(node, GUID);
    const write = { collection: "things", id: "x", record: JSON.stringify({ id: "x", node, padding }) };
    held.replica.document.apply(encodeWrites(held.replica.document, client, [write]));
    set.setNode(node, held);
  }
  return set;
}

/** Makes one set pull from another, and returns the traffic. */
async function pull(here: DocumentSet, there: DocumentSet): Promise<{ requests: number; bytes: number }> {
  const responder = responderOf(there);
  const traffic = { requests: 0, bytes: 0 };
  const network = {
    self: "node-puller",
    request: async (_peer: string, _method: string, payload: Uint8Array) => {
      const answer = await answerSync(responder, payload);
      traffic.requests++;
      traffic.bytes += payload.length + answer.length;
      return answer;
    },
  };
  const store = new SimulatedStore({
    disk: new SimulatedDisk({ clock: new VirtualClock(), random: seededRandom(1) }),
  });
  await store.open();
  const committer = new Committer({
    store,
    logger: silentLogger,
    onApplied: () => undefined,
  });
  const intake = updateIntake(committer, here, network.self);
  const copies = { mayBeNewer: () => false, offer: () => undefined };
  const buckets = new Buckets({ set: here });
  const logger = silentLogger;
  const components = { network, set: here, buckets, author: { epoch: "" }, intake, logger, copies };
  await pullFrom({ ...components, fetchTimeouts: new Map() }, "node-other", new AbortController().signal);
  return traffic;
}

describe("an exchange", () => {
  test("of 1,000 documents that are in sync is one request of less than 2 kB", async () => {
    const { requests, bytes } = await pull(setOf(NODES), setOf(NODES));
    expect(requests).toBe(1);
    expect(bytes).toBeLessThan(2000);
  });

  test("of 1,000 documents with one difference takes two requests and less than 5 kB", async () => {
    const here = setOf(NODES.slice(1));
    const { requests, bytes } = await pull(here, setOf(NODES));
    expect(requests).toBe(2);
    expect(bytes).toBeLessThan(5000);
    expect(here.nodes.size).toBe(1000);
  });

  test("fetches all documents in compressed responses of bounded size", async () => {
    const here = setOf([]);
    const there = setOf(NODES, "x".repeat(20_000));
    const { requests, bytes } = await pull(here, there);
    expect(bytes).toBeLessThan(2e6);
    // 20 MB, in responses of 4 MB.
    expect(requests).toBeGreaterThanOrEqual(6);
    expect(here.nodes.size).toBe(1000);
    for (const [node, { replica }] of there.nodes) {
      expect(here.nodes.get(node)?.replica.document.digest()).toBe(replica.document.digest());
    }
  });

  test("does not fetch documents of unannounced nodes", async () => {
    const here = setOf([]);
    const there = setOf([]);
    there.setNode("node-stranger", nodeReplica("node-stranger", GUID));
    await pull(here, there);
    expect(here.nodes.size).toBe(0);
  });
});
