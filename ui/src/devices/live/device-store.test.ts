import type { Client, ProcedureStreamHandlers } from "@pi-controller/client";
import type { DeviceState } from "@pi-controller/device-model";
import type { Device, DeviceChange } from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { ManualClock } from "../../testing/fake-peer.ts";
import { device, IN_DEAD_TIME } from "../devices.fixture.ts";
import { DeviceStore } from "./device-store.ts";

const on: DeviceState = { status: "ok", values: { on: 1 } };
const off: DeviceState = { status: "ok", values: { on: 0 } };

function start() {
  const streams: (ProcedureStreamHandlers<DeviceChange> & { open: boolean })[] = [];
  const timers = new Set<() => void>();
  const answer = Promise.withResolvers<DeviceState>();
  const tab = { visible: true, changed: () => {} };
  const follow = (_definition: unknown, _query: unknown, handlers: ProcedureStreamHandlers<DeviceChange>) => {
    const stream = { ...handlers, open: true };
    streams.push(stream);
    return { close: () => Object.assign(stream, { open: false }) };
  };
  const store = new DeviceStore({
    client: { follow, call: () => answer.promise } as unknown as Client,
    clock: {
      setTimer(callback) {
        timers.add(callback);
        return { cancel: () => void timers.delete(callback) };
      },
    },
    visibility: {
      visible: () => tab.visible,
      onChange(changed) {
        tab.changed = changed;
        return () => {};
      },
    },
  });
  const release = store.retain();
  const send = (change: DeviceChange, coalesced = 0) => streams.at(-1)?.onChanges([change], coalesced);
  send({ devices: [device("pump")], states: {} });
  return { store, streams, timers, answer, tab, release, send };
}

/** A store whose stream is still connecting, and whose request for the list is not answered yet. */
function startConnecting({ mayList = true } = {}) {
  const response = Promise.withResolvers<{ items: Device[] }>();
  const call = vi.fn(() => response.promise);
  let stream: ProcedureStreamHandlers<DeviceChange> | undefined;
  const follow = (_definition: unknown, _query: unknown, handlers: ProcedureStreamHandlers<DeviceChange>) => {
    stream = handlers;
    return { close() {} };
  };
  const clock = new ManualClock();
  const store = new DeviceStore(
    {
      client: { follow, call } as unknown as Client,
      clock,
      visibility: { visible: () => true, onChange: () => () => {} },
    },
    { mayList },
  );
  store.retain();
  const respond = async (state: DeviceState) => {
    response.resolve({ items: [device("pump", { state })] });
    await response.promise;
  };
  return { store, stream, call, clock, respond };
}

describe("DeviceStore, while its stream connects", () => {
  it("shows the states from a plain request", async () => {
    const { store, stream, respond } = startConnecting();
    await respond(on);
    stream?.onStatus?.({ state: "connecting", attempt: 1 });
    expect(store.stateOf("pump")).toEqual(on);
  });

  it("shows those states for only three seconds", async () => {
    const { store, clock, respond } = startConnecting();
    await respond(on);
    await clock.advance(3000);
    expect(store.stateOf("pump").status).toBe("unknown");
  });

  it("stays current once the stream has taken over", async () => {
    const { store, stream, clock, respond } = startConnecting();
    await respond(on);
    stream?.onChanges([{ devices: [device("pump", { state: off })], states: {} }], 0);
    await clock.advance(3000);
    expect(store.stateOf("pump")).toEqual(off);
  });

  it("ignores a response that the stream has overtaken", async () => {
    const { store, stream, respond } = startConnecting();
    stream?.onChanges([{ devices: [device("pump", { state: off })], states: {} }], 0);
    await respond(on);
    expect(store.stateOf("pump")).toEqual(off);
  });

  it("ignores a response once the stream has failed, because nothing would update it", async () => {
    const { store, stream, respond } = startConnecting();
    stream?.onStatus?.({ state: "waiting", retryInMs: 1, error: new MeshError("UNAVAILABLE", "Gone") });
    await respond(on);
    expect([store.stateOf("pump").status, store.problem.value]).toEqual(["unknown", "Gone"]);
  });

  it("sends no request for a user who may only watch", () => {
    expect(startConnecting({ mayList: false }).call).not.toHaveBeenCalled();
  });
});

describe("DeviceStore", () => {
  it("shares one stream, and closes it a while after its last user has gone", () => {
    const { store, streams, timers, release } = start();
    release();
    const releases = [store.retain(), store.retain()];
    expect(timers.size).toBe(0);
    for (const each of releases) each();
    expect(streams.map(({ open }) => open)).toEqual([true]);
    for (const timer of timers) timer();
    expect(streams.map(({ open }) => open)).toEqual([false]);
  });

  it("discards the states of a lost connection until the next list arrives", () => {
    const { store, streams, send } = start();
    streams[0]?.onStatus?.({ state: "waiting", retryInMs: 1, error: new MeshError("UNAVAILABLE", "Gone") });
    expect([store.stateOf("pump"), store.problem.value]).toEqual([{ status: "unknown", values: {} }, "Gone"]);
    send({ devices: [device("pump", { state: on })], states: {} });
    expect([store.stateOf("pump"), store.problem.value]).toEqual([on, null]);
  });

  it("starts over when changes were dropped", () => {
    const { store, streams, send } = start();
    send({ states: {} }, 3);
    expect(streams.map(({ open }) => open)).toEqual([false, true]);
    expect(store.stateOf("pump").status).toBe("unknown");
  });

  it("does not watch while the tab is hidden", () => {
    const { streams, tab } = start();
    for (const visible of [false, true]) {
      tab.visible = visible;
      tab.changed();
      expect(streams.some(({ open }) => open)).toBe(visible);
    }
  });

  it("shows the state that a command returns", async () => {
    const { store, answer } = start();
    answer.resolve(on);
    await store.operate("pump", { value: "on" });
    expect(store.stateOf("pump")).toEqual(on);
  });

  it("reports that a command is waiting for a dead time before its response arrives", () => {
    const { store, send } = start();
    const onWaiting = vi.fn();
    void store.operate("pump", { value: "on" }, onWaiting);
    send({ states: { pump: off } });
    expect(onWaiting).not.toHaveBeenCalled();
    send({ states: { pump: IN_DEAD_TIME } });
    expect(onWaiting).toHaveBeenCalledOnce();
  });

  it("does not let a late response undo the end of a pulse", async () => {
    const { store, answer, send } = start();
    const operated = store.operate("pump", { value: "on" });
    send({ states: { pump: on } });
    send({ states: { pump: off } });
    answer.resolve(on);
    await operated;
    expect(store.stateOf("pump")).toEqual(off);
  });
});
