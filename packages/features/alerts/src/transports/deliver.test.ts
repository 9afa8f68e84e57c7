import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, onTestFinished } from "vitest";
import { composeMessage, nextBatch, testMessage } from "../queue/message.ts";
import { newAlert } from "../sources/new-alert.ts";
import { networkTransport, withoutSecrets } from "./deliver.ts";

const PATH = "/hooks/a-secret-path?key=a-secret-key";

/** Sends a test message to a server that misbehaves as `listener` does. */
async function deliverTo(listener: RequestListener, clock = new VirtualClock()): Promise<void> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}${PATH}`;
  const { deliver } = networkTransport({ clock, now: () => clock.now() }, new AbortController().signal);
  await deliver(
    { kind: "webhook", url, signingSecret: "a-signing-secret" },
    testMessage("1", "hook", "kitchen"),
  );
}

it("does not follow redirects", async () => {
  const paths: unknown[] = [];
  const delivery = deliverTo((request, response) => {
    paths.push(request.url);
    response.writeHead(307, { Location: "/elsewhere" }).end();
  });
  await expect(delivery).rejects.toThrow(/307 Temporary Redirect: redirects are not followed/);
  expect(paths).toEqual([PATH]);
});

it("does not read an endless response", async () => {
  const endless =
    (status: number): RequestListener =>
    (_request, response) =>
      response.writeHead(status).write("x".repeat(100_000));
  await expect(deliverTo(endless(500))).rejects.toThrow(/^The server returned 500 Internal Server Error$/);
  await expect(deliverTo(endless(200))).resolves.toBeUndefined();
});

it("times out if the server never responds", async () => {
  const clock = new VirtualClock();
  await expect(deliverTo(() => void clock.advance(20_000), clock)).rejects.toThrow(
    "did not respond within 20 seconds",
  );
});

it("redacts secrets from the server's error message", async () => {
  const delivery = deliverTo((request, response) =>
    response.writeHead(404).end(`No route\r\nfor ${request.url}`),
  );
  await expect(delivery).rejects.toThrow("The server returned 404 Not Found: No route for [hidden][hidden]");
  const ntfy = { kind: "ntfy", url: "https://push.example.org/pis" } as const;
  expect(withoutSecrets("push.example.org has no topic pis", ntfy)).toBe("[hidden] has no topic [hidden]");
});

it("keeps a title on one line, and a message within ntfy's limit", () => {
  const title = `Pump\r\nBcc: eve@example.org\u202e${"🔥".repeat(200)}`;
  const fields = {
    topic: "rules",
    severity: "info",
    title,
    text: "水".repeat(5_000),
    node: "node-id-a",
  } as const;
  const alerts = ["1", "2"].map((id) => newAlert({ ...fields, id }, 0));
  const message = composeMessage(nextBatch(alerts), "kitchen", 1_000_000);
  expect(message.title).toMatch(/^Pump Bcc: eve@example.org 🔥+…$/u);
  expect(Buffer.byteLength(message.text)).toBeLessThan(4_096);
});
