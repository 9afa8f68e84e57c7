// The node that a device is waiting for is revoked, on real peers.
// Features: devices
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { logIn, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

it("pictl can move or delete a device whose new node was revoked before it arrived", async () => {
  const [house, shed] = await startMesh(cleanup, 2);
  const send = sendWith(house, await logIn(house, house.access));
  const [node, target] = [await nodeOf(house), await nodeOf(shed)];
  const env = {
    ...process.env,
    PICTL_CONFIG: join(cleanup.temporaryDirectory(), "config.json"),
    PICTL_URL: house.url,
    PICTL_TOKEN: house.access.apiToken,
  };
  await shed.kill("SIGKILL");
  await waitFor("it is down", async () => (await house.stateOf(shed.name)) === "dead");
  function devices(...words: string[]): { status: number | null; stderr: string } {
    const command = [join(bundleDirectory, "pictl.mjs"), "devices", ...words];
    return spawnSync(process.execPath, command, { env, encoding: "utf8" });
  }
  for (const [name, gpio] of Object.entries({ bell: 17, lamp: 22, pump: 27 })) {
    await send("POST", "devices", { name, node, kind: "switch", gpio });
    expect(devices("update", name, "--node", shed.name)).toMatchObject({ status: 7 });
  }
  await send("POST", `nodes/${target}/revoke`, { reason: "broken", password: house.access.password });

  for (const words of [
    ["delete", "bell", "--yes"],
    ["cancel", "lamp"],
    ["update", "pump", "--node", house.name],
  ]) {
    const { status, stderr } = devices(...words);
    expect(status, stderr).toBe(0);
  }

  const listed = await send("GET", "devices");
  expect(listed).toMatchObject({
    items: [
      { name: "lamp", node },
      { name: "pump", node },
    ],
  });
  expect(JSON.stringify(listed)).not.toContain('"pending"');
});
