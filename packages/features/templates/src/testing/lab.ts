// Templates on a test mesh. The real devices and rules are in `test/integration/templates.test.ts`.
import { TestMesh } from "@pi-controller/feature/testing";
import { Emitter } from "@pi-controller/runtime";
import { defineManifest, MeshError, writableByOperators } from "@pi-controller/schema";
import type { Entry } from "../contract/index.ts";
import { templatesFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";
import type { Instance, LabelsPort, TemplatesPorts } from "../ports.ts";

const others = defineManifest({
  name: "home",
  resources: { devices: writableByOperators, rules: writableByOperators },
});

/** What a node has, and what was done to it. */
class Bench {
  readonly held = new Set<string>();
  /** What was last saved under each name. */
  readonly contents = new Map<string, object>();
  /** The names of those that a template was the last to save. */
  readonly saved = new Set<string>();
  /** The names of those that the owner has edited. */
  readonly edited = new Set<string>();
  readonly steps: string[] = [];
  /** The names that it refuses to save. */
  readonly refused = new Set<string>();
  isTakingOver = false;
  rulesStarted = Promise.resolve();

  ports(): Omit<TemplatesPorts, "labels"> {
    const shared = {
      has: async (name: string) => this.held.has(name),
      isTaken: async () => false,
      stop: async (names: readonly string[]) => void this.steps.push(`stop ${names.join()}`),
      delete: async (name: string) => {
        this.held.delete(name);
        this.steps.push(`delete ${name}`);
      },
      differs: async ({ name }: Instance) => this.edited.has(name),
      save: async ({ content, name }: Instance) => {
        if (this.refused.has(name)) throw new MeshError("FAILED_PRECONDITION", "Its pin is taken");
        this.held.add(name);
        this.saved.add(name);
        this.contents.set(name, content);
        this.steps.push(`save ${name}`);
      },
    };
    const instanceOf = (entry: Entry) => ({ name: entry.name, content: entry });
    return {
      devices: async () => ({
        ...shared,
        check: async (entries) => ({ entries: [...entries], infos: [] }),
        list: async () => [],
        save: (instance) => shared.save(instance).then(() => instance.name),
        runCommands: async ({ names }) => void this.steps.push(`run ${names.join()}`),
        hold: async () => {},
        instancesOf: (entries) => entries.map((each) => ({ ...instanceOf(each), outputs: [] })),
      }),
      rules: async () => ({
        ...shared,
        check: async (entries) => [...entries],
        isFrom: async (name) => this.saved.has(name),
        renew: async () => {},
        rename: async () => {},
        instancesOf: (entries) =>
          entries.map((each) => ({
            ...instanceOf(each),
            isEnabled: true,
            blocks: "block" in each ? ["output"] : [],
            uses: [],
          })),
      }),
      observeNode: () => () => {},
      rulesStarted: () => this.rulesStarted,
      cardLabels: async () => ({}),
      isTakingOver: () => this.isTakingOver,
    };
  }
}

/** Of the nodes `a`, `b` and `c`, only `b` has the label `room=lab`. */
export async function startLab() {
  const benches = new Map<string, Bench>();
  const benchOf = (id: string): Bench => {
    const bench = benches.get(id) ?? new Bench();
    benches.set(id, bench);
    return bench;
  };
  const signed = new Map<string, string | null>();
  const changes = new Emitter<void>((error) => {
    throw error;
  });
  function sign(node: string, labels: Readonly<Record<string, string | null>>): void {
    for (const [key, value] of Object.entries(labels)) signed.set(`${node}/${key}`, value);
    changes.emit();
  }
  const mesh = new TestMesh({
    manifests: [manifest, others],
    features(context) {
      const labels: LabelsPort = {
        labelsOf: (node) => ({
          listed: context.roster.all().find(({ id }) => id === node)?.labels ?? {},
          first: {},
          signed: (key) => signed.get(`${node}/${key}`),
        }),
        confirm: async (node, confirmed) => sign(node, confirmed.labels),
        adopt: async () => {},
        observe: (listener) => changes.on(listener),
      };
      return { templates: templatesFeature(context, { ...benchOf(context.nodes.self).ports(), labels }) };
    },
  });
  await mesh.add("a", { name: "b", labels: { room: "lab" } }, "c");
  return { mesh, sign, bench: (name: string) => benchOf(mesh.node(name).id) };
}
