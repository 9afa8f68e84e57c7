import { Ajv } from "ajv";
import { describe, expect, it, vi } from "vitest";
import { parse } from "yaml";
import { exportHome } from "../../packages/cli/src/home/export.ts";
import { Problems } from "../../packages/cli/src/home/problems.ts";
import { readHome } from "../../packages/cli/src/home/read-home.ts";
import { sections } from "../../packages/cli/src/home/sections.ts";
import { readTemplateFile } from "../../packages/features/clusters/src/templates/template-file.ts";
import { Fields } from "../../packages/features/deployments/src/registry/format/field.ts";
import { parseFile } from "../../packages/features/deployments/src/registry/format/file.ts";
import { parseJobFile } from "../../packages/features/jobs/src/cli/job-file.ts";
import { KEYS, WIFI_KEYS } from "../../peer/src/card/card-settings.ts";
import { examplesOfManual } from "../../test/support/examples.ts";
import { schemaFiles } from "./file-formats.ts";
import { appFormat } from "./formats/app.ts";
import { cardFormat } from "./formats/card.ts";
import { objectsIn } from "./formats/model.ts";

type Kind = "app" | "home" | "job" | "template";

const NODE = "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN";

const ajv = new Ajv({ allowMatchingProperties: true, strictTypes: false, keywords: ["patternErrorMessage"] });
for (const [path, text] of Object.entries(schemaFiles())) ajv.addSchema(JSON.parse(text) as object, path);

/** @returns the validator's complaints; empty for a valid file */
function problemsOf(kind: Kind, text: string, { merge = true } = {}): string {
  return ajv.validate(`docs/schemas/${kind}.json`, parse(text, { merge })) ? "" : ajv.errorsText();
}

function readHomeFile(text: string): ReturnType<typeof readHome> {
  return readHome(
    text,
    { lookup: { id: () => Promise.resolve(NODE) }, channelsOf: () => Promise.resolve([]) },
    new Problems("home.yaml"),
  );
}

const readers: Readonly<Record<Kind, (text: string) => unknown>> = {
  home: readHomeFile,
  job: (text) => parseJobFile("job.yaml", text),
  app: (text) => parseFile(text, () => expect.unreachable()),
  template: (source) => readTemplateFile({ source, files: {} }, () => undefined),
};

/** The files in the manual that match a pattern, including those that a shell example writes. */
function filesInManual(pattern: RegExp): string[] {
  return examplesOfManual()
    .map(({ text }) => /<<'END'\n([^]*?)\nEND/.exec(text)?.[1] ?? text)
    .filter((text) => pattern.test(text));
}

describe("the JSON Schemas", () => {
  it.each<[Kind, RegExp]>([
    ["home", /^(devices|rules|jobs):\n +- name:/],
    ["job", /^name: [^]*^schedule: "/m],
    ["app", /^(#.*\n)?name: .*\n(image|version):|^key: .*\npackage_name:/],
    ["template", /^name: [^]*^(all|server|registries|manifests):/m],
  ])("accept the manual's %s files", (kind, pattern) => {
    const files = filesInManual(pattern);
    expect(files).not.toEqual([]);
    for (const text of files) expect(problemsOf(kind, text), text).toBe("");
  });

  it("accept what pictl export prints", async () => {
    const [example = ""] = filesInManual(/^devices:[^]*^rules:[^]*^jobs:/m);
    const home = await readHomeFile(example);
    for (const section of sections) {
      vi.spyOn(section, "load").mockResolvedValue((home.sections.get(section) ?? []).map(({ spec }) => spec));
    }
    const mesh = {
      timeZone: () => Promise.resolve("Europe/Berlin"),
      call: () => Promise.resolve({ items: [], location: { latitude: 52.52, longitude: 13.41 } }),
      names: { labels: () => Promise.resolve(new Map([[NODE, "pi-a"]])) },
    };
    const exported = await exportHome(mesh as unknown as Parameters<typeof exportHome>[0]);
    expect(exported).toContain("maxOnSeconds: 7200");
    expect(problemsOf("home", exported)).toBe("");
  });

  it.each<[Kind, string]>([
    [
      "home",
      "devices: [{Name: a, node: pi, kind: Switch, gpio: GPIO17, active-low: yes, max_on: 2h, room: 1}]",
    ],
    ["home", "rules: [{name: a, thermostat: {sensor: s, output: o, target: '21,5'}, onStale: false}]"],
    [
      "home",
      "rules: [{name: a, when: {type: time, at: 7:30, days: Mon-Fri, timeZone: UTC}, actions: [{type: job, job: j}]}]",
    ],
    ["home", "x-relay: &relay {node: pi, kind: switch}\ndevices: [{<<: *relay, name: a, gpio: 17}]"],
    [
      "home",
      "jobs: [{name: a, script: ls, placement: all, schedule.cron: '@daily', needs: {memoryBytes: 64M}, env: {N: 1}}]",
    ],
    ["job", "command: ls\nNodes: [a, b]\ntimeLimit: 10m\nenv: {N: 1}\npins: GPIO4\nroot: no\ncpu: 0,5"],
    [
      "app",
      "name: a\ncontainer-image: a:1\nminReplicas: 2\nthroughput: 200/s\nstate: strong\nclusters: home\nport:\nenv: {A: , B: {secret: b}}",
    ],
    [
      "template",
      "name: a\nServer: {Disable: 'traefik,coredns', debug: yes}\nregistries: {mirrors: {docker.io: {endpoint: nas}}}",
    ],
  ])("accept a lenient %s file, as its reader does: %s", async (kind, text) => {
    await readers[kind](text);
    expect(problemsOf(kind, text)).toBe("");
    expect(problemsOf(kind, text, { merge: false })).toBe("");
  });

  it.each<[Kind, string, string]>([
    ["home", "device: []", "additional properties"],
    ["home", "devices: {name: a}", "devices must be array"],
    ["home", "devices: [{name: a, node: pi, kind: switch, gpoi: 17}]", "additional properties"],
    ["home", "devices: [{name: a, kind: switch, gpio: 17}]", "required property 'node'"],
    ["home", "devices: [{name: a, node: pi, kind: lamp}]", "kind must be equal to one of"],
    ["home", "devices: [{name: a, node: pi, kind: switch, gpio: 170}]", "gpio must be <= 63"],
    ["home", "devices: [{name: a, node: pi, kind: switch, active-low: maybe}]", "active-low must be boolean"],
    ["home", "rules: [{name: a, thermostat: {sensor: s, output: o, target: warm}}]", "target must be number"],
    [
      "home",
      "rules: [{name: a, when: {type: change, device: d, above: 3}}]",
      "when must NOT have additional",
    ],
    ["home", "jobs: [{name: a, command: ls -l}]", "command must be array"],
    ["job", "command: [ls]\ndetach: true", "additional properties"],
    ["job", "command: [ls]\nretries: many", "retries must be number"],
    ["job", "command: [ls]\nname: [a]", "name must be string"],
    ["app", "name: a\nimage: a:1\nreplicas: 3", "additional properties"],
    ["app", "name: a\nimage: a:1\nport: 70000", "port must be <= 65535"],
    ["app", "name: a\nport: 80", "required property 'image'"],
    [
      "app",
      "name: a\nclasses: [{key: A, state_spec: {consistency_model: weak}}]",
      "consistency_model must be equal to one of",
    ],
    ["template", "name: a\nagent: {disable: traefik}", "additional properties"],
  ])("flag a broken %s file: %s", (kind, text, problem) => {
    expect(problemsOf(kind, text)).toContain(problem);
  });
});

describe("the description of a format", () => {
  it("has the same keys in each part of an app file as the reader", () => {
    const asked = vi.spyOn(Fields.prototype, "optional");
    readers.app(
      "name: a\nimage: a:1\nmetadata: {}\nplacement: {}\nrollout: {}\nstore: {}\nenv: {A: {secret: a}}\nvolumes: [{path: /a}]",
    );
    readers.app(`
name: a
functions: [{key: f, provision_config: {image: "a:1"}}]
classes: [{key: A, state_spec: {}, function_bindings: [{name: f, function_key: f}]}]
deployments: [{nfr_requirements: {}, functions: [{function_key: f}]}]`);
    const callsByMap = Map.groupBy(asked.mock.calls, (_, index) => asked.mock.contexts[index]);
    // The reader asks for these only to refuse them.
    const refused = ["replicas", "wasm_module_url"];
    const listed = (keys: readonly string[]): string =>
      [...new Set(keys)]
        .filter((key) => !refused.includes(key))
        .toSorted()
        .join(" ");
    const described = objectsIn(appFormat.root).map(({ fields, ignoredKeys = [] }) =>
      listed([...fields.flatMap(({ aliases = [], key }) => [key, ...aliases]), ...ignoredKeys]),
    );
    expect(new Set(described)).toEqual(
      new Set([...callsByMap.values()].map((calls) => listed(calls.flat()))),
    );
  });

  it("has the same keys in the card's file as the reader", () => {
    const described = objectsIn(cardFormat.root).map(({ fields }) => fields.map(({ key }) => key));
    expect(described).toEqual([KEYS, WIFI_KEYS]);
  });
});
