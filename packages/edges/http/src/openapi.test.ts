import { manifests } from "@pi-controller/catalog/manifests";
import { accessModelOf } from "@pi-controller/schema";
import { Validator } from "@seriousme/openapi-schema-validator";
import { Ajv2020 } from "ajv/dist/2020.js";
import addFormats from "ajv-formats";
import { describe, expect, it } from "vitest";
import { cookieNames } from "./access/cookies.ts";
import { memberDocument, memberRoutes as routes } from "./testing/ask.ts";
import { moreRequests, routeRequests } from "./testing/route-requests.ts";
import { meshEvent, nodeId } from "./testing/samples.ts";
import { asUser, startApi } from "./testing/start-api.ts";

const document = memberDocument();

type Json = { readonly [key: string]: Json | undefined };

/** Creates a function that validates a response against the OpenAPI document. */
function documentCheck() {
  const ajv = new Ajv2020({ strict: false, allErrors: true });
  addFormats.default(ajv);
  const { components, paths } = document;
  return (route: string, method: string, status: number, type: string, value: unknown): unknown => {
    const response = (paths as Json)[route]?.[method]?.["responses"]?.[String(status)];
    if (response === undefined) return `status ${status} is not in the document`;
    const schema = response["content"]?.[type]?.["schema"];
    if (schema === undefined) return type === "" ? [] : `${type} is not in the document`;
    const validate = ajv.compile({ ...schema, components });
    return validate(value) ? [] : validate.errors;
  };
}

describe("the OpenAPI document", () => {
  it("lists the resources of all features as the choices of a rule", () => {
    const { schemas } = (document as unknown as Json)["components"] ?? {};
    const { resources } = accessModelOf(Object.values(manifests));
    expect(JSON.stringify(schemas?.["RolesPutRequestRule"])).toContain(`"enum":${JSON.stringify(resources)}`);
  });

  it("is valid OpenAPI 3.1", async () => {
    const result = await new Validator().validate(JSON.parse(JSON.stringify(document)));
    expect(result.errors ?? []).toEqual([]);
    expect(result.valid).toBe(true);
    expect(document).toMatchObject({ openapi: "3.1.1", info: { version: "1" } });
  });

  it("has every route with a unique operation id, and no dangling references", () => {
    const table = routes();
    const inDocument = Object.entries(document.paths).flatMap(([path, operations]) =>
      Object.keys(operations).map((method) => `${method.toUpperCase()} ${path}`),
    );
    expect(inDocument.sort()).toEqual(table.map(({ method, path }) => `${method} ${path}`).sort());
    expect(new Set(table.map(({ operationId }) => operationId)).size).toBe(table.length);
    const references = JSON.stringify(document).matchAll(/"\$ref":"#\/components\/schemas\/([^"]+)"/g);
    for (const [, name] of references) expect(document.components.schemas).toHaveProperty([name ?? ""]);
  });

  it("has no boolean schemas, which break client generators", () => {
    const found: string[] = [];
    const visit = (value: unknown, path: string) => {
      if (typeof value !== "object" || value === null) return;
      for (const [key, child] of Object.entries(value)) {
        if (/(^|\/)(items|properties\/[^/]+|schema)$/.test(`${path}/${key}`) && typeof child === "boolean") {
          found.push(`${path}/${key}`);
        }
        visit(child, `${path}/${key}`);
      }
    };
    visit(document, "");
    expect(found).toEqual([]);
    expect(document.components.schemas["NodesMetricsResponseHistoryItem"]).toMatchObject({
      properties: { load: { items: { type: "number" }, minItems: 3, maxItems: 3 } },
    });
  });

  it("lists a route's error statuses", () => {
    const { paths } = document;
    const update = paths["/api/v2/nodes/{id}"]?.["patch"];
    expect(Object.keys(update?.["responses"] ?? {})).toEqual([
      "200",
      "400",
      "401",
      "403",
      "404",
      "409",
      "412",
      "413",
      "415",
      "429",
      "500",
      "503",
      "default",
    ]);
  });

  it("matches the live responses of every route", async () => {
    const { url, events, security } = await startApi();
    events.append(meshEvent(1), meshEvent(2, "vendor.new-thing.happened"));
    const { session: cookie } = cookieNames(nodeId(0), false);
    // Logging out needs a session, and the previous request may have ended the last one.
    const headersOf = (route: string): Record<string, string> =>
      route === "DELETE /api/v2/session"
        ? { cookie: `${cookie}=${security.openSession("ada").secret}` }
        : asUser("ada");
    const check = documentCheck();
    const requests = [
      ...moreRequests,
      ...Object.entries(routeRequests).map(([route, request]) => ({ route, ...request })),
    ];
    const seen = new Set<string>();
    for (const { route, path, body } of requests) {
      const [method = "", pattern = ""] = route.split(" ");
      const response = await fetch(url + path, {
        method,
        headers: {
          ...headersOf(route),
          ...(body === undefined ? {} : { "content-type": "application/json" }),
        },
        body: body === undefined ? null : JSON.stringify(body),
        redirect: "manual",
      });
      const type = (response.headers.get("content-type") ?? "").replace(
        /^(application\/.*|text\/event-stream); charset=utf-8$/,
        "$1",
      );
      const text = type === "text/event-stream" ? "" : await response.text();
      const value: unknown = type.includes("json") ? JSON.parse(text) : text;
      const found = check(pattern, method.toLowerCase(), response.status, type, value);
      expect(found, `${method} ${path}`).toEqual([]);
      seen.add(route);
    }
    expect([...seen].sort()).toEqual(
      routes()
        .map(({ method, path }) => `${method} ${path}`)
        .sort(),
    );
  });
});
