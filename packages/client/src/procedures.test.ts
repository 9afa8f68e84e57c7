import { pathFields } from "@pi-controller/procedures/contract";
import { describe, expect, it } from "vitest";
import { createClient } from "./create-client.ts";
import { definitions, meshMethods } from "./procedures.ts";

type AnyMethods = Record<string, Record<string, (input: object, file?: Blob) => Promise<unknown>>>;
type AnyStreams = Record<string, Record<string, () => AsyncIterator<unknown>>>;

/** An empty mesh. @returns its methods, and the requests that it has received */
function emptyMesh() {
  const requests: string[] = [];
  const client = createClient({
    baseUrl: "http://127.0.0.1",
    async fetch(url, { method }) {
      requests.push(`${method} ${url.pathname}${url.search}`);
      return new Response("", { status: 404 });
    },
  });
  return { mesh: meshMethods(client), requests };
}

describe("the generated client methods", () => {
  const called = definitions.filter((definition) => !("yields" in definition));

  it.each(called.map((each) => [each.name, each] as const))(
    "%s calls its route",
    async (name, definition) => {
      const { mesh, requests } = emptyMesh();
      const { method = "", path = "" } = definition.http ?? {};
      const [noun = "", verb = ""] = name.replace(/-./g, (part) => part.slice(1).toUpperCase()).split(".");
      const input = Object.fromEntries(pathFields(path).map((field) => [field, field]));
      const file = "maxBytes" in definition ? new Blob(["content"]) : undefined;
      const answer = (mesh as unknown as AnyMethods)[noun]?.[verb]?.(input, file);
      await expect(answer).rejects.toMatchObject({ code: "NOT_FOUND" });
      expect(requests).toEqual([
        `${method} ${path.replace(/[{}]/g, "")}${method === "PATCH" ? "?shallow=true" : ""}`,
      ]);
    },
  );

  const streams = definitions
    .filter((each) => !called.includes(each))
    .map(({ http, name }) => [name, http?.path]);

  it.each([...streams, ["events.watch", "/api/v2/events/stream"]])(
    "%s follows %s",
    async (name = "", path) => {
      const { mesh, requests } = emptyMesh();
      const [noun = "", verb = ""] = name.split(".");
      const stream = (mesh as unknown as AnyStreams)[noun]?.[verb]?.();
      await expect(stream?.next()).rejects.toMatchObject({ code: "NOT_FOUND" });
      expect(requests).toEqual([`GET ${path}`]);
    },
  );

  it("accept no input if nothing is required, and send optional fields in the query", async () => {
    const { mesh, requests } = emptyMesh();
    await Promise.allSettled([mesh.joinTokens.list(), mesh.nodes.list({ search: "pi" })]);
    expect(requests).toEqual(["GET /api/v2/join-tokens", "GET /api/v2/nodes?search=pi"]);
  });
});
