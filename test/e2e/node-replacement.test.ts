// Features: devices, flags, jobs, locks, nodes, power, rules, signatures
import { acquireLock } from "@pi-controller/locks/contract";
import type { Replacement } from "@pi-controller/nodes/contract";
import { afterEach, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { logIn, nodeOf, revoke } from "../support/acts.ts";
import { expectFits, launchBrowser, openAsAdmin } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { type Send, sendWith } from "../support/signed-kinds.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

const loggedInAt = async (peer: PeerProcess): Promise<Send> => sendWith(peer, await logIn(peer, peer.access));

function switchOffRule(name: string, ...devices: readonly string[]): object {
  const actions = devices.map((device) => ({ type: "set", device, value: "off" }));
  return { name, when: { type: "time", at: "03:00", timeZone: "UTC" }, actions };
}

/** Gives the old node one of everything, and kills it. Only the rule `all-off` is signed through the survivor. */
async function furnishAndKill(old: PeerProcess, survivor: PeerProcess): Promise<string> {
  const [node, atOld, atSurvivor] = await Promise.all([nodeOf(old), loggedInAt(old), loggedInAt(survivor)]);
  await atOld("PATCH", `nodes/${node}`, { labels: { room: "shed" } });
  await atOld("POST", "devices", { name: "pump", kind: "switch", gpio: 17, node });
  await atSurvivor("POST", "devices", {
    name: "lamp",
    kind: "switch",
    gpio: 22,
    node: await nodeOf(survivor),
  });
  await atOld("POST", "rules", switchOffRule("pump-off", "pump"));
  await waitFor("both know the devices", () =>
    atSurvivor("POST", "rules", switchOffRule("all-off", "lamp", "pump")),
  );
  const placement = { kind: "nodes", nodes: [node] };
  await atOld("POST", "jobs", { name: "tidy", command: ["true"], schedule: { cron: "@yearly" }, placement });
  await atSurvivor("PUT", `power/protections/${node}`, {});
  await atOld("PUT", "flags/holiday", { value: true });
  for (const path of ["flags/holiday", "jobs/tidy", "rules/pump-off"])
    await waitFor(path, () => atSurvivor("GET", path));
  await old.kill("SIGKILL");
  await waitFor("it is down", async () => (await survivor.stateOf(old.name)) === "dead");
  return node;
}

function endOf(send: Send, oldName: string): Promise<Replacement> {
  return waitFor("the replacement has ended", async () => {
    const replacement = (await send("GET", `replacements/${oldName}`)) as Replacement;
    return replacement.state !== "running" && replacement;
  });
}

const openSteps = ({ steps }: Replacement) => steps.filter(({ state }) => state !== "done");

it.skipIf(skipWithout(capabilities.browser))(
  "moves everything of a dead node to a new one, from its page",
  async () => {
    const [browser, [a, old, fresh]] = await Promise.all([launchBrowser(cleanup), startMesh(cleanup, 3)]);
    const [oldId, node, send] = await Promise.all([furnishAndKill(old, a), nodeOf(fresh), loggedInAt(a)]);
    const { page } = await openAsAdmin(cleanup, browser, a, { path: `/nodes/${oldId}` });
    await page.getByRole("button", { name: "Replace", exact: true }).click();
    await page.getByLabel("New node", { exact: true }).selectOption({ label: "pi-c" });
    await page.getByRole("button", { name: "Show plan" }).click();
    await page.getByText("Restore device pump").waitFor();
    await expectFits(page, "replacement-plan");
    await page.getByLabel("Your password", { exact: true }).fill(a.access.password);
    await page.getByRole("button", { name: "Replace node" }).click();

    expect(openSteps(await endOf(send, "pi-b"))).toEqual([]);
    await page.getByText("It was replaced.").waitFor();
    await expectFits(page, "replacement-done");
    expect
      .soft(await a.nodes())
      .toMatchObject([{ name: "pi-a" }, { id: node, name: "pi-b", labels: { room: "shed" } }]);
    expect.soft(await send("GET", "devices/pump")).toMatchObject({ node });
    expect
      .soft(await send("GET", "rules/pump-off"))
      .toMatchObject({ runsOn: node, enabled: true, problem: null });
    expect.soft(await send("GET", "rules/all-off")).toHaveProperty("nodes", expect.arrayContaining([node]));
    expect.soft(await send("GET", "jobs/tidy")).toMatchObject({ spec: { placement: { nodes: [node] } } });
    expect
      .soft(await send("GET", "power"))
      .toHaveProperty(
        "items",
        expect.arrayContaining([expect.objectContaining({ id: node, protection: { reason: "" } })]),
      );
    expect.soft(await send("GET", "signatures?lapsed=true")).toMatchObject({ items: [] });
    expect.soft(await send("GET", "conflicts")).toMatchObject({ items: [] });
  },
);

it("holds back what was signed through a stolen node until the user has reviewed it", async () => {
  const [a, old] = await startMesh(cleanup, 2);
  await revoke(a, await furnishAndKill(old, a));
  const send = await loggedInAt(a);
  const request = { oldNode: "pi-b", password: a.access.password };
  await send("POST", "replacements", { ...request, newNode: await nodeOf(a), stolen: true });

  const held = openSteps(await endOf(send, "pi-b"));
  expect
    .soft(held.map(({ title }) => title).sort())
    .toEqual([
      "Restore job tidy",
      expect.stringMatching(/^Review .*holiday/),
      expect.stringMatching(/^Review .*tidy/),
    ]);
  expect.soft(await send("GET", "rules/pump-off")).toMatchObject({ enabled: false });
  expect.soft(await send("GET", "rules/all-off")).toMatchObject({ enabled: true, problem: null });

  await send("POST", "signatures/renew", {
    ids: held.flatMap(({ id }) => /^signatures\/(.+)/.exec(id)?.[1] ?? []),
  });
  await send("POST", "replacements", request);
  expect(openSteps(await endOf(send, "pi-b"))).toEqual([]);
});

it("replaces the first of two nodes, which had the only vote on locks and keeps the token that it issued", async () => {
  const [old, b] = await startMesh(cleanup, 2);
  const newNode = await nodeOf(b);
  await waitFor("a lock is granted", () => clientOf(b).call(acquireLock, { name: "door" }));
  await furnishAndKill(old, b);
  const request = { oldNode: "pi-a", newNode, password: b.access.password };
  const asStolen = await b.send("POST", "/api/v2/replacements", { ...request, stolen: true });
  expect(JSON.stringify(asStolen.body)).toContain("log in at another node");

  expect(await b.send("POST", "/api/v2/replacements", request)).toMatchObject({ status: 202 });
  const send = await loggedInAt(b);
  expect(openSteps(await endOf(send, "pi-a"))).toEqual([]);
  await expect.poll(() => send("GET", "lock-voters")).toMatchObject({ items: [{ id: newNode }] });
  expect(await b.request("/api/v2/devices/pump")).toMatchObject({ status: 200, body: { node: newNode } });
});

it("is finished by repeating it at another node if its coordinator is killed after the revocation", async () => {
  const [a, old, fresh] = await startMesh(cleanup, 3);
  const [oldId, node, atA, send] = await Promise.all([
    furnishAndKill(old, fresh),
    nodeOf(fresh),
    loggedInAt(a),
    loggedInAt(fresh),
  ]);
  await revoke(fresh, oldId);
  await waitFor("the coordinator knows of the revocation", () => atA("GET", "replacements/pi-b"));
  await atA("POST", "replacements", { oldNode: "pi-b", newNode: node, password: a.access.password });
  await a.kill("SIGKILL");
  expect(await send("GET", "signatures?lapsed=true")).not.toMatchObject({ items: [] });

  expect(await endOf(send, oldId)).toMatchObject({ state: "interrupted" });
  await send("POST", "replacements", { oldNode: oldId, password: a.access.password });
  expect.soft(openSteps(await endOf(send, oldId))).toEqual([]);
  expect
    .soft(await send("GET", "rules/pump-off"))
    .toMatchObject({ runsOn: node, enabled: true, problem: null });
  expect.soft(await send("GET", "jobs/tidy")).toMatchObject({ spec: { placement: { nodes: [node] } } });
  expect.soft(await send("GET", "signatures?lapsed=true")).toMatchObject({ items: [] });
});
