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
  expect(await work(peerUrl, access)).toEqual(recording("client.json"));
});
