import { afterEach, expect, it } from "vitest";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

/** Well within the default burst. */
const REQUESTS = 50;

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

it.each(["user", "address"])("refuses requests beyond the configured limit of one %s", async (sender) => {
  const env = { [`PI_CONTROLLER_${sender.toUpperCase()}_RATE_LIMIT`]: "1" };
  const [peer] = await startMesh(cleanup, 1, { env });
  const answers = await Promise.all(Array.from({ length: REQUESTS }, () => peer.request("/api/v2/nodes")));
  expect(answers.filter(({ status }) => status === 200).length).toBeGreaterThan(10);
  expect(JSON.stringify(answers.find(({ status }) => status === 429)?.body)).toContain(`this ${sender}`);
});
