// Features: all
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { type ApiShape, type RouteShape, shapeOf } from "./api-shape.ts";
import { uncorrected } from "./corrected.ts";
import { misfits } from "./fits.ts";
import { protoShape } from "./grpc.ts";
import { listMcpTools, type McpTools } from "./mcp.ts";
import { recording } from "./releases.ts";

const cleanup = new Cleanup();
let now: ApiShape;
let tools: McpTools;
beforeAll(async () => {
  const [peer] = await startMesh(cleanup, 1);
  now = shapeOf((await peer.request("/api/v2/openapi.json")).body);
  tools = await listMcpTools(peer.url, peer.access);
});
afterAll(() => cleanup.run());

describe("the OpenAPI document, compared with that of the latest release", () => {
  const then = recording("api.json");
  /** Compares every released route that still exists. */
  const found = (compare: (before: RouteShape, today: RouteShape) => readonly string[]) =>
    Object.entries(then.routes).flatMap(([route, before]) => {
      const today = now.routes[route];
      return today === undefined ? [] : compare(before, today).map((line) => `${route}: ${line}`);
    });

  it("still has every route", () => {
    expect(Object.keys(now.routes)).toEqual(expect.arrayContaining(Object.keys(then.routes)));
  });

  it("keeps each operation id", () => {
    const renamed = found(({ operationId }, today) =>
      operationId === today.operationId ? [] : [`${operationId} is now ${today.operationId}`],
    );
    expect(renamed).toEqual([]);
  });

  it("accepts every request that used to be valid", () => {
    const refused = found((before, today) =>
      misfits(
        { schema: before.request, schemas: then.schemas },
        { schema: today.request, schemas: now.schemas },
      ),
    );
    expect(uncorrected(refused)).toEqual([]);
  });

  it("sends only stream messages that an older program understands", () => {
    const strange = Object.keys(then.schemas)
      .filter((name) => name.endsWith("Message"))
      .flatMap((name) => {
        const schema = { $ref: `#/components/schemas/${name}` };
        return misfits({ schema, schemas: now.schemas }, { schema, schemas: then.schemas });
      });
    expect(uncorrected(strange)).toEqual([]);
  });

  it("sends only responses that an older program understands", () => {
    const strange = found((before, today) =>
      Object.entries(today.answers).flatMap(([status, answer]) => {
        const expected = before.answers[status];
        const isJson = typeof answer === "object" && answer !== null;
        if (!isJson || typeof expected !== "object" || expected === null) {
          return answer === expected
            ? []
            : [`${status} ${JSON.stringify(answer)}, not ${JSON.stringify(expected)}`];
        }
        const given = { schema: answer, schemas: now.schemas };
        return misfits(given, { schema: expected, schemas: then.schemas });
      }),
    );
    expect(uncorrected(strange)).toEqual([]);
  });
});

describe("the MCP tools, compared with those of the latest release", () => {
  it.each(Object.entries(recording("mcp.json")))(
    "%s accepts all arguments that used to be valid",
    (name, schema) => {
      expect(tools).toHaveProperty(name);
      const refused = misfits({ schema, schemas: {} }, { schema: tools[name] ?? {}, schemas: {} }, name);
      expect(uncorrected(refused)).toEqual([]);
    },
  );
});

it("keeps the gRPC methods of the latest release, and the numbers and types of their fields", async () => {
  expect(await protoShape(repositoryRoot)).toMatchObject(recording("grpc.json"));
});
