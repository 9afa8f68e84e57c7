// API tokens that are limited to a device follow its renames, on real peers.
// Features: devices
import { afterAll, expect, it } from "vitest";
import { addUser, logIn, nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { sendWith } from "../support/signed-kinds.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

it("API tokens keep a renamed device on every node, and gain no later device of its old name", async () => {
  const [house, shed] = await startMesh(cleanup, 2);
  const send = sendWith(house, await logIn(house, house.access));
  const node = await nodeOf(house);
  const kim = await addUser(house, "kim", ["operator"]);
  const tokens: string[] = [];
  const statusesOf = (name: string): Promise<number[]> =>
    Promise.all(
      tokens.map(async (token) => {
        const headers = { authorization: `Bearer ${token}` };
        return (await fetch(`${shed.url}/api/v2/devices/${name}`, { headers })).status;
      }),
    );
  // The longest name that a device can have.
  const longName = "w".repeat(63);
  await send("POST", "devices", { name: "pond", node, kind: "number" });

  for (const [owner, name, newName] of [
    [house.access, "pond", "lake"],
    [kim, "lake", longName],
  ] as const) {
    const scope = [{ verbs: ["get"], resources: ["devices"], names: [name] }];
    const request = { name: "display", expiresInDays: 1, scope, password: owner.password };
    const created = await sendWith(house, await logIn(house, owner))("POST", "api-tokens", request);
    tokens.push((created as { token: string }).token);

    const renamed = await send("POST", `devices/${name}/rename`, { newName });
    await send("POST", "devices", { name, node, kind: "number" });

    expect(renamed).not.toHaveProperty("warnings");
    await expect.poll(() => statusesOf(newName)).toEqual(tokens.map(() => 200));
    await expect.poll(() => statusesOf(name)).toEqual(tokens.map(() => 403));
  }
});
