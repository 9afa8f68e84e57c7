// Features: all
import { afterAll, expect, it } from "vitest";
import type { OpenApiDocument } from "../../packages/edges/http/src/openapi/document.ts";
import { examples, PIN_TOKEN } from "../../scripts/openapi/examples.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

it("a peer accepts each example of the OpenAPI document that it serves", async () => {
  const [peer] = await startMesh(cleanup, 1);
  const pond = {
    name: "pond",
    node: "pi-a",
    kind: "sensor",
    source: "api",
    channels: { temperature: { unit: "°C" } },
  };
  await peer.send("POST", "/api/v2/devices", pond);
  const { paths } = (await peer.request("/api/v2/openapi.json")).body as OpenApiDocument;
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { operationId }]) => ({ method, operationId, path })),
  );
  let token = PIN_TOKEN;
  // A stream has no end.
  for (const [id, example] of Object.entries(examples).filter(([name]) => name !== "devicesWatch")) {
    const { method = "", path = "" } = routes.find(({ operationId }) => operationId === id) ?? {};
    const { body, parameters = {} } = JSON.parse(JSON.stringify(example).replaceAll(PIN_TOKEN, token)) as {
      readonly body?: object;
      readonly parameters?: Record<string, string>;
    };
    const query = new URLSearchParams(
      Object.entries(parameters).filter(([name]) => !path.includes(`{${name}}`)),
    );
    const url = `${path.replace(/\{(\w+)\}/, (_all, name: string) => parameters[name] ?? "")}?${query.toString()}`;
    const answer = await (body === undefined
      ? peer.request(url, { method: method.toUpperCase() })
      : peer.send(method.toUpperCase(), url, body));
    expect(answer.status, `${id}: ${JSON.stringify(answer.body)}`).toBeLessThan(300);
    token = (answer.body as { token?: string } | undefined)?.token ?? token;
  }
});
