import { MAX_RELAYED_BYTES } from "@pi-controller/procedures/relay";
import { expect, it } from "vitest";
import { RelayMemory } from "./relay-memory.ts";

it("limits the memory of responses for slow clients, and frees it when they disconnect", () => {
  const memory = new RelayMemory();
  const clients = new AbortController();
  const { signal } = new AbortController();
  const late = memory.open(signal);
  const slow = Array.from({ length: 24 }, () => memory.open(clients.signal));
  for (const account of slow) account.holdResponse(MAX_RELAYED_BYTES);

  expect(() => memory.open(signal)).toThrow("try again");
  expect(late.holdRequest(1)).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  expect(() => late.holdResponse(MAX_RELAYED_BYTES)).toThrow("response was dropped");
  expect(() => late.holdResponse(1_000)).not.toThrow();

  clients.abort();
  expect(memory.open(signal).holdRequest(MAX_RELAYED_BYTES)).toBeUndefined();
});
