import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import type { KubeNodeRecord } from "../records.ts";
import { API_PORT } from "../views/api-urls.ts";
import { type ApiTunnelComponents, openApiTunnel, tunnelPassword } from "./api-tunnel.ts";

// K3s' port is fixed, so the address is random instead.
const address = `127.201.${randomInt(256)}.${randomInt(1, 255)}`;
const record = { address, cluster: { id: "home", uid: "1" }, dataIdentity: "data" } as KubeNodeRecord;
const directory = {
  all: () => [record.cluster],
  serversOf: () => [{ record }],
} as unknown as ApiTunnelComponents["directory"];
const password = tunnelPassword(record);

/** Starts a server that drops every connection. @returns a function that counts them */
async function startBrokenServer(): Promise<() => number> {
  let count = 0;
  const server = createServer((socket) => {
    count += 1;
    socket.destroy();
  });
  await once(server.listen(API_PORT, address), "listening");
  onTestFinished(() => void server.close());
  return () => count;
}

it.each([
  ["a wrong password", { user: "home", password: "" }],
  ["an unknown cluster", { user: "other", password }],
])("refuses a tunnel with %s, without saying which clusters exist", async (_, request) => {
  await startBrokenServer();
  await expect(openApiTunnel({ directory, isSimulated: true }, request)).rejects.toThrow(
    "This node opens tunnels only for the kubeconfigs of its clusters",
  );
});

it.each([
  ["opens no tunnel to a server that accepts connections but does not answer", true, 1],
  ["never connects to a loopback address on a real machine", false, 0],
])("%s", async (_, isSimulated, expected) => {
  const connections = await startBrokenServer();
  await expect(openApiTunnel({ directory, isSimulated }, { user: "home", password })).rejects.toThrow(
    "No server of cluster home is responding",
  );
  expect(connections()).toBe(expected);
});
