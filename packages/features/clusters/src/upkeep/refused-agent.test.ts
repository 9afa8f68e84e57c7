import { hash } from "node:crypto";
import { formatKubeconfig } from "@pi-controller/kube";
import { encodeJson } from "@pi-controller/mesh";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import type { K3sConfiguration } from "../contract/k3s-schemas.ts";
import type { KubeNodeRecord } from "../records.ts";
import { pi } from "../testing/facts.fixture.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import type { UpkeepComponents } from "./components.ts";
import { agentRejoin } from "./refused-agent.ts";

const AUTHORITY = "the cluster's authority";
const SERVER_URL = "https://192.168.1.10:6443";
const tokenOf = (authority: string) => `K10${hash("sha256", authority)}::abcdef.0123456789abcdef`;

/**
 * An agent whose K3s never finishes starting.
 *
 * @param tokens what each server answers
 * @returns a function that lets minutes pass, and returns the token of each restart so far
 */
function stuckAgent(tokens: Readonly<Record<string, string>>): (minutes: number) => Promise<unknown[]> {
  const clock = new VirtualClock();
  const record = { role: "agent", kubeName: "pi-b" } as KubeNodeRecord;
  const access = { server: SERVER_URL, authority: btoa(AUTHORITY), certificate: "AA==", key: "AA==" };
  const started: unknown[] = [];
  let configuration: K3sConfiguration | undefined;
  const rejoin = agentRejoin({
    clock,
    logger: silentLogger,
    nodes: { self: "b" },
    boardOf: () => undefined,
    own: { get: () => record, put: async () => {} },
    directory: { serversOf: () => Object.keys(tokens).map((node) => ({ isAlive: true, record: { node } })) },
    network: { request: async (node: string) => encodeJson({ url: SERVER_URL, token: tokens[node] }) },
    host: {
      facts: async () => pi(),
      k3s: async () => ({ state: "starting" }),
      nodeKubeconfig: async () => formatKubeconfig("home", access),
      configureK3s: async (next: K3sConfiguration) => void (configuration = next),
      restartK3s: async () => void started.push(configuration?.token),
    },
  } as unknown as UpkeepComponents);
  return async (minutes) => {
    for (let minute = 0; minute < minutes; minute++) {
      await rejoin(record, clusterRecord());
      await clock.advance(60_000);
    }
    return [...started];
  };
}

describe("an agent that does not finish starting", () => {
  it("is restarted with a new token every 15 minutes", async () => {
    const after = stuckAgent({ a: tokenOf(AUTHORITY) });
    expect(await after(15)).toEqual([]);
    expect(await after(15)).toEqual([tokenOf(AUTHORITY)]);
    expect(await after(1)).toHaveLength(2);
  });

  it("ignores a token for another cluster and asks the next server", async () => {
    const after = stuckAgent({ impostor: tokenOf("another authority"), a: tokenOf(AUTHORITY) });
    expect(await after(20)).toEqual([tokenOf(AUTHORITY)]);
  });
});
