import { reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { afterEach, describe, expect, it } from "vitest";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";

describe("a node that has lost its documents", () => {
  let mesh: GpioMesh;
  afterEach(() => mesh.dispose());

  it("restores its grants from other nodes' copies, with the same ids and tokens", async () => {
    mesh = await startGpioMesh({ nodes: 2 });
    const request = reservationRequestSchema.parse({
      node: nodeIdOf(0),
      resource: "GPIO18",
      mode: { kind: "output" },
      ttlMs: null,
    });
    const held = await mesh.finish(mesh.peer(0).gpio.reserve(request, contextOf()));
    const write = { token: held.token ?? "", value: { level: "high" } } as const;
    await mesh.finish(mesh.peer(0).gpio.write(held.id, write, contextOf()));
    await mesh.run(1_000);
    mesh.kill(0);
    mesh.loseDocuments(0);
    await mesh.begin(0);
    expect(mesh.peer(0).simulation.pins.level(18)).toBe("low");
    await mesh.connectAll();
    await mesh.until(() => mesh.peer(0).simulation.pins.level(18) === "high");
    const { items } = await mesh.finish(mesh.peer(1).gpio.list({ limit: 100 }, contextOf()));
    expect(items).toMatchObject([
      { node: nodeIdOf(0), id: held.id, token: held.token, desired: { level: "high" } },
    ]);
  });
});
