// A mesh on the virtual clock that checks a release folder for updates.
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { Readable } from "node:stream";
import type { Feature } from "@pi-controller/feature";
import { withResources } from "@pi-controller/feature/resources";
import { TEST_PASSWORD, TestMesh } from "@pi-controller/feature/testing";
import { type OperationView, stepAction } from "@pi-controller/operations";
import { sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import {
  enableUpdates,
  getUpdates,
  type PeerPackage,
  type ReleaseOrigin,
  updatesFeature,
} from "@pi-controller/upgrades";
import { manifest } from "@pi-controller/upgrades/manifest";
import * as z from "zod";
import { PackageCatalogue } from "../../packages/features/upgrades/src/packages/package-catalogue.ts";
import type { Web } from "../../packages/features/upgrades/src/updates/components.ts";
// The clock does not wait for `import()`.
import "../../packages/features/upgrades/src/updates/updates.ts";

export const INSTALLED_VERSION = "0.2.0";

/** What the nodes find at the release address. Tests change it as they go. */
interface Site {
  directory: string;
  /** Replaces the content of files, by name. */
  readonly replaced: Map<string, string>;
  /** The nodes that cannot reach it. */
  readonly offline: Set<string>;
  /** The nodes that get no response. */
  readonly stalled: Set<string>;
  /** Such as `b update.json`. */
  readonly requests: string[];
}

export interface UpdateMeshOptions {
  readonly directory: string;
  readonly origin: ReleaseOrigin | undefined;
  /** arm64 by default. */
  readonly architectures?: Readonly<Record<string, PeerPackage["architecture"]>>;
}

/** Starts the nodes a, b and c. The user is connected to the first that runs. Installing a package only changes a node's version. */
export async function startUpdateMesh({ architectures = {}, directory, origin }: UpdateMeshOptions) {
  const site: Site = { directory, replaced: new Map(), offline: new Set(), stalled: new Set(), requests: [] };
  const installed = new Map<string, string>();
  const catalogues = new Map<string, PackageCatalogue>();
  const webOf = (node: string): Web => {
    const read = async (url: string, signal: AbortSignal) => {
      const name = decodeURIComponent(basename(url));
      site.requests.push(`${node} ${name}`);
      if (site.stalled.has(node)) await sleep(mesh.clock, 3_600_000, signal).catch(() => undefined);
      if (site.offline.has(node) || signal.aborted)
        throw new MeshError("UNAVAILABLE", "No route to the host");
      const replaced = site.replaced.get(name);
      return replaced === undefined ? readFileSync(join(site.directory, name)) : Buffer.from(replaced);
    };
    return {
      text: async (url, _maxBytes, signal) => (await read(url, signal)).toString(),
      file: async (url, signal) => ({
        bytes: null,
        content: Readable.from([await read(url, signal)]),
        close() {},
      }),
    };
  };
  const mesh: TestMesh<typeof manifest, Record<string, Feature>> = new TestMesh({
    manifests: [manifest],
    hasFiles: true,
    features(context): Record<string, Feature> {
      const { files, nodes } = context;
      const self = mesh.node(nodes.self).name;
      const catalogue = new PackageCatalogue(context);
      catalogues.set(self, catalogue);
      const all = () =>
        mesh.nodes.map(({ id, name }) => ({
          id,
          name,
          isAlive: nodes.isAlive(id),
          version: installed.get(name) ?? INSTALLED_VERSION,
          architecture: architectures[name] ?? "arm64",
          obstacle: null,
          simulated: false,
        }));
      const input = z.object({ version: z.string(), sha256: z.string(), bytes: z.int() });
      const actions = [
        stepAction({
          name: "upgrades.fetch",
          input,
          run: async (file, step) => {
            await files.fetch(file, step);
          },
        }),
        stepAction({
          name: "upgrades.install",
          input,
          run: async ({ version }) => void installed.set(self, version),
        }),
      ];
      const updates = updatesFeature(context, {
        catalogue,
        versions: { all, selected: all },
        meshVersion: { advancedBy: async (plan) => plan },
        runningVersion: INSTALLED_VERSION,
        origin: async () => origin,
        openWeb: async () => webOf(self),
        deviceRemarks: async () => [],
      });
      return { upgrades: withResources([catalogue.store], { actions, services: [catalogue] }), updates };
    },
  });
  await mesh.add("a", "b", "c");
  const context = () => mesh.peer("a").contextOf(manifest);
  return {
    mesh,
    site,
    installed,
    enable: (source: { address?: string; releaseKey?: string } = {}) =>
      mesh.call(enableUpdates, { ...source, password: TEST_PASSWORD }),
    status: (at?: string) => mesh.call(getUpdates, {}, { at }),
    /** The titles of the problems with updates. */
    problems: async () =>
      (await mesh.peer("a").features["updates"]?.problems?.onRequest?.())?.map(({ title }) => title),
    /** The types of the events about updates. */
    events: () => mesh.events.map(({ type }) => type).filter((type) => type.startsWith("upgrades.update.")),
    /** The packages that the mesh lists. */
    packages: () => catalogues.get("a")?.all() ?? [],
    endOf: async ({ id }: OperationView): Promise<OperationView> => {
      const { operations } = context();
      const ending = async () => {
        while (operations.get(id).endedAt === null) await sleep(mesh.clock, 1_000);
      };
      await mesh.run(ending());
      return operations.get(id);
    },
  };
}
