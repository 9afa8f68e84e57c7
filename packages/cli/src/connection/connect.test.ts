import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { StreamStatus } from "@pi-controller/client";
import { memberStatus } from "@pi-controller/client/testing";
import { expect, it, onTestFinished } from "vitest";
import { connectTo } from "./connect.ts";

/** A member that answers every request with this status, except for that of its session. */
async function nodeAnswering(status: number) {
  const server = createServer(({ url }, response) =>
    url === "/api/v2/session" ? response.end(JSON.stringify(memberStatus)) : response.writeHead(status).end(),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const stop = () => void server.close();
  onTestFinished(stop);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, stop };
}

/** @returns the code of the error with which a stream of events first reaches `state` */
async function errorAt(state: "waiting" | "closed", urls: string[], onConnected = () => {}) {
  const client = await connectTo(
    { urls, rootCertificate: null, token: "t", userName: "" },
    { streams: true },
  );
  onConnected();
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const onStatus = (status: StreamStatus) => {
    if (status.state === state && "error" in status) resolve(status.error?.code);
  };
  const stream = client.events.stream({ onEvent: () => {}, onStatus });
  return promise.finally(() => stream.close());
}

it.each([
  [401, "closed", "UNAUTHENTICATED"],
  [403, "closed", "PERMISSION_DENIED"],
  [429, "waiting", "RESOURCE_EXHAUSTED"],
  [503, "waiting", "UNAVAILABLE"],
] as const)("a stream that is refused with %i is %s", async (status, state, code) => {
  expect(await errorAt(state, [(await nodeAnswering(status)).url])).toBe(code);
});

it("a stream reconnects to another node when its node is unreachable", async () => {
  const [first, second] = await Promise.all([nodeAnswering(503), nodeAnswering(401)]);
  expect(await errorAt("closed", [first.url, second.url], first.stop)).toBe("UNAUTHENTICATED");
});

it.each([
  [false, "UNAUTHENTICATED"],
  [true, "UNAVAILABLE"],
])("with staysOnNode %s, a read from an unreachable node fails with %s", async (staysOnNode, code) => {
  const [first, second] = await Promise.all([nodeAnswering(503), nodeAnswering(401)]);
  const connection = { urls: [first.url, second.url], rootCertificate: null, token: "t", userName: "" };
  const client = await connectTo(connection, { staysOnNode });
  first.stop();
  await expect(client.mesh.get()).rejects.toMatchObject({ code });
});
