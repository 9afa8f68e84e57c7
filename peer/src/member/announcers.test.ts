import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { hostNameCandidates } from "./announcers.ts";

it.each([
  { state: "alive", isRemote: false, isIgnored: true },
  { state: "alive", isRemote: true, isIgnored: false },
  { state: "dead", isRemote: true, isIgnored: true },
  { state: "unknown", isRemote: false, isIgnored: false },
])(
  "ignores the claim of a member that is $state (remote: $isRemote): $isIgnored",
  ({ state, isRemote, isIgnored }) => {
    const core = {
      documents: { mesh: { collection: () => new Map() } },
      membership: { member: () => ({ state }), isRemote: () => isRemote },
      trust: { view: { revocations: new Map() } },
    };
    expect(hostNameCandidates(core as never, sampleNodeId(0)).knows(sampleNodeId(1))).toBe(isIgnored);
  },
);

it("ignores the claim of a revoked node that membership has forgotten", () => {
  const revoked = sampleNodeId(1);
  const core = {
    documents: { mesh: { collection: () => new Map() } },
    membership: { member: () => undefined },
    trust: { view: { revocations: new Map([[revoked, {}]]) } },
  };
  expect(hostNameCandidates(core as never, sampleNodeId(0)).knows(revoked)).toBe(true);
});
