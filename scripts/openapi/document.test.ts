// Checks the document of /api/v2 as the build writes it. `npm run reference -- --check` shows every change of a name.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv2020 } from "ajv/dist/2020.js";
import { describe, expect, it } from "vitest";
import { definitions } from "../../packages/client/src/procedures.ts";
import type { Content, Operation } from "../../packages/edges/http/src/openapi/document.ts";
import type { NotedSchema } from "../../packages/edges/http/src/openapi/source-notes.ts";
import { resources } from "../../packages/edges/http/src/testing/catalog-resources.ts";
import { loadPublicDocument } from "../build-openapi.ts";
import { repositoryRoot } from "../processes.ts";
import { examples } from "./examples.ts";

const { components, paths } = await loadPublicDocument();
const schemas: Readonly<Record<string, NotedSchema>> = components.schemas;
const routes = Object.entries(paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({
    name: `${method.toUpperCase()} ${path}`,
    operation,
  })),
);
const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema({ components }, "document");

function errorsOf(schema: unknown, value: unknown): unknown[] {
  const validate = ajv.compile(JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"document#/')) as object);
  return validate(value) ? [] : (validate.errors ?? []);
}

const named = (name: string) => ({ $ref: `#/components/schemas/${name}` });
const jsonOf = (content: Content | undefined) => content?.["application/json"] ?? [];
const answersOf = ({ responses }: Operation) =>
  Object.values(responses).flatMap(({ content }) => jsonOf(content));
const bodiesOf = (operation: Operation) =>
  [answersOf(operation), jsonOf(operation.requestBody?.content)].flat();
const parametersOf = (operation: Operation | undefined) => operation?.parameters.map((each) => each["name"]);
const httpOf = (procedure: string) =>
  definitions.find(({ name }) => name === procedure)?.http ?? { method: "", path: "" };

/** The names of the schemas that a part of the document refers to, directly or not. */
function reachedFrom(part: unknown, found = new Set<string>()): ReadonlySet<string> {
  for (const name of JSON.stringify(part).match(/(?<="#\/components\/schemas\/)\w+/g) ?? [])
    if (!found.has(name)) reachedFrom(schemas[name], found.add(name));
  return found;
}

describe("names", () => {
  it("are given to every JSON body and answer", () => {
    const anonymous = routes.filter(({ operation }) =>
      bodiesOf(operation).some(({ schema }) => !schema["$ref"]),
    );
    expect(anonymous.map(({ name }) => name)).toEqual([]);
  });

  it("are given to every object inside them", () => {
    const hasAnonymous = ([, { properties, ...rest }]: [string, NotedSchema]) =>
      JSON.stringify([Object.values(properties ?? {}), rest]).includes('"properties":');
    expect(Object.entries(schemas).filter(hasAnonymous)).toEqual([]);
  });

  it("do not number the forms of a value", () => {
    expect(Object.keys(schemas).filter((name) => /Form\d/.test(name))).toEqual([]);
  });

  it.each([
    ["/api/v2/devices", "DeviceList"],
    ["/api/v2/devices/{name}", "Device"],
    ["/api/v2/rules/{name}", "Rule"],
  ])("make the answer of %s a %s", (path, name) => {
    expect(paths[path]?.["get"]?.responses[200]?.content?.["application/json"]?.schema).toMatchObject(
      named(name),
    );
  });
});

describe("a resource's PUT and PATCH", () => {
  const methodsOf = ({ save }: (typeof resources)[number]) => paths[httpOf(save).path] ?? {};

  it.each(resources)("are named alike for $title", (resource) => {
    const { patch, put } = methodsOf(resource);
    expect(put?.operationId).toMatch(/Save/);
    expect(patch?.operationId).toBe(put?.operationId.replace("Save", "Patch"));
  });

  it("share their names with no other operation", () => {
    expect(new Set(routes.map(({ operation }) => operation.operationId)).size).toBe(routes.length);
  });

  it.each(resources)("do not say that a PATCH creates $title", (resource) => {
    expect(methodsOf(resource)["patch"]?.["summary"]).not.toMatch(/create|replace/i);
  });
});

describe("descriptions", () => {
  it("are given to every schema", () => {
    expect(Object.keys(schemas).filter((name) => !schemas[name]?.description)).toEqual([]);
  });

  it("lead from an entry to the field that has it", () => {
    expect(schemas["Quota"]?.description).toBe("An entry of `QuotaList.items`.");
  });

  it.each([
    ...["ApiTokenView", "AppView", "Device", "DeviceSettings", "DeviceState", "Event", "GpioView", "Job"],
    ...["NodeView", "Problem", "ReservationRequest", "RoleView", "Rule", "Run"],
  ])("are given to every field of %s", (name) => {
    const fields = Object.entries(schemas[name]?.properties ?? {});
    const bare = fields.filter(([, { description = "" }]) =>
      /^($|Known values|Takes the \S+ id)/.test(description),
    );
    expect(fields).not.toEqual([]);
    expect(bare.map(([field]) => field)).toEqual([]);
  });
});

describe("kinds and statuses", () => {
  it("are limited in no answer, except to tell the variants of a union apart", () => {
    const inAnswers = [...reachedFrom(routes.map(({ operation }) => operation.responses))];
    const variants = JSON.stringify(inAnswers.map((name) => schemas[name]?.oneOf ?? schemas[name]?.anyOf));
    const closed = inAnswers.filter(
      (name) => !variants.includes(`/${name}"`) && /"enum":\["|"const":"/.test(JSON.stringify(schemas[name])),
    );
    expect(closed).toEqual([]);
  });

  it("are listed for the reader of an answer", () => {
    expect(schemas["Device"]?.properties?.["kind"]?.description).toMatch(/Known values: .*`thermostat`/);
  });

  it("can be new in a union of an answer", () => {
    expect(errorsOf(named("Trigger"), { type: "earthquake", magnitude: 5 })).toEqual([]);
  });

  it("still decide which fields a known variant must have", () => {
    expect(errorsOf(named("Trigger"), { type: "time" })).not.toEqual([]);
  });

  it("must be known in a request", () => {
    expect(errorsOf(named("DevicesCreateRequest"), { name: "a", node: "pi-a", kind: "robot" })).toMatchObject(
      [{ instancePath: "/kind" }],
    );
  });
});

describe("the routes", () => {
  it.each([
    ["get", "/api/v2/nodes/{id}", "pi-a"],
    ["get", "/api/v2/users/{id}", "ada"],
    ["get", "/api/v2/pins/{id}", "lamp"],
    ["post", "/api/v2/api-tokens/{id}/revoke", "My laptop"],
    ["post", "/api/v2/client-certificates/{fingerprint}/revoke", "My laptop"],
  ])("take a name in %s %s", (method, path, name) => {
    expect(errorsOf(paths[path]?.[method]?.parameters[0]?.["schema"], name)).toEqual([]);
  });

  it.each(resources.map(({ save }) => httpOf(save).path))("treat %s as a resource", (path) => {
    expect(paths[path]?.["get"]?.responses[200]?.headers).toHaveProperty("ETag");
    for (const method of ["put", "patch"])
      expect(parametersOf(paths[path]?.[method]), method).toEqual(
        expect.arrayContaining(["dryRun", "If-Match"]),
      );
  });

  it.each(resources.flatMap(({ remove }) => remove ?? []))(
    "let %s be tried, and be conditional",
    (remove) => {
      const { method, path } = httpOf(remove);
      expect(parametersOf(paths[path]?.[method.toLowerCase()])).toEqual(
        expect.arrayContaining(["dryRun", "If-Match"]),
      );
    },
  );

  it("tell a pending change from an applied one", () => {
    expect(Object.keys(paths["/api/v2/devices/{name}"]?.["put"]?.responses ?? {})).toEqual(
      expect.arrayContaining(["200", "202"]),
    );
  });

  it("are those of all procedures that are not internal", () => {
    const offered = new Set(routes.map(({ name }) => name));
    const misplaced = definitions.filter(
      ({ http }) =>
        offered.has(`${http?.method} ${http?.path}`) === (http !== undefined && "isInternal" in http),
    );
    expect(misplaced.map(({ name }) => name)).toEqual([]);
  });

  it("leave out those that only other nodes call", () => {
    expect(Object.keys(paths).filter((path) => path.includes("/enrolment/"))).toEqual([]);
  });
});

describe("examples", () => {
  const withExample = routes.filter(({ operation }) => operation.operationId in examples);

  it("are given for the calls that the manual starts with", () => {
    const [, first = ""] = readFileSync(join(repositoryRoot, "docs/reference/api.md"), "utf8").split(/^## /m);
    const listed = [...first.matchAll(/`([A-Z]+) (\/\S+)`/g)].map(
      ([, method, path]) => `${method} /api/v2${path}`,
    );
    expect(listed).toHaveLength(20);
    expect(listed.toSorted()).toEqual(withExample.map(({ name }) => name).toSorted());
  });

  it.each(["Device", "DeviceState", "GpioView", "Job", "Rule"])("are repeated in the schema %s", (name) => {
    expect(schemas[name]?.["examples"]).toHaveLength(1);
  });

  it.each(withExample)("of $name fit their schemas", ({ operation }) => {
    const shown = [...operation.parameters, ...bodiesOf(operation)].filter(
      ({ example }) => example !== undefined,
    );
    const { parameters = {}, ...bodies } = examples[operation.operationId] ?? {};
    expect(shown).toHaveLength(Object.keys(parameters).length + Object.keys(bodies).length);
    expect(shown.flatMap(({ example, schema }) => errorsOf(schema, example))).toEqual([]);
  });
});
