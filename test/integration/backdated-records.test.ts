// Features: signatures, flags
import { listSignatures } from "@pi-controller/signatures/contract";
import { afterAll, expect, it } from "vitest";
import { addUser, bearerOf, logIn } from "../support/acts.ts";
import { joinNode } from "../support/join-node.ts";
import { startMesh } from "../support/meshes.ts";
import { allConnected, Cleanup } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { sendWith } from "../support/signed-kinds.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

it("a new node accepts a removed user's records, but not one that only claims to be as old", {
  timeout: 5 * PATIENCE_MS,
}, async () => {
  let [home, shed] = await startMesh(cleanup, 2);
  const mona = await addUser(home, "mona", ["operator"]);
  const asMona = sendWith(
    shed,
    await waitFor("the shed knows her", () => logIn(shed, mona).catch(() => undefined)),
  );
  await asMona("PUT", "flags/holiday", { value: true });
  await waitFor(
    "the flag has arrived",
    async () => (await home.request("/api/v2/flags/holiday")).status === 200,
  );

  // Its signature is dated before the removal, and the mesh sees it only afterwards.
  await home.kill("SIGTERM");
  await asMona("PUT", "flags/backdated", { value: true });
  await shed.kill("SIGTERM");
  home = cleanup.peer(await home.again());
  const { apiToken, password } = home.access;
  await sendWith(home, bearerOf(apiToken))("POST", `users/${mona.id}/remove`, { password });
  shed = cleanup.peer(await shed.again(["--join", home.meshAddress]));
  await allConnected([home, shed]);

  const attic = await joinNode(cleanup, home, "attic");
  const records = async () => (await clientOf(attic).call(listSignatures, { user: "mona" })).items;
  await expect.poll(records).toMatchObject([
    { description: "Flag holiday", problem: null, inEffect: true },
    { description: "Flag backdated", problem: { code: "user-removed" }, inEffect: false },
  ]);
  expect((await attic.request("/api/v2/flags/backdated")).status).toBe(404);
});
