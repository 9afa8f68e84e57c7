// Features: all
import * as main from "@pi-controller/client";
import * as procedures from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import { correctedCall } from "./corrected.ts";
import { recording } from "./releases.ts";
import { callSdk, sdkFunctions } from "./sdk.ts";
import { startWatchedPeer, type WatchedPeer } from "./watched-peer.ts";

describe("a program written for the SDK of the latest release", () => {
  const recorded = recording("sdk.json");
  const cleanup = new Cleanup();
  let peer: WatchedPeer;
  let functions: ReturnType<typeof sdkFunctions>;
  beforeAll(async () => {
    peer = await startWatchedPeer(cleanup);
    functions = sdkFunctions({ main, procedures }, peer);
  });
  afterAll(() => cleanup.run());

  it("still finds every function", () => {
    expect(recorded.functions.filter((path) => !functions.has(path))).toEqual([]);
  });

  it.each(recorded.calls)("sends the same request with $call", async (call) => {
    expect(await callSdk(functions, peer, call)).toEqual(correctedCall(call));
  });
});
