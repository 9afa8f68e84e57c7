import type { Handover, Task } from "@pi-controller/nodes";
import * as z from "zod";
import type { HandoverComponents } from "./components.ts";
import { signedObjects } from "./signatures.ts";

interface Options {
  /** The name of a backup part that has `ofNode`. */
  readonly part: string;
  /** The words before each object's name. */
  readonly title: string;
  /** The kind of its objects' signed records. */
  readonly signedKind?: string;
}

/** An object that was suspended, or signed through the old node. */
const doubtSchema = z.object({ name: z.string(), isInEffect: z.boolean() });

interface Saved {
  readonly data: unknown;
  readonly doubts: z.infer<typeof doubtSchema>[];
}

/** Moves a node's objects as a partial restore would, from the mesh's own copy instead of a backup. */
export function backupPartHandover(components: HandoverComponents, options: Options): Handover<Saved> {
  const { calls, features, nodes, trust } = components;
  const part = features()
    .flatMap(({ backupParts = [] }) => backupParts)
    .find(({ name }) => name === options.part);
  if (part?.ofNode === undefined) throw new TypeError(`The backup part ${options.part} has no ofNode`);
  return {
    name: part.name,
    schema: z.object({ data: part.schema, doubts: z.array(doubtSchema) }),
    async save(id) {
      const signed = await signedObjects(components, id, options.signedKind);
      const doubts = signed.filter(({ isInEffect, isSignedThere }) => isSignedThere || !isInEffect);
      return {
        data: await part.ofNode?.({ id, name: nodes.nameOf(id) }),
        doubts: doubts.map((each) => doubtSchema.parse(each)),
      };
    },
    async tasks({ call, newNode, oldName, oldNode, stolen }, saved) {
      const signed = await signedObjects(components, oldNode, options.signedKind);
      const isRenewed = (name: string): boolean =>
        signed.some((each) => each.name === name && each.isInEffect && !each.isSignedThere);
      const suspects = [
        ...(saved?.doubts ?? []).filter(
          ({ isInEffect, name }) => (stolen || !isInEffect) && !isRenewed(name),
        ),
        // Since the node was saved, a thief's record may have arrived, or a signer may have been removed.
        ...signed.filter(({ isInEffect, isSignedThere }) => (isSignedThere ? stolen : !isInEffect)),
      ];
      const objects = await part.ofNode?.({ id: oldNode, name: oldName }, saved?.data);
      const comparison = await part.compare?.(objects, {
        calls,
        context: call,
        origin: { meshId: trust.view.meshId, node: nodes.self },
        successorOf: (node) => (node === oldNode ? newNode : nodes.all().find((member) => member === node)),
        suspects: suspects.map(({ name }) => name),
      });
      return (comparison?.differences ?? []).map(
        (difference): Task => ({
          key: difference.name,
          title: `${options.title} ${difference.name}${difference.caveat ?? ""}`,
          problem: "problem" in difference ? difference.problem : undefined,
          async run() {
            if ("apply" in difference) await difference.apply();
          },
        }),
      );
    },
  };
}
