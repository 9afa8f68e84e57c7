// Features: pins
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { clientOf, codeOf, drive, levelOf, reserveOutput } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

describe("an under-voltage", () => {
  it("stops outputs until it ends, even across a reboot", async () => {
    const [peer] = await startMesh(cleanup, 1);
    const owner = await nodeOf(peer);
    const client = clientOf(peer);
    await client.gpio.setPolicy({
      onUnderVoltage: "stop",
      onOverTemperature: "nothing",
      clear: "with-the-alarm",
      boardMilliwatts: null,
    });
    const motor = await reserveOutput(client, owner, "GPIO17", { ttlMs: null, onExpire: "low" });
    await drive(client, motor, "high");
    const faults = join(peer.dataDirectory, "board-faults");
    writeFileSync(faults, "brown-out\n");
    await waitFor("the motor is off", async () => (await levelOf(client, motor)) === "low");
    expect(await codeOf(drive(client, motor, "high"))).toBe("FAILED_PRECONDITION");
    await peer.kill("SIGKILL");
    rmSync(faults);

    const back = cleanup.peer(await peer.again());
    const after = clientOf(back);
    // It must remain valid for a while.
    expect(await codeOf(drive(after, motor, "high"))).toBe("FAILED_PRECONDITION");
    expect(await levelOf(after, motor)).toBe("low");
    await waitFor(
      "the motor may run again",
      async () => (await codeOf(drive(after, motor, "high"))) === undefined,
      { everyMs: 250 },
    );
    expect((await after.gpio.stops()).nodes.flatMap(({ stops }) => stops)).toEqual([]);
  });

  it("that began while the peer was off stops outputs before any is driven", async () => {
    const [peer] = await startMesh(cleanup, 1);
    const client = clientOf(peer);
    await client.gpio.setPolicy({
      onUnderVoltage: "stop",
      onOverTemperature: "nothing",
      clear: "with-the-alarm",
      boardMilliwatts: null,
    });
    const motor = await reserveOutput(client, await nodeOf(peer), "GPIO17", { ttlMs: null, onExpire: "low" });
    await drive(client, motor, "high");
    await peer.kill("SIGKILL");
    writeFileSync(join(peer.dataDirectory, "board-faults"), "brown-out\n");
    const after = clientOf(cleanup.peer(await peer.again()));
    expect(await codeOf(drive(after, motor, "high"))).toBe("FAILED_PRECONDITION");
    expect(await levelOf(after, motor)).toBe("low");
  });
});
