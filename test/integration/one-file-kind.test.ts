// The example of docs/internals/adding-a-feature.md, in a peer and a pictl that run from their sources. Each test continues from the one before.
// Features: kinds
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { addUser, logIn } from "../support/acts.ts";
import { asAdmin } from "../support/exit-codes/real-node.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { sendWith } from "../support/signed-kinds.ts";

const WITH_EXAMPLE = ["--import", join(repositoryRoot, "test/support/example-kind.ts")];

const cleanup = new Cleanup();
let peer: PeerProcess;

beforeAll(async () => {
  const program = [process.execPath, ...WITH_EXAMPLE, join(repositoryRoot, "peer/src/main.ts")];
  const dataDirectory = cleanup.temporaryDirectory();
  peer = cleanup.peer(
    await PeerProcess.start({ name: "pi-a", dataDirectory, program, flags: ["--no-mdns"] }),
  );
  await peer.claim("home");
});
afterAll(() => cleanup.run());

function pictl(args: readonly string[], input = "") {
  const { directory, env } = asAdmin(peer, cleanup);
  const program = [...WITH_EXAMPLE, join(repositoryRoot, "packages/cli/src/program.ts"), ...args];
  return spawnSync(process.execPath, program, {
    input,
    encoding: "utf8",
    env: { ...process.env, ...env, PICTL_CONFIG: join(directory, "config.json") },
  });
}

const note = async () => (await peer.request("/api/v2/notes/boiler")).body;

it("the manual shows the whole example kind, which has under 100 lines", () => {
  const read = (path: string) => readFileSync(join(repositoryRoot, path), "utf8");
  const example = read("packages/features/kinds/src/notes.example.ts");
  expect(read("docs/internals/adding-a-feature.md")).toContain(`\n${example}\`\`\``);
  expect(example.split("\n").length).toBeLessThan(100);
});

it("has routes that save, patch and check", async () => {
  await peer.send("PUT", "/api/v2/notes/boiler", { text: "Serviced in May" });
  await peer.send("PATCH", "/api/v2/notes/boiler", { pinned: true });
  expect((await peer.send("PATCH", "/api/v2/notes/boiler", { text: "Gone" })).status).toBe(400);
  expect(await note()).toEqual({ name: "boiler", text: "Serviced in May", pinned: true });
});

it.each([
  ["operator", 200],
  ["monitor", 403],
])("answers a save of the role %s with %i", async (role, status) => {
  const login = await logIn(peer, await addUser(peer, `an-${role}`, [role]));
  const send = (method: string, body?: string) =>
    peer.request(`/api/v2/notes/${body ? "gate" : "boiler"}`, {
      method,
      headers: { ...login, "content-type": "application/json" },
      ...(body && { body }),
    });
  expect([(await send("GET")).status, (await send("PUT", '{"text":"Oiled"}')).status]).toEqual([200, status]);
});

it("has a part in backups", async () => {
  const backups = await sendWith(peer, await logIn(peer, peer.access))("GET", "backups");
  expect(backups).toMatchObject({
    parts: expect.arrayContaining([expect.objectContaining({ name: "notes" })]),
  });
});

it("has commands with a table, a history and an undo", async () => {
  expect(pictl(["mesh", "notes", "list"]).stdout).toMatch(
    /^NAME +TEXT +PINNED\nboiler +Serviced in May +true\n/,
  );
  expect(pictl(["mesh", "notes", "history", "boiler"]).stdout).toContain("pinned: false -> true");
  expect(pictl(["mesh", "notes", "undo", "boiler"]).stdout).toMatch(/^Restored the note boiler/);
  expect(await note()).toMatchObject({ pinned: false });
});

it("has a section in the home file", async () => {
  const exported = pictl(["export"]).stdout;
  const edited = exported.replace("in May", "in June").replace(/ {2}- name: gate\n.*\n/, "");
  expect(pictl(["apply", "-f", "-", "--prune", "--yes"], edited).stdout).toBe(
    "delete note gate\nupdate note boiler\n  text: Serviced in May -> Serviced in June\n",
  );
  expect((await peer.request("/api/v2/notes")).body).toMatchObject({ items: [{ text: "Serviced in June" }] });
});
