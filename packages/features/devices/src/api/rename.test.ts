import { isProblem } from "@pi-controller/feature/problems";
import { fieldError, MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { cancelDeviceChange, renameDevice } from "../contract/index.ts";
import { DeviceMesh } from "../testing/device-mesh.ts";

const RENAME = { name: "limit", newName: "cap", password: "correct horse battery", allowPending: true };

/** A role and a view name `limit`, which is on c. A step whose name is in `broken` fails. */
async function homeWithReferences() {
  const names = { role: new Set(["limit"]), view: "limit" };
  const broken = new Set<string>();
  const pass = (step: string): void => {
    if (broken.has(step)) throw new MeshError("UNAVAILABLE", "Interrupted");
  };
  const home = await DeviceMesh.start(
    {},
    {
      nodes: 3,
      async endGrants(name) {
        pass("roles");
        names.role.delete(name);
      },
      renameIn: {
        async grants({ to }, password) {
          if (password === undefined) throw fieldError("Cannot rename the device", "password", "is required");
          const before = new Set(names.role);
          names.role.add(to);
          return { undo: async () => void Object.assign(names, { role: before }) };
        },
        async views({ to }) {
          pass("views");
          names.view = to;
          return [];
        },
        using: async (name) => ({ views: names.view === name, roles: names.role.has(name), tokens: false }),
      },
    },
  );
  await home.add("limit", { kind: "number" }, "c");
  await home.run(1_000);
  return { broken, home, names };
}

async function problemTexts(home: DeviceMesh): Promise<unknown> {
  const problems = await home.mesh.run(Promise.resolve(home.feature().problems?.onRequest?.()));
  return problems?.filter(isProblem).map(({ text }) => text);
}

it.each([
  ["views", "views, roles"],
  ["roles", "roles"],
])("lists a rename that stopped at the %s until it is repeated", async (step, left) => {
  const { broken, home, names } = await homeWithReferences();
  broken.add(step);
  await Promise.allSettled([home.mesh.call(renameDevice, RENAME)]);
  expect(await problemTexts(home)).toEqual([`These still use the old name: ${left}.`]);
  broken.clear();
  await home.mesh.call(renameDevice, RENAME);
  expect([names, await problemTexts(home)]).toEqual([{ role: new Set(["cap"]), view: "cap" }, []]);
});

it("does not take the references of a new device that has the old name", async () => {
  const { home } = await homeWithReferences();
  await home.mesh.call(renameDevice, RENAME);
  await home.add("limit", { kind: "number" });
  await expect(home.mesh.call(renameDevice, RENAME)).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
});

it.each([[["limit"]], [["limit", "cap"]]])(
  "leaves a role for %j as it was if the device's node refuses",
  async (before) => {
    const { home, names } = await homeWithReferences();
    names.role = new Set(before);
    home.machine("c").definitionsFile.isFull = true;
    await expect(home.mesh.call(renameDevice, RENAME)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    expect([...names.role]).toEqual(before);
  },
);

it("cancels a pending rename that a role has followed only by renaming it back with the password", async () => {
  const { home, names } = await homeWithReferences();
  home.mesh.crash("c");
  await home.mesh.call(renameDevice, RENAME);
  await expect(home.mesh.call(cancelDeviceChange, { name: "cap" })).rejects.toThrow(
    "rename cap back to limit",
  );
  const { pending } = await home.mesh.call(renameDevice, { ...RENAME, name: "cap", newName: "limit" });
  expect([pending, names]).toEqual([undefined, { role: new Set(["limit"]), view: "limit" }]);
});
