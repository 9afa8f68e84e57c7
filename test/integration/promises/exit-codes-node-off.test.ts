// Features: all
import { afterAll, expect, it } from "vitest";
import {
  asAdmin,
  localLines,
  NO_RATE_LIMITS,
  onNode,
  succeed,
  wrongCodes,
} from "../../support/exit-codes/real-node.ts";
import { startMesh } from "../../support/meshes.ts";
import { Cleanup } from "../../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** In an order in which each finds its object. */
const LEFT_PENDING = ["devices update", "rules disable", "rules enable", "rules delete"];

it("fails every command for a node that is off, or for its device, rule or pin, or says that it is pending", async () => {
  const [first, second] = await startMesh(cleanup, 2, { flags: NO_RATE_LIMITS });
  const place = asAdmin(first, cleanup);
  for (const line of [
    "devices create pump pi-b switch --gpio 20",
    "devices create heater pi-b switch --gpio 21",
    "rules create greenhouse --while.device pump --while.is on --keep heater,value=on",
    "pins set pi-b GPIO17 high",
  ])
    await succeed(line, place);
  await second.kill("SIGTERM");
  await expect.poll(() => first.stateOf("pi-b")).not.toMatch(/alive|suspect/);
  const lines = localLines
    .filter(
      ({ args, name }) =>
        /^(--node )?kitchen/.test(args) ||
        /^(devices \S+ (pump|heater)|rules \S+ greenhouse)/.test(`${name} ${args}`),
    )
    .map((line) => onNode(line, "pi-b"));
  const renames = lines.filter(({ name }) => name === "devices rename");
  const failing = lines.filter((line) => !LEFT_PENDING.includes(line.name) && !renames.includes(line));
  expect(await wrongCodes(failing, { situation: "node off", codes: [1, 6], place })).toEqual([]);
  const pending = LEFT_PENDING.flatMap((each) => lines.filter(({ name }) => name === each));
  expect(await wrongCodes(pending, { situation: "node off", codes: [7], place })).toEqual([]);
  // A rename does not need the device's node.
  expect(await wrongCodes(renames, { situation: "node off", codes: [0], place })).toEqual([]);
});
