import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import type { K3sAddresses } from "../contract/k3s-schemas.ts";
import { pi } from "../testing/facts.fixture.ts";
import { type FollowingComponents, followAddresses } from "./follow-addresses.ts";

const OLD = "192.0.2.10";
const NEW = "198.51.100.10";
const SERVER = "192.0.2.1";

function node({ role = "server", datastore = "sqlite", address = NEW, failures = 0 }) {
  const clock = new VirtualClock();
  const state = {
    address,
    looks: 0,
    changes: [] as K3sAddresses[],
    record: { role, state: "member", address: OLD },
  };
  const facts = async () => {
    state.looks++;
    const addresses =
      state.address === "" ? [] : [{ interface: "eth0", address: state.address, prefixLength: 24 }];
    return { ...pi(), defaultRoute: "eth0", addresses };
  };
  followAddresses({
    clock,
    logger: silentLogger,
    hostNames: () => [],
    publishHealth: async () => {},
    documents: { own: { collection: () => new Map() } },
    own: {
      get: () => state.record,
      put: async (record: typeof state.record) => void (state.record = record),
    },
    directory: { clusterOf: () => ({ datastore }), serversOf: () => [{ record: { address: SERVER } }] },
    host: {
      facts,
      inspectEtcdFiles: async () => ({ hasData: false }),
      k3sJoinUrl: async () => `https://${SERVER}:6443`,
      async changeK3sAddresses(change: K3sAddresses) {
        if (state.looks <= failures) throw new Error("No space left on device");
        state.changes.push(change);
      },
    },
  } as unknown as FollowingComponents);
  return { clock, state };
}

describe("following addresses", () => {
  it("restarts a single server within 10 seconds, with its new address in its certificate", async () => {
    const { clock, state } = node({});
    await clock.advance(10_000);
    expect(state.changes).toEqual([{ nodeIp: NEW, tlsNames: expect.arrayContaining([NEW]) }]);
    expect(state.record.address).toBe(NEW);
  });

  it("restarts an agent once when only its own address has changed", async () => {
    const { clock, state } = node({ role: "agent", datastore: "etcd" });
    await clock.advance(600_000);
    expect(state.changes).toEqual([{ nodeIp: NEW, tlsNames: [] }]);
  });

  it("leaves a server on etcd alone", async () => {
    const { clock, state } = node({ datastore: "etcd" });
    await clock.advance(60_000);
    expect(state).toMatchObject({ changes: [], record: { address: OLD } });
  });

  it("restarts nothing when an address disappears and comes back", async () => {
    const { clock, state } = node({ address: "" });
    await clock.advance(60_000);
    state.address = OLD;
    await clock.advance(60_000);
    expect(state.changes).toEqual([]);
  });

  it("tries again after a full disk", async () => {
    const { clock, state } = node({ failures: 2 });
    await clock.advance(60_000);
    expect(state.record.address).toBe(NEW);
  });

  it("inspects an unchanged machine only once", async () => {
    const { clock, state } = node({ address: OLD });
    await clock.advance(600_000);
    expect(state.looks).toBe(1);
  });
});
