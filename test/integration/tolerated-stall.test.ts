import { afterAll, expect, it } from "vitest";
import { startMesh } from "../support/meshes.ts";
import { allSee, Cleanup } from "../support/peer-process.ts";

/** Several times what the default detector needs. */
const TOLERATED_SECONDS = 12;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

it("declares a stalled peer dead no sooner than tolerated-stall-seconds allows", async () => {
  const env = { PI_CONTROLLER_TOLERATED_STALL_SECONDS: String(TOLERATED_SECONDS) };
  const [stalled, ...others] = await startMesh(cleanup, 3, { env });
  const stalledMs = performance.now();
  stalled.signal("SIGSTOP");
  await allSee(others, [stalled.name], "dead");
  stalled.signal("SIGCONT");
  // A busy machine can only make this longer. The silence counts from the last contact, which is a little before the stall.
  expect(performance.now() - stalledMs).toBeGreaterThan((TOLERATED_SECONDS - 2) * 1_000);
});
