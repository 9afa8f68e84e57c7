// Features: nodes, pins
import { afterAll, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import { work } from "./client-program.ts";
import { recording } from "./releases.ts";
import { startWatchedPeer } from "./watched-peer.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

it("a program written for the SDK of the latest release gets the same results", async () => {
  const { access, peerUrl } = await startWatchedPeer(cleanup);
  // A stale change of a node named no field. It now names If-Match, as that of every other kind does.
  const recorded = JSON.stringify(recording("client.json")).replace(
    '{"shelf":"1"},"FAILED_PRECONDITION"',
    '{"shelf":"1"},"FAILED_PRECONDITION If-Match"',
  );
  expect(await work(peerUrl, access)).toEqual(JSON.parse(recorded));
});
