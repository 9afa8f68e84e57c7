import { expect } from "vitest";
import { dockerFiles, tarOf } from "../../../../../packages/features/images/src/testing/archives.ts";
import type { Pi } from "../pi.ts";
import { creationAndDeletion, type Story, setting } from "../story.ts";

const PACKAGE_BODY = `version: "1.0"
classes: [{ key: Cart, function_bindings: [{ name: total, function_key: Cart.total, stateless: true }] }]
functions: [{ key: Cart.total, provision_config: { container_image: "hello:1.0", port: 8080 } }]
`;

async function expectListed(pi: Pi, path: string, item: object): Promise<void> {
  const { items } = await pi.send<{ items: object[] }>(`GET ${path}`);
  expect(items).toContainEqual(expect.objectContaining(item));
}

export const settingStories: readonly Story[] = [
  ...creationAndDeletion({
    noun: "a flag",
    feature: "flags",
    path: "flags",
    create: (home, name) => home.send(`PUT flags/${name}`, { value: true }),
  }),
  ...creationAndDeletion({
    noun: "a view",
    feature: "views",
    path: "views",
    create: (home, name) => home.send(`PUT views/${name}`, { items: [{ heading: "Hall" }] }),
  }),
  ...creationAndDeletion({
    noun: "a node template",
    feature: "templates",
    path: "node-templates",
    create: (home, name) => home.send(`PUT node-templates/${name}`, { labels: { room: "lab" } }),
  }),
  ...creationAndDeletion({
    noun: "a pin quota",
    feature: "pins",
    path: "pin-quotas",
    create: (home, name) => home.send(`PUT pin-quotas/${name}`, { pins: 3 }),
  }),
  ...creationAndDeletion({
    noun: "a cluster template",
    feature: "clusters",
    path: "cluster-templates",
    create: (home, name) => home.send("POST cluster-templates", { source: `name: ${name}\nall: { v: 0 }\n` }),
  }),
  ...creationAndDeletion({
    noun: "a package",
    feature: "deployments",
    path: "packages",
    create: (home, name) => home.send("POST packages", { source: `name: ${name}\n${PACKAGE_BODY}` }),
  }),
  ...creationAndDeletion({
    noun: "an image",
    feature: "images",
    path: "images",
    create: async (home, name) =>
      home.send("PUT images", await tarOf(dockerFiles({ names: [`${name}:1`], architecture: "arm64" }))),
    delete: (home, name) => home.send(`DELETE images?name=${name}:1`),
  }),
  ...creationAndDeletion({
    noun: "a role",
    feature: "access",
    path: "roles",
    create: (home, name) =>
      home.send(`PUT roles/${name}`, {
        rules: [{ verbs: ["get"], resources: ["devices"] }],
        password: home.password,
      }),
    delete: (home, name) => home.send(`POST roles/${name}/remove`, { password: home.password }),
  }),
  {
    title: "a flag keeps its value and its signature",
    features: ["flags", "signatures"],
    begin: (home) => ({
      ...setting(home, "flags/level", (value) => ({ value })),
      async nextMorning() {
        const { items } = await home.send<{ items: { problem: unknown }[] }>("GET signatures");
        expect(items.filter(({ problem }) => problem !== null)).toEqual([]);
      },
    }),
  },
  {
    title: "the mesh keeps its location",
    features: ["nodes"],
    begin: (home) =>
      setting(
        home,
        "mesh/location",
        (step) => ({ location: `5${step}, 3` }),
        (step) => ({ location: { latitude: 50 + step } }),
      ),
  },
  {
    title: "the mesh keeps its time zone",
    features: ["nodes"],
    // All three are UTC throughout the year, which the other stories rely on.
    begin: (home) =>
      setting(home, "mesh/time-zone", (step) => ({
        timeZone: ["Africa/Abidjan", "Atlantic/Reykjavik", "Africa/Bissau"][step],
      })),
  },
  {
    title: "the topology has a node's labels",
    features: ["nodes", "topology"],
    begin: (home) => ({
      ...setting(home, `nodes/${home.shed.id}`, (step) => ({ labels: { shelf: `shelf-${step}` } })),
      change: (step) => home.send(`PATCH nodes/${home.shed.id}`, { labels: { shelf: `shelf-${step}` } }),
      works: (step) =>
        home.until(async () =>
          expect(JSON.stringify(await home.shed.send("GET topology"))).toContain(`shelf-${step}`),
        ),
    }),
  },
  {
    title: "the pins keep their safety policy",
    features: ["pins"],
    begin: (home) => setting(home, "pin-policy", (step) => ({ boardMilliwatts: 5_000 + step })),
  },
  {
    title: "a node stays protected from shutdowns",
    features: ["power"],
    begin: (home) => ({
      change: (step) => home.send(`PUT power/protections/${home.shed.id}`, { reason: `Reason ${step}` }),
      shows: async (pi, step) =>
        expect(JSON.stringify(await pi.send("GET power"))).toContain(`Reason ${step}`),
    }),
  },
  {
    title: "an interface stays switched on",
    features: ["machine"],
    begin(home) {
      const path = `nodes/${home.shed.id}/interfaces`;
      return {
        change: (step) =>
          home.send(`PUT ${path}`, { name: "uart", enabled: step === 1, password: home.password }),
        shows: (pi, step) => expectListed(pi, path, { name: "uart", afterRestart: step === 1 }),
      };
    },
  },
  {
    title: "the window for Debian's updates opens",
    features: ["upgrades", "operations"],
    begin(home) {
      const days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
      return {
        change: (step) =>
          home.send("PUT debian-updates/window", {
            days,
            at: `0${6 + step}:00`,
            hours: 1,
            restart: false,
            password: home.password,
          }),
        shows: async (pi, step) =>
          expect(await pi.send("GET debian-updates")).toMatchObject({ window: { at: `0${6 + step}:00` } }),
        nextMorning: () => home.until(() => expectListed(home.shed, "operations", { state: "done" })),
      };
    },
  },
];
