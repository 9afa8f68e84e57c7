import type { Client } from "@pi-controller/client";
import { setDevice } from "@pi-controller/devices/contract";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { device } from "../devices/devices.fixture.ts";
import { ManualClock } from "../testing/fake-peer.ts";
import { Failover } from "./failover.ts";

const ON = { status: "ok", values: { on: 1 } };

type Errors = Record<string, ErrorCode | "ended" | undefined>;

/** @param errors what the nodes `b` and `c` answer with; the test may change it */
async function startFailover(errors: Errors) {
  const clock = new ManualClock();
  const seen = { commands: [] as string[], endings: 0 };
  const tab = { isVisible: true, onChange: () => {} };
  const connect = ({ id }: { readonly id: string }) => {
    async function call(definition: unknown): Promise<unknown> {
      if (definition === setDevice) seen.commands.push(id);
      const code = errors[id];
      if (code === "ended")
        throw new MeshError("UNAUTHENTICATED", "No", {
          fields: [{ field: "session", message: "has ended" }],
        });
      if (code !== undefined) throw new MeshError(code, "No");
      return definition === setDevice ? ON : { items: [device("pump")] };
    }
    return { call } as Pick<Client, "call">;
  };
  const visibility = {
    visible: () => tab.isVisible,
    onChange(callback: () => void) {
      tab.onChange = callback;
      return () => {};
    },
  };
  const failover = new Failover(
    {
      connect,
      filter: {},
      clock,
      visibility,
      onDevices() {},
      onSessionEnded: () => {
        seen.endings++;
      },
    },
    ["b", "c"].map((id) => ({ id, name: id, url: `https://${id}` })),
  );
  failover.start();
  await clock.advance(0);
  const switchOn = () => failover.operate("pump", { value: "on" }, () => {});
  return { clock, failover, seen, switchOn, tab, through: () => failover.link.value?.node.id };
}

describe("Failover", () => {
  it("stays with the node that it has found", async () => {
    const errors: Errors = { b: "UNAVAILABLE" };
    const { clock, through } = await startFailover(errors);
    errors["b"] = undefined;
    await clock.advance(5000);
    expect(through()).toBe("c");
  });

  it("moves on when that node fails, without repeating a command", async () => {
    const errors: Errors = { b: "UNAVAILABLE" };
    const { clock, seen, switchOn, through } = await startFailover(errors);
    Object.assign(errors, { b: undefined, c: "DEADLINE_EXCEEDED" });
    await expect(switchOn()).rejects.toThrow("No");
    await clock.advance(2000);
    expect(through()).toBe("b");
    expect(seen.commands).toEqual(["c"]);
  });

  it("refuses a command while no node answers, and keeps searching", async () => {
    const errors: Errors = { b: "UNAVAILABLE", c: "UNAVAILABLE" };
    const { clock, failover, seen, switchOn, through } = await startFailover(errors);
    expect(failover.hasFailed.value).toBe(true);
    await expect(switchOn()).rejects.toThrow("No node can be reached");
    errors["b"] = undefined;
    await clock.advance(3000);
    expect(through()).toBe("b");
    expect(seen).toEqual({ commands: [], endings: 0 });
  });

  it("reports the end of the session only if no node accepts the pass", async () => {
    expect((await startFailover({ b: "ended" })).seen.endings).toBe(0);
    expect((await startFailover({ b: "ended", c: "UNAVAILABLE" })).seen.endings).toBe(1);
  });

  it("keeps the session after any other refusal, and asks that node again after a pause", async () => {
    const errors: Errors = { b: "UNAUTHENTICATED", c: "UNAVAILABLE" };
    const { clock, seen, through } = await startFailover(errors);
    errors["b"] = undefined;
    await clock.advance(27_000);
    expect(through()).toBeUndefined();
    await clock.advance(3000);
    expect([through(), seen.endings]).toEqual(["b", 0]);
  });

  it("has no current devices while the page is hidden", async () => {
    const { clock, tab, through } = await startFailover({});
    tab.isVisible = false;
    tab.onChange();
    await clock.advance(5000);
    expect(through()).toBeUndefined();
  });
});
