import "./problems.ts";
import "./replacements.ts";
import type { Feature } from "@pi-controller/feature";
import { type Finding, isProblem } from "@pi-controller/feature/problems";
import type { Handover } from "@pi-controller/feature/recovery";
import { TEST_PASSWORD, TestMesh } from "@pi-controller/feature/testing";
import { manifest } from "@pi-controller/roster/manifest";
import { sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { getReplacement, type Replacement, type ReplacementRequest, replaceNode } from "../contract/index.ts";
import { type ReplacementFeature, replacementFeature } from "./feature.ts";
import type { ReplacementContext, ReplacementPorts, SealedCopy } from "./ports.ts";

export const OLD = "node-id-old";
export const NEW = "node-id-new";
/** The id of an API token that was created on the old node. */
export const OLD_TOKEN = "old-token";
/** A signature that was made through the old node. */
export const BY_OLD_NODE = "signed at old";
export const STEP_MS = 1_000;
export const ALL_MOVED = { lamp: NEW, pump: NEW, app: NEW };

const sealedSchema = z.array(z.object({ digest: z.string(), sealed: z.string() }));

/** A mesh in which the node `old` has died with two devices and an app. Each step takes a second, and the app half a minute. */
export class Scene {
  /** The node of each object. A revocation deletes the old node's. */
  readonly places = new Map([
    ["lamp", OLD],
    ["pump", OLD],
    ["app", OLD],
  ]);
  readonly broken = new Set<string>();
  /** Further features of each node. */
  readonly features: Feature[] = [];
  /** The old node's sealed copies, which its revocation deletes. */
  readonly sealedCopies: (SealedCopy & { readonly sealed: string })[] = [];
  readonly revocations: Parameters<ReplacementPorts["revoke"]>[0][] = [];
  readonly renewed: string[] = [];
  certifiedNames: readonly string[] = [];
  /** The origin of all other signatures. */
  login = { node: "node-id-a", cred: "session" };
  #requestedNames = ["new.local"];
  readonly mesh: TestMesh<typeof manifest, { replacement: ReplacementFeature }>;

  constructor(options: { readonly syncsDocuments?: boolean }) {
    this.mesh = new TestMesh({
      ...options,
      manifests: [manifest],
      features: (context) => ({ replacement: this.#featureOf(context) }),
    });
  }

  static async start({ names = ["a", "b", "new"], syncsDocuments = true } = {}): Promise<Scene> {
    const scene = new Scene({ syncsDocuments });
    await scene.mesh.add(...names, "old");
    scene.mesh.powerOff("old");
    return scene;
  }

  get placed(): Record<string, string> {
    return Object.fromEntries(this.places);
  }

  get findings(): Finding[] {
    return this.mesh.peers.flatMap(({ features }) => features.replacement.problems?.current?.() ?? []);
  }

  /** The problems that the running nodes report. */
  get problems(): object[] {
    return this.findings.filter(isProblem).map(({ alert, text }) => ({ text, graceMs: alert?.graceMs }));
  }

  /** Starts the replacement, and cuts its coordinator's power. */
  async interrupt(at: string, afterMs = STEP_MS): Promise<void> {
    await this.begin({}, at);
    await this.mesh.clock.advance(afterMs);
    this.mesh.powerOff(at);
  }

  async outcome(): Promise<object> {
    await this.mesh.clock.advance(120_000);
    return { state: (await this.get()).state, placed: this.placed, problems: this.problems };
  }

  begin(request: Partial<ReplacementRequest> = {}, at?: string): Promise<Replacement> {
    return this.mesh.call(
      replaceNode,
      { oldNode: "old", newNode: NEW, password: TEST_PASSWORD, ...request },
      { at },
    );
  }

  async replace(request: Partial<ReplacementRequest> = {}): Promise<Replacement> {
    await this.begin(request);
    await this.mesh.clock.advance(120_000);
    return this.get();
  }

  get(): Promise<Replacement> {
    return this.mesh.call(getReplacement, { oldNode: "old" });
  }

  revokeByHand(around = (revoke: () => Promise<void>): Promise<void> => revoke()): Promise<void> {
    const { mesh } = this;
    return mesh.run(
      mesh
        .peer("a")
        .features.replacement.aroundRevocation(OLD, mesh.caller(), () => around(() => this.#revoke())),
    );
  }

  async #revoke(): Promise<void> {
    this.places.clear();
    this.sealedCopies.length = 0;
    await this.mesh.remove("old");
  }

  #featureOf(context: ReplacementContext): ReplacementFeature {
    const place = async (name: string, node: string): Promise<void> => {
      await sleep(context.clock, STEP_MS / 2);
      if (this.broken.has(name)) throw new MeshError("FAILED_PRECONDITION", "Its pin is taken");
      this.places.set(name, node);
      await sleep(context.clock, STEP_MS / 2);
    };
    const step = { id: "app", action: "test.restore", input: {}, title: "Restore", after: [] };
    const plan = { kind: "test.restore", title: "Restore", subject: { type: "app", id: "app" }, remarks: [] };
    const handover: Handover<string[]> = {
      name: "things",
      schema: z.array(z.string()),
      save: () => [...this.places.keys()],
      tasks: ({ call, newNode: node }, saved = []) =>
        saved
          .filter((key) => this.places.get(key) !== node)
          .map((key) => ({
            key,
            title: `Restore ${key}`,
            subject: key,
            async run() {
              if (key !== "app") return place(key, node);
              const access = { verb: "update", resource: "nodes" } as const;
              return (
                await context.operations.start(
                  { ...plan, access, onFailure: "undo", steps: [{ ...step, node }] },
                  call,
                )
              ).id;
            },
          })),
    };
    const feature = replacementFeature(
      { ...context, trust: this.#trustOf(context) },
      {
        ...this.#portsOf(context),
        features: () => [{ handovers: async () => [handover] }, ...this.features],
      },
    );
    return {
      ...feature,
      actions: [
        {
          name: step.action,
          input: z.object({}),
          run: () => sleep(context.clock, 30_000).then(() => place("app", context.nodes.self)),
        },
      ],
    };
  }

  /** Adds the statements that a test mesh does not have. */
  #trustOf({ trust }: ReplacementContext): ReplacementContext["trust"] {
    const view = () => {
      const revocation = trust.view.revocations.get(OLD);
      if (revocation !== undefined)
        Object.assign(revocation, {
          retired: this.revocations.at(-1)?.retired ? { keptTokens: [] } : undefined,
        });
      return Object.assign(trust.view, {
        apiTokens: new Map([[OLD_TOKEN, { node: OLD }]]),
        certificateRequests: new Map([[NEW, { dnsNames: this.#requestedNames }]]),
      });
    };
    return Object.defineProperty({ ...trust }, "view", { get: view });
  }

  #portsOf({ clock, nodes }: ReplacementContext): Omit<ReplacementPorts, "features"> {
    // Only the renaming goes through here. The new node requests a certificate a moment later.
    const rename = async (_: unknown, { name }: { readonly name: string }): Promise<void> =>
      void sleep(clock, 50).then(() => {
        this.#requestedNames = [`${name}.local`];
      });
    return {
      auditedCalls: { call: rename as ReplacementPorts["auditedCalls"]["call"] },
      certify: async () => {
        this.certifiedNames = this.#requestedNames;
      },
      sealedCopies: {
        copiesAt: (node) => (node === OLD ? this.sealedCopies : []),
        open: async (copies) =>
          sealedSchema
            .parse(copies)
            .map(({ digest, sealed }) => ({ digest, content: sealed.replace("sealed ", "") })),
      },
      signatureList: {
        originOf: (signature) => (signature === BY_OLD_NODE ? { node: OLD, cred: "session" } : this.login),
        idOf: async (_, { key }) => key,
        list: async () => [{ id: "holiday", description: "Flag holiday", verified: true }],
        renew: async (id) => void this.renewed.push(id),
      },
      revoke: async (request) => {
        await sleep(clock, STEP_MS / 2);
        this.revocations.push(request);
        if (nodes.all().includes(OLD)) await this.#revoke();
        await sleep(clock, STEP_MS / 2);
      },
    };
  }
}
