// Several users edit devices, rules and templates at once through three whole peers, which are killed and cut off meanwhile.
// SEED is the first seed, and SEEDS their number. A seed fixes the users' choices, but not the order of the peers' real I/O.
//
// A device's rules follow it in edits of their own, so these are left out: a second move of a heater, and whether its rules work
// after a move that was cut short. Its blocks must hold even then. So are labels that cross a move.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@pi-controller/runtime";
import { afterAll, beforeAll, expect, it, onTestFailed, onTestFinished, vi } from "vitest";
import { Wires } from "../../../../packages/core/hardware/src/gpio/simulated/wires.ts";
import { type FoundedMesh, foundMesh } from "../bad-days/founding.ts";
import { Home } from "../bad-days/home.ts";
import { RealIo } from "../bad-days/real-io.ts";
import { BLOCKED_GPIOS, Churn } from "./churn.ts";
import { violationsAfter } from "./verdict.ts";

const FIRST_SEED = Number(process.env["SEED"] ?? 1);
const SEEDS = Array.from({ length: Number(process.env["SEEDS"] ?? 1) }, (_, index) => FIRST_SEED + index);

const io = new RealIo();
const directory = mkdtempSync(join(tmpdir(), "churn-"));
let mesh: FoundedMesh;

beforeAll(() => io.install());
afterAll(() => {
  io.restore();
  rmSync(directory, { recursive: true, force: true });
});

it.each(SEEDS)("churn loses no edit, and frees no blocked output (seed %i)", async (seed) => {
  mesh ??= await foundMesh(io, directory, 3);
  const home = new Home(io, mesh, { canFill: false });
  const churn = new Churn(home, seededRandom(seed));
  const setPad = vi.spyOn(Wires.prototype, "setPad");
  onTestFinished(() => setPad.mockRestore());
  onTestFailed(() => console.log(home.log.join("\n")));
  const everHigh = (gpios: readonly number[]) =>
    gpios.filter((gpio) =>
      setPad.mock.calls.some(
        ([line, pad]) => line === gpio && pad.direction === "output" && pad.level === "high",
      ),
    );
  await home.run(async () => {
    await churn.run();
    await home.untilWhole();
    await home.until(async () => expect(await violationsAfter(home, churn.edits)).toEqual([]));
    expect(everHigh(BLOCKED_GPIOS)).toEqual([]);
    // Only the blocks have kept the heaters off, and all rules have followed their devices.
    await churn.switchGuardOn();
    await home.until(() => expect(everHigh(churn.heaterGpios())).toEqual(churn.heaterGpios()));
  });
  // A mesh that refused everything would pass too.
  expect(churn.edits.filter(({ outcome }) => outcome === "done").length).toBeGreaterThan(
    churn.edits.length / 4,
  );
});
