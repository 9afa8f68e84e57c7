// The requests between peers. docs/internals/protocol/topology.md has their formats.
import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { testBandwidth } from "../contract/index.ts";

export const REPORT_METHOD = "topology.report";
export const PING_METHOD = "topology.ping";
export const TRANSFER_METHOD = "topology.transfer";

// The steps of a bandwidth test are procedures, so that both nodes verify the user's right.
const step = {
  input: testBandwidth.input.extend({ id: z.string().max(64) }),
  right: testBandwidth.right,
  isPart: true,
} as const;
export type TestRun = z.infer<typeof step.input>;

export const acceptTest = procedure({
  ...step,
  name: "bandwidth-test.accept",
  summary: "Reserve the responding node for a bandwidth test",
  output: z.null(),
  at: ({ to }) => to,
});

export const runTest = procedure({
  ...step,
  name: "bandwidth-test.run",
  summary: "Run a bandwidth test that the other node has accepted",
  output: testBandwidth.output,
  at: ({ from }) => from,
});

export const releaseTest = procedure({
  ...step,
  name: "bandwidth-test.release",
  summary: "Free the responding node for the next bandwidth test",
  output: z.null(),
  at: ({ to }) => to,
});
