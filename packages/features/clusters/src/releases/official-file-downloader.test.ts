import { rendezvousOrder } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { OfficialFileDownloader, type OfficialFileDownloaderComponents } from "./official-file-downloader.ts";

const file = { version: "v1.37.2+k3s1", fileName: "k3s-arm64", sha256: "ab".repeat(32) } as const;
const [first, second, self] = rendezvousOrder(`${file.sha256} `, ["a", "b", "c"] as NodeId[]);
const BYTES = 100;
const HOUR_MS = 3_600_000;
const isHere = { bytes: BYTES, doneBytes: BYTES, isHere: true };

/** Fetches the file on the node whose turn is last. Only a fetch with the right size succeeds. */
async function fetchWith(answerOfFirst: object, answerOfSecond: object = isHere) {
  const clock = new VirtualClock();
  const asked = new Set<unknown>();
  const components = {
    clock,
    nodes: { all: () => [first, second, self], isAlive: () => true },
    network: {
      self,
      async request(node: NodeId) {
        asked.add(node);
        return Buffer.from(JSON.stringify(node === first ? answerOfFirst : answerOfSecond));
      },
    },
    files: {
      list: () => [],
      async fetch({ bytes }: { readonly bytes: number }) {
        if (bytes !== BYTES) throw new MeshError("UNAVAILABLE", "No node has the file");
        return "fetched";
      },
    },
    website: { file: () => Promise.reject(new MeshError("UNAVAILABLE", "asked the web site")) },
  } as unknown as OfficialFileDownloaderComponents;
  let outcome = "still waiting";
  void new OfficialFileDownloader(components).fetch(file, { signal: new AbortController().signal }).then(
    (path) => (outcome = path),
    (error: MeshError) => (outcome = error.message),
  );
  await clock.advance(HOUR_MS);
  return { asked: [...asked], outcome };
}

it("asks the next node when one reports progress forever", async () => {
  expect(await fetchWith({ ...isHere, isHere: false })).toEqual({
    asked: [first, second],
    outcome: "fetched",
  });
});

it("asks the next node when one does not deliver what it has reported", async () => {
  expect(await fetchWith({ ...isHere, bytes: 1 })).toEqual({ asked: [first, second], outcome: "fetched" });
});

it("turns to the web site when no node delivers the file", async () => {
  const wrong = { ...isHere, bytes: 1 };
  expect(await fetchWith(wrong, wrong)).toEqual({ asked: [first, second], outcome: "asked the web site" });
});
