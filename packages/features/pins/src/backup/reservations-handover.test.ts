import type { HandoverRequest } from "@pi-controller/feature/recovery";
import { reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { expect, it } from "vitest";
import { reservationsIn } from "../collections.ts";
import { startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf, requesterOf } from "../testing/test-users.ts";
import { reservationsHandover } from "./reservations-handover.ts";

const PUMP = { resource: "GPIO17", name: "pump", namespace: "plant", mode: { kind: "output" }, ttlMs: null };

/** The user ada replaces a node on which tom has the pump, and a lease on another pin. */
async function replacing({ stolen = false, removedUser = "" } = {}) {
  const mesh = await startGpioMesh({ nodes: 3 });
  const [{ documents, gpio, procedures: calls }, old, fresh] = [mesh.peer(0), mesh.peer(1), mesh.peer(2)];
  const reserve = async (node: string, user: string, terms: object = {}) => {
    await mesh.finish(
      gpio.reserve(reservationRequestSchema.parse({ ...PUMP, node, ...terms }), contextOf(user)),
    );
    await mesh.run(3_000);
  };
  await reserve(old.id, "tom");
  await reserve(old.id, "tom", { resource: "GPIO27", name: "valve", ttlMs: 600_000 });
  mesh.kill(1);
  const handover = reservationsHandover({
    documents,
    knowsUser: (name) => (name === removedUser ? undefined : { userId: requesterOf(name).userId }),
  });
  const saved = await handover.save?.(old.id);
  const nodes = { oldNode: old.id, oldName: "old", newNode: fresh.id };
  const request: HandoverRequest = { ...nodes, stolen, keepName: false, calls, call: contextOf("ada") };
  return {
    tasks: async () => handover.tasks(request, saved),
    remarks: async () => handover.remarks?.(request, saved),
    reserveAtNewNode: (user: string) => reserve(fresh.id, user),
    replace: async () => {
      for (const task of await handover.tasks(request, saved)) await mesh.finish(task.run());
      await mesh.run(3_000);
      return reservationsIn(fresh.documents.own, fresh.id);
    },
  };
}

it("gives a reservation without a lease back to its holder on the new node, once", async () => {
  const { replace, tasks } = await replacing();
  expect(await replace()).toMatchObject([{ ...PUMP, keep: true, holder: { userName: "tom" } }]);
  expect(await tasks()).toEqual([]);
});

it("hands over a pin that an interrupted attempt has left with the admin", async () => {
  const { replace, reserveAtNewNode } = await replacing();
  await reserveAtNewNode("ada");
  expect(await replace()).toMatchObject([{ name: "pump", holder: { userName: "tom" } }]);
});

it("leaves a pin of the new node with the user who has reserved it", async () => {
  const { replace, reserveAtNewNode } = await replacing();
  await reserveAtNewNode("bea");
  await expect(replace()).rejects.toThrow("bea");
});

it.each([
  ["a stolen node", { stolen: true }],
  ["a removed user", { removedUser: "tom" }],
])("only names the reservations of %s", async (_, options) => {
  const { remarks, tasks } = await replacing(options);
  expect(await tasks()).toEqual([]);
  expect(await remarks()).toEqual([expect.stringContaining("again: GPIO17 for tom.")]);
});
