// What must hold for every declared kind, with its own checks, rights and backup part. The store's own tests cover the rest.
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { describe, expect, it } from "vitest";
import type { Feature } from "../index.ts";
import { historyOf, undo } from "../resources/history.ts";
import type { AnyStore } from "../resources/with-resources.ts";
import { applyAll, restoreRequest, savedBy } from "./recovery.ts";
import { TEST_PASSWORD } from "./test-machine.ts";
import type { TestMesh } from "./test-mesh.ts";
import { openedAt } from "./test-recovery-keys.ts";

export { describeFormer } from "./former-contract.ts";

export interface KindUnderTest<Spec> {
  /** It has the nodes `a` and `b`, and no resource of this kind. */
  readonly mesh: Pick<
    TestMesh<never, never>,
    "add" | "caller" | "clock" | "heal" | "partition" | "restart" | "run"
  > & {
    peer(name: string): {
      readonly features: object;
      readonly dispatcher: Parameters<typeof restoreRequest>[0]["calls"];
    };
  };
  /** Three versions of one resource, as they are stored. They have the same secret, if the kind has one. */
  readonly specs: readonly [Spec, Spec, Spec];
}

const SETTLE_MS = 1_000;

/**
 * @param options.isFinal for a kind whose resources cannot change, and stay deleted
 * @param options.hasContents for a kind whose backups need contents that the specs only name. Its own tests restore those
 * @param options.hasOwnUndo for a kind that an undo, a conflict or a backup does not simply store again. Those cases are left out
 */
export function describeKind<Spec extends object>(
  kind: Pick<ResourceKind<Spec>, "kind" | "nameOf" | "noun">,
  create: () => Promise<KindUnderTest<Spec>>,
  { hasContents = false, hasOwnUndo = false, isFinal = false } = {},
): void {
  async function start() {
    const { mesh, specs } = await create();
    const name = kind.nameOf(specs[0]);
    const storesOf = (feature: object): readonly AnyStore[] => Reflect.get(feature, "resources") ?? [];
    const isOfKind = (store: AnyStore) => store.kind.kind === kind.kind;
    const featureAt = (at: string) =>
      (Object.values(mesh.peer(at).features) as Feature[]).find((each) =>
        storesOf(each).some(isOfKind),
      ) as Feature;
    const storeAt = (at: string) => storesOf(featureAt(at)).find(isOfKind) as AnyStore;
    async function run<Result>(work: Promise<Result>): Promise<Result> {
      const result = await mesh.run(work);
      await mesh.clock.advance(SETTLE_MS);
      return result;
    }
    const save = (at: string, spec: Spec | undefined) =>
      run(storeAt(at).edit(name, () => spec, mesh.caller({ at })));
    function read(at: string) {
      const [store, spec] = [storeAt(at), storeAt(at).find(name)?.spec];
      return spec && store.secret ? { ...store.secret.reveal(spec), secretDigest: undefined } : spec;
    }
    /** Saves the first spec, backs it up, deletes it, and applies the backup. @returns whether backups have the kind */
    async function deleteAndRestore(): Promise<boolean> {
      const { backup } = storeAt("a").behaviour;
      const partName = backup === false || hasContents ? undefined : (backup?.name ?? kind.kind);
      const part = featureAt("a").backupParts?.find((each) => each.name === partName);
      await save("a", specs[0]);
      const saved = part && (await savedBy(part));
      const secrets = openedAt(storeAt("a").context);
      await save("a", undefined);
      expect(read("b")).toEqual(storeAt("b").behaviour.initial?.(name));
      const request = restoreRequest({ calls: mesh.peer("a").dispatcher, context: mesh.caller({ at: "a" }) });
      const comparison = await part?.compare?.(saved, {
        ...request,
        password: TEST_PASSWORD,
        secrets,
        successorOf: (node) => node,
      });
      await run(applyAll(comparison?.differences ?? []));
      return part !== undefined;
    }
    return { mesh, specs, name, featureAt, storeAt, run, save, read, deleteAndRestore };
  }

  describe(`the kind ${kind.kind}`, () => {
    it(`gives a saved ${kind.noun} to other nodes, to a new one, and back after a restart`, async () => {
      const { mesh, read, save, specs } = await start();
      await save("a", specs[0]);
      await mesh.restart("a");
      await mesh.add("joined-later");
      await mesh.clock.advance(SETTLE_MS);
      expect(["a", "b", "joined-later"].map(read)).toEqual([specs[0], specs[0], specs[0]]);
    });

    it(`lists a deleted ${kind.noun} with the key of its history`, async () => {
      const { featureAt, mesh, name, run, save, specs, storeAt } = await start();
      const { requester } = mesh.caller({ at: "b" });
      const listed = async () =>
        (await run(Promise.resolve(featureAt("b").deletions?.(requester))))
          ?.filter((deletion) => deletion.kind === kind.noun)
          .map(({ key }) => kind.nameOf(key));
      await save("a", specs[0]);
      expect(await listed()).toEqual([]);
      await save("a", undefined);
      expect(await listed()).toEqual(storeAt("b").behaviour.initial ? [] : [name]);
    });

    if (isFinal) describeFinal();
    else if (hasOwnUndo) describeHistory();
    else describeChanges();
  });

  function describeHistory(): void {
    it(`lists the revisions of a ${kind.noun} on another node`, async () => {
      const { mesh, name, run, save, specs, storeAt } = await start();
      for (const spec of specs) await save("a", spec);
      const history = await run(historyOf(storeAt("b"), name, mesh.caller({ at: "b" })));
      expect(history.map(({ spec }) => spec)).toEqual(specs.toReversed());
    });
  }

  function describeChanges(): void {
    it(`undoes a change of a ${kind.noun} through another node`, async () => {
      const { mesh, name, read, run, save, specs, storeAt } = await start();
      for (const spec of specs) await save("a", spec);
      await run(undo(storeAt("b"), { name }, mesh.caller({ at: "b" })));
      expect(read("a")).toEqual(specs[1]);
      const history = await run(historyOf(storeAt("a"), name, mesh.caller({ at: "a" })));
      const visible = (spec: object | null) => (spec && storeAt("a").secret?.conceal(spec)) ?? spec;
      expect(history.map(({ spec }) => visible(spec))).toEqual(
        [specs[1], specs[2], specs[1], specs[0]].map(visible),
      );
    });

    it(`lists the losing edit of a ${kind.noun} after a split, and restores it`, async () => {
      const { featureAt, mesh, read, run, save, specs } = await start();
      await save("a", specs[0]);
      mesh.partition(["b"]);
      await save("a", specs[1]);
      await save("b", specs[2]);
      mesh.heal();
      await mesh.clock.advance(SETTLE_MS);
      const winner = read("a");
      const conflicts = (await featureAt("b").conflicts?.()) ?? [];
      expect(conflicts).toHaveLength(1);
      await run(Promise.resolve(conflicts[0]?.restore?.(mesh.caller({ at: "b" }), undefined)));
      expect(new Set([winner, read("a")])).toEqual(new Set([specs[1], specs[2]]));
      expect(await featureAt("a").conflicts?.()).toEqual([]);
    });

    it(`restores a deleted ${kind.noun} from a backup`, async () => {
      const { deleteAndRestore, read, specs, storeAt } = await start();
      const hasPart = await deleteAndRestore();
      expect(read("b")).toEqual(hasPart ? specs[0] : storeAt("b").behaviour.initial?.(kind.nameOf(specs[0])));
    });
  }

  function describeFinal(): void {
    it(`undoes the creation of a ${kind.noun} through another node, but not that undo`, async () => {
      const { mesh, name, read, run, save, specs, storeAt } = await start();
      const undoAtB = () => run(undo(storeAt("b"), { name }, mesh.caller({ at: "b" })));
      await save("a", specs[0]);
      await undoAtB();
      await expect(undoAtB()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
      expect(read("a")).toBeUndefined();
    });

    it(`lists the losing creation of a ${kind.noun} after a split, and can only discard it`, async () => {
      const { featureAt, mesh, read, run, save, specs } = await start();
      mesh.partition(["b"]);
      await save("a", specs[1]);
      await save("b", specs[2]);
      mesh.heal();
      await mesh.clock.advance(SETTLE_MS);
      const winner = read("a");
      const conflicts = (await featureAt("b").conflicts?.()) ?? [];
      expect(conflicts).toMatchObject([{ restore: undefined, remedy: expect.any(String) }]);
      await run(Promise.resolve(conflicts[0]?.discard(mesh.caller({ at: "b" }))));
      expect([read("a"), read("b"), await featureAt("a").conflicts?.()]).toEqual([winner, winner, []]);
    });

    it(`does not restore a deleted ${kind.noun} from a backup`, async () => {
      const { deleteAndRestore, read } = await start();
      await expect(deleteAndRestore()).rejects.toThrow("after this backup");
      expect(read("b")).toBeUndefined();
    });
  }
}
